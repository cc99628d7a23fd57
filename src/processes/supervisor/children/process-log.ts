/**
 * The log file of one process, with its events and its output (log-record.ts). The supervisor writes it, because it
 * receives all of this anyway and still runs when the process has died.
 *
 * The last lines of the process's output are kept in memory too, to be shown when the process fails.
 */

import { appendFileSync } from "node:fs";
import { type LogLevel, logLine } from "../../../protocol/log-record.ts";
import { levelOf, type TimelineEvent } from "../../../protocol/timeline.ts";
import { LogFile } from "./log-file.ts";

const tailBytesMax = 2_048;

/** The standard output of `up`. No method blocks. */
export interface HostOutput {
  /** Receives a log record of a process's own output. */
  printed(line: string): void;
  /** Receives access log lines, and the number of lines that the front-end dropped. */
  requests(lines: string, dropped: number): void;
  readonly droppedLines: number;
}

export class ProcessLog {
  readonly path: string;
  readonly #process: string;
  readonly #file: LogFile;
  readonly #output: HostOutput | undefined;
  #tail = "";

  /** `process` is the name of the process. */
  constructor(path: string, process: string, output?: HostOutput) {
    this.#output = output;
    this.path = path;
    this.#process = process;
    this.#file = new LogFile(path);
  }

  /** Write an event. Commits are left out: they are reported only while someone watches, and then many times a second. */
  logEvent({ at, event }: TimelineEvent): void {
    const { kind, ...fields } = event;
    if (kind !== "entries-committed") this.#write(at, levelOf(event), kind, fields);
  }

  /** Write output of the process. Its level is `error`, because processes print only when something is wrong. */
  logOutput(chunk: Buffer): void {
    const text = chunk.toString("utf8");
    this.#tail = (this.#tail + text).slice(-tailBytesMax);
    const line = this.#write(Date.now(), "error", "printed", { text: text.trimEnd() });
    this.#output?.printed(line);
  }

  /** Writes output synchronously, because the supervisor's own process is about to exit. */
  logBeforeExit(text: string): void {
    const line = logLine({
      at: Date.now(),
      level: "error",
      process: this.#process,
      event: "printed",
      fields: { text },
    });
    try {
      appendFileSync(this.path, line, { mode: 0o600 });
    } catch {
      // Ignore write errors: a disk failure may be the reason for the exit.
    }
  }

  /** Requests are not written to the file: they would push the process's events out of it within seconds. */
  logRequests(lines: string, dropped: number): void {
    this.#output?.requests(lines, dropped);
  }

  /** Forget the output from before a restart. */
  clearTail(): void {
    this.#tail = "";
  }

  lastLines(count: number): readonly string[] {
    return this.#tail
      .split("\n")
      .filter((line) => line.trim() !== "")
      .slice(-count);
  }

  /** Appends a record to the file, and returns its formatted line. */
  #write(at: number, level: LogLevel, event: string, fields: object): string {
    const line = logLine({ at, level, process: this.#process, event, fields });
    this.#file.append(Buffer.from(line));
    return line;
  }

  /** Output that is still in the pipes of a process that has exited is dropped. */
  close(): Promise<void> {
    return this.#file.close();
  }
}
