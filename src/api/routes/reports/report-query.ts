/** Parses the parameters of `GET /reports/sales`, and computes the hours or days that the report is divided into. */

import { dayMs, quarterHourMs } from "../../../lib/iso-time.ts";
import { whenClocksReach } from "../../../lib/time-zone.ts";
import type { PeriodBounds } from "../../../market/revenue/revenue-report.ts";
import { periodParameters, resolvePeriod, utc } from "../../http/period.ts";
import { malformed, type Problem } from "../../http/request/problem.ts";
import { oneOfWords } from "../../http/schemas/fields.ts";
import type { ValuesOf } from "../../http/schemas/reader.ts";
import { parameter, queryBoolean } from "../../http/schemas/url.ts";
import { computePeriodBounds, dayAt } from "./calendar.ts";

/** The longest report: three years if grouped by day, and three months if grouped by hour. */
const reportDaysMax = { day: 1_096, hour: 92 } as const;

export const reportQuery = {
  ...periodParameters,
  by: parameter(
    `Whether the report has figures for each hour or each day; by default \`day\`. A daily report covers at most ${reportDaysMax.day} days, and an hourly report at most ${reportDaysMax.hour} days.`,
    oneOfWords("hour", "day"),
  ),
  unpaid: parameter(
    "If true, the report also says how much buyers still owe for their orders. Such a report takes longer.",
    queryBoolean,
  ),
};

/**
 * Returns the boundaries of the requested hours or days, or an error. The first and the last may be incomplete. `nowMs`
 * (Unix milliseconds) determines today's date.
 */
export function requestedPeriods(query: ValuesOf<typeof reportQuery>, nowMs: number): PeriodBounds | Problem {
  const period = resolvePeriod(query);
  if ("status" in period) return period;
  const { timeZone: zone = utc, by = "day" } = query;
  const todayMs = dayAt(zone, nowMs) * dayMs;
  const { since = whenClocksReach(zone, todayMs), until = whenClocksReach(zone, todayMs + dayMs) } =
    period.value;
  if (since >= until)
    return malformed(
      "the period must end after it begins; unless you say otherwise, it begins and ends today",
    );
  const [start, end] = [since / quarterHourMs, until / quarterHourMs];
  const [from, to] = [dayAt(zone, since), dayAt(zone, until - 1)];
  if (!Number.isInteger(start) || !Number.isInteger(end) || from < Date.UTC(1980) / dayMs)
    return malformed(
      "sales are added up for each quarter of an hour from 1980 on, so since and until must be such times, as 2027-03-01T09:15:00Z is",
    );
  const days = to - from + 1;
  if (days <= reportDaysMax[by])
    return [start, ...computePeriodBounds(zone, from, to, by).filter((at) => at > start && at < end), end];
  const advice = `ask for fewer days${by === "hour" ? ", or by day" : ""}`;
  return malformed(`a report by ${by} covers at most ${reportDaysMax[by]} days, not ${days}; ${advice}`);
}
