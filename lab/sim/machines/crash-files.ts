/**
 * An in-memory file system that simulates the faults of real disks, for tests and the simulator. A power failure keeps
 * a random subset of the unsynced sectors, and a random prefix of the unsynced directory changes. Calls can be made to
 * fail, the disk can be full, and the process can die between any two calls. The random generator and the timing of
 * calls are injected, so a seed can be replayed.
 */
import { dirname } from "node:path";
import type { Random } from "../../../src/lib/random.ts";
import { diskFullError } from "../../../src/replication/wal/disk-full.ts";
import type { WalFile, WalFiles } from "../../../src/replication/wal/files.ts";
import { SimulatedFileContent } from "./simulated-file-content.ts";

export type Operation = keyof WalFiles | keyof WalFile;

/**
 * Decides when a simulated file operation happens. It must call `run` once, asynchronously; `run` performs the
 * operation and settles its promise.
 */
export type CallScheduler = (operation: Operation, run: () => void) => void;

/** The creation, renaming or removal of a file, which a power failure may undo until its directory is synced. */
interface DirectoryChange {
  readonly directory: string;
  undo(): void;
}

export const systemError = (code: string, message: string): Error =>
  Object.assign(new Error(`${code}: ${message}`), { code });

export class CrashFiles implements WalFiles {
  readonly #random: Random;
  readonly #scheduleCall: CallScheduler;
  readonly #contentsByPath = new Map<string, SimulatedFileContent>();
  #unsyncedDirectoryChanges: DirectoryChange[] = [];
  /** Increases with each simulated crash. Calls that were made before the last crash never settle. */
  #incarnation = 1;
  /** The file operations that were requested since the last crash, but have not been performed yet. */
  readonly #pendingOperations = new Set<() => unknown>();
  #callsUntilCrash = Number.POSITIVE_INFINITY;
  #onCrash: () => void = () => {};

  /** The disk's size in bytes. A write fails with ENOSPC if the files would exceed it. */
  capacity = Number.POSITIVE_INFINITY;
  /** If false, `freeBytes` reports unlimited space even when the disk is full, as happens with a user quota. */
  reportsFreeBytes = true;
  /** While true, the simulated process is down: calls have no effect and never settle. */
  off = false;
  /** If true, a failed sync marks the unwritten data as clean, as Linux does, so that no later sync writes it. */
  failedSyncForgets = false;

  /**
   * A fault-injection hook, called before every operation. If it returns an error, the operation fails with it. It may
   * also call `die`.
   */
  fault: (operation: Operation) => Error | undefined = () => undefined;

  /** `answering` decides when each file operation runs. By default, it runs in the next turn of the event loop. */
  constructor(random: Random, answering: CallScheduler = (_operation, run) => void setImmediate(run)) {
    this.#random = random;
    this.#scheduleCall = answering;
  }

  /** Crashes the simulated process after `calls` more file operations. Resolves when it has crashed. */
  dieAfter(calls: number): Promise<void> {
    this.#callsUntilCrash = calls;
    return new Promise((resolve) => {
      this.#onCrash = resolve;
    });
  }

  /**
   * Crashes the simulated process now. What it wrote remains in the page cache. Each operation in progress is randomly
   * performed or dropped.
   */
  die(): void {
    for (const act of this.#pendingOperations) if (this.#random() < 0.5) runIgnoringErrors(act);
    this.#pendingOperations.clear();
    this.#incarnation++;
    this.#callsUntilCrash = Number.POSITIVE_INFINITY;
    this.#onCrash();
  }

  /** Simulates a power failure: the process crashes, and unsynced data is lost at random. */
  losePower(): void {
    this.die();
    const kept = Math.floor(this.#random() * (this.#unsyncedDirectoryChanges.length + 1));
    for (const change of this.#unsyncedDirectoryChanges.slice(kept).reverse()) change.undo();
    this.#unsyncedDirectoryChanges = [];
    for (const content of this.#contentsByPath.values()) content.losePower(this.#random);
  }

  /** The paths of all files, in no particular order. */
  get paths(): string[] {
    return [...this.#contentsByPath.keys()];
  }

  #content(path: string): SimulatedFileContent {
    const content = this.#contentsByPath.get(path);
    if (content === undefined) throw systemError("ENOENT", `there is no file ${path}`);
    return content;
  }

  /** A mutable view of a file's bytes, so that tests can inspect or corrupt them. */
  bytes(path: string): Uint8Array {
    return this.#content(path).bytes;
  }

  /** Whether the bytes [from, to) of the file are certainly on the disk. */
  isSynced(path: string, from: number, to: number): boolean {
    return this.#content(path).isSynced(from, to);
  }

  /** Cut the file off at `length`, permanently. */
  truncate(path: string, length: number): void {
    this.#content(path).truncate(length);
  }

  /** Delete a file or a whole directory, permanently. */
  wipe(path: string): void {
    const isBelow = (name: string): boolean => name === path || name.startsWith(`${path}/`);
    // Drop the pending undo records under this path, so that a power failure cannot bring the deleted files back.
    this.#unsyncedDirectoryChanges = this.#unsyncedDirectoryChanges.filter(
      ({ directory }) => directory !== path && !isBelow(directory),
    );
    for (const name of this.#contentsByPath.keys()) if (isBelow(name)) this.#contentsByPath.delete(name);
  }

  get usedBytes(): number {
    let bytes = 0;
    for (const content of this.#contentsByPath.values()) bytes += content.length;
    return bytes;
  }

  /** A copy of the bytes of every file. */
  image(): Map<string, Uint8Array> {
    return new Map([...this.#contentsByPath].map(([path, content]) => [path, content.bytes.slice()]));
  }

  /** Replace all files by those of an `image`, fully synced. */
  restore(image: ReadonlyMap<string, Uint8Array>): void {
    this.#contentsByPath.clear();
    this.#unsyncedDirectoryChanges = [];
    for (const [path, bytes] of image) {
      const content = new SimulatedFileContent();
      content.write(bytes, 0);
      content.sync();
      this.#contentsByPath.set(path, content);
    }
  }

  /**
   * Schedules a file operation, and returns the promise of its result. If the simulated process crashes first, the
   * promise never settles, whether or not the operation was performed. For a sync, `content` is the file being synced.
   */
  #scheduleOperation<T>(
    incarnation: number,
    operation: Operation,
    act: () => T,
    content?: SimulatedFileContent,
  ): Promise<T> {
    return new Promise((resolve, reject) => {
      if (incarnation !== this.#incarnation || this.off) return;
      this.#pendingOperations.add(act);
      if (this.#callsUntilCrash-- <= 0) {
        this.die();
        return;
      }
      this.#scheduleCall(operation, () => {
        if (incarnation !== this.#incarnation) return;
        this.#pendingOperations.delete(act);
        const error = this.fault(operation);
        if (incarnation !== this.#incarnation) return;
        if (error !== undefined) {
          if (this.failedSyncForgets) content?.failSync();
          reject(error);
          return;
        }
        try {
          resolve(act());
        } catch (failure) {
          reject(failure);
        }
      });
    });
  }

  #setPathContent(path: string, content: SimulatedFileContent | undefined): DirectoryChange {
    const before = this.#contentsByPath.get(path);
    const put = (next: SimulatedFileContent | undefined): void =>
      void (next === undefined ? this.#contentsByPath.delete(path) : this.#contentsByPath.set(path, next));
    put(content);
    return { directory: dirname(path), undo: () => put(before) };
  }

  makeDirectory(_path: string): Promise<void> {
    return this.#scheduleOperation(this.#incarnation, "makeDirectory", () => {});
  }

  list(path: string): Promise<readonly string[]> {
    return this.#scheduleOperation(this.#incarnation, "list", () => {
      const below = [...this.#contentsByPath.keys()].filter((name) => name.startsWith(`${path}/`));
      return [...new Set(below.map((name) => name.slice(path.length + 1).split("/", 1)[0] ?? ""))];
    });
  }

  open(path: string, how: "existing" | "new"): Promise<WalFile> {
    const incarnation = this.#incarnation;
    return this.#scheduleOperation(incarnation, "open", () => {
      const there = this.#contentsByPath.get(path);
      if (there !== undefined && how === "new") throw systemError("EEXIST", `${path} exists`);
      const content = how === "existing" ? this.#content(path) : new SimulatedFileContent();
      if (there === undefined) this.#unsyncedDirectoryChanges.push(this.#setPathContent(path, content));
      return this.#createFileHandle(incarnation, content);
    });
  }

  #createFileHandle(incarnation: number, content: SimulatedFileContent): WalFile {
    const write = (bytes: Uint8Array, position: number): void => {
      const more = position + bytes.length - content.length;
      if (more > 0 && this.capacity !== Number.POSITIVE_INFINITY && this.usedBytes + more > this.capacity) {
        throw diskFullError("the disk is full");
      }
      content.write(bytes, position);
    };
    const pwrite: WalFile["pwrite"] = (bytes, position) =>
      this.#scheduleOperation(incarnation, "pwrite", () => write(bytes, position));
    const fdatasync = (): Promise<void> =>
      this.#scheduleOperation(incarnation, "fdatasync", () => content.sync(), content);
    return {
      pwrite,
      fdatasync,
      // The write and the sync are separate calls, because the system may crash or fail between them.
      writeThrough: async (bytes, position) => {
        await pwrite(bytes, position);
        await fdatasync();
      },
      pread: (into, position) =>
        this.#scheduleOperation(incarnation, "pread", () => content.read(into, position)),
      size: () => this.#scheduleOperation(incarnation, "size", () => content.length),
      fsync: () => this.#scheduleOperation(incarnation, "fsync", () => content.sync(), content),
      close: () => this.#scheduleOperation(incarnation, "close", () => {}),
    };
  }

  rename(from: string, to: string): Promise<void> {
    return this.#scheduleOperation(this.#incarnation, "rename", () => {
      const moved = [...this.#contentsByPath].filter(
        ([name]) => name === from || name.startsWith(`${from}/`),
      );
      const parts = moved.flatMap(([name, content]) => [
        this.#setPathContent(name, undefined),
        this.#setPathContent(to + name.slice(from.length), content),
      ]);
      // A simplification: renaming a directory makes earlier changes inside it permanent.
      this.#unsyncedDirectoryChanges = this.#unsyncedDirectoryChanges.filter(
        (change) => change.directory !== from,
      );
      this.#unsyncedDirectoryChanges.push({
        directory: dirname(to),
        undo: () => {
          for (const part of parts.reverse()) part.undo();
        },
      });
    });
  }

  remove(path: string): Promise<void> {
    return this.#scheduleOperation(this.#incarnation, "remove", () => {
      this.#unsyncedDirectoryChanges.push(this.#setPathContent(path, undefined));
    });
  }

  syncDirectory(path: string): Promise<void> {
    return this.#scheduleOperation(this.#incarnation, "syncDirectory", () => {
      this.#unsyncedDirectoryChanges = this.#unsyncedDirectoryChanges.filter(
        (change) => change.directory !== path,
      );
    });
  }

  freeBytes(): Promise<number> {
    return this.#scheduleOperation(this.#incarnation, "freeBytes", () =>
      this.reportsFreeBytes ? Math.max(0, this.capacity - this.usedBytes) : Number.POSITIVE_INFINITY,
    );
  }
}

/** Performs an operation of a crashed process. Errors are ignored, because there is no caller left to receive them. */
function runIgnoringErrors(act: () => unknown): void {
  try {
    act();
  } catch {
    // The process that made the call is dead.
  }
}
