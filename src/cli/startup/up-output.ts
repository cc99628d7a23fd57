/** Everything that `up` prints: text for a person, or with `--print json` one record on each line of standard output. */

import { within } from "../../lib/waiting.ts";
import type { HostOutput } from "../../processes/supervisor/children/process-log.ts";
import { formatLogLine, type LogLevel, logLevels } from "../../protocol/log-record.ts";
import { eventLogLevel, lookUpEventKind, type TimelineEvent } from "../../protocol/timeline.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { OutputQueue, type OutputTarget, writeStandardOutput } from "../output/output-queue.ts";
import { WarningDeduplicator } from "../output/warning-deduplicator.ts";

/** On exit, `up` waits this long for its output to be read, and then drops the remaining lines. */
const closeTimeoutMs = 500;

/**
 * Events that are logged only at debug level, because they can occur many times a second. Processes report them only
 * while a watcher, such as `watch`, is connected.
 */
const debugEvents: ReadonlySet<string> = new Set(["entries-committed", "items-invalidated"]);

/**
 * Formats an event as text. Falls back to the event's kind, because another host may run a newer version with events
 * that are unknown here.
 */
const eventText = (event: TimelineEvent["event"]): string =>
  lookUpEventKind(event)?.text(event) ?? event.kind;

/** Returns the notice that `up` prints for an event, or `undefined` if only `watch` shows the event. */
function noticeForEvent({ process: name, event }: TimelineEvent): string | undefined {
  switch (event.kind) {
    case "process-exited":
      return event.wanted ? undefined : `${name} ${eventText(event)}`;
    case "process-failed":
      return `\n*** ${name} FAILED and is not restarted until \`start ${name}\`. ***\n${event.message}\n`;
    case "recovery-started":
    case "recovery-finished":
    case "snapshot-installed":
    case "disk-full":
    case "disk-freed":
    case "warning":
      return `${name}: ${eventText(event)}`;
    default:
      return undefined;
  }
}

const supervisorLogLine = (level: LogLevel, event: string, fields: object): string =>
  formatLogLine({ at: Date.now(), level, process: "supervisor", event, fields });

export class UpOutput implements HostOutput {
  readonly isJson: boolean;
  readonly #level: LogLevel;
  readonly #hasAccessLog: boolean;
  readonly #warnings = new WarningDeduplicator();
  readonly #queue: OutputQueue;

  constructor(
    flags: Pick<FlagsOf<"up">, "print" | "log-level" | "access-log">,
    write: OutputTarget["write"] = writeStandardOutput,
  ) {
    this.isJson = flags.print === "json";
    this.#level = flags["log-level"];
    this.#hasAccessLog = flags["access-log"];
    this.#queue = new OutputQueue({
      write,
      // Forward write errors to `process.stdout`, where `onOutputClosed` listens for them and stops the market if the
      // pipe was closed.
      failed: (error) => process.stdout.emit("error", error),
      formatDroppedNotice: (count) =>
        supervisorLogLine("warn", "lines-dropped", {
          count,
          message: "log lines were dropped because standard output was too slow or failed",
        }),
    });
  }

  get droppedLines(): number {
    return this.#queue.dropped;
  }

  /** Prints startup information to standard output: `text` for a person, or `fields` for a program. */
  announce(event: string, text: string, fields: object): void {
    if (!this.showsLevel("info")) return;
    if (this.isJson) this.#queue.add("event", supervisorLogLine("info", event, fields));
    // Use the access log's queue, because two writers could interleave their lines.
    else if (this.#hasAccessLog) this.#queue.add("event", `${text}\n`);
    else process.stdout.write(`${text}\n`);
  }

  /** Prints a message from `up` itself. In text mode it goes to standard error. */
  say(level: LogLevel, event: string, message: string): void {
    if (!this.showsLevel(level)) return;
    if (this.isJson) this.#queue.add("event", supervisorLogLine(level, event, { message: message.trim() }));
    else process.stderr.write(`${message}\n`);
  }

  warn(message: string): void {
    this.say("warn", "warning", message);
  }

  notice(message: string): void {
    this.say("info", "notice", message);
  }

  /** Prints an event from any host. In JSON mode each host prints only its own events, so that a log collector gets no duplicates. */
  event(timelineEvent: TimelineEvent, isOwn: boolean): void {
    const { at, process: name, event } = timelineEvent;
    const { kind, ...fields } = event;
    const level = debugEvents.has(kind) ? "debug" : eventLogLevel(event);
    if (!this.showsLevel(level)) return;
    if (this.isJson) {
      if (!isOwn) return;
      const described = { message: eventText(event), ...fields };
      this.#queue.add("event", formatLogLine({ at, level, process: name, event: kind, fields: described }));
    } else if (!this.#warnings.isRepeated(timelineEvent)) {
      const notice =
        noticeForEvent(timelineEvent) ??
        (this.showsLevel("debug") ? `${name}: ${eventText(event)}` : undefined);
      if (notice !== undefined) process.stderr.write(`${notice}\n`);
    }
  }

  printed(line: string): void {
    if (this.isJson) this.#queue.add("event", line);
  }

  requests(lines: string, dropped: number): void {
    this.#queue.add("request", lines, dropped);
  }

  /** Resolves when all queued lines have been written to standard output. */
  whenFlushed(): Promise<void> {
    return this.#queue.whenFlushed();
  }

  async close(): Promise<void> {
    await within(closeTimeoutMs, this.whenFlushed());
  }

  showsLevel(level: LogLevel): boolean {
    return logLevels.indexOf(level) >= logLevels.indexOf(this.#level);
  }
}
