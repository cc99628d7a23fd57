/** Parses the parameters of `GET /reports/sales`, and computes the hours or days that the report is divided into. */

import { present } from "../../../lib/assert.ts";
import { dayMs, parseIsoTime } from "../../../lib/iso-time.ts";
import { findTimeZone } from "../../../lib/time-zone.ts";
import type { PeriodBounds } from "../../../market/revenue/revenue-report.ts";
import { malformed, type Problem } from "../../http/request/problem.ts";
import { oneOfWords, timeZone } from "../../http/schemas/fields.ts";
import { field, mustBe, type ValuesOf } from "../../http/schemas/reader.ts";
import { parameter, queryBoolean } from "../../http/schemas/url.ts";
import { computePeriodBounds, dayAt } from "./calendar.ts";

/** The longest report: three years if grouped by day, and three months if grouped by hour. */
const reportDaysMax = { day: 1_096, hour: 92 } as const;

const dayField = field({ type: "string", pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}$" }, (value) => {
  const ms = parseIsoTime(`${value}T00:00Z`);
  const isInRange = `${value}` >= "1980" && `${value}` < "9999";
  return ms !== undefined && isInRange
    ? ms / dayMs
    : mustBe("a day in the years 1980 to 9998, such as 2027-03-01", value);
});

export const reportQuery = {
  from: parameter("The first day, such as 2027-03-01; by default today.", dayField),
  to: parameter("The last day, which is included; by default today.", dayField),
  timeZone: parameter(
    "The IANA name of the zone in which days and hours begin, such as Europe/Berlin; by default UTC.",
    timeZone,
  ),
  by: parameter(
    `Whether the report has figures for each hour or each day; by default \`day\`. A daily report covers at most ${reportDaysMax.day} days, and an hourly report at most ${reportDaysMax.hour} days.`,
    oneOfWords("hour", "day"),
  ),
  unpaid: parameter(
    "If true, the report also says how much buyers still owe for their orders. Such a report takes longer.",
    queryBoolean,
  ),
};

const formatDay = (days: number): string => new Date(days * dayMs).toISOString().slice(0, 10);

/**
 * Returns the boundaries of the requested hours or days, or an error. `nowMs` (Unix milliseconds) determines today's
 * date.
 */
export function requestedPeriods(query: ValuesOf<typeof reportQuery>, nowMs: number): PeriodBounds | Problem {
  const zone = query.timeZone ?? present(findTimeZone("UTC"), "the zone UTC");
  const today = dayAt(zone, nowMs);
  const { from = today, to = today, by = "day" } = query;
  if (from > to)
    return malformed(
      `from (${formatDay(from)}) is after to (${formatDay(to)}); each is today unless it is given`,
    );
  const days = to - from + 1;
  if (days <= reportDaysMax[by]) return computePeriodBounds(zone, from, to, by);
  const advice = `ask for fewer days${by === "hour" ? ", or by day" : ""}`;
  return malformed(`a report by ${by} covers at most ${reportDaysMax[by]} days, not ${days}; ${advice}`);
}
