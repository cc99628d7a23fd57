/**
 * The law: a delivery or a count gives the true units or asks, and true answers give the true units. Nothing but stock
 * changes. The answers come from what the sheet's author knows, never from the totals that a question shows.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../scripts/test-seed.ts";
import { shareWorkbookThread } from "../../src/imports/read/xlsx/shared-thread.test-support.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { seededRandom } from "../../src/lib/random.ts";
import { shopFor } from "../../src/processes/frontend/test-support/shop.test-support.ts";
import { drawSheet, type Job, type Sheet, type Stock, type Trap, traps } from "./stock-sheets.ts";
import { Dice } from "./table-spellings.ts";

shareWorkbookThread();

type Shop = Awaited<ReturnType<typeof shopFor>>;

interface Findings {
  readonly problems?: readonly {
    readonly code: string;
    readonly choices?: readonly { readonly answer: string }[];
  }[];
}

interface ShopState {
  readonly free: readonly number[];
  readonly fixed: unknown;
  readonly newItems: unknown;
}

interface Case {
  readonly dice: Dice;
  readonly job: Job;
  readonly sheet: Sheet;
  readonly hasTrap: boolean;
  /** The shop before the import, and as it should be afterwards. */
  readonly before: ShopState;
  readonly meant: ShopState;
  read(): Promise<ShopState>;
  send(query: string): Promise<{ readonly data?: Findings; readonly error?: Findings }>;
}

const shelfUnits = 20;

/** Adds items with `shelfUnits` at each location. Some of those at the first location are held or committed. */
async function drawStocks(
  { add, ok }: Shop,
  dice: Dice,
  id: number,
  places: readonly string[],
): Promise<Stock[]> {
  const stocks: Stock[] = [];
  for (const kind of ["Mug", "Teapot", "Candle"].slice(dice.between(0, 1))) {
    const [name, sku] = [`${kind} ${id}`, `${kind.toUpperCase()}-X${id}`];
    const locations = places.map((place) => ({ name: place, quantity: shelfUnits }));
    await add(name, {
      sku,
      priceMinor: 1_290,
      requiresShipping: true,
      ...(places.length > 1 ? { locations } : { quantity: shelfUnits }),
    });
    const [held, committed] = [dice.pick([0, 0, 3]), dice.pick([0, 0, 2])];
    if (held > 0) await ok("POST /holds", { name, quantity: held });
    if (committed > 0) await ok("POST /orders", { name, quantity: committed });
    stocks.push(
      ...places.map((location, i) => ({ name, sku, location, reserved: i === 0 ? held + committed : 0 })),
    );
  }
  return stocks;
}

/** Reads the free units of each stock, and what must never change. */
async function readShop({ ok }: Shop, stocks: readonly Stock[]): Promise<ShopState> {
  const free: number[] = [];
  const fixed: unknown[] = [await ok("GET /locations")];
  let lastId = 0;
  for (const { sku, location } of stocks) {
    const [{ quantity, onHand: _, locations, ...rest }] = await ok(`GET /stocks?sku=${sku}`);
    free.push(
      location === "default"
        ? quantity
        : (locations?.find(({ name }: Stock) => name === location)?.quantity ?? 0),
    );
    fixed.push(rest);
    lastId = rest.id;
  }
  const after = Buffer.from(`i${lastId}`).toString("base64url");
  return { free, fixed, newItems: await ok(`GET /stocks?after=${after}`) };
}

async function checkCases(
  t: TestContext,
  cases: number,
  judge: (drawn: Case) => Promise<void>,
): Promise<void> {
  const [plain, withLocations] = [await shopFor(t), await shopFor(t)];
  const locations = ["north", "south"];
  for (const name of locations) await withLocations.ok("POST /locations", { name });
  for (let seed = testSeed; seed < testSeed + cases; seed++) {
    const dice = new Dice(seededRandom(seed));
    const shop = dice.chance(0.3) ? withLocations : plain;
    const stocks = await drawStocks(shop, dice, seed, shop === plain ? ["default"] : locations);
    // The seeds take the jobs and the traps in turn, so that a short run has them all. Further traps are drawn.
    const job = seed % 2 === 0 ? "receive" : "count";
    const first = traps[Math.floor(seed / 2) % (traps.length + 1)];
    const has = new Set<Trap>(
      first && [first, ...traps.filter((trap) => dice.chance(trap === "hidden" ? 0.03 : 0.25))],
    );
    const sheet = drawSheet(dice, job, stocks, has);
    const read = () => readShop(shop, stocks);
    const before = await read();
    const free = stocks.map((stock) => {
      const units = sheet.truth.get(stock);
      return (job === "receive" ? shelfUnits + (units ?? 0) : (units ?? shelfUnits)) - stock.reserved;
    });
    const log = [...sheet.table.map((row) => row.join(",")), `Hidden lines: ${sheet.hiddenLines}`];
    const send: Case["send"] = async (query) => {
      const url = `${shop.world.url}/stocks/import?${query}${job === "receive" ? `&delivery=D${seed}` : ""}`;
      const reply = await (await fetch(url, { method: "POST", body: sheet.bytes })).text();
      log.push(`${query}: ${reply}`);
      return JSON.parse(reply);
    };
    try {
      await judge({
        dice,
        job,
        sheet,
        hasTrap: has.size > 0,
        before,
        meant: { ...before, free },
        read,
        send,
      });
    } catch (cause) {
      const replay = `Replay: BAZAAR_TEST_SEED=${seed} node --test test/intent/stock-sheets.test.ts`;
      throw new Error([replay, ...log].join("\n"), { cause });
    }
  }
}

test("a delivery or a count is right or asks, and true answers make it right", async (t) => {
  const cases = byDepth(12, 36, 480);
  const asked = new Set<string>();
  await checkCases(t, cases, async ({ dice, job, sheet, hasTrap, before, meant, read, send }) => {
    let query = `job=${job}`;
    for (let { error } = await send(query); error !== undefined; { error } = await send(query)) {
      // Integers under such a heading may be units or money.
      const hasAmounts = sheet.table
        .slice(0, 3)
        .some((row) => row.includes("Amount") || row.includes("Total"));
      assert(hasTrap || hasAmounts, "an ordinary sheet needs no answer");
      assert.deepEqual(await read(), before, "a question changes nothing");
      if (error.problems?.some(({ code }) => code === "which-columns")) {
        assert(!query.includes("column="), "one round settles the columns");
        query += `&column=${encodeURIComponent(`quantity=${sheet.answers.get("quantity")}`)}`;
        asked.add("quantity");
        continue;
      }
      const offered =
        error.problems?.find(({ choices }) => choices)?.choices?.map(({ answer }) => answer) ?? [];
      const [id = ""] = offered[0]?.split("=") ?? assert.fail("refused without a question");
      assert(!query.includes(`answer=${id}%3D`), "a question is asked once");
      const usable = (sheet.answers.get(id) ?? [])
        .map((value) => `${id}=${value}`)
        .filter((answer) => offered.includes(answer));
      // No choice fits a subtotal of only some bins. Its author must edit the sheet, and nothing has changed.
      if (id.startsWith("rows-") && sheet.answers.get(id)?.includes("each")) return;
      assert(usable.length > 0, "a true answer is offered");
      query += `&answer=${encodeURIComponent(dice.pick(usable))}`;
      asked.add(id.replace(/\d+/, "N"));
    }
    assert.deepEqual(await read(), meant);
    const repeat = await send(query);
    assert.equal(repeat.error, undefined, "a repeat asks nothing");
    assert.deepEqual(await read(), meant, "a repeat changes nothing");
  });
  // A trap need not lead to a question, so only a long run is sure to meet every kind.
  if (cases > 400)
    assert.deepEqual([...asked].sort(), ["hidden", "item", "job", "quantity", "rows", "rows-N", "units"]);
});
