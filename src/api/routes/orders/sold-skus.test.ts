/** The law of sold skus: every view of an order shows the skus that its items had at the sale. */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { bodyWithLines, shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

interface Shown {
  readonly name: string;
  readonly sku?: string;
  readonly uses?: readonly Shown[];
}
type Skus = Readonly<Record<string, string>>;
type Shop = Awaited<ReturnType<typeof shopFor>>;

const steps = fc.tuple(
  fc.constantFrom("order", "hold", "exchange", "edit", "edit"),
  fc.constantFrom("Mug", "Pot", "Set"),
);

function assertSkus(lines: readonly Shown[], expected: Skus | undefined): void {
  for (const { name, sku, uses = [] } of lines) {
    assert.equal(sku, expected?.[name], name);
    assertSkus(uses, expected);
  }
}

async function readCsv({ world }: Shop, query = ""): Promise<readonly Skus[]> {
  const text = await (await fetch(`${world.url}/orders?format=csv${query}`)).text();
  const [headings = [], ...rows] = text
    .trim()
    .split("\r\n")
    .map((row) => row.split(","));
  assert.ok(rows.length > 0, text);
  return rows.map((row) => Object.fromEntries(headings.map((heading, i) => [heading, row[i] ?? ""])));
}

for (const seed of [1, 2])
  test(`orders keep their skus through edits, imports and erasure (seed ${seed})`, async (t) => {
    const shop = await shopFor(t);
    const { ok, add } = shop;
    await add("Mug", { quantity: 99, requiresShipping: true, sku: "M" });
    await add("Pot", { quantity: 99, requiresShipping: true });
    await add("Set", { uses: [{ name: "Mug" }, { name: "Pot" }] });
    await add("Lid", { quantity: 99, requiresShipping: true });
    let current: Skus = { Mug: "M" };
    const sales: { readonly skus: Skus; readonly reply: object; readonly send: () => Promise<object> }[] = [];
    const sell = async (request: string, body: object): Promise<void> => {
      const headers = { "idempotency-key": `sale-${sales.length}` };
      const send = async (): Promise<readonly Shown[]> => (await ok(request, body, headers)).lines;
      const reply = await send();
      assertSkus(reply, current);
      sales.push({ skus: current, reply, send });
    };
    await sell("POST /orders", bodyWithLines({ Lid: 30, Set: 1 }));
    for (const [i, [kind, name]] of (await fc.sample(steps, { seed, numRuns: 20 })).entries()) {
      const basket = { ...bodyWithLines({ [name]: 1 }), customer: "ann" };
      if (kind === "order") await sell("POST /orders", basket);
      else if (kind === "exchange")
        await sell("POST /orders/0/exchange", { ...basket, return: [{ line: 0, quantity: 1 }] });
      else {
        const hold = kind === "hold" && (await ok("POST /holds", basket));
        await ok(`PATCH /stocks/${name}`, { sku: `S-${i}` });
        current = { ...current, [name]: `S-${i}` };
        assert.doesNotMatch(JSON.stringify(hold), /"sku"/);
        if (hold) await sell(`POST /holds/${hold.id}/confirm`, {});
      }
    }
    await shop.world.get("/stocks/import", {
      method: "POST",
      headers: { "content-type": "text/csv" },
      body: "name,sku\nLid,L\n",
    });
    assert.equal((await ok("GET /stocks/Lid")).sku, "L");
    for (const { send, reply } of sales) assert.deepEqual(await send(), reply);
    await ok("POST /customers/forget", { customer: "ann", force: true });

    const changes: readonly { readonly order?: object }[] = await ok("GET /changes?after=0&limit=1000");
    const toShip = await ok("GET /to-ship");
    for (const view of [await ok("GET /orders"), toShip, changes.flatMap(({ order }) => order ?? [])]) {
      assert.equal(view.length, sales.length);
      for (const { number, lines, parts = [] } of view) assertSkus([...lines, ...parts], sales[number]?.skus);
    }
    for (const query of ["", "&shipping=true"])
      for (const { order_number: number, item = "", sku } of await readCsv(shop, query))
        assert.equal(sku, sales[Number(number)]?.skus[item] ?? "");
    await ok("POST /to-ship/0/fulfillments", { parts: toShip[0].parts });
  });

test("an order from before rules 13 exports today's sku, and a hold from then is sold with its sku", async (t) => {
  const shop = await shopFor(t, { replayedRules: 12 });
  await shop.add("Mug", { quantity: 9, requiresShipping: true, sku: "old" });
  await shop.ok("POST /orders", { sku: "old", quantity: 1 });
  const hold = await shop.ok("POST /holds", { sku: "old", quantity: 1 });
  await shop.upgrade();
  await shop.ok(`POST /holds/${hold.id}/confirm`, {});
  await shop.ok("PATCH /stocks/Mug", { sku: "new" });
  assertSkus((await shop.ok("GET /orders/0")).lines, {});
  for (const query of ["", "&shipping=true"])
    assert.deepEqual(
      (await readCsv(shop, query)).map(({ sku }) => sku),
      ["new", "old"],
    );
});
