import assert from "node:assert/strict";
import { test } from "node:test";
import { RateLimiter } from "./rate-limit.ts";

test("a client may burst one second's worth of requests, and is then limited to the rate", () => {
  for (const rate of [1, 3, 7, 100]) {
    const limit = new RateLimiter();
    const taken = (client: string, nowMs: number): number =>
      Array.from({ length: 200 }).filter(() => limit.tryAdmit(client, rate, nowMs)).length;
    assert.equal(taken("ann", 123_456_789.1), rate);
    assert.equal(taken("ben", 123_456_789.1), rate);
    let later = 0;
    for (let ms = 1; ms <= 5_001; ms += 10) later += taken("ann", 123_456_789.1 + ms);
    assert.ok(Math.abs(later - 5 * rate) <= (rate === 1 ? 1 : 0), `${later} at ${rate}`);
  }
});
