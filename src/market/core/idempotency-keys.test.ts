import assert from "node:assert/strict";
import { test } from "node:test";
import { named, openShop, order, type Shop, tick } from "../../app/fixture.test-support.ts";
import type { CommandOf } from "../../app/schema.ts";
import { latestRules, restoreMarket, rulesOf } from "../../app/schema.ts";
import { EncodedOrders } from "../../features/orders/encoded-orders.ts";
import type { LineRequest } from "../../features/orders/order-request.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { marketState } from "../state/market.ts";
import type { BatchMember } from "../values/request-id.ts";

const key: Hash128 = [7, 1, 2, 3];
const earlierKey = (place: number): Hash128 => [8, place, 0, 0];
const lamp = named("Lamp", 1);
const rope = named("Rope", 2);

/** Returns the `place` commands that a front-end would create for a batch request with one order per line. */
function batchCommands(
  lines: readonly LineRequest[],
  earlier: (place: number) => readonly Hash128[] = () => [],
) {
  const orders = lines.map((line) => ({ side: "buy", shape: "single", lines: [line] }) as const);
  const encoded = new EncodedOrders();
  for (const order of orders) encoded.add(order);
  const content = encoded.contentHash();
  return orders.map((each, place): CommandOf<"place"> => {
    const within: BatchMember = { place, content };
    return { kind: "place", id: { kind: "client", key, batch: within, earlier: earlier(place) }, ...each };
  });
}

const singleOrderCommand = (line: LineRequest): CommandOf<"place"> =>
  order({ kind: "client", key, earlier: [] }, "buy", line);

/** Runs each command as a separate log entry, and returns the kinds of the replies. */
const runEachForOutcome = (shop: Shop, commands: readonly CommandOf<"place">[]): readonly string[] =>
  commands.map((command) => shop.runOne(command).kind);

test("repeating a batch of orders places no new orders, even if the batch spans several log entries", () => {
  for (const alone of [true, false]) {
    const shop = openShop();
    const commands = batchCommands([lamp, rope, lamp]);
    const run = (): readonly string[] =>
      alone ? runEachForOutcome(shop, commands) : shop.run(commands).replies.map(({ kind }) => kind);
    assert.deepEqual(run(), ["placed", "placed", "placed"]);
    assert.deepEqual(run(), ["replayed", "replayed", "replayed"]);
    assert.equal(shop.orders.length, 3);
  }
});

test("retrying a partly placed batch of orders places only the missing ones, and returns the original replies for the rest", () => {
  const [first, second, third] = batchCommands([lamp, rope, lamp]) as [
    CommandOf<"place">,
    CommandOf<"place">,
    CommandOf<"place">,
  ];
  const shop = openShop();
  assert.deepEqual(runEachForOutcome(shop, [second, third]), ["placed", "placed"]);
  shop.run([tick]);
  assert.deepEqual(runEachForOutcome(shop, [first, second, third]), ["placed", "replayed", "replayed"]);
  assert.deepEqual(
    shop.orders.map(({ lines }) => lines[0]?.name),
    ["Rope", "Lamp", "Lamp"],
  );
});

test("reusing a batch's idempotency key is refused for a longer, shorter or reordered batch, and for a single order", () => {
  const shop = openShop();
  runEachForOutcome(shop, batchCommands([lamp, rope]));
  const others = [
    batchCommands([lamp, rope, lamp]),
    batchCommands([lamp]),
    batchCommands([rope, lamp]),
    [singleOrderCommand(lamp)],
    [singleOrderCommand(rope)],
  ];
  for (const other of others)
    for (const outcome of runEachForOutcome(shop, other))
      assert.equal(outcome, "key-reused", JSON.stringify(other));
  assert.equal(shop.orders.length, 2);
});

test("a batch that reuses the idempotency key of a single order is refused", () => {
  const shop = openShop();
  shop.runOne(singleOrderCommand(lamp));
  assert.deepEqual(runEachForOutcome(shop, batchCommands([lamp])), ["key-reused"]);
  assert.equal(shop.runOne(singleOrderCommand(lamp)).kind, "replayed");
});

test("the idempotency key of a batch of orders expires with the stored reply to its first order, and can then be reused", () => {
  const shop = openShop();
  const [first, second] = batchCommands([lamp, rope]) as [CommandOf<"place">, CommandOf<"place">];
  shop.runOne(first);
  shop.run([tick, tick]);
  shop.runOne(second);
  shop.run(Array.from({ length: 30 }, () => tick));
  // Set the time directly instead of applying 30 days of ticks.
  shop.market.ticks = (rulesOf(latestRules).answerLifetimeTicks + 1) as typeof shop.market.ticks;
  const other = batchCommands([rope, rope]);
  assert.deepEqual(runEachForOutcome(shop, other), ["placed", "placed"]);
  assert.deepEqual(runEachForOutcome(shop, other), ["replayed", "replayed"]);
});

test("replies stored under rules version 1 are still replayed after the market adopts version 2", () => {
  const shop = openShop(undefined, 1);
  const stored = batchCommands([lamp, rope]).map(
    (command, place): CommandOf<"place"> => ({ ...command, id: { kind: "key", key: earlierKey(place) } }),
  );
  assert.deepEqual(runEachForOutcome(shop, stored), ["placed", "placed"]);
  shop.runOne({ kind: "adopt-rules", version: 2 });
  const again = batchCommands([lamp, rope], (place) => [earlierKey(place)]);
  assert.deepEqual(runEachForOutcome(shop, again), ["replayed", "replayed"]);
  assert.deepEqual(runEachForOutcome(shop, stored), ["replayed", "replayed"]);
  // After the upgrade, an unknown request id in the format of rules version 1 is refused. The same request may already
  // have been executed under its id in the new format.
  const late = order({ kind: "key", key: earlierKey(9) }, "buy", lamp);
  assert.deepEqual(runEachForOutcome(shop, [late]), ["too-old"]);
  assert.equal(shop.orders.length, 2);
});

test("after an upgrade from rules version 1, a reloaded market still knows when its older idempotency keys expire", () => {
  const shop = openShop(undefined, 1);
  shop.run([tick, { kind: "adopt-rules", version: 2 }, { kind: "adopt-rules", version: 2 }]);
  const { rules, earlierKeysUntil } = shop.market;
  assert.equal(rules.version, 2);
  assert.equal(earlierKeysUntil, 1 + rulesOf(1).answerLifetimeTicks);
  const state = marketState(shop.market);
  assert.deepEqual([state.counters.rules, state.counters.earlierKeysUntil], [2, earlierKeysUntil]);
  const restored = restoreMarket(state);
  assert.deepEqual([restored.rules, restored.earlierKeysUntil], [rules, earlierKeysUntil]);
});
