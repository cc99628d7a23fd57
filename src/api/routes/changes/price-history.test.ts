import assert from "node:assert/strict";
import { test } from "node:test";
import { seededRandom } from "../../../lib/random.ts";
import {
  startWorldForTest,
  statusAndReason,
  type World,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { importSuccessfully } from "../imports/import.test-support.ts";

interface Change {
  readonly id: string;
  readonly item: { readonly priceMinor: number };
  readonly formerPriceMinor?: number;
  readonly stock: readonly object[];
}

const changes = async (world: World, query: string): Promise<Change[]> =>
  ((await (await fetch(`${world.url}/changes?limit=1000&${query}`)).json()) as { data: Change[] }).data;

async function edit(world: World, name: string, body: object): Promise<void> {
  const headers = { "content-type": "application/json" };
  const reply = await world.get(`/stocks/${name}`, { method: "PATCH", headers, body: JSON.stringify(body) });
  assert.equal(reply.status, 200);
}

test("an item's history has each change of its price once, whether an edit or an import made it", async (t) => {
  const world = await startWorldForTest(t);
  const random = seededRandom(1);
  const below = (bound: number): number => Math.floor(random() * bound);
  const items = ["Small", "Large"].map((name) => ({ name, price: 100, steps: [] as number[][] }));
  for (const { name } of items)
    await world.post("/stocks", {
      name,
      priceMinor: 100,
      quantity: 99,
      product: "Vase",
      options: { size: name },
    });
  for (let round = 0; round < 12; round++)
    for (const item of items) {
      const { name, price } = item;
      const priceMinor = below(3) * 100;
      if (below(2)) await importSuccessfully(world, `name,price\n${name},${priceMinor / 100}\n`);
      else await edit(world, name, { priceMinor, ...(below(2) === 0 && { delta: 1 }) });
      if (below(2)) await world.post("/orders", { name, quantity: 1 });
      if (priceMinor !== price) item.steps.push([price, priceMinor]);
      item.price = priceMinor;
    }
  for (const { name, steps } of items) {
    const prices = await changes(world, `name=${name}&prices=only`);
    assert.deepEqual(
      prices.map(({ formerPriceMinor, item }) => [formerPriceMinor, item.priceMinor]),
      steps,
    );
    const moved = await changes(world, `name=${name}`);
    assert(moved.every(({ stock }) => stock.length > 0));
    const ids = new Set([...prices, ...moved].map(({ id }) => id));
    assert.deepEqual(
      await changes(world, `name=${name}&prices=include`),
      (await changes(world, "after=0")).filter(({ id }) => ids.has(id)),
    );
  }
  assert.deepEqual(statusAndReason(await world.get("/changes?prices=only")), [400, "malformed"]);
});
