/**
 * Stores in a file the highest log position that the market is known to have reached, so that a loss of log entries can
 * be detected. A leader whose log ends before this position takes no orders (processes/replica/replica.ts). The file is
 * outside the replicas' directories, so it survives their loss.
 *
 * The file is written in the background, and lags by about a second. No order waits for it.
 */

import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { systemErrorCode } from "../../../lib/failure.ts";
import { readTextFile } from "../../../lib/files/text-file.ts";

/**
 * The initial value of the highest position on a host that has just joined. Such a host knows only that the market was
 * created.
 */
export const newHostPosition = 1;

const positionFilePath = (directory: string): string => join(directory, "highest-position");

/** Reads the stored position. Returns 0 if the file is missing or damaged. */
export function readHighestPosition(directory: string): number {
  return Number(/^\d{1,16}(?=\n$)/.exec(readTextFile(positionFilePath(directory)) ?? "")?.[0] ?? 0);
}

export class HighestPosition {
  readonly #path: string;
  #value: number;
  #writtenPosition: number;
  #writing: Promise<void> | undefined;

  constructor(directory: string) {
    this.#path = positionFilePath(directory);
    this.#value = readHighestPosition(directory);
    this.#writtenPosition = this.#value;
  }

  get value(): number {
    return this.#value;
  }

  /** Records `position` if it is higher than the highest one known so far, and returns whether it was. */
  raise(position: number): boolean {
    if (!(position > this.#value)) return false;
    this.#value = position;
    this.#writing ??= this.#write();
    return true;
  }

  /** Resolves when the current position has been written to the file, or the write has failed. */
  async written(): Promise<void> {
    await this.#writing;
  }

  async #write(): Promise<void> {
    try {
      while (this.#writtenPosition < this.#value) {
        const value = this.#value;
        await writeFile(`${this.#path}.tmp`, `${value}\n`, { mode: 0o600, flush: true });
        await rename(`${this.#path}.tmp`, this.#path);
        this.#writtenPosition = value;
      }
    } catch (error) {
      // Ignore a full or failing disk, because the replicas report that. The write is retried when the position next
      // rises.
      if (systemErrorCode(error) === undefined) throw error;
    } finally {
      this.#writing = undefined;
    }
  }
}
