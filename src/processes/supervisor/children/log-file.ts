/**
 * A log file of limited size, to which lines are appended in the background. A full file is renamed to `<path>.1`,
 * which replaces the previous one.
 *
 * Callers never wait for the disk, because a hung disk must not block the supervisor, which has to report it. Lines
 * are dropped if they cannot be written, or if too many wait to be written.
 */

import { closeSync, openSync, statSync } from "node:fs";
import { appendFile, rename } from "node:fs/promises";
import { within } from "../../../lib/waiting.ts";

const fileBytesMax = 4 * 1024 * 1024;
const waitingBytesMax = 1024 * 1024;
/** How long `close` waits for pending writes. After that, the last lines may be lost. */
const closeTimeoutMs = 500;

export class LogFile {
  readonly #path: string;
  #fileBytes: number;
  #queuedLines: Buffer[] = [];
  #queuedBytes = 0;
  #writing: Promise<void> | undefined;
  #isClosed = false;

  constructor(path: string) {
    this.#path = path;
    closeSync(openSync(path, "a", 0o600));
    this.#fileBytes = statSync(path).size;
  }

  append(line: Buffer): void {
    if (this.#isClosed || this.#queuedBytes + line.length > waitingBytesMax) return;
    this.#queuedLines.push(line);
    this.#queuedBytes += line.length;
    this.#writing ??= this.#writeAll();
  }

  /** Resolves when no lines are left to write. */
  async written(): Promise<void> {
    await this.#writing;
  }

  /** Resolves when all lines are written, or after `closeTimeoutMs`. Lines that are appended later are dropped. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await within(closeTimeoutMs, this.written());
  }

  async #writeAll(): Promise<void> {
    while (this.#queuedLines.length > 0) {
      const lines = this.#takeLines();
      try {
        if (this.#fileBytes + lines.length > fileBytesMax) {
          await rename(this.#path, `${this.#path}.1`);
          this.#fileBytes = 0;
        }
        await appendFile(this.#path, lines, { mode: 0o600 });
        this.#fileBytes += lines.length;
      } catch {
        // Drop lines that cannot be written: a failing disk must not stop the supervisor.
      }
    }
    this.#writing = undefined;
  }

  /** Removes and returns as many queued lines as fit into the current file. It always takes at least one line. */
  #takeLines(): Buffer {
    let count = 0;
    let bytes = 0;
    for (const { length } of this.#queuedLines) {
      if (count > 0 && this.#fileBytes + bytes + length > fileBytesMax) break;
      count++;
      bytes += length;
    }
    this.#queuedBytes -= bytes;
    return Buffer.concat(this.#queuedLines.splice(0, count));
  }
}
