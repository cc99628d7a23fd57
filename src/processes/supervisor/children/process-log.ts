/**
 * The log file of one process, with its events and its output (log-record.ts). The supervisor writes the file, because
 * it receives the events and output anyway, and is still running when the process has died.
 *
 * The last lines of the process's output are also kept in memory, to be shown when the process fails.
 */

import { appendFileSync } from "node:fs";
import { formatLogLine, type LogLevel } from "../../../protocol/log-record.ts";
import { eventLogLevel, type TimelineEvent } from "../../../protocol/timeline.ts";
import { LogFile } from "./log-file.ts";

const lastOutputBytesMax = 2_048;

/** Writes to the standard output of `bazaar up`. None of its methods blocks. */
export interface HostOutput {
  /** Receives a formatted log line with text that a process has written to its stdout or stderr. */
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
  #contentsFile: LogFile | undefined;
  #lastOutput = "";

  /**
   * `path` is the log file, and `process` is the name of the process that it belongs to. `output` receives the lines
   * meant for standard output.
   */
  constructor(path: string, process: string, output?: HostOutput) {
    this.#output = output;
    this.path = path;
    this.#process = process;
    this.#file = new LogFile(path);
  }

  /**
   * Logs an event, except for commit events: those are reported only while someone is watching the market, and then
   * many times a second.
   */
  logEvent({ at, event }: TimelineEvent): void {
    const { kind, ...fields } = event;
    if (kind !== "entries-committed") this.#write(at, eventLogLevel(event), kind, fields);
  }

  /** Records what a published tier holds. That goes to NAME.contents, so that the log stays as its document shows it. */
  logContents(at: number, { kind, ...fields }: TimelineEvent["event"]): void {
    this.#contentsFile ??= new LogFile(this.path.replace(/\.log$/, ".contents"));
    const line = formatLogLine({ at, level: "info", process: this.#process, event: kind, fields });
    this.#contentsFile.append(Buffer.from(line));
  }

  /**
   * Logs text that the process has printed. The level is `error`, because processes print only when something is wrong.
   */
  logOutput(chunk: Buffer): void {
    const text = chunk.toString("utf8");
    this.#lastOutput = (this.#lastOutput + text).slice(-lastOutputBytesMax);
    const line = this.#write(Date.now(), "error", "printed", { text: text.trimEnd() });
    this.#output?.printed(line);
  }

  /** Logs text with a synchronous write, for use when the supervisor's own process is about to exit. */
  logBeforeExit(text: string): void {
    const line = formatLogLine({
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

  /**
   * Passes access log lines to standard output. They are not written to the log file, where they would displace the
   * process's events within seconds.
   */
  logRequests(lines: string, dropped: number): void {
    this.#output?.requests(lines, dropped);
  }

  /** Discards the last output lines that are kept in memory. Call this when the process restarts. */
  clearTail(): void {
    this.#lastOutput = "";
  }

  lastLines(count: number): readonly string[] {
    return this.#lastOutput
      .split("\n")
      .filter((line) => line.trim() !== "")
      .slice(-count);
  }

  /** Appends a record to the file, and returns its formatted line. */
  #write(at: number, level: LogLevel, event: string, fields: object): string {
    const line = formatLogLine({ at, level, process: this.#process, event, fields });
    this.#file.append(Buffer.from(line));
    return line;
  }

  /** Closes the log file. Output that arrives later from the pipes of an exited process is dropped. */
  async close(): Promise<void> {
    await Promise.all([this.#file.close(), this.#contentsFile?.close()]);
  }
}
