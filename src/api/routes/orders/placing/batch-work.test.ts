/** The law: waiting lists decide how a batch is divided, and count towards no limit. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../../../../scripts/test-seed.ts";
import { goods, named, openShop, order, requestIdInSession } from "../../../../app/fixture.test-support.ts";
import { latestRules, schema } from "../../../../app/schema.ts";
import { EncodedOrders } from "../../../../features/orders/encoded-orders.ts";
import { listWorkQuery } from "../../../../features/waiting-lists/list-work.ts";
import { integerBetween, seededRandom } from "../../../../lib/random.ts";
import { shopFor } from "../../../../processes/frontend/test-support/shop.test-support.ts";
import { encodeRows } from "../../../../protocol/reads/pages.ts";
import type { Query } from "../../../../protocol/reads/read-request.ts";
import { addWaitingListCosts } from "./batch-work.ts";

const partWork = 250;

/** A shop in which `lists[i]` sold-out bundles with a waiting list use the item `box-i`. */
function shopWithLists(lists: readonly number[]) {
  const { restock: _, ...definition } = goods;
  const boxes = lists.map((_, i) => ({ name: `box-${i}`, priceMinor: 5, quantity: 10 }));
  const shop = openShop({ ...definition, items: boxes }, latestRules);
  let sequence = 0;
  for (const [box, count] of lists.entries())
    for (let i = 0; i < count; i++) {
      const name = `gift-${box}-${i}`;
      const uses = [{ item: { kind: "name", name: `box-${box}` }, units: 1 }] as const;
      const item = { name, priceMinor: 5, quantity: 0, uses };
      shop.runOne({ kind: "add-item", id: requestIdInSession(sequence++), item });
      const joined = shop.runOne({
        ...{ kind: "join-waiting-list", id: requestIdInSession(sequence++), item: { kind: "name", name } },
        ...{ quantity: 1, customer: name, ticks: 9, hold: [sequence, 0, 0, 0] },
      });
      assert.notEqual(joined.kind, "refused");
    }
  return shop;
}

/** Estimates a batch with one order for each of `boxes`. */
async function estimate(shop: ReturnType<typeof openShop>, boxes: readonly number[]) {
  const orders = new EncodedOrders();
  for (const box of boxes) orders.add(order(requestIdInSession(0), "buy", named(`box-${box}`, 1)));
  const asked: string[] = [];
  const replicas = {
    hasParts: true,
    ask(query: Query, _freshness: never, _to: never, _deadlineMs: never, answer: (found: object) => void) {
      asked.push(query.kind);
      const { run, row } = schema.queries.find(({ name }) => name === query.kind) ?? assert.fail();
      answer({ kind: "rows", ...encodeRows(run(shop.market, query), row.write) });
    },
  };
  const context = { now: () => 0, replicas, batchWindow: { partWork } };
  const batch = { work: orders.work, unfinishedWork: orders.work, startedMs: 0, deadlineMs: 1 };
  await addWaitingListCosts(context as never, { now: () => 0 } as never, orders, batch);
  return { orders, batch, asked };
}

test("no part of a batch searches many waiting lists, wherever its costly orders are", async () => {
  const random = seededRandom(testSeed);
  for (let round = 0; round < 5; round++) {
    const lists = [0, integerBetween(random, 1, 60), integerBetween(random, 400, 600)];
    const cheapOrders = new Array(integerBetween(random, 0, 200)).fill(0);
    const boxes = [...cheapOrders, ...Array.from({ length: 300 }, () => integerBetween(random, 0, 2))];
    const { orders, batch } = await estimate(shopWithLists(lists), boxes);
    assert.partialDeepStrictEqual(batch, { work: 5 * boxes.length, unfinishedWork: orders.work });
    for (let from = 0; from < boxes.length;) {
      const { to } = orders.partFrom(from, partWork);
      const searched = boxes.slice(from, to - 1).reduce((sum, box) => sum + lists[box], 0);
      assert.ok(searched < 20 * partWork, `orders ${from} to ${to} search ${searched} of the lists ${lists}`);
      from = to;
    }
  }
});

test("a leader with few waiting lists is asked about them only once", async () => {
  const { asked } = await estimate(shopWithLists([19]), new Array(500).fill(0));
  assert.deepEqual(asked, ["waiting-list-work"]);
});

test("a front-end asks what waiting lists add to a batch, in a market with bundles", async (t) => {
  const { world, ok, add } = await shopFor(t);
  await add("Box", { quantity: 10 });
  await add("Gift", { uses: [{ name: "Box" }] });
  const leader = world.replicas[0] ?? assert.fail();
  leader.hasParts = true;
  leader.lead(1, 1, true);
  // The reply to a write follows the leader's message on the same connection.
  await add("Ribbon", { quantity: 1 });
  const { mock } = t.mock.method(listWorkQuery, "run");
  await ok("POST /orders/batch", { orders: [{ name: "Box", quantity: 1 }] });
  assert.equal(mock.callCount(), 1);
});
