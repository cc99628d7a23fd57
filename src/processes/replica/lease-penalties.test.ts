import assert from "node:assert/strict";
import { test } from "node:test";
import { LeasePenalties, penaltyLimits } from "./lease-penalties.ts";

const { penaltyMs, penaltyMsMax, resetAfterMs, namesMax } = penaltyLimits;

test("each time a front-end is penalized for delaying writes, it is denied a cache lease for twice as long, up to a limit", () => {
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

test("barring a front-end from caching while it is already barred does not extend the ban", () => {
  const penalties = new LeasePenalties();
  penalties.penalize("frontend-1", 0);
  penalties.penalize("frontend-1", penaltyMs / 2);
  assert.ok(penalties.allows("frontend-1", penaltyMs));
});

test("a front-end that is slow again after a long healthy period is barred from caching only as long as the first time", () => {
  const penalties = new LeasePenalties();
  penalties.penalize("frontend-1", 0);
  const later = penaltyMs + resetAfterMs + 1;
  penalties.penalize("frontend-1", later);
  assert.ok(penalties.allows("frontend-1", later + penaltyMs));
});

test("when the list of front-ends that are denied a cache lease is full, the oldest one is removed", () => {
  const penalties = new LeasePenalties();
  for (let i = 0; i <= namesMax; i++) penalties.penalize(`frontend-${i}`, i);
  assert.ok(penalties.allows("frontend-0", namesMax));
  assert.ok(!penalties.allows("frontend-1", namesMax));
  assert.ok(!penalties.allows(`frontend-${namesMax}`, namesMax));
});
