/**
 * Time zones, for reports and exports. Offsets are measured in *quarters*: 15-minute intervals. That suffices, because
 * since 1980 every zone's offset from UTC is a multiple of 15 minutes.
 */

import { dayMs, isoTime, quarterHourMs } from "./iso-time.ts";

export const quartersPerDay = dayMs / quarterHourMs;
export const quartersPerHour = 4;

export interface TimeZone {
  /** The zone's offset from UTC at the start of this quarter, which is counted from the Unix epoch. */
  offsetAt(quarter: number): number;
  /** When the offset changes next, in quarters. Infinity if it never does. */
  nextChangeAfter(quarter: number): number;
}

/**
 * Matches the name of a time zone. It excludes numeric offsets such as "+01:07", which Intl would accept although they
 * are not multiples of 15 minutes.
 */
export const zoneNamePattern = /^[A-Z][\w/+-]{1,63}$/;

export const zoneNameRequirement = "the IANA name of a time zone, such as Europe/Berlin or UTC";

/** Looks up a time zone by its IANA name. Returns undefined if there is no such zone. */
export function findTimeZone(name: string): TimeZone | undefined {
  if (!zoneNamePattern.test(name)) return undefined;
  try {
    // Intl also knows older names, such as JST.
    const { timeZone } = new Intl.DateTimeFormat("en-US", { timeZone: name }).resolvedOptions();
    const epoch = new Temporal.ZonedDateTime(0n, timeZone);
    const timeAt = (quarter: number): Temporal.ZonedDateTime => epoch.add({ minutes: 15 * quarter });
    return {
      offsetAt: (quarter) => Math.round(timeAt(quarter).offsetNanoseconds / 1e6 / quarterHourMs),
      nextChangeAfter: (quarter) =>
        (timeAt(quarter).getTimeZoneTransition("next")?.epochMilliseconds ?? Infinity) / quarterHourMs,
    };
  } catch (error) {
    if (error instanceof RangeError) return undefined;
    throw error;
  }
}

/** Formats Unix milliseconds as an ISO 8601 time in this zone, such as `2026-12-01T00:30:00.000+01:00`. */
export function isoTimeIn(zone: TimeZone, unixMs: number): string {
  const offsetMs = zone.offsetAt(Math.floor(unixMs / quarterHourMs)) * quarterHourMs;
  const offset = `${offsetMs < 0 ? "-" : "+"}${isoTime(Math.abs(offsetMs)).slice(11, 16)}`;
  return isoTime(unixMs + offsetMs).replace("Z", offset);
}

/**
 * Returns the Unix milliseconds at which the zone's clocks first reach a time, or skip it. `clockMs` is that time,
 * read as if it were in UTC.
 */
export function whenClocksReach(zone: TimeZone, clockMs: number): number {
  const wanted = Math.floor(clockMs / quarterHourMs);
  let quarter = wanted - quartersPerDay;
  while (quarter + zone.offsetAt(quarter) < wanted) quarter++;
  return clockMs + (quarter - wanted) * quarterHourMs;
}
