import assert from "node:assert/strict";
import { test } from "node:test";
import { LeasePenalties, penaltyLimits } from "./lease-penalties.ts";

const { penaltyMs, penaltyMsMax, resetAfterMs, namesMax } = penaltyLimits;

test("a front-end that delays writes is refused a lease for a period that doubles with each penalty, up to a limit", () => {
  const penalties = new LeasePenalties();
  assert.ok(penalties.allows("frontend-1", 0));
  let now = 0;
  for (const expected of [1, 2, 4, 8, 16, 16].map((times) => Math.min(times * penaltyMs, penaltyMsMax))) {
    penalties.penalize("frontend-1", now);
    assert.ok(!penalties.allows("frontend-1", now + expected - 1));
    now += expected;
    assert.ok(penalties.allows("frontend-1", now));
  }
  assert.ok(penalties.allows("frontend-2", now), "the others are not concerned");
});

test("penalizing a front-end that is already denied leases does not extend its penalty", () => {
  const penalties = new LeasePenalties();
  penalties.penalize("frontend-1", 0);
  penalties.penalize("frontend-1", penaltyMs / 2);
  assert.ok(penalties.allows("frontend-1", penaltyMs));
});

test("the time for which a slow front-end is denied leases is reset after a long period without penalties", () => {
  const penalties = new LeasePenalties();
  penalties.penalize("frontend-1", 0);
  const later = penaltyMs + resetAfterMs + 1;
  penalties.penalize("frontend-1", later);
  assert.ok(penalties.allows("frontend-1", later + penaltyMs));
});

test("lease penalties are kept for a limited number of front-ends, and the oldest is dropped first", () => {
  const penalties = new LeasePenalties();
  for (let i = 0; i <= namesMax; i++) penalties.penalize(`frontend-${i}`, i);
  assert.ok(penalties.allows("frontend-0", namesMax));
  assert.ok(!penalties.allows("frontend-1", namesMax));
  assert.ok(!penalties.allows(`frontend-${namesMax}`, namesMax));
});
