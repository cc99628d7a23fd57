/** Reads past events from the log files of the processes (process-log.ts). */

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { parseJsonObject } from "../../../lib/json-object.ts";
import type { TimelineEvent } from "../../../protocol/timeline.ts";

/**
 * Parses a time such as `2026-12-17T06:44:11.295123Z` to Unix milliseconds, keeping the microseconds that `Date.parse`
 * ignores.
 */
function parseLogTime(time: string): number {
  return Date.parse(time) + Number(time.slice(23, 26)) / 1_000;
}

function parseEventLine(line: string): readonly TimelineEvent[] {
  const { time, level: _, process, event: kind, ...fields } = parseJsonObject(line) ?? {};
  // Skip plain output, and lines that are incomplete because the disk was full or the supervisor was killed.
  if (typeof time !== "string" || typeof process !== "string" || kind === "printed") return [];
  return [{ at: parseLogTime(time), process, event: { kind, ...fields } as TimelineEvent["event"] }];
}

/** All events in the log files of this directory, sorted by time. `withContents` adds what published tiers have held. */
export function readLoggedEvents(directory: string, { withContents = false } = {}): readonly TimelineEvent[] {
  const pattern = withContents ? /\.(log|contents)(\.1)?$/ : /\.log(\.1)?$/;
  const files = readdirSync(directory).filter((name) => pattern.test(name));
  return files
    .flatMap((name) => readFileSync(join(directory, name), "utf8").split("\n"))
    .flatMap((line) => (line === "" ? [] : parseEventLine(line)))
    .sort((a, b) => a.at - b.at);
}
