/**
 * The format of all process logs: one JSON object per line, with `time`, `level`, `process`, `event` and the event's
 * own fields.
 */

export const logLevels = ["debug", "info", "warn", "error"] as const;
export type LogLevel = (typeof logLevels)[number];

export interface LogRecord {
  /** Unix milliseconds, with microseconds as the fraction. */
  readonly at: number;
  readonly level: LogLevel;
  readonly process: string;
  readonly event: string;
  readonly fields: object;
}

/** Formats Unix milliseconds as an RFC 3339 time. */
function formatTime(unixMs: number): string {
  const microseconds = Math.floor((unixMs % 1) * 1_000);
  return `${new Date(unixMs).toISOString().slice(0, -1)}${String(microseconds).padStart(3, "0")}Z`;
}

/**
 * Formats a record as a line, with its newline. `time` comes first and has microseconds, so `sort` merges the logs of
 * all processes.
 */
export function formatLogLine({ at, level, process, event, fields }: LogRecord): string {
  return `${JSON.stringify({ time: formatTime(at), level, process, event, ...fields })}\n`;
}
