/**
 * Writes the history that `bazaar verify` reads (format: lab/check/history.ts). Lines are buffered and written in
 * chunks. If the disk is too slow, clients wait, so that memory stays bounded and no line is lost.
 */
import { once } from "node:events";
import { createWriteStream } from "node:fs";
import { finished } from "node:stream/promises";
import { OperatingFailure } from "../../src/lib/failure.ts";
import type { HistoryHeader, Operation } from "../check/history.ts";

/** Lines are collected for this long, so that few system calls write them. */
const flushAfterMs = 100;
const bufferedBytesMax = 16 * 1024 * 1024;

type RequiredField = "client" | "op" | "start" | "end" | "status";
type AllowUndefined<T> = { readonly [Field in keyof T]?: T[Field] | undefined };
type RecordedValue = AllowUndefined<NonNullable<Operation["value"]>>;

/** One line of a recorded history. Fields that do not apply may be undefined, and are left out of the file. */
export type RecordedOperation = Pick<Operation, RequiredField> &
  AllowUndefined<Omit<Operation, RequiredField | "value" | "rows">> & {
    readonly value?: RecordedValue | undefined;
    readonly rows?: readonly (RecordedValue & { readonly item: string })[] | undefined;
  };

export interface HistoryRecorder {
  /** Appends an operation. Returns a promise only if the caller must wait for the disk, or if the file has failed. */
  add(operation: RecordedOperation): Promise<unknown> | undefined;
  close(): Promise<void>;
}

/** Creates the file. This and the recorder's methods reject with an `OperatingFailure` if it cannot be written. */
export async function openHistoryRecorder(path: string, header: HistoryHeader): Promise<HistoryRecorder> {
  const fail = (cause: Error): never => {
    throw new OperatingFailure("storage", `The history cannot be written to ${path}: ${cause.message}.`, {
      cause,
    });
  };
  const file = createWriteStream(path, { highWaterMark: bufferedBytesMax }).setMaxListeners(0);
  await once(file, "ready").catch(fail);
  // The next `add` or `close` reports the error.
  file.on("error", () => undefined).write(`${JSON.stringify(header)}\n`);
  const closed = (): Promise<void> => finished(file).catch(fail);
  return {
    add(operation) {
      if (!file.writable) return closed();
      if (file.writableCorked === 0) {
        file.cork();
        setTimeout(() => file.uncork(), flushAfterMs);
      }
      return file.write(`${JSON.stringify(operation)}\n`) ? undefined : once(file, "drain").catch(fail);
    },
    close() {
      file.end();
      return closed();
    },
  };
}
