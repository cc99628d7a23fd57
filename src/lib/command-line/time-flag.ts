/** Parses dates and times that are given in flags. */

import { dayMs, isoTime, parseIsoTime } from "../iso-time.ts";
import { findTimeZone, type TimeZone, whenClocksReach, zoneNameRequirement } from "../time-zone.ts";
import { usageFailure } from "./command-failure.ts";

export function parseTimeZoneFlag(name: string | undefined): TimeZone | undefined {
  if (name === undefined) return undefined;
  const zone = findTimeZone(name);
  if (zone === undefined) throw usageFailure(`--time-zone must be ${zoneNameRequirement}, not ${name}.`);
  return zone;
}

/**
 * Converts a flag's date or time to an ISO timestamp. Without an offset, it is interpreted in `zone`, by default the
 * local time zone. Given a date without a time, `--from` means the start of that day, and `--to` and `--until` its end.
 */
export function parseTimeFlag(flag: "from" | "to" | "until", text: string, zone?: TimeZone): string {
  const exact = parseIsoTime(text);
  if (exact !== undefined) return new Date(exact).toISOString();
  const isDay = /^\d{4}-\d\d-\d\d$/.test(text);
  const clockMs = zone && parseIsoTime(isDay ? `${text}T00:00Z` : `${text}Z`);
  if (zone !== undefined && clockMs !== undefined)
    return new Date(whenClocksReach(zone, clockMs + (isDay && flag !== "from" ? dayMs : 0))).toISOString();
  const start =
    isDay || /^\d{4}-\d\d-\d\d[Tt ]\d\d:\d\d/.test(text)
      ? new Date(isDay ? `${text}T00:00` : text.replace(/[t ]/, "T"))
      : undefined;
  // `Date` silently turns an invalid date such as 31 November into 1 December.
  if (start?.getDate() !== Number(text.slice(8, 10)))
    throw usageFailure(
      `--${flag} must be a day such as 2027-03-01, or a time such as 2027-03-01T09:00, not ${text}.`,
    );
  // With daylight saving time, a day has 23 to 25 hours. To find its end, go to about noon of the next day, then back
  // to midnight.
  if (isDay && flag !== "from") {
    start.setTime(start.getTime() + 1.5 * dayMs);
    start.setHours(0, 0, 0, 0);
  }
  return start.toISOString();
}

/** Returns the time of a restore in Unix milliseconds. */
export function parseUntilFlag(text: string): number {
  const ms = Date.parse(parseTimeFlag("until", text));
  if (ms <= Date.now()) return ms;
  throw usageFailure(
    `--until ${text} is ${isoTime(ms)}, which is in the future.`,
    "Add the offset from UTC, as in 2027-03-01T09:00+01:00, or leave --until out for the newest state.",
  );
}
