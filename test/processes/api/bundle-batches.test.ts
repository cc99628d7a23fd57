/**
 * Tests the size limit for batches of bundle orders. A batch's cost depends on how many components its bundles have,
 * which only the leader knows, so the front-end cannot enforce the limit alone.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { shareMarket } from "../market.test-support.ts";

const componentItems = Array.from({ length: 20 }, (_, i) => ({
  name: `Part ${i}`,
  price: 1,
  quantity: 1_000_000,
}));
const bundleComponents = componentItems.map(({ name }) => ({ name }));
const items = [
  { name: "Box", price: 1, quantity: 47 },
  { name: "Crate", price: 1, quantity: 1_000_000 },
  ...componentItems,
];
const market = shareMarket({
  standalone: true,
  definition: { name: "boxes", resource: "goods", items },
});

function postBatch(id: number, count: number, key?: string) {
  const orders = new Array(count).fill({ lines: new Array(47).fill({ id, quantity: 1 }) });
  return call(`${market().url}/orders/batch`, { body: { orders }, ...(key !== undefined && { key }) });
}

async function turnIntoBundle(name: string): Promise<void> {
  dataOf(
    await call(`${market().url}/goods/${name}`, {
      method: "PATCH",
      body: { uses: bundleComponents, force: true },
    }),
  );
}

test("repeating an accepted batch of orders returns the original reply, even if the batch would now be refused as too large", async () => {
  const first = dataOf(await postBatch(1, 2_331, "early"));
  await turnIntoBundle("Box");
  assert.equal((await postBatch(1, 2_331, "late")).status, 413);
  assert.deepEqual(dataOf(await postBatch(1, 2_331, "early"))[0], first[0]);
});

test("a batch whose bundles have too many components is refused with 413, places no order, and leaves its idempotency key unused", async () => {
  await turnIntoBundle("Crate");
  for (const key of [undefined, "large"]) {
    const { status, body } = await postBatch(2, 3_800, key);
    assert.equal(status, 413);
    assert.match(body, /the first 2330 orders fit/);
  }
  dataOf(await postBatch(2, 10, "large"));
  assert.equal(dataOf(await call(`${market().url}/goods/Crate`)).quantity, 1_000_000 - 470);
});
