/** The period of a report, a list or an export. All take it as whole days in a time zone, or as exact times. */
import { dayMs, parseIsoTime } from "../../lib/iso-time.ts";
import { type TimeZone, whenClocksReach } from "../../lib/time-zone.ts";
import { malformed, type Problem } from "./request/problem.ts";
import { queryTime, timeZone } from "./schemas/fields.ts";
import { field, mustBe, type ValuesOf } from "./schemas/reader.ts";
import { parameter } from "./schemas/url.ts";

/** Reads a date as the Unix milliseconds of its start in UTC. */
const dayField = field({ type: "string", pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}$" }, (value) => {
  const ms = parseIsoTime(`${value}T00:00Z`);
  const isInRange = `${value}` >= "1980" && `${value}` < "9999";
  return ms !== undefined && isInRange
    ? ms
    : mustBe("a day in the years 1980 to 9998, such as 2027-03-01", value);
});

export const periodParameters = {
  from: parameter("The period's first day, such as 2027-03-01.", dayField),
  to: parameter("The period's last day, which is included.", dayField),
  timeZone: parameter(
    "The IANA name of the zone in which days begin, and in which a CSV export writes its times, such as Europe/Berlin; by default UTC.",
    timeZone,
  ),
  since: parameter("In place of `from`: only what happened at this time or later.", queryTime),
  until: parameter("In place of `to`: only what happened before this time.", queryTime),
};

export type PeriodQuery = ValuesOf<typeof periodParameters>;

export const utc: TimeZone = { offsetAt: () => 0, nextChangeAfter: () => Infinity };

const formatDay = (ms: number): string => new Date(ms).toISOString().slice(0, 10);

/** Returns the query with `since` and `until` in place of `from` and `to`. */
export function resolvePeriod<Query extends PeriodQuery>({
  from,
  to,
  ...query
}: Query): { readonly value: Omit<Query, "from" | "to"> } | Problem {
  const { since, until, timeZone = utc } = query;
  if (from !== undefined && since !== undefined) return malformed("give either from or since, not both");
  if (to !== undefined && until !== undefined) return malformed("give either to or until, not both");
  if (from !== undefined && to !== undefined && from > to)
    return malformed(`from (${formatDay(from)}) is after to (${formatDay(to)})`);
  const times = {
    ...(from !== undefined && { since: whenClocksReach(timeZone, from) }),
    ...(to !== undefined && { until: whenClocksReach(timeZone, to + dayMs) }),
  };
  return { value: { ...query, ...times } };
}
