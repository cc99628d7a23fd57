import assert from "node:assert/strict";
import { test } from "node:test";
import type { RenderedChange } from "../../api/http/pages/render-change-page.ts";
import { eventTypes, sequencesOf } from "../../api/services/webhooks/event-types.ts";
import { type WebhookFacts, webhookProblems } from "./webhook-checks.ts";

const active: WebhookFacts = { id: 4, status: "active" };
const failingAt = (...changes: readonly string[]): WebhookFacts => ({
  ...{ id: 4, status: "failing", error: "status 500" },
  failing: changes.map((change) => ({ change, error: "status 500", since: "2026-01-01T00:00:00Z" })),
});
const titles = (webhook: WebhookFacts, offerSeconds: readonly number[] = []): readonly string[] =>
  webhookProblems(webhook, offerSeconds).map(({ title }) => title);
const [fails, erasures] = ["Deliveries to webhook 4 fail", "Erasures cannot reach webhook 4"];

test("`doctor` names the first failing changes, and advises a retry unless the webhook has stopped", () => {
  const webhook = failingAt(...Array.from({ length: 7 }, (_, i) => `9-order-placed-${i}`));
  assert.match(
    JSON.stringify(webhookProblems(webhook, [])),
    /placed-4 \(status 500\), and 2 more.*retry 4 9-order-placed-0.*skip 4 9-order-placed-0/,
  );
  assert.doesNotMatch(JSON.stringify(webhookProblems({ ...webhook, status: "failed" }, [])), /retry/);
});

test("`doctor` says what a failing change holds up", () => {
  const strict = failingAt("9-order-placed-0");
  assert.deepEqual(titles(strict), [fails, erasures]);
  assert.deepEqual(titles({ ...strict, excludeTypes: ["customer.erased"] }), [fails]);
  assert.deepEqual(titles({ ...strict, concurrency: 8, pending: 999 }), [fails]);
  assert.deepEqual(titles({ ...strict, concurrency: 8, pending: 1_000 }), [
    fails,
    "Webhook 4 sends no new changes",
  ]);
});

test("`doctor` and the deliveries agree on which changes share the sequence of erasures", () => {
  for (const kind of eventTypes.map((type) => type.replace(".", "-"))) {
    const webhook = { ...failingAt(`9-${kind}-0`), concurrency: 8 };
    const change = { row: { changes: [] }, change: { kind, order: {} } } as unknown as RenderedChange;
    assert.equal(titles(webhook).includes(erasures), sequencesOf(webhook, change).includes("market"), kind);
  }
});

test("`doctor` warns of expiring offers only if the webhook gets them, and one is as short as its lag", () => {
  const late = { ...active, behindSeconds: 60 };
  for (const webhook of [late, { ...late, types: ["hold.offered"] }])
    assert.deepEqual(titles(webhook, [900, 60]), ["Offers would expire before they reach webhook 4"]);
  for (const offerSeconds of [[], [61]]) assert.deepEqual(titles(late, offerSeconds), []);
  for (const webhook of [
    active,
    { ...late, types: ["order.placed"] },
    { ...late, excludeTypes: ["hold.offered"] },
  ])
    assert.deepEqual(titles(webhook, [1]), []);
});
