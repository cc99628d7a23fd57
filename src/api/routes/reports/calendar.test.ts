import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { present } from "../../../lib/assert.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { dayMs, quarterHourMs } from "../../../lib/iso-time.ts";
import { findTimeZone } from "../../../lib/time-zone.ts";
import { computePeriodBounds, dayAt } from "./calendar.ts";

const timeZoneNamed = (name: string) => present(findTimeZone(name), name);
const dayNumberOf = (date: string): number => Date.parse(date) / dayMs;

const dayCases = [
  ["UTC", "2027-03-01", "2027-03-01T00:00", 24, 24],
  ["Europe/Berlin", "2026-03-29", "2026-03-28T23:00", 23, 23],
  ["Europe/Berlin", "2026-10-25", "2026-10-24T22:00", 25, 25],
  ["JST", "2027-03-01", "2027-02-28T15:00", 24, 24],
  ["Asia/Kathmandu", "2027-03-01", "2027-02-28T18:15", 24, 24],
  ["Pacific/Kiritimati", "2020-01-01", "2019-12-31T10:00", 24, 24],
  ["Etc/GMT+12", "2020-01-01", "2020-01-01T12:00", 24, 24],
  // This zone's clocks change by half an hour.
  ["Australia/Lord_Howe", "2024-10-06", "2024-10-05T13:30", 23.5, 24],
  ["Australia/Lord_Howe", "2024-04-07", "2024-04-06T13:00", 24.5, 24],
  // In Havana, daylight saving time skips midnight in March, and repeats it in November.
  ["America/Havana", "2024-03-10", "2024-03-10T05:00", 23, 23],
  ["America/Havana", "2024-11-03", "2024-11-03T04:00", 25, 25],
  // The clocks went from 00:01 back to 23:01.
  ["America/St_Johns", "2010-11-07", "2010-11-07T02:30", 25, 26],
  // The whole day was skipped.
  ["Pacific/Apia", "2011-12-30", "2011-12-30T10:00", 0, 0],
] as const;

for (const [name, date, begins, hours, periods] of dayCases)
  test(`${date} lasts ${hours} hours in ${name}`, () => {
    const boundsBy = (by: "day" | "hour") =>
      computePeriodBounds(timeZoneNamed(name), dayNumberOf(date), dayNumberOf(date), by);
    const first = Date.parse(`${begins}Z`) / quarterHourMs;
    assert.deepEqual(boundsBy("day"), [...new Set([first, first + 4 * hours])]);
    const byHour = boundsBy("hour");
    assert.deepEqual([byHour[0], byHour.at(-1), byHour.length - 1], [first, first + 4 * hours, periods]);
  });

test("in any time zone, each day of a report begins exactly when the local date changes", async () => {
  const names = fc.constantFrom(...Intl.supportedValuesOf("timeZone"));
  const firstDays = fc.integer({ min: dayNumberOf("2012-01-01"), max: dayNumberOf("2040-01-01") });
  await fc.assert(
    fc.property(names, firstDays, (timeZone, from) => {
      const { format } = new Intl.DateTimeFormat("sv-SE", { timeZone });
      const bounds = computePeriodBounds(timeZoneNamed(timeZone), from, from + 199, "day");
      assert.equal(bounds.length, 201);
      for (const [i, bound] of bounds.entries())
        for (const before of [0, 1])
          assert.equal(dayNumberOf(format(bound * quarterHourMs - before)), from + i - before);
      assert.equal(dayAt(timeZoneNamed(timeZone), present(bounds[1], "a bound") * quarterHourMs - 1), from);
    }),
    { numRuns: byDepth(5, 20, 2_000) },
  );
});
