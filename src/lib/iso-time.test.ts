import assert from "node:assert/strict";
import { test } from "node:test";
import { parseIsoTime } from "./iso-time.ts";

test("`parseIsoTime` accepts the common variants of ISO 8601, such as a space for the T or an offset without a colon", () => {
  for (const text of [
    "2027-03-01T08:00:00.000Z",
    "2027-03-01t08:00z",
    "2027-03-01T09:00+01:00",
    "2027-03-01 09:00:00+0100",
    "2027-03-01 09:00:00 +0100",
    "2027-03-01 09:00:00+01",
    "2027-03-01 04:30:00-0330",
  ])
    assert.equal(parseIsoTime(text), Date.UTC(2027, 2, 1, 8), text);
});

test("a time without a UTC offset or with an impossible date is refused", () => {
  for (const text of [
    "2027-03-01",
    "2027-03-01 09:00:00",
    // This is how `+0100` arrives in a query string that does not escape the plus.
    "2027-03-01 09:00:00 0100",
    "2027-03-01 09:00:00+010",
    "2027-03-01 09:00:00+0160",
    "2027-02-30 09:00z",
    "2027-13-01 09:00z",
  ])
    assert.equal(parseIsoTime(text), undefined, text);
});
