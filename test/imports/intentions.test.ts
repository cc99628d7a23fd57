/**
 * The law: whoever answers an import's questions truthfully gets the stock, prices and parcels that they meant. If the
 * file cannot say that, a question stops them, and nothing changes. The law holds over HTTP with and without
 * optional parameters, and through the client. test/processes/pages/import-intentions.test.ts has the other callers.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../scripts/test-seed.ts";
import { BazaarClient } from "../../src/client/client.ts";
import { shareWorkbookThread } from "../../src/imports/read/xlsx/shared-thread.test-support.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { seededRandom } from "../../src/lib/random.ts";
import { startWorldForTest } from "../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { Dice } from "../intent/table-spellings.ts";
import { Author } from "./author.ts";
import { type Caller, overHttp, type PreviewedValue, type Reply, throughClient } from "./callers.ts";
import { type Attempt, attemptWith, drawFile, type Job, type Twist, twistJobs } from "./drawn-file.ts";
import {
  assertMarket,
  type Books,
  download,
  type Item,
  openMarket,
  type Shop,
  shopAt,
} from "./drawn-market.ts";
import { mishaps } from "./drawn-mishaps.ts";

shareWorkbookThread();

/** If one of these is true, the file would do what is meant without it. But only its author can know that. */
const neededAnswers = [
  /hidden=read/,
  /hidden-columns=read/,
  /hidden-sheet=read/,
  /units?=confirm/,
  /variant=sku/,
];

interface Draw {
  readonly shop: Shop;
  readonly callers: readonly Caller[];
  readonly dice: Dice;
  readonly books: Books;
  /** Counts the draws of one test from 0. */
  readonly round: number;
}

async function forDraws(
  t: TestContext,
  check: (draw: Draw) => Promise<void>,
  hasNumericSkus?: true,
): Promise<void> {
  for (let round = 0; round < byDepth(1, 2, 40); round++) {
    // Each test draws differently from one seed.
    const seed =
      testSeed +
      round +
      [...t.name].reduce((sum, letter) => (sum * 31 + letter.charCodeAt(0)) % 1_000_003, 0);
    await t.test(`draw ${round} of BAZAAR_TEST_SEED=${testSeed}`, async (t) => {
      const [shop, dice] = [shopAt((await startWorldForTest(t)).url), new Dice(seededRandom(seed))];
      const client = new BazaarClient({ url: shop.url });
      t.after(() => client.close());
      await check({
        callers: [overHttp(shop), overHttp(shop, true), throughClient(client)],
        shop,
        dice,
        round,
        books: await openMarket(shop, dice, hasNumericSkus ?? dice.chance(0.3)),
      });
    });
  }
}

/** Asserts that a preview lists exactly the values that differ in `meant`, with the largest relative changes first. */
function assertPreview(preview: readonly PreviewedValue[] = [], books: Books, meant: Books): void {
  const changed = books.items.flatMap((item, i) =>
    (["priceMinor", "onHand"] as const)
      .filter((field) => item[field] !== meant.items[i]?.[field])
      .map((field) => [item.name, field, item[field], meant.items[i]?.[field]].join()),
  );
  assert.deepEqual(
    preview.map(({ name, field, before, after }) => [name, field, before, after].join()).sort(),
    changed.sort(),
  );
  const shares = preview.map(({ before, after }) => Math.abs(after - before) / before);
  assert.deepEqual(
    shares,
    shares.toSorted((a, b) => b - a),
  );
}

/** Previews the file through every caller, imports it through one, and asserts the law. Returns the last preview. */
async function carryOut({ shop, callers, dice, books }: Draw, attempt: Attempt): Promise<Reply> {
  const log = [attempt.shown, `True: ${attempt.truths}`];
  const previews: { author: Author; reply: Reply }[] = [];
  try {
    for (const caller of callers) {
      const author = new Author(caller, attempt);
      const reply = await author.preview();
      previews.push({ author, reply });
      log.push(`${author.answers}: ${JSON.stringify(reply)}`);
      assert.deepEqual(author.answers, previews[0]?.author.answers, "every caller is asked the same");
      assert.equal(reply.isStopped, attempt.isWrong, "exactly a wrong file is stopped");
      if (attempt.job !== "track" && !attempt.isWrong && !attempt.meanwhile)
        assertPreview(reply.preview, books, attempt.meant);
    }
    await assertMarket(shop, books, "a preview changes nothing");
    const { author, reply } = dice.pick(previews);
    for (const needed of attempt.isWrong ? [] : neededAnswers) {
      const has = (answers: readonly string[]): boolean => answers.some((one) => needed.test(one));
      assert.equal(has(author.answers), has(attempt.truths), `the author is asked for ${needed}`);
    }
    await author.importAfter(reply);
    await assertMarket(shop, attempt.isWrong ? books : attempt.meant);
    return reply;
  } catch (cause) {
    throw new Error(log.join("\n"), { cause });
  }
}

for (const job of ["edit", "receive", "count", "track"] as const) {
  const twists = (Object.keys(twistJobs) as Twist[]).filter((one) =>
    (twistJobs[one] as readonly Job[]).includes(job),
  );
  test(`${job}: an ordinary file does what was meant without a question`, (t) =>
    forDraws(t, async (draw) => {
      await carryOut(draw, { ...drawFile(draw.dice, job, draw.books, new Set()), truths: [] });
    }));
  for (const twist of twists)
    test(`${job}: a file with ${twist} does what was meant, or nothing`, (t) =>
      forDraws(
        t,
        async (draw) => {
          const further = twists.filter(() => draw.round > 0 && draw.dice.chance(0.25));
          await carryOut(draw, drawFile(draw.dice, job, draw.books, new Set([twist, ...further])));
        },
        twist === "skus stored as numbers" || undefined,
      ));
}

for (const [name, mishap] of Object.entries(mishaps))
  test(`${name}: the import does what was meant, or nothing`, (t) =>
    forDraws(t, async (draw) => {
      await carryOut(draw, await mishap(draw.shop, draw.dice, draw.books));
    }));

test("track: a table in a regional code page ships its parcels once its encoding is named", (t) =>
  forDraws(t, async (draw) => {
    const drawn = drawFile(draw.dice, "track", draw.books, new Set());
    const rows = drawn.meant.orders.flatMap(({ number, parcels }) =>
      parcels.map((one) => `${number};${one};Müller`),
    );
    const bytes = Buffer.from(["order;tracking;Empfänger", ...rows].join("\n"), "latin1");
    await carryOut(draw, { ...drawn, bytes, truths: ["encoding=windows-1252"] });
  }));

test("count: a number typed under `on hand` in Bazaar's export of items becomes the units on the shelf", (t) =>
  forDraws(t, async (draw) => {
    const { shop, dice, books } = draw;
    const [headings = [], ...rows] = await download(shop, "/stocks?format=csv");
    const [meant, heading] = [structuredClone(books), "on hand read-only"];
    const item = meant.items.find(({ sku }) => sku === books.orders[0]?.sku) as Item;
    item.onHand += dice.pick([-4, -1, 2]);
    rows.find((row) => row.includes(item.sku))?.splice(headings.indexOf(heading), 1, `${item.onHand}`);
    const truths = [`column=quantity=${heading}`, "answer=job=count"];
    await carryOut(draw, attemptWith(dice, "count", [headings, ...rows], meant, truths));
  }));

test("count: a count sheet that is partly filled in comes back without a question", (t) =>
  forDraws(t, async (draw) => {
    const meant = structuredClone(draw.books);
    const rows = meant.items.map((item, i) => {
      const isCounted = i === 0 || draw.dice.chance(0.5);
      if (isCounted) item.onHand = draw.dice.between(3, 40);
      return [item.sku, item.name, "default", isCounted ? `${item.onHand}` : ""];
    });
    const table = [["sku", "name", "location", "counted"], ...rows];
    await carryOut(draw, attemptWith(draw.dice, "count", table, meant));
  }));

test("edit: the preview of a supplier's list shows how far the selling prices would fall", (t) =>
  forDraws(t, async ({ shop, dice, books }) => {
    const listed = structuredClone(books);
    for (const item of listed.items) item.priceMinor = dice.between(100, 800);
    const rows = listed.items.map(({ sku, priceMinor }) => [
      sku,
      `${dice.between(1, 9)}`,
      (priceMinor / 100).toFixed(2),
    ]);
    const author = new Author(
      overHttp(shop),
      attemptWith(dice, "edit", [["SKU", "Qty", "Price"], ...rows], books),
    );
    assertPreview((await author.preview()).preview, books, listed);
    await assertMarket(shop, books);
  }));

test("track: Bazaar's export for labels comes back without a question or warning, although an order is unpaid", (t) =>
  forDraws(t, async (draw) => {
    const { shop, dice, books } = draw;
    await shop.ok(`POST /orders/${dice.pick(books.orders).number}/payment`, { paid: "unpaid" });
    const [headings = [], ...rows] = await download(shop, "/orders?format=csv&shipping=true");
    const meant = structuredClone(books);
    const place = headings.includes("tracking")
      ? headings.indexOf("tracking")
      : headings.push("tracking") - 1;
    for (const [i, order] of meant.orders.entries()) {
      order.parcels = [`DHL ${i}`];
      (meant.items.find(({ sku }) => sku === order.sku) as Item).onHand -= order.quantity;
      (rows[i] as string[])[place] = `DHL ${i}`;
    }
    assert(
      rows.some((row) => row[headings.indexOf("unpaid")] === "yes"),
      "the export marks an unpaid order",
    );
    assert.deepEqual(
      (await carryOut(draw, attemptWith(dice, "track", [headings, ...rows], meant))).warnings,
      [],
    );
  }));
