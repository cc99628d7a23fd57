import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { at, goods, openShop, requestIdInSession, type Shop, tick } from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { restoreMarket } from "../../app/schema.ts";
import { formatHash } from "../../lib/hash128.ts";
import { position } from "../../lib/units.ts";
import { counters, marketState, rowsOf } from "../../market/state/market.ts";
import type { WebhookReport } from "./reports.ts";
import type { WebhookRow } from "./tables.ts";
import { stoppedByRestoreError, webhooksTable } from "./tables.ts";

const url = "https://shop.example/changes";

function addWebhook(shop: Shop, sequence: number): WebhookRow {
  const reply = shop.runOne({ kind: "add-webhook", id: requestIdInSession(sequence), url });
  assert.ok(reply.kind === "webhook-added");
  return reply.webhook;
}

function sendReport(
  shop: Shop,
  frontend: number,
  given: Partial<WebhookReport> & Pick<WebhookReport, "webhook">,
) {
  const row = rowsOf(shop.market, webhooksTable)
    .all()
    .find(({ id }) => id === given.webhook);
  const nothing = { accepted: false, isFinal: false, releases: false };
  const unchanged = { delivered: row?.delivered ?? position(0), ...nothing };
  shop.runOne({ kind: "report-webhooks", frontend, reports: [{ ...unchanged, ...given }] });
  return rowsOf(shop.market, webhooksTable)
    .all()
    .find(({ id }) => id === given.webhook);
}

test("a webhook's recorded delivery progress starts at the position where the webhook was created, and never moves backwards", () => {
  const shop = openShop();
  const webhook = addWebhook(shop, 0);
  assert.deepEqual(webhook, { id: position(3), url, at, delivered: position(3) });
  shop.run([tick, tick, tick]);
  assert.equal(sendReport(shop, 1, { webhook: webhook.id, delivered: position(5) })?.delivered, 5);
  assert.equal(sendReport(shop, 1, { webhook: webhook.id, delivered: position(4) })?.delivered, 5);
  assert.equal(sendReport(shop, 1, { webhook: webhook.id, delivered: position(999) })?.delivered, 9);
  assert.equal(shop.recomputedHash(), formatHash(counters(shop.market).hash));
  assert.deepEqual(
    rowsOf(restoreMarket(marketState(shop.market)), webhooksTable).all(),
    rowsOf(shop.market, webhooksTable).all(),
  );
});

test("only one front-end delivers a webhook, until that front-end gives up the job or stops reporting its progress", () => {
  const shop = openShop({ ...goods, restock: { everyTicks: 1_000, when: 0, to: 1 } });
  const webhook = addWebhook(shop, 0).id;
  const claimant = (row = rowsOf(shop.market, webhooksTable).all()[0]): number | undefined =>
    row?.claim?.frontend;
  assert.equal(claimant(sendReport(shop, 1, { webhook })), 1);
  assert.equal(claimant(sendReport(shop, 2, { webhook, delivered: position(4) })), 1);
  assert.equal(
    rowsOf(shop.market, webhooksTable).all()[0]?.delivered,
    3,
    "the report of another front-end has no effect",
  );
  shop.run(new Array<Command>(14).fill(tick));
  assert.equal(claimant(), 1);
  sendReport(shop, 1, { webhook });
  shop.run(new Array<Command>(14).fill(tick));
  assert.equal(claimant(), 1, "a report renews the claim");
  shop.run([tick]);
  assert.equal(claimant(), undefined);
  assert.equal(claimant(sendReport(shop, 2, { webhook })), 2);
  assert.equal(claimant(sendReport(shop, 2, { webhook, releases: true })), undefined);
});

test("a webhook is marked as failed when deliveries have failed for the whole retry period, and can then be resumed", () => {
  const shop = openShop();
  shop.overrideRules({ webhookRetryTicks: 3 });
  const webhook = addWebhook(shop, 0).id;
  const error = "status 500";
  const failing = { error, tick: 0, at, isFinal: false };
  assert.deepEqual(sendReport(shop, 1, { webhook, error })?.failure, failing);
  shop.run([tick, tick]);
  assert.deepEqual(sendReport(shop, 1, { webhook, error })?.failure, failing);
  // A successful delivery restarts the retry period.
  assert.deepEqual(sendReport(shop, 1, { webhook, error, delivered: position(4) })?.failure, {
    ...failing,
    tick: 2,
  });
  shop.run([tick, tick, tick]);
  assert.equal(sendReport(shop, 1, { webhook })?.failure?.isFinal, false, "only an attempt can be the last");
  const failed = sendReport(shop, 1, { webhook, error });
  assert.deepEqual([failed?.failure?.isFinal, failed?.claim, failed?.delivered], [true, undefined, 4]);
  assert.deepEqual(sendReport(shop, 1, { webhook, delivered: position(5) }), failed);
  const resumed = shop.runOne({ kind: "resume-webhook", id: requestIdInSession(1), webhook });
  assert.ok(resumed.kind === "webhook-changed");
  const progress = { next: { position: 5, index: 0 }, pending: [], intervention: resumed.position };
  assert.deepEqual(resumed.webhook, { id: webhook, url, at, delivered: position(4), progress });
  assert.equal(sendReport(shop, 1, { webhook, error, isFinal: true })?.failure?.isFinal, true);
});

test("a webhook with concurrency is not stopped at the end of the retry period", () => {
  const shop = openShop();
  shop.overrideRules({ webhookRetryTicks: 1 });
  const add = { kind: "add-webhook", id: requestIdInSession(0), url, options: { concurrency: 1 } } as const;
  const failing = { webhook: shop.runOne(add).position, error: "status 500" };
  sendReport(shop, 1, failing);
  shop.run([tick, tick]);
  assert.equal(sendReport(shop, 1, failing)?.failure?.isFinal, false);
});

test("a webhook is no longer marked as failing after one successful delivery, even if its position in the change feed is unchanged", () => {
  const shop = openShop();
  const webhook = addWebhook(shop, 0).id;
  const error = "status 500";
  sendReport(shop, 1, { webhook, error });
  shop.run([tick, tick]);
  assert.equal(sendReport(shop, 1, { webhook, error, accepted: true })?.failure?.tick, 2);
  const recovered = sendReport(shop, 1, { webhook, accepted: true });
  assert.deepEqual([recovered?.failure, recovered?.delivered], [undefined, webhook]);
});

test("rotating a webhook's secret records the new and the previous secret, and keeps the delivery state", () => {
  const shop = openShop();
  const webhook = addWebhook(shop, 0).id;
  const rotation = (sequence: number, overlapSeconds: number, id = webhook): Command => {
    return { kind: "rotate-webhook", id: requestIdInSession(sequence), webhook: id, overlapSeconds };
  };
  const failing = sendReport(shop, 1, { webhook, error: "status 401" });
  const first = shop.runOne(rotation(1, 60));
  assert.ok(first.kind === "webhook-rotated");
  assert.deepEqual(first.webhook, {
    ...failing,
    rotation: { current: 5, previous: 3, overlapEndsAt: at + 60_000 },
  });
  assert.partialDeepStrictEqual(shop.runOne(rotation(1, 60)), { answer: { outcome: { reply: first } } });
  const { position: current } = shop.runOne(rotation(2, 0));
  shop.runOne({ kind: "resume-webhook", id: requestIdInSession(3), webhook });
  assert.deepEqual(sendReport(shop, 1, { webhook })?.rotation, { current, previous: 5, overlapEndsAt: at });
  assert.equal(shop.recomputedHash(), formatHash(counters(shop.market).hash));
  assert.partialDeepStrictEqual(shop.runOne(rotation(4, 0, position(99))), {
    refusal: { reason: "webhook-not-found" },
  });
});

test("a market accepts at most 20 webhooks, and none under rules version 3", () => {
  const shop = openShop();
  for (let i = 0; i < 20; i++) addWebhook(shop, i);
  const more: Command = { kind: "add-webhook", id: requestIdInSession(20), url };
  assert.partialDeepStrictEqual(shop.runOne(more), { refusal: { reason: "too-many-webhooks" } });
  const remove = (sequence: number) =>
    shop.runOne({ kind: "remove-webhook", id: requestIdInSession(sequence), webhook: position(3) });
  assert.equal(remove(21).kind, "webhook-changed");
  assert.partialDeepStrictEqual(remove(22), { refusal: { reason: "webhook-not-found" } });
  assert.equal(rowsOf(shop.market, webhooksTable).all().length, 19);
  assert.equal(openShop(goods, 3).runOne({ ...more, id: requestIdInSession(0) }).kind, "refused");
});

test("whatever moves and late reports there are, only the current receiver advances or stops a webhook", async () => {
  const step = fc.tuple(fc.constantFrom("move", "accept", "gone"), fc.constantFrom(url, `${url}/2`));
  const property = fc.property(fc.array(step, { minLength: 12 }), (steps) => {
    const shop = openShop();
    const webhook = addWebhook(shop, 0).id;
    let [current, received, isStopped] = [url, webhook, false];
    for (const [i, [action, to]] of steps.entries()) {
      const delivered = shop.market.position;
      if (action === "move") {
        shop.runOne({ kind: "move-webhook", id: requestIdInSession(i + 1), webhook, url: to });
        [current, isStopped] = [to, false];
      } else {
        const isFinal = action === "gone";
        sendReport(shop, 1, {
          webhook,
          url: to,
          delivered,
          ...(isFinal && { isFinal, error: "status 410" }),
        });
        if (to === current && !isStopped) [received, isStopped] = [delivered, isFinal];
      }
      const row = rowsOf(shop.market, webhooksTable).get(webhook);
      assert.deepEqual(
        [row?.url, row?.delivered, row?.failure !== undefined],
        [current, received, isStopped],
      );
    }
  });
  await fc.assert(property, { numRuns: 30 });
});

test("a move needs rules 12, and does not end a restore's pause", () => {
  const shop = openShop();
  const webhook = addWebhook(shop, 0).id;
  const paused = sendReport(shop, 1, { webhook, error: stoppedByRestoreError, isFinal: true });
  const move = { kind: "move-webhook", id: requestIdInSession(1), webhook, url: `${url}/2` } as const;
  assert.partialDeepStrictEqual(shop.runOne(move), { webhook: { ...paused, url: move.url } });
});
