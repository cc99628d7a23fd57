/**
 * Writes the history that `bazaar verify` reads (format: lab/check/history.ts). Lines are buffered and written in
 * chunks. If the disk is too slow, clients wait, so that memory stays bounded and no line is lost.
 */
import { type FileHandle, open } from "node:fs/promises";
import { OperatingFailure } from "../../src/lib/failure.ts";
import type { HistoryHeader, Operation } from "../check/history.ts";

/** The history is written to disk once this many characters are buffered. */
const flushThresholdCharacters = 256 * 1024;
/** If this many characters pile up while a write is in progress, callers of `add` must wait for it. */
const maxBufferedCharacters = 16 * 1024 * 1024;

type RequiredField = "client" | "op" | "start" | "end" | "status";
type AllowUndefined<T> = { readonly [Field in keyof T]?: T[Field] | undefined };
type RecordedValue = AllowUndefined<NonNullable<Operation["value"]>>;

/** One line of a recorded history. Fields that do not apply may be undefined, and are left out of the file. */
export type RecordedOperation = Pick<Operation, RequiredField> &
  AllowUndefined<Omit<Operation, RequiredField | "value" | "rows">> & {
    readonly value?: RecordedValue | undefined;
    readonly rows?: readonly (RecordedValue & { readonly item: string })[] | undefined;
  };

function historyWriteFailure(path: string, cause: unknown): OperatingFailure {
  const reason = cause instanceof Error ? cause.message : String(cause);
  return new OperatingFailure("storage", `The history cannot be written to ${path}: ${reason}.`, { cause });
}

export class HistoryRecorder {
  readonly #path: string;
  readonly #file: FileHandle;
  #buffer = "";
  #writeInProgress: Promise<void> | undefined;
  #failure: OperatingFailure | undefined;

  private constructor(path: string, file: FileHandle) {
    this.#path = path;
    this.#file = file;
  }

  /** Creates the file. This and all other methods reject with an `OperatingFailure` if the file cannot be written. */
  static async create(path: string, header: HistoryHeader): Promise<HistoryRecorder> {
    const file = await open(path, "w").catch((error: unknown) => {
      throw historyWriteFailure(path, error);
    });
    const recorder = new HistoryRecorder(path, file);
    recorder.#buffer = `${JSON.stringify(header)}\n`;
    return recorder;
  }

  /**
   * Appends an operation to the history. It returns a promise only if the buffer is full and the caller must wait, or
   * if the file cannot be written; in that case the promise rejects.
   */
  add(operation: RecordedOperation): Promise<void> | undefined {
    this.#buffer += `${JSON.stringify(operation)}\n`;
    if (this.#failure !== undefined) return Promise.reject(this.#failure);
    if (this.#buffer.length >= flushThresholdCharacters && this.#writeInProgress === undefined) {
      this.#writeInProgress = this.#write();
    }
    return this.#buffer.length > maxBufferedCharacters ? this.#writeInProgress : undefined;
  }

  async #write(): Promise<void> {
    try {
      while (this.#buffer.length >= flushThresholdCharacters) {
        const chunk = this.#buffer;
        this.#buffer = "";
        await this.#file.appendFile(chunk);
      }
    } catch (error) {
      // Store the error instead of throwing, since nobody may be awaiting this write. The next `add` or `close` reports
      // it.
      this.#failure = historyWriteFailure(this.#path, error);
    } finally {
      this.#writeInProgress = undefined;
    }
  }

  async close(): Promise<void> {
    try {
      await this.#writeInProgress;
      if (this.#failure !== undefined) throw this.#failure;
      await this.#file.appendFile(this.#buffer).catch((error: unknown) => {
        throw historyWriteFailure(this.#path, error);
      });
      this.#buffer = "";
    } finally {
      await this.#file.close();
    }
  }
}
