/**
 * Computes where a time zone's days and hours begin. Times are measured in *quarters*: 15-minute intervals since the
 * Unix epoch. Calendar dates are numbered in days from 1 January 1970.
 */

import { quarterHourMs } from "../../../lib/iso-time.ts";
import { quartersPerDay, quartersPerHour, type TimeZone } from "../../../lib/time-zone.ts";
import type { PeriodBounds } from "../../../market/revenue/revenue-report.ts";

export function dayAt(zone: TimeZone, unixMs: number): number {
  const quarter = Math.floor(unixMs / quarterHourMs);
  return Math.floor((quarter + zone.offsetAt(quarter)) / quartersPerDay);
}

/**
 * Returns the boundaries of the hours or days between the dates `from` and `to`, inclusive. If a clock change skips an
 * hour or a day, it gets no period. A repeated hour gets two.
 */
export function computePeriodBounds(
  zone: TimeZone,
  from: number,
  to: number,
  by: "hour" | "day",
): PeriodBounds {
  const bounds: number[] = [];
  const first = (from - 1) * quartersPerDay;
  let [offset, nextChange] = [0, first];
  let [day, hour] = [from - 1, 0];
  for (let quarter = first; day <= to; quarter++) {
    if (quarter >= nextChange) [offset, nextChange] = [zone.offsetAt(quarter), zone.nextChangeAfter(quarter)];
    const local = quarter + offset;
    const [localDay, localHour] = [Math.floor(local / quartersPerDay), Math.floor(local / quartersPerHour)];
    const beginsHour = local % quartersPerHour === 0 || localHour !== hour;
    if (localDay > day || (by === "hour" && day >= from && beginsHour)) bounds.push(quarter);
    // Never let the day go backwards, although clocks may be set back across midnight.
    day = Math.max(day, localDay);
    hour = localHour;
  }
  return bounds;
}
