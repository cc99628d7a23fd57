import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { backOffMs, mayHaveHappened, retryCause, waitBeforeRetryMs } from "./retry.ts";
import type { AttemptOutcome } from "./transport.ts";

function answeredOutcome(status: number, retryAfterMs?: number): AttemptOutcome {
  return {
    kind: "answered",
    status,
    body: JSON.stringify({ error: { code: status, reason: "unavailable", message: "" } }),
    position: undefined,
    replayed: false,
    cache: undefined,
    ageMs: undefined,
    key: undefined,
    retryAfterMs,
  };
}

const lostBeforeSending: AttemptOutcome = {
  kind: "lost",
  definite: true,
  silent: false,
  cause: new Error("refused"),
};
const lostAfterSending: AttemptOutcome = {
  kind: "lost",
  definite: false,
  silent: false,
  cause: new Error("reset"),
};

test("a request that is safe to repeat is retried only after a lost connection or status 408, 429, 502 to 504, or 520 to 524", () => {
  for (const lost of [lostBeforeSending, lostAfterSending]) assert.equal(retryCause(lost, true), "lost");
  assert.equal(retryCause(answeredOutcome(408), true), "lost");
  assert.equal(retryCause(answeredOutcome(503), true), "503");
  for (const status of [502, 504, 520, 524]) assert.equal(retryCause(answeredOutcome(status), true), "504");
  assert.equal(retryCause(answeredOutcome(429), true), "429");
  for (const status of [200, 400, 401, 404, 409, 422, 500])
    assert.equal(retryCause(answeredOutcome(status), true), undefined);
});

test("a write without an idempotency key is retried only if the failed attempt certainly had no effect", () => {
  const outcomes = [
    lostBeforeSending,
    lostAfterSending,
    ...[200, 408, 409, 429, 500, 503, 504].map((status) => answeredOutcome(status)),
  ];
  for (const outcome of outcomes) {
    if (retryCause(outcome, false) !== undefined) assert.equal(mayHaveHappened(outcome), false);
  }
  assert.equal(retryCause(lostBeforeSending, false), "lost");
  assert.equal(retryCause(answeredOutcome(408), false), "lost");
  assert.equal(retryCause(answeredOutcome(503), false), "503");
  for (const status of [502, 504]) assert.equal(retryCause(answeredOutcome(status), false), undefined);
  assert.equal(retryCause(lostAfterSending, false), undefined);
});

test("the delay before a retry never exceeds the back-off limit, unless Retry-After asks for a longer one", async () => {
  await fc.assert(
    fc.property(
      fc.integer({ min: 1, max: 1_000 }),
      fc.double({ min: 0, max: 0.999, noNaN: true }),
      (attempts, jitter) => {
        const wait = waitBeforeRetryMs(answeredOutcome(503), attempts, () => jitter);
        assert(wait > 0 && wait <= backOffMs.last);
        assert(waitBeforeRetryMs(answeredOutcome(503, 2_000), attempts, () => jitter) >= 2_000);
      },
    ),
  );
});
