/** The law: a request reaches the item that it names, or none. The name "7" and the id 7 never stand for each other. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../../../scripts/test-seed.ts";
import { BazaarClient } from "../../../client/client.ts";
import { importRow, minRulesForRows } from "../../../features/imports/import-rows.ts";
import { ByteWriter } from "../../../lib/bytes.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { integerBetween, seededRandom } from "../../../lib/random.ts";
import { recordedFactsSince, safeDefaultsSince } from "../../../market/versions.ts";
import type { WorldOptions } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";
import {
  allItems,
  exportItemsText,
  importSuccessfully,
  importWarnings,
  postImport,
} from "../imports/import.test-support.ts";

const names = ["1", "2", "3", "4", "5", "6", "03", "0", "1984", "9780451524935", "Mug"];
const stock = 10_000;

/** Opens a market with a cache, whose file has items with these names. */
async function openShop(t: TestContext, initial: readonly string[], options?: WorldOptions) {
  const items = initial.map((name) => ({ name, priceMinor: 100, quantity: stock }));
  const shop = await shopFor(t, {
    definition: { name: "books", resource: "stocks", currency: "USD", sides: ["buy", "sell"], items },
    cache: 8,
    ...options,
  });
  const client = new BazaarClient({ url: shop.world.url });
  t.after(() => client.close());
  return { ...shop, client };
}

for (let seed = testSeed; seed < testSeed + byDepth(2, 6, 60); seed++)
  test(`requests reach only the item that they name, with BAZAAR_TEST_SEED=${seed}`, async (t) => {
    const random = seededRandom(seed);
    const draw = <T>(all: readonly T[]): T => all[integerBetween(random, 0, all.length - 1)] as T;
    const initial = new Set(Array.from({ length: 5 }, () => draw(names)));
    const { world, send, ok, add, client } = await openShop(t, [...initial]);
    const model = [...initial].map((name, i) => ({ id: i + 1, name, quantity: stock }));
    type Known = (typeof model)[number];
    const state = async (): Promise<Known[]> =>
      (await allItems(world)).map(({ id, name, quantity }) => ({ id, name, quantity }));
    const one = (item: object): object => ({ lines: [{ ...item, quantity: 1 }], customer: "ann" });
    const idsIn = (rows: { lines: Known[] }[]): unknown[] => [
      ...new Set(rows.map(({ lines }) => lines[0]?.id)),
    ];

    for (let step = 0; step < 150; step++) {
      const [name, id] = [draw(names), integerBetween(random, 1, 7)];
      const [named, numbered] = [model.find((item) => item.name === name), model[id - 1]];
      const rival = model.find((item) => `${item.id}` === name && item !== named);
      /** Sends a request that takes one unit of `item`, or nothing if there is no such item. */
      const takes = async (item: Known | undefined, reply: Promise<unknown>): Promise<void> => {
        await reply;
        if (item) item.quantity--;
      };
      const found = async (item: Parameters<typeof client.item>[0]): Promise<number | undefined> => {
        const result = await client.item(item);
        return result.kind === "found" ? result.item.id : undefined;
      };
      const steps: Readonly<Record<string, () => Promise<unknown>>> = {
        async add() {
          if (named) return;
          await (random() < 0.5
            ? add(name, { quantity: stock })
            : importSuccessfully(world, `name,price,quantity\n${name},1.00,${stock}\n`));
          model.push({ id: model.length + 1, name, quantity: stock });
        },
        async rename() {
          if (named || !numbered) return;
          await ok(`PATCH /stocks/${id}`, { name });
          numbered.name = name;
        },
        async "look up"() {
          const expected = [named?.id, model.find((item) => `${item.id}` === name)?.id];
          if (name !== "Mug")
            assert.deepEqual(
              (await Promise.all([send(`GET /stocks/${name}?by=name`), send(`GET /stocks/${name}`)])).map(
                ({ data }) => data?.id,
              ),
              expected,
            );
          assert.deepEqual([await found({ name }), await found(id)], [named?.id, numbered?.id]);
        },
        "change by name": () => takes(named, send(`PATCH /stocks/${name}?by=name`, { delta: -1 })),
        "change by id": () => takes(numbered, send(`PATCH /stocks/${id}`, { delta: -1 })),
        "the client's name": () => takes(named, client.changeItem({ name }, { delta: -1 })),
        "the client's id": () => takes(numbered, client.changeItem(id, { delta: -1 })),
        async "the client's string"() {
          if (rival) {
            await assert.rejects(client.item(name), TypeError);
            return await assert.rejects(client.changeItem(name, { delta: -1 }), /could be a name, or the id/);
          }
          assert.equal(await found(name), named?.id);
          await takes(named, client.changeItem(name, { delta: -1 }));
        },
        "order by name": () => takes(named, send("POST /orders", one({ name }))),
        "order by id": () => takes(numbered, send("POST /orders", one({ id }))),
        "hold by name": () => takes(named, send("POST /holds", one({ name }))),
        "hold by id": () => takes(numbered, send("POST /holds", one({ id }))),
        async filter() {
          for (const list of ["holds", "orders"]) {
            const { data = [] } = await send(`GET /${list}?name=${name}`);
            for (const each of idsIn(data)) assert.equal(each, named?.id, list);
          }
        },
        async delivery() {
          const query = `?job=receive&delivery=D${step}&answer=delivery=new`;
          await postImport(world, `name,quantity\n${name},${step + 1}\n`, query);
          if (named) named.quantity += step + 1;
        },
        async "export and import"() {
          const outcome = await importSuccessfully(world, await exportItemsText(world));
          assert.partialDeepStrictEqual(outcome, { added: 0, changed: 0, warnings: [] });
        },
      };
      const [kind, act] = draw(Object.entries(steps));
      await act();
      assert.deepEqual(await state(), model, `step ${step}: ${kind}, with the name ${name} or the id ${id}`);
    }
  });

test("a cached item answers neither for the id that is its name, nor for the name that is its id", async (t) => {
  const prepare: WorldOptions["prepare"] = ({ leases }) => {
    leases.remainingMs = 60_000;
  };
  const { world } = await openShop(t, ["2", "1"], { prepare });
  const read = async (path: string) => {
    const { body, headers } = await world.get(`/stocks/${path}`);
    return { name: body.data.name, isHit: headers.get("x-cache") === "hit" };
  };
  const paths = ["1", "1?by=name", "2", "2?by=name"];
  for (let hits = 0, round = 0; hits < paths.length; round++) {
    assert.ok(round < 500, "the items are cached");
    const replies = await Promise.all(paths.map(read));
    assert.deepEqual(
      replies.map(({ name }) => name),
      ["2", "1", "1", "2"],
    );
    hits = replies.filter(({ isHit }) => isHit).length;
  }
});

test("bundles, waiting lists and their export tell names from ids", async (t) => {
  const { world, ok, add } = await openShop(t, ["2", "1", "007"]);
  const usedBy = async (name: string, use: object) => (await add(name, { uses: [use] })).uses[0].id;
  assert.deepEqual([await usedBy("3", { name: "1" }), await usedBy("4", { id: 1 })], [2, 1]);
  // A spreadsheet drops the zeros of 007.
  const saved = (await exportItemsText(world)).replace("007", "7");
  assert.partialDeepStrictEqual(await importSuccessfully(world, saved), { added: 0, changed: 0 });
  await ok("PATCH /stocks/1?by=name", { delta: -stock });
  await ok("POST /waiting-list", { name: "1", quantity: 1, customer: "ann" });
  const waiting = async (name: string): Promise<number> =>
    (await ok(`GET /waiting-list?name=${name}`)).length;
  assert.deepEqual([await waiting("1"), await waiting("2")], [1, 0]);
});

test("under the rules of 2.0, a name of digits must wait for the upgrade", async (t) => {
  const { world, refused, ok, upgrade } = await openShop(t, ["Mug"], { rules: safeDefaultsSince });
  const book = { name: "1984", priceMinor: 900, quantity: 4 };
  await refused("unavailable", "POST /stocks", book);
  await refused("unavailable", "PATCH /stocks/Mug", { name: "7" });
  // The leader takes no part of an import that needs newer rules.
  const rulesForRow = (item: typeof book): number => {
    const writer = new ByteWriter();
    importRow.write(writer, { kind: "add-item", item });
    return minRulesForRows(writer.finish());
  };
  assert.equal(rulesForRow(book), recordedFactsSince);
  assert.ok(rulesForRow({ ...book, name: "1984 (novel)" }) <= safeDefaultsSince);
  assert.equal((await allItems(world)).length, 1);
  await upgrade();
  await ok("POST /stocks", book);
  await ok("PATCH /stocks/Mug", { name: "7" });
  await importSuccessfully(world, "name,price\n451,9.00\n");
});

test("a shop's export finds the items to whose digits 2.0 added a code", async (t) => {
  const { world, ok } = await openShop(t, ["Mug"]);
  const file = (price: number, more = ""): string =>
    "Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Price\n" +
    `novel,1984,Title,Default Title,,${price}\nodyssey,2001,Title,Default Title,B-2,${price}\n` +
    `jeans,501,Size,M,,${price}\n${more}`;
  const shown = async () => (await allItems(world)).slice(1).map(({ name, price }) => `${name} ${price}`);
  assert.doesNotMatch(await importWarnings(world, file(8)), /name/);
  assert.deepEqual(await shown(), ["1984 8", "2001 8", "501 - M 8"]);
  for (const [i, name] of ["1984 (novel)", "2001 (B-2)", "501 (jeans) - M"].entries())
    await ok(`PATCH /stocks/${i + 2}`, { name });
  await ok("PATCH /product-groups/501", { name: "501 (jeans)" });
  assert.doesNotMatch(await importWarnings(world, file(9, "jeans,,,L,,9\n")), /different name/);
  assert.deepEqual(await shown(), [
    "1984 (novel) 9",
    "2001 (B-2) 9",
    "501 (jeans) - M 9",
    "501 (jeans) - L 9",
  ]);
});

for (const [dialect, byName] of [
  ["flask", "/stocks?stock_name=1"],
  ["asterix", "/stocks/1?by=name"],
  ["toystore", "/products/1?by=name"],
] as const)
  test(`the dialect ${dialect} looks up a name of digits`, async (t) => {
    const { world } = await openShop(t, ["Mug", "1"], { dialect });
    assert.match(await (await fetch(world.url + byName)).text(), /name":"1"/);
  });
