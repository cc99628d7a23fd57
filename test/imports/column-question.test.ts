/**
 * The laws: a column has a meaning only if its heading or the user says so, one round of answers settles the columns,
 * and a column that could change the result is not ignored unasked.
 */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { testSeed } from "../../scripts/test-seed.ts";
import type { ColumnTable } from "../../src/imports/map/column-question.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { seededRandom } from "../../src/lib/random.ts";
import { shopFor } from "../../src/processes/frontend/test-support/shop.test-support.ts";
import { Dice } from "../intent/table-spellings.ts";

interface Problem {
  readonly code: string;
  readonly facts: ColumnTable;
}

/** Opens a shop that has 100 units of the item with the sku `A`, at 12.50 each. */
async function openShop(t: TestContext) {
  const shop = await shopFor(t);
  await shop.add("Mug", { sku: "A", quantity: 100, priceMinor: 1_250, requiresShipping: true });
  let deliveries = 0;
  /** `file` has " / " between its rows. */
  async function send(job: string, file: string, ...answers: string[]) {
    const query = new URLSearchParams(job === "track" ? {} : { job });
    if (job === "receive") query.set("delivery", `D${deliveries++}`);
    for (const answer of answers) query.append(...(answer.split(/=(.*)/, 2) as [string, string]));
    const url = `${shop.world.url}/${job === "track" ? "to-ship" : "stocks"}/import?${query}`;
    const reply = await fetch(url, { method: "POST", body: file.replaceAll(" / ", "\n") });
    const { data, error } = JSON.parse(await reply.text());
    assert([200, 422].includes(reply.status), error?.message);
    return { ...(data ?? error) } as {
      problems: readonly Problem[];
      preview: { after: number }[];
      shipped: number;
    };
  }
  return { ...shop, send };
}

/** Sums up a question as `2:rival 3:rival needs quantity`, and any other problem by its code. */
const summarize = ({ code, facts }: Problem): string =>
  code === "which-columns"
    ? [
        ...facts.columns.flatMap(({ number, doubt }) => (doubt ? `${number}:${doubt}` : [])),
        ...facts.missing.map((field) => `needs ${field}`),
      ].join(" ")
    : code;

/** The outcome is the problems, or else the mug's new stock or price. */
type Case = readonly [job: string, file: string, outcome: string | number, ...answers: string[]];

const note = "SKU,Quantity,Ship Qty,Backorder / A,10,6,4";
const invoice = "SKU,Qty,Unit Price,Line Total / A,3,4.10,12.30";

const cases: Record<string, readonly Case[]> = {
  "known headings need no answer": [
    ["receive", "Pos,Item No,EAN,Description,Qty,Price,Amount / 1,A,4006381333931,Mug,6,4.10,24.60", 106],
    ["receive", "Customer_Code,Item_ID,Qty Received,Cost / ,A,6,4", 106],
    ["receive", "Description,Qty / Mug,6", 106],
    ["receive", "SKU,Ordered,Shipped / A,6,6.0", 106],
    ["count", "Week 12 / sku_id,Count,Counted by,Notes / A,20,Ann,1 box of 14", 20],
    ["count", "SKU,Location,Count / A,A1,6 / A,B2,7", 13],
    ["edit", "Barcode,SKU,Regular price / 4006381333931,A,9", 900],
  ],
  "no column is the quantity by elimination": [
    ["count", "sku,fiyat,note / A,350,in stock", "2:numbers needs quantity"],
    ["count", "sku,MRP / A,350", "2:numbers needs quantity"],
    ["count", "sku,Reorder level / A,350", "2:numbers needs quantity"],
    ["receive", "sku,Price / A,4", "needs quantity"],
    ["count", "sku,fiyat,adet / A,350,7", 7, "column=quantity=adet"],
  ],
  "a column is named by its number, also without known headings": [
    ["count", "Vare,Kode,Antall / Mug,A,7", "2:skus 3:numbers needs sku needs quantity"],
    ["count", "Vare,Kode,Antall / Mug,A,7", 7, "column=sku=2", "column=quantity=3"],
    ["count", "Lager / Kode;Antall;Kr / A;7;1,5", 7, "column=sku=1", "column=quantity=2"],
    ["count", "Kode,Antall,Merknad / A,7,in stock", 7, "column=sku=1", "column=quantity=2"],
    ["count", "A,7, / B,,lost", "which-headings", "column=sku=1", "column=quantity=2"],
    ["count", "A,7 / A,8", "which-headings", "column=sku=1", "column=quantity=2"],
    ["receive", "A,7 / A,8", 115, "column=sku=1", "column=quantity=2", "answer=headings=none"],
    ["receive", "Kode,Uke 7 / A,8", 108, "column=sku=1", "column=quantity=2", "answer=headings=yes"],
    ["count", "sku,Qty / A,7", "missing-column", "column=quantity=3"],
    ["count", "sku,Qty,Qty / A,7,8", "missing-column", "column=quantity=Qty"],
  ],
  "a second column that may have the units is a question": [
    ["receive", note, "2:rival 3:rival 4:numbers needs quantity"],
    ["receive", note, 106, "column=quantity=Ship Qty"],
    ["receive", "SKU,Qty,Zorp / A,2,18KTR", 102],
    ["receive", note, 106, "column=ignore=Quantity", "column=ignore=4"],
    ["receive", "SKU,Qty,Zorp / A,2,6 pcs", "3:numbers"],
    ["receive", `SKU,Qty,Zorp / ${"A,1,1 / ".repeat(600)}A,1,`, "3:numbers"],
    ["count", "SKU,On Hand,Count / A,90,", "2:rival 3:rival needs quantity"],
    ["count", "SKU,Available,On hand / A,5,5", "2:rival 3:rival needs quantity"],
    ["count", "sku,quantity @ default,Count / A,2,4", "3:rival"],
  ],
  "other columns that could change the result are a question": [
    ["edit", invoice, "other-job"],
    ["edit", invoice.replace("Total", "Total USD"), "other-job"],
    ["edit", invoice, 410, "answer=job=edit"],
    ["count", note, "2:rival 3:rival 4:numbers needs quantity; other-job"],
    ["edit", "SKU,Your ref,Name,Price / X9,A,Beaker,4", "2:skus"],
    ["edit", "Item,Price / A,4", "1:skus needs sku"],
    ["edit", "SKU,Price,Sale price / A,9,7", "2:rival 3:rival"],
    ["edit", "SKU,In stock / A,1", "2:cells"],
    ["edit", "SKU,Location,Qty / A,north,1", "2:locations"],
    ["count", "SKU,Warehouse,Count / A,north,6 / A,south,7", "2:locations"],
    ["count", "SKU,Warehouse,Count / A,north,6 / A,south,7", 13, "column=location="],
  ],
};

for (const [name, files] of Object.entries(cases))
  test(name, async (t) => {
    const { send } = await openShop(t);
    const outcomes = [];
    for (const [job, file, , ...answers] of files) {
      const { problems, preview } = await send(job, file, "dryRun=true", ...answers);
      outcomes.push([job, file, problems.map(summarize).join("; ") || preview[0]?.after, ...answers]);
    }
    assert.deepEqual(outcomes, files);
  });

test("an unknown column that has one of the market's locations is a question", async (t) => {
  const { ok, send } = await openShop(t);
  await ok("POST /locations", { name: "north" });
  assert.deepEqual((await send("receive", "SKU,Sted,Qty / A,North,6")).problems.map(summarize), [
    "2:locations",
  ]);
});

test("the question shows every column of a carrier's table, and its answers ship the parcel", async (t) => {
  const { ok, send } = await openShop(t);
  const { number } = await ok("POST /orders", { name: "Mug", quantity: 1 });
  const file = `Reference,Consignment Number,Status / ${number},${"7".repeat(9)}X${"y".repeat(60)},sent`;
  assert.deepEqual((await send("track", file)).problems[0]?.facts, {
    columns: [
      { number: 1, heading: "Reference", cells: [`${number}`] },
      { number: 2, heading: "Consignment Number", cells: [`${"7".repeat(9)}X${"y".repeat(30)}`] },
      { number: 3, heading: "Status", cells: ["sent"], field: "status" },
    ],
    fields: ["order", "tracking", "location", "parts", "line", "quantity", "status"],
    missing: ["order", "tracking"],
  });
  assert.equal((await send("track", file, "column=order=Reference", "column=tracking=2")).shipped, 1);
});

test("under drawn headings, a count gives the true units at once or after one round of answers", async (t) => {
  const { ok, send } = await openShop(t);
  for (let seed = testSeed; seed < testSeed + byDepth(20, 60, 1_000); seed++) {
    const dice = new Dice(seededRandom(seed));
    const units = dice.between(2, 90);
    const columns = dice.shuffle([
      { field: "sku", heading: dice.pick(["SKU", "Kode", "Varenr", ""]), cell: "A" },
      { field: "quantity", heading: dice.pick(["Counted", "Qty", "adet", "Zorp", ""]), cell: `${units}` },
      ...["fiyat", "Price", "Reorder level", "Merknad"]
        .filter(() => dice.chance(0.5))
        .map((heading) => ({ field: "", heading, cell: dice.pick(["350", "4.10", "in stock", ""]) })),
    ]);
    const separator = dice.pick([",", ";", "\t"]);
    const hasHeadings = columns.every(({ heading }) => heading !== "");
    const rows = [
      ...(hasHeadings ? [columns.map(({ heading }) => heading)] : []),
      columns.map(({ cell }) => cell),
    ];
    const file = rows.map((row) => row.join(separator)).join(" / ");
    const before = (await ok("GET /stocks/Mug")).quantity;
    const { problems } = await send("count", file);
    const replay = `BAZAAR_TEST_SEED=${seed}: ${file}`;
    if (problems.length > 0) {
      assert.equal((await ok("GET /stocks/Mug")).quantity, before, replay);
      const answers = problems.flatMap(({ code }) =>
        code === "which-headings"
          ? `answer=headings=${hasHeadings ? "yes" : "none"}`
          : columns.flatMap(({ field }, i) => (field ? `column=${field}=${i + 1}` : [])),
      );
      assert.deepEqual((await send("count", file, ...answers)).problems, [], replay);
    }
    assert.equal((await ok("GET /stocks/Mug")).quantity, units, replay);
  }
});

test("a column of numeric skus is offered as the sku, and one flag settles many columns of integers", async (t) => {
  const { add, send } = await openShop(t);
  await add("Ring", { sku: "7104", quantity: 5 });
  for (const [job, heading] of [
    ["count", "quantity"],
    ["edit", "price"],
  ] as const)
    assert.partialDeepStrictEqual((await send(job, `cod,name,${heading} / 7104,Ring,3`)).problems, [
      { facts: { columns: [{ heading: "cod", doubt: "skus", mayBe: "sku" }] } },
    ]);
  const file = "sku,quantity,a,b,c,d / A,3,11,12,13,14";
  assert.match(
    JSON.stringify((await send("count", file)).problems),
    /none of these 4 columns is the quantity, --column quantity=\\"quantity/,
  );
  assert.equal((await send("count", file, "column=quantity=quantity")).preview[0]?.after, 3);
});

test("without headings, the advice names columns by number, and a first cell names its column too", async (t) => {
  const { send } = await openShop(t);
  assert.match(JSON.stringify((await send("count", "A,12")).problems), /--column quantity=NUMBER/);
  const named = ["answer=headings=none", "column=sku=A"];
  assert.equal((await send("count", "A,12", ...named, "column=quantity=12")).preview[0]?.after, 12);
  assert.match(
    JSON.stringify((await send("count", "A,12", ...named, "column=quantity=B")).problems),
    /a number from 1 to 2/,
  );
});
