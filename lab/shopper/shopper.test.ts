import assert from "node:assert/strict";
import { test } from "node:test";
import type { ShopRunContext } from "./checked-client.ts";
import type { RandomChoices } from "./choices.ts";
import { defaultShopOptions } from "./options.ts";
import type { ReportedOrder, ShopService } from "./port/service.ts";
import { createShopper } from "./shopper.ts";
import { ShopTally } from "./tally.ts";

const replyFacts = {
  status: 200,
  position: undefined,
  replayed: false,
  cache: undefined,
  ageMs: undefined,
  startNs: 0,
  endNs: 0,
  attempts: 1,
};
const item = { name: "FishCo", quantity: 1_000 };

/** A fake shop that accepts every order, and records which order numbers were queried. */
function createFakeShop(clients: number): {
  readonly shop: ShopRunContext;
  readonly queried: readonly number[];
} {
  let placed = 0;
  const queried: number[] = [];
  const told = (number: number): ReportedOrder => ({ number, name: item.name });
  const service: Partial<ShopService> = {
    order: async () => ({ kind: "placed", order: told(placed++), facts: replyFacts }),
    query: async (number) => {
      queried.push(number);
      return { kind: "found", order: told(number), facts: replyFacts };
    },
  };
  const shop: ShopRunContext = {
    options: { ...defaultShopOptions, clients, mode: "order" },
    service: service as ShopService,
    items: new Map([[item.name, item]]),
    tally: new ShopTally(),
    clock: () => 0,
    newKey: () => "key",
    seen: new Map(),
    recorder: undefined,
    oneSide: undefined,
  };
  return { shop, queried };
}

/** Fixed choices for the test's client. `chance` is always false, so no order is picked for immediate verification. */
const fixedChoices: RandomChoices = {
  item: () => item.name,
  quantity: () => 1,
  side: () => "buy",
  chance: () => false,
  below: () => 0,
};

test("a shopper keeps a bounded number of orders in memory, and verifies each order exactly once", async () => {
  const { shop, queried } = createFakeShop(4);
  const shopper = createShopper(shop, 0, fixedChoices, 40);
  for (let i = 0; i < 10; i++) await shopper.runIteration();
  assert.deepEqual(queried, []);
  for (let i = 0; i < 90; i++) await shopper.runIteration();
  const oldest = Array.from({ length: 90 }, (_, i) => i);
  assert.deepEqual(queried, oldest, "all but the newest ten");
  await shopper.verifyAll();
  assert.deepEqual(queried, [...oldest, 90, 91, 92, 93, 94, 95, 96, 97, 98, 99]);
  assert.equal(shop.tally.counts.mismatchesTotal, 0);
});
