/**
 * The simulated disk of one replica, with the faults that can happen to it. It holds the files of the write-ahead log,
 * whose calls complete after a random virtual time, and the database file. The log's unit tests use the same file
 * implementation (crash-files.ts).
 *
 * A disk serves one process at a time. The code that ends the process must call `die` or `losePower`, and then `start`
 * before the next process uses the disk. Calls in between are ignored.
 */
import { CrashFiles, type Operation } from "./crash-files.ts";
import { DiskTimes } from "./disk-times.ts";
import { flipBit, logBase, truncateLog } from "./log-damage.ts";
import type { Machine } from "./machine.ts";
import { StoreFile } from "./store-file.ts";

const syncOperations: ReadonlySet<Operation> = new Set<Operation>(["fdatasync", "fsync", "syncDirectory"]);

export class SimDisk {
  /** Everything on the disk is below this directory. */
  readonly directory: string;
  readonly times: DiskTimes;
  readonly files: CrashFiles;
  readonly store: StoreFile;
  readonly #operationsToFail: Operation[] = [];

  constructor(machine: Machine, directory: string) {
    this.directory = directory;
    const times = new DiskTimes(machine);
    this.times = times;
    this.files = new CrashFiles(machine.schedule.random, (operation, run) =>
      syncOperations.has(operation) ? times.sync(run) : times.afterQuickCall(run),
    );
    this.files.failedSyncForgets = true;
    this.files.fault = (operation) =>
      this.#operationsToFail.length === 0 ? undefined : this.#takePendingFailure(operation);
    this.store = new StoreFile(`${directory}/orders.sqlite`, times);
  }

  /** The directory of the replica's log. */
  get logDirectory(): string {
    return `${this.directory}/log`;
  }

  /** The index just before the first entry that the log still has. */
  get logBase(): number {
    return logBase(this.files, this.logDirectory).index;
  }

  /**
   * Simulates the end of the disk's process. Everything that the process wrote survives, synced or not; its pending
   * calls are never completed.
   */
  die(): void {
    this.#endProcess();
    this.files.die();
  }

  /**
   * Simulates a power failure. Unsynced data is randomly kept or lost, separately for each sector and each directory
   * change.
   */
  losePower(): void {
    this.#endProcess();
    this.files.losePower();
  }

  #endProcess(): void {
    this.#operationsToFail.length = 0;
    this.store.release();
    this.times.dropPendingCalls();
    this.files.off = true;
  }

  /** Makes the disk usable again, for the next process. */
  start(): void {
    // A simulated process may run on until the end of the event in which it died. Drop any disk calls that it made in
    // that time.
    this.times.dropPendingCalls();
    this.store.release();
    this.files.off = false;
  }

  /** Runs `work` as a process of its own, such as the one that formats the disk, and calls `ended` after it. */
  runProcess(work: () => Promise<unknown>, ended?: () => void): void {
    const { machine } = this.times;
    const end = (): void => {
      machine.endProcess();
      this.die();
      ended?.();
    };
    machine.startProcess();
    this.start();
    machine.schedule.runOn(
      machine,
      0,
      "input",
      () => void work().then(end, (error) => machine.schedule.fail(error)),
    );
  }

  /**
   * Makes the current process's next call of `operation` fail with EIO, without effect. After a failed sync, the
   * simulated kernel marks the pages as clean, so the data is not on disk until it is written again.
   */
  failNext(operation: Operation): void {
    this.#operationsToFail.push(operation);
  }

  /** Whether a failure requested by `failNext` is still waiting for its call. */
  get willFail(): boolean {
    return this.#operationsToFail.length > 0;
  }

  #takePendingFailure(operation: Operation): Error | undefined {
    const at = this.#operationsToFail.indexOf(operation);
    if (at < 0) return undefined;
    this.#operationsToFail.splice(at, 1);
    return Object.assign(new Error(`EIO: i/o error, ${operation}`), { code: "EIO", syscall: operation });
  }

  /**
   * Limits the free disk space for the log's files; `Infinity` removes the limit. The simulated database is not
   * affected: set `StoreFile.full` for that.
   */
  setFreeBytes(bytes: number): void {
    this.files.capacity = this.files.usedBytes + bytes;
  }

  /** Ends all faults of the disk. Damaged data stays damaged. */
  recover(): void {
    this.times.recover();
    this.setFreeBytes(Number.POSITIVE_INFINITY);
    this.store.full = false;
  }

  /** Flips a random bit in the write-ahead log. `flipBit` in log-damage.ts describes the argument and the result. */
  flipBit(where: "last-record" | "middle"): ReturnType<typeof flipBit> {
    return flipBit(this.files, this.times.machine.schedule, where);
  }

  /** Cuts `bytes` bytes off the end of the write-ahead log. Returns false if the log has no records. */
  truncateLog(bytes: number): boolean {
    return truncateLog(this.files, bytes);
  }

  loseEverything(): void {
    this.files.wipe(this.directory);
    this.store.lose();
  }
}
