/**
 * The disk of one replica: the files of its write-ahead log, completed after a random virtual time, and its store's
 * file, with the faults that can happen to them. The log's own tests use the same files (replication/wal/doubles/crash-files.ts).
 *
 * A disk serves one process at a time. Whoever ends the process calls `die` or `losePower`, and `start` before the
 * next process uses the disk. Calls in between are ignored.
 */
import { CrashFiles, type Operation } from "../../../src/replication/wal/doubles/crash-files.ts";
import { DiskTimes } from "./disk-times.ts";
import { flipBit, logBase, truncateLog } from "./log-damage.ts";
import type { Machine } from "./machine.ts";
import { StoreFile } from "./store-file.ts";

const syncs: ReadonlySet<Operation> = new Set<Operation>(["fdatasync", "fsync", "syncDirectory"]);

export class SimDisk {
  /** Everything on the disk is below this directory. */
  readonly directory: string;
  readonly times: DiskTimes;
  readonly files: CrashFiles;
  readonly store: StoreFile;
  readonly #failing: Operation[] = [];

  constructor(machine: Machine, directory: string) {
    this.directory = directory;
    const times = new DiskTimes(machine);
    this.times = times;
    this.files = new CrashFiles(machine.schedule.random, (operation, run) =>
      syncs.has(operation) ? times.sync(run) : times.quick(run),
    );
    this.files.failedSyncForgets = true;
    this.files.fault = (operation) => (this.#failing.length === 0 ? undefined : this.#fail(operation));
    this.store = new StoreFile(`${directory}/orders.sqlite`, times);
  }

  /** The directory of the replica's log. */
  get logDirectory(): string {
    return `${this.directory}/log`;
  }

  /** The index before the first entry of the log. */
  get logBase(): number {
    return logBase(this.files, this.logDirectory).index;
  }

  /** The process has ended. Everything that it wrote survives, synced or not; its pending calls are never completed. */
  die(): void {
    this.#end();
    this.files.die();
  }

  /** The machine has failed. Unsynced data is kept or lost, separately for each sector and each directory change. */
  losePower(): void {
    this.#end();
    this.files.losePower();
  }

  #end(): void {
    this.#failing.length = 0;
    this.store.release();
    this.times.forget();
    this.files.off = true;
  }

  /** The next process starts. */
  start(): void {
    // The last process may have made calls in the same event in which it ended.
    this.times.forget();
    this.store.release();
    this.files.off = false;
  }

  /**
   * The next such call of this process fails with EIO and has no effect. After a failed sync the kernel marks the
   * pages as clean: the data is not on disk until it is written again.
   */
  failNext(operation: Operation): void {
    this.#failing.push(operation);
  }

  /** Whether a call that was not made yet will fail. */
  get willFail(): boolean {
    return this.#failing.length > 0;
  }

  #fail(operation: Operation): Error | undefined {
    const at = this.#failing.indexOf(operation);
    if (at < 0) return undefined;
    this.#failing.splice(at, 1);
    return Object.assign(new Error(`EIO: i/o error, ${operation}`), { code: "EIO", syscall: operation });
  }

  /** Limit the free space for the log's files; `Infinity` removes the limit. For the store see `StoreFile.full`. */
  setFreeBytes(bytes: number): void {
    this.files.capacity = this.files.usedBytes + bytes;
  }

  /** Ends all faults of the disk. Damaged data stays damaged. */
  recover(): void {
    this.times.recover();
    this.setFreeBytes(Number.POSITIVE_INFINITY);
    this.store.full = false;
  }

  /** See `flipBit` in log-damage.ts. */
  flipBit(where: "last-record" | "middle"): ReturnType<typeof flipBit> {
    return flipBit(this.files, this.times.machine.schedule, where);
  }

  /** Cut this many bytes off the end of the newest log records. Returns false if there are none. */
  truncateLog(bytes: number): boolean {
    return truncateLog(this.files, bytes);
  }

  loseLog(): void {
    this.files.wipe(this.logDirectory);
  }

  loseEverything(): void {
    this.files.wipe(this.directory);
    this.store.lose();
  }
}
