/**
 * Runs overlapping deliveries to one webhook, as happens after failovers. The receiver may get duplicates, but never a
 * gap.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { setImmediate } from "node:timers/promises";
import type { Command } from "../../../app/schema.ts";
import { encodeCommand } from "../../../app/schema.ts";
import { integerBetween, type Random, seededRandom } from "../../../lib/random.ts";
import { itemId, orderNumber, position, sessionId } from "../../../lib/units.ts";
import { createRenderer } from "../../../market/changes/renderer.ts";
import { FakeMarket } from "../../../processes/frontend/test-support/fake-replica.test-support.ts";
import { stocks } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { renderChanges } from "../../http/pages/render-change-page.ts";
import { Delivery, type DeliveryOwner } from "./delivery.ts";
import type { WebhookMessage } from "./messages.ts";
import type { AttemptResult } from "./receiver.ts";

const renderer = createRenderer("USD");
const failedAttempt: AttemptResult = { kind: "failed", error: "status 500", isGone: false, retryAfterMs: 0 };
const noAttempts = { delivered: 0, failed: 0 };
const allChangesQuery = { kind: "changes", limit: 1_000, withinMs: 0 } as const;

/** Builds a market with 20 holds and orders, in which some commands cause several changes at the same position. */
function marketWithOrders(): FakeMarket {
  const market = new FakeMarket(stocks);
  const id = (sequence: number) => ({ kind: "session", session: sessionId(2), sequence }) as const;
  const lines = [{ item: { kind: "id", id: itemId(1) }, quantity: 1 }] as const;
  const commands: Command[] = [{ kind: "open-session" }];
  for (let i = 0; i < 20; i++) {
    const hold = [i, 0, 0, 0] as const;
    const limits = { ticks: 60, ticksMax: 60, unitsMax: 9 };
    commands.push({ kind: "hold", id: id(3 * i + 1), shape: "single", lines, hold, ...limits });
    commands.push({ kind: "confirm-hold", id: id(3 * i + 2), hold });
    if (i % 3 === 0) commands.push({ kind: "cancel", id: id(3 * i + 3), order: orderNumber(i) });
  }
  market.submit(commands.map(encodeCommand));
  return market;
}

const readLatestOf = (market: FakeMarket) => async (after: number) => {
  const { rows, next = 0 } = market.rows({ ...allChangesQuery, after, limit: 1 });
  return { rows, next: position(next) };
};

async function deliverWithFailovers(market: FakeMarket, random: Random, until: number): Promise<string[]> {
  const received: string[] = [];
  const running = new Set<Delivery>();
  let committed = position(0);
  let nowMs = 0;
  const post = async ({ id }: WebhookMessage): Promise<AttemptResult> => {
    for (let turns = integerBetween(random, 0, 3); turns > 0; turns--) await setImmediate();
    if (random() < 0.1) return failedAttempt;
    received.push(id);
    // Sometimes the receiver gets the change, but its reply is lost.
    return random() < 0.1 ? failedAttempt : { kind: "delivered" };
  };
  const begin = (): void => {
    const row = { id: position(1), url: "", at: 0, delivered: committed };
    const delivery = new Delivery(row, {
      ...{ renderer, post, random, now: () => nowMs, wallClock: () => 0 },
      readPage: async (after) => {
        const limit = integerBetween(random, 1, 5);
        const { rows, next = 0 } = market.rows({ ...allChangesQuery, after, limit });
        return { rows, next: position(next) };
      },
      readLatest: readLatestOf(market),
      onFailing: () => {},
      onRecovered: () => {},
    });
    running.add(delivery);
    void delivery.run();
  };
  for (let turn = 0; new Set(received).size < until; turn++) {
    nowMs += 60_000;
    assert.ok(turn < 100_000, "the deliveries come to an end");
    if (running.size === 0 || (running.size < 3 && random() < 0.02)) begin();
    for (const delivery of running) {
      if (random() < 0.05)
        committed = position(Math.max(committed, delivery.buildReport(noAttempts, false).delivered));
      if (random() > 0.02) continue;
      // The delivery is killed without a final report. Its request in flight may still arrive.
      delivery.stop();
      running.delete(delivery);
    }
    await setImmediate();
  }
  for (const delivery of running) delivery.stop();
  return received;
}

test("despite failures and failovers, a webhook's receiver gets all changes in order and without gaps, though some twice", async (t) => {
  const market = marketWithOrders();
  const { rows } = market.rows({ ...allChangesQuery, after: 0 });
  const expected = Array.from(renderChanges(renderer, rows), ({ id }) => id);
  assert.ok(expected.length > 60);
  // Make the pauses between retries end at once.
  t.mock.method(globalThis, "setTimeout", (then: () => void) => void setImmediate().then(then));
  let repeats = 0;
  for (let seed = 1; seed <= 50; seed++) {
    const received = await deliverWithFailovers(market, seededRandom(seed), expected.length);
    assert.deepEqual([...new Set(received)], expected, `seed ${seed}`);
    repeats += received.length - expected.length;
  }
  assert.ok(repeats > 100, `${repeats} repeats`);
});

/** Creates a delivery of all the market's changes from the beginning, which reads them in pages of five rows. */
function createDelivery(
  market: FakeMarket,
  host: Pick<DeliveryOwner, "post" | "wallClock">,
  onRead = () => {},
) {
  const row = { id: position(1), url: "", at: 0, delivered: position(0) };
  return new Delivery(row, {
    ...{ renderer, random: seededRandom(1), now: () => 0, ...host },
    readPage: async (after) => {
      onRead();
      const { rows, next = 0 } = market.rows({ ...allChangesQuery, after, limit: 5 });
      return { rows, next: position(next) };
    },
    readLatest: readLatestOf(market),
    onFailing: () => {},
    onRecovered: () => {},
  });
}

test("the error of a failed webhook delivery appears in one progress report, and is not repeated in the next", async () => {
  let posts = 0;
  const post = async (): Promise<AttemptResult> => (++posts === 1 ? { kind: "delivered" } : failedAttempt);
  const delivery = createDelivery(marketWithOrders(), { post, wallClock: () => 0 });
  const ended = delivery.run();
  while (delivery.attemptCounts.failed === 0) await setImmediate();
  const first = delivery.buildReport(noAttempts, false);
  assert.deepEqual([first.accepted, first.error], [true, "status 500"]);
  const next = delivery.buildReport({ ...delivery.attemptCounts }, false);
  assert.deepEqual([next.accepted, next.error], [false, undefined]);
  delivery.stop();
  await ended;
});

test("a webhook's lag metric stays above zero between pages of changes, and drops to zero when all are delivered", async () => {
  const lags: number[] = [];
  const post = async (): Promise<AttemptResult> => ({ kind: "delivered" });
  const host = { post, wallClock: () => Number.MAX_SAFE_INTEGER };
  const delivery = createDelivery(marketWithOrders(), host, () => lags.push(delivery.lagMs));
  const ended = delivery.run();
  while (delivery.attemptCounts.delivered === 0 || delivery.lagMs > 0) await setImmediate();
  delivery.stop();
  await ended;
  const [first, ...later] = lags;
  assert.equal(first, 0);
  assert.ok(later.length > 5 && later.every((lag) => lag > 0), String(lags));
});
