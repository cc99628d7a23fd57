/**
 * Writes lines to a file descriptor in the background. `process.stdout` would block the supervisor while the terminal
 * or disk is slow, and would buffer without limit while a pipe is slow. This queue is bounded instead: lines that do
 * not fit are dropped and counted.
 */
import { write } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { systemErrorCode } from "../../lib/failure.ts";

/**
 * The maximum number of queued bytes, by kind of line. Access log lines (`request`) have the lower limit, so that room
 * remains for the rarer event lines.
 */
const queuedBytesMax = { request: 4 * 1024 * 1024, event: 5 * 1024 * 1024 } as const;
/** A full pipe gives no signal when it has room again, so writes are retried with exponential backoff. */
const retryMs = { first: 1, max: 64 } as const;
const newline = 0x0a;

export interface OutputTarget {
  /** Resolves to the number of bytes that were written. */
  write(bytes: Buffer): Promise<number>;
  /** Called when a write fails. The lines of that write are dropped. */
  failed(error: unknown): void;
  /** Formats the line that reports how many lines were dropped. It is written once the reader has caught up. */
  formatDroppedNotice(dropped: number): string;
}

export async function writeStandardOutput(bytes: Buffer): Promise<number> {
  return (await promisify(write)(1, bytes)).bytesWritten;
}

function lineCount(bytes: Buffer): number {
  let count = 0;
  for (let at = bytes.indexOf(newline); at !== -1; at = bytes.indexOf(newline, at + 1)) count++;
  return count;
}

export class OutputQueue {
  readonly #target: OutputTarget;
  #queuedChunks: Buffer[] = [];
  /** The bytes in the queue, including those that are being written. */
  #queuedBytes = 0;
  #writeInProgress: Promise<void> | undefined;
  #droppedLines = 0;
  #reportedDroppedLines = 0;
  /** Whether a failed write left an unfinished line in the output. The next write then starts with a newline. */
  #hasPartialLine = false;

  constructor(target: OutputTarget) {
    this.#target = target;
  }

  /** The total number of lines dropped so far. */
  get dropped(): number {
    return this.#droppedLines;
  }

  /**
   * Queues `lines`, which must end with a newline. `droppedBefore` is the number of lines that the sending process has
   * dropped itself, which is added to the total.
   */
  add(kind: keyof typeof queuedBytesMax, lines: string, droppedBefore = 0): void {
    const bytes = Buffer.from(lines);
    this.#droppedLines += droppedBefore;
    if (this.#queuedBytes + bytes.length > queuedBytesMax[kind]) this.#droppedLines += lineCount(bytes);
    else {
      this.#queuedChunks.push(bytes);
      this.#queuedBytes += bytes.length;
      this.#writeInProgress ??= this.#writeAll();
    }
  }

  /** Resolves when the queue is empty and no write is in progress. */
  async whenFlushed(): Promise<void> {
    await this.#writeInProgress;
  }

  async #writeAll(): Promise<void> {
    while (this.#queuedChunks.length > 0) {
      const bytes = Buffer.concat(this.#queuedChunks);
      this.#queuedChunks = [];
      const lost = await this.#write(bytes);
      this.#queuedBytes -= bytes.length;
      this.#droppedLines += lost;
      const dropped = this.#droppedLines;
      if (lost > 0 || dropped === this.#reportedDroppedLines) continue;
      const gap = Buffer.from(this.#target.formatDroppedNotice(dropped - this.#reportedDroppedLines));
      if ((await this.#write(gap)) === 0) this.#reportedDroppedLines = dropped;
    }
    this.#writeInProgress = undefined;
  }

  /** Writes `lines`, retrying while the pipe is full. Returns the number of lines that could not be written. */
  async #write(lines: Buffer): Promise<number> {
    let rest = lines;
    for (let pauseMs: number = retryMs.first; rest.length > 0;) {
      try {
        if (this.#hasPartialLine) await this.#target.write(Buffer.of(newline));
        this.#hasPartialLine = false;
        rest = rest.subarray(await this.#target.write(rest));
        pauseMs = retryMs.first;
      } catch (error) {
        if (systemErrorCode(error) !== "EAGAIN") {
          this.#hasPartialLine ||= rest.length < lines.length && lines.at(-rest.length - 1) !== newline;
          this.#target.failed(error);
          return lineCount(rest);
        }
        await sleep(pauseMs);
        pauseMs = Math.min(2 * pauseMs, retryMs.max);
      }
    }
    return 0;
  }
}
