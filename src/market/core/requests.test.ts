import assert from "node:assert/strict";
import { test } from "node:test";
import {
  acknowledgement,
  goods,
  idempotencyKeyId,
  named,
  openShop,
  order,
  requestIdInSession,
  Shop,
  tick,
} from "../../app/fixture.test-support.ts";
import { latestRules, restoreMarket, rulesOf } from "../../app/schema.ts";
import { sessionId, ticks } from "../../lib/units.ts";
import { marketState } from "../state/market.ts";
import type { RequestId } from "../values/request-id.ts";

const { answerLifetimeTicks, sessionsMax } = rulesOf(latestRules);

/** Returns a copy of the shop with its clock advanced by `byTicks`. No tick commands are applied. */
function shopAfterTicks(shop: Shop, byTicks: number): Shop {
  const state = marketState(shop.market);
  const counters = { ...state.counters, ticks: ticks(state.counters.ticks + byTicks) };
  return new Shop(restoreMarket({ ...state, counters }), shop);
}

for (const [what, id] of [
  ["the same session and sequence number", requestIdInSession(0)],
  ["the same idempotency key", idempotencyKeyId(7)],
] as const) {
  test(`a request repeated with ${what} and the same body gets the stored reply`, () => {
    const shop = openShop();
    const first = shop.runOne(order(id, "buy", named("Lamp", 1)));
    const again = shop.runOne(order(id, "buy", named("Lamp", 1)));
    assert.ok(first.kind === "placed" && again.kind === "replayed");
    assert.deepEqual(again.answer.outcome, { kind: "order", number: first.order.number });
    assert.equal(again.position, 4);
    assert.equal(again.answer.position, 3);
    assert.equal(shop.orders.length, 1);
  });

  test(`a request repeated with ${what} within one log entry gets the stored reply`, () => {
    const shop = openShop();
    const command = order(id, "buy", named("Lamp", 1));
    assert.deepEqual(
      shop.run([command, command]).replies.map((reply) => reply.kind),
      ["placed", "replayed"],
    );
    assert.equal(shop.lastRows?.answers.length, 1);
  });

  test(`a request with ${what} but another body is refused, and the original reply stays stored`, () => {
    const shop = openShop();
    shop.runOne(order(id, "buy", named("Lamp", 1)));
    assert.deepEqual(shop.runOne(order(id, "buy", named("Lamp", 2))), { kind: "key-reused", position: 4 });
    assert.equal(shop.runOne(order(id, "buy", named("Lamp", 1))).kind, "replayed");
    assert.equal(shop.lastRows?.answers.length, 0);
  });

  test(`a refused order that is repeated with ${what} is refused again, even if there is now enough stock`, () => {
    const shop = openShop();
    const command = order(id, "buy", named("Lamp", 12));
    const refused = shop.runOne(command);
    shop.runOne(order(requestIdInSession(9), "sell", named("Lamp", 20)));
    const again = shop.runOne(command);
    assert.ok(again.kind === "replayed");
    assert.deepEqual(again.answer.outcome, { kind: "reply", reply: refused });
  });

  test(`an add-item request repeated with ${what} returns the item as it was when it was added`, () => {
    const shop = openShop();
    const command = { kind: "add-item", id, item: { name: "Kite", priceMinor: 5, quantity: 1 } } as const;
    const added = shop.runOne(command);
    assert.ok(added.kind === "item-added");
    assert.equal(added.item.id, 4);
    shop.runOne(order(requestIdInSession(9), "buy", named("Kite", 1)));
    const again = shop.runOne(command);
    assert.deepEqual(again.kind === "replayed" && again.answer.outcome, { kind: "reply", reply: added });
  });
}

test("two idempotency keys whose hashes share their first 32 bits are treated as different keys", () => {
  const shop = openShop();
  const other: RequestId = { kind: "client", key: [7, 1, 2, 4], earlier: [] };
  const { replies } = shop.run([
    order(idempotencyKeyId(7), "buy", named("Lamp", 1)),
    order(other, "buy", named("Lamp", 2)),
    order(idempotencyKeyId(7), "buy", named("Lamp", 1)),
  ]);
  assert.deepEqual(
    replies.map((reply) => reply.kind),
    ["placed", "placed", "replayed"],
  );
});

test("an idempotency key is remembered until the end of its retention time, and can be reused one tick later", () => {
  const shop = openShop();
  const command = order(idempotencyKeyId(1), "buy", named("Lamp", 1));
  shop.runOne(command);
  assert.equal(shopAfterTicks(shop, answerLifetimeTicks).runOne(command).kind, "replayed");
  const next = shopAfterTicks(shop, answerLifetimeTicks + 1);
  assert.equal(next.runOne(command).kind, "placed");
  assert.equal(next.runOne(command).kind, "replayed");
});

test("an order from a front-end session that the market does not know is refused with `too-old`", () => {
  const shop = openShop();
  assert.deepEqual(shop.runOne(order(requestIdInSession(0, 77), "buy", named("Lamp", 1))), {
    kind: "too-old",
    position: 3,
  });
});

test("once a front-end acknowledges a request's reply, the stored reply is deleted, and a repeat is refused as too old", () => {
  const shop = openShop();
  const command = order(requestIdInSession(0), "buy", named("Lamp", 1));
  shop.runOne(command);
  assert.equal(shop.runOne(acknowledgement(1)).kind, "done");
  assert.deepEqual(shop.lastRows?.forgotten, [{ session: 2, sequence: 0 }]);
  assert.equal(shop.runOne(command).kind, "too-old");
  assert.equal(shop.orders.length, 1);
});

test("the market keeps the reply to a request until the front-end confirms that it has received that reply", () => {
  const shop = openShop();
  shop.run([0, 1, 2].map((i) => order(requestIdInSession(i), "buy", named("Lamp", 1))));
  shop.runOne(acknowledgement(3, [1]));
  assert.deepEqual(
    shop.lastRows?.forgotten.map((row) => row.sequence),
    [0, 2],
  );
  assert.equal(shop.runOne(order(requestIdInSession(1), "buy", named("Lamp", 1))).kind, "replayed");
  shop.runOne(acknowledgement(3, []));
  assert.equal(shop.runOne(order(requestIdInSession(1), "buy", named("Lamp", 1))).kind, "too-old");
});

test("a request that arrives after newer requests is still applied if the front-end is waiting for its reply", () => {
  const shop = openShop();
  shop.runOne(acknowledgement(5, [3]));
  assert.equal(shop.runOne(order(requestIdInSession(3), "buy", named("Lamp", 1))).kind, "placed");
  assert.equal(shop.runOne(order(requestIdInSession(3), "buy", named("Lamp", 1))).kind, "replayed");
  assert.equal(shop.runOne(order(requestIdInSession(2), "buy", named("Lamp", 1))).kind, "too-old");
});

test("a completed order request never runs again, even if its front-end later claims to be still waiting for the reply", () => {
  const shop = openShop();
  const command = order(requestIdInSession(3), "buy", named("Lamp", 1));
  shop.runOne(command);
  shop.runOne(acknowledgement(5, []));
  shop.runOne(acknowledgement(4, [3]));
  shop.runOne(acknowledgement(5, [3]));
  shop.runOne(acknowledgement(6, [3]));
  assert.equal(shop.runOne(command).kind, "too-old");
});

test("a request whose reply the front-end has acknowledged is still refused as too old after an outdated acknowledgement arrives", () => {
  const shop = openShop();
  shop.run([acknowledgement(5), acknowledgement(2)]);
  assert.equal(shop.runOne(order(requestIdInSession(4), "buy", named("Lamp", 1))).kind, "too-old");
  assert.equal(shop.runOne(order(requestIdInSession(5), "buy", named("Lamp", 1))).kind, "placed");
});

test("acknowledging replies for an unknown front-end session is not an error", () => {
  const shop = openShop();
  assert.equal(shop.runOne(acknowledgement(9, [], 50)).kind, "done");
});

test("an acknowledgement with the largest possible sequence number deletes a session's stored replies without hanging", () => {
  const shop = openShop();
  shop.runOne(order(requestIdInSession(0), "buy", named("Lamp", 1)));
  shop.runOne(acknowledgement(Number.MAX_SAFE_INTEGER));
  assert.equal(shop.repliesBySession.size, 0);
});

test("a reply is not written to the database if it is acknowledged in the same log entry that produced it", () => {
  const shop = openShop();
  const { rows } = shop.run([
    order(requestIdInSession(0), "buy", named("Lamp", 1)),
    order(requestIdInSession(1), "buy", named("Lamp", 1)),
    acknowledgement(1),
  ]);
  assert.deepEqual(rows.forgotten, []);
  assert.deepEqual(
    rows.answers.map((answer) => answer.position),
    [4],
  );
  assert.equal(shop.recomputedHash(), formattedStateHash(shop));
});

function formattedStateHash(shop: Shop): string {
  const { hash } = marketState(shop.market).counters;
  return [...hash]
    .reverse()
    .map((word) => word.toString(16).padStart(8, "0"))
    .join("");
}

test("the market discards the replies that it stored for a front-end once that front-end has been idle for the retention period", () => {
  const shop = openShop();
  shop.run([order(requestIdInSession(0), "buy", named("Lamp", 1)), { kind: "open-session" }]);
  const next = shopAfterTicks(shop, answerLifetimeTicks + 3_600 - (answerLifetimeTicks % 3_600) - 1);
  next.run([order(requestIdInSession(0, 4), "buy", named("Lamp", 1)), tick]);
  assert.deepEqual(next.closedSessions, [2]);
  assert.deepEqual(next.lastRows?.forgotten, [{ session: 2, sequence: 0 }]);
  assert.equal(next.runOne(order(requestIdInSession(1), "buy", named("Lamp", 1))).kind, "too-old");
  assert.equal(next.runOne(order(requestIdInSession(1, 4), "buy", named("Lamp", 1))).kind, "placed");
});

test("the market keeps a front-end's session open if the session has been idle for exactly the time limit", () => {
  const next = shopAfterTicks(openShop(), answerLifetimeTicks - 1);
  next.runOne(tick);
  assert.deepEqual(next.closedSessions, []);
});

test("opening a session at the maximum number of sessions closes the one that has been idle longest", () => {
  const shop = openShop();
  shop.run(Array.from({ length: sessionsMax - 1 }, () => ({ kind: "open-session" }) as const));
  assert.deepEqual(shop.closedSessions, []);
  shop.run([tick, acknowledgement(0, [], 2), { kind: "open-session" }]);
  assert.deepEqual(shop.closedSessions, [3]);
  assert.equal(shop.market.sessions.size, sessionsMax);
  assert.ok(shop.market.sessions.has(sessionId(2)));
});

test("adding an item is refused if its name is taken in any spelling, or if its stock exceeds the maximum", () => {
  const shop = openShop(goods);
  const { replies } = shop.run([
    { kind: "add-item", id: idempotencyKeyId(1), item: { name: "lAMP", priceMinor: 1, quantity: 1 } },
    { kind: "add-item", id: idempotencyKeyId(2), item: { name: "Kite", priceMinor: 1, quantity: 101 } },
  ]);
  assert.deepEqual(
    replies.map((reply) => reply.kind === "refused" && reply.refusal),
    [
      { reason: "name-taken", name: "lAMP" },
      { reason: "out-of-range", what: "quantity" },
    ],
  );
});
