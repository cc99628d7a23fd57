import assert from "node:assert/strict";
import { test } from "node:test";
import { parseTimeFlag, parseTimeZoneFlag } from "./time-flag.ts";

test("--from and --to are read in the zone of --time-zone, also on days when its clocks change", () => {
  for (const [zone, flag, text, utc] of [
    ["Europe/Berlin", "from", "2026-12-01", "2026-11-30T23:00"],
    ["Europe/Berlin", "to", "2026-12-31", "2026-12-31T23:00"],
    ["Europe/Berlin", "to", "2026-10-25", "2026-10-25T23:00"],
    ["Europe/Berlin", "from", "2026-10-25T02:40", "2026-10-25T00:40"],
    ["Europe/Berlin", "from", "2026-12-01T09:00Z", "2026-12-01T09:00"],
    ["Asia/Kathmandu", "to", "2026-12-01 09:07", "2026-12-01T03:22"],
    ["America/Sao_Paulo", "from", "2018-11-04", "2018-11-04T03:00"],
  ] as const)
    assert.equal(parseTimeFlag(flag, text, parseTimeZoneFlag(zone)), `${utc}:00.000Z`);
  assert.throws(() => parseTimeFlag("to", "2026-11-31", parseTimeZoneFlag("UTC")), /must be a day/);
  assert.throws(() => parseTimeZoneFlag("Berlin"), /IANA name/);
});
