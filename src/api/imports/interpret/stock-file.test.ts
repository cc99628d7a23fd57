import assert from "node:assert/strict";
import { test } from "node:test";
import { Finding } from "../findings/finding.ts";
import type { JobKind } from "../findings/finding-codes.ts";
import { buildWorkbook, sheetXml } from "../read/xlsx/workbook.test-support.ts";
import type { ItemFileOptions } from "./item-file.ts";
import { openItemFile } from "./open-item-file.ts";
import { collectRows, testJob } from "./read-file.test-support.ts";
import { openStockFile } from "./stock-file.ts";

type File = string | Uint8Array;

const market = { currency: "USD", decimals: 2 };

const bytesOf = (file: File): Uint8Array =>
  typeof file === "string" ? Buffer.from(file.replaceAll(" / ", "\n")) : file;

async function open(job: JobKind, file: File, answers: Record<string, string> = {}) {
  const opened = await openStockFile(bytesOf(file), {
    ...market,
    job: testJob(job, answers),
  });
  assert.ok(!(opened instanceof Finding), JSON.stringify(opened));
  const readings = [];
  for (const read of opened.readings) {
    const reading = await read();
    readings.push(
      reading instanceof Finding
        ? [reading]
        : (await collectRows(reading)).flatMap((row) => ("isSkipped" in row ? [] : row)),
    );
  }
  return { questions: opened.questions, readings };
}

/** The choices that are offered, each with its units, or else the rows that are read. */
async function outcome(job: JobKind, file: File, answers?: Record<string, string>): Promise<string> {
  const { questions, readings } = await open(job, file, answers);
  const words = (...parts: unknown[]): string => parts.filter((part) => part !== undefined).join(" ");
  if (questions.length > 0)
    return questions
      .flatMap(
        ({ details }) => details.choices?.map(({ answer, units }) => words(answer, units)) ?? "refused",
      )
      .join("; ");
  assert.equal(readings.length, 1);
  return readings
    .flat()
    .map((row) =>
      row instanceof Finding
        ? `line ${row.details.line} refused`
        : words(
            row.sku ?? row.name,
            row.bin,
            row.quantityAtDefault,
            row.priceMinor,
            row.description,
            ...(row.stocksElsewhere ?? []).map((at) => `${at.quantity}@${at.location}`),
          ),
    )
    .join("; ");
}

async function warnings(file: File, options: Partial<ItemFileOptions>): Promise<string> {
  const opened = await openItemFile(bytesOf(file), { ...market, job: testJob(), ...options });
  assert.ok(!(opened instanceof Finding));
  return [...opened.questions(), ...opened.warnings()]
    .map(({ details, words }) => (details.warningIfNotAsked ?? words).message)
    .join("\n");
}

const note = "SKU,Quantity,Ship Qty,Backorder / M,10,6,4";

type Case = readonly [job: JobKind, file: string, outcome: string, answers?: Record<string, string>];

const cases: Record<string, readonly Case[]> = {
  "an ordinary file needs no answer, and gives neither prices nor texts": [
    ["receive", "Customer_Code,Item_ID,Description,Qty / ,M,Mug,6 / ,C,Mug,2", "M 6; C 2"],
    ["receive", "GR_Document,PO_Reference,Material_Number,Qty,Movement_Type / 51,45,M,6,101", "M 6"],
    ["count", "sku_id,QTY,COMMENTS/NOTES / M,20,1 box of 14", "M 20"],
    ["count", "SKU,OB QOH,Physical QOH,Zorp / M,,6,", "M 6"],
    ["receive", "Pos,Item No,EAN,Description,Qty,Price,Amount / 1,M,4006381333931,Mug,6,4.10,24.60", "M 6"],
    ["receive", "#,SKU,Qty,Unit Price,Line Total / 1,M,6,4,24 / 2,C,2,1.50,3.00", "M 6; C 2"],
    ["receive", "Line #,Order No,SKU,Zorp,Cost / 1,77,M,6,4", "M 6"],
    ["receive", "Carton No,SKU,Qty,Price,Amount / 1,M,10,4.00,36.00", "M 10"],
    ["receive", "Description,Line Qty / Mug,6", "Mug 6"],
    ["receive", "SKU,Ordered,Shipped / M,6,6.0 / C,0,", "M 6; C"],
    ["count", "Location,Main / SKU,Count,Counted by,Count date / M,0,, / C,,,", "M 0; C"],
    ["count", "sku,quantity,quantity @ north / M,1,2", "M 1 2@north"],
    ["count", "Handle,Title,SKU,Location,Committed,Available,On hand / m,Mug,M,north,2,5,9", "M 7@north"],
  ],
  "columns that would give different results are a question": [
    ["count", "SKU,System,Actual / M,10, / C,4,", "quantity=System 14; quantity=Actual 0"],
    ["receive", note, "quantity=Quantity 10; quantity=Ship Qty 6; quantity=Backorder 4"],
    ["receive", "SKU,Qty,Zorp / M,4,6 / C,6,4", "quantity=Qty 10; quantity=Zorp 10"],
    ["receive", "SKU,Qty,Amount / M,2,24", "quantity=Qty 2; quantity=Amount 24"],
    ["receive", "SKU,Qty,Price,Total / M,2,4.10,24", "quantity=Qty 2; quantity=Total 24"],
    ["receive", "SKU,Qty,Price,Total / M,2.00,4.10,24.00", "quantity=Qty 2; quantity=Total 24"],
    ["receive", "SKU,Qty,Received to date / M,10,6", "quantity=Qty 10; quantity=Received to date 6"],
    ["count", "SKU,On Hand,Shelf / M,10,6", "quantity=On Hand 10; quantity=Shelf 6"],
    ["receive", "SKU,Qty,No. of zorps / M,2,6 pcs", "quantity=Qty 2; quantity=No. of zorps 6"],
    ["receive", "SKU,Qty,Qty, / M,1,2,3", "quantity=2 1; quantity=3 2; quantity=4 3"],
    ["receive", `SKU,Qty,Zorp / ${"M,1, 1 / ".repeat(600)}C,1,2`, "quantity=Qty 601; quantity=Zorp 602"],
    ["count", "SKU,On Hand,Count / C,100,", "quantity=On Hand 100; quantity=Count 0"],
    ["count", "SKU,Count,Zorp / C,,0", "quantity=Count 0; quantity=Zorp 0"],
    ["count", "SKU,Available,On hand / C,5,5", "quantity=Available 5; quantity=On hand 5"],
    ["count", "SKU,Shelf,Backroom / C,5,7", "quantity=Shelf 5; quantity=Backroom 7"],
    ["count", "sku,quantity,quantity @ north,Count / M,1,2,4", "quantity=@ 3; quantity=Count 4"],
  ],
  "packs, orders and differences are read as units only after a question": [
    ["receive", "SKU,Qty,UOM / M,2,Case of 12", "units=confirm", { quantity: "Qty" }],
    ["count", "SKU,Qty,UOM / M,2,Box", "M 2", { units: "confirm" }],
    ["receive", "SKU,Qty,Status / M,2,Shipped / C,4,Backordered", "units=confirm"],
    ["receive", "SKU,Qty,Unit,UOM / M,2,,Crate", "units=confirm"],
    ["receive", "SKU,Qty,Notes / M,6,2 damaged", "units=confirm"],
    ["receive", "SKU,Qty / M,2 / Backordered items / SKU,Qty / C,4", "units=confirm"],
    ["receive", "SKU,Qty,UOM,Status / C,0,Case,Backordered / M,2,EA, / ,,,Rest to follow", "C 0; M 2"],
    ["receive", "SKU,Qty Received,Status / M,2,Rest backordered", "M 2"],
    ["receive", "SKU,Cartons / M,4", "quantity=Cartons 4"],
    ["receive", "SKU,Qty Ordered / M,4", "quantity=Qty Ordered 4"],
    ["count", "SKU,Variance / M,2", "quantity=Variance 2"],
    ["receive", "SKU,S,L / M,6,6", "quantity=S 6; quantity=L 6"],
  ],
  "only an answer that was offered settles a question": [
    ["receive", note, "M 6", { quantity: "Ship Qty" }],
    ["receive", "SKU,Qty,Qty, / M,1,2,3", "M 3", { quantity: "4" }],
    ["receive", "SKU,Qty,Weight / M,1,2", "quantity=Qty 1", { quantity: "Weight" }],
    ["receive", "SKU,On Hand / M,6", "M 6", { job: "receive" }],
    ["receive", "SKU,On Hand / M,6", "job=receive", { job: "count" }],
  ],
  "a file that looks like another job is a question": [
    ["count", "Delivery note 142 / SKU,Count / M,6", "job=count"],
    ["receive", "Delivery note 142 / SKU,Qty / M,6", "M 6"],
    ["receive", "Delivery note 142 / SKU,On Hand / M,6", "job=receive"],
    ["receive", "Stocktake December / SKU,Qty / M,6", "job=receive"],
    ["receive", "SKU,Qty,count_date / M,6,2026-03-03", "job=receive"],
    ["receive", "SKU,Count / M,6", "job=receive"],
    ["count", "SKU,Qty Received / M,6", "job=count"],
    ["count", "SKU,Qty,Unit Price,Amount / M,12,4.10,49.20", "job=count"],
    ["count", note, "job=count", { quantity: "Ship Qty" }],
    ["count", "sku,quantity,as exported / M,6,", "job=count"],
  ],
  "shelves are bins, and warehouses are not": [
    ["count", "SKU,WH,Bin,Count / M,north,A,6 / M,south,B,7", "refused"],
    ["count", "SKU,Location,Count / M,A1,6 / M,B2,7", "M a1 6; M b2 7"],
    ["count", "SKU,Bin,Zorp / M,3,", "quantity=Bin 3; quantity=Zorp 0"],
    ["count", "SKU,Aisle,Shelf,Count / M,1,2,6", "M 1 2 6"],
    ["count", "SKU,Warehouse,Bin,Count / M,north,A,6 / M,south,B,7", "refused"],
  ],
  "totals and remarks are skipped, and no other units are": [
    ["count", "SKU,Count / M,6 / C,7 / Total,14", "M 6; C 7; line 4 refused"],
    ["receive", "SKU,Qty,Note / M,2 / C,3 / Total,5 / ,,Page 1", "M 2; C 3"],
    ["count", "SKU,Count / C,1 / M,2 / M,3 / M Total,5 / ,6", "C 1; M 2; M 3"],
    ["receive", "SKU,Bin,Qty / M,A,2 / M,B,3 / M,Subtotal,5", "M a 2; M b 3"],
    ["receive", "Name,Qty / Mug,2 / Colgate Total,2", "Mug 2; Colgate Total 2"],
    ["count", "SKU,Bin,Count / M,A,2 / M,B,3 / ,C,5", "M a 2; M b 3; line 4 refused"],
    ["receive", "SKU,Description,Qty / M,Mug,6 / M,Mug,7 / M,Subtotal,13", "M 6; M 7"],
    ["receive", "SKU,Bin,Qty / M,Total,5 / M,A,2 / M,B,3", "line 2 refused; M a 2; M b 3"],
    ["count", "SKU,Count / M,6 / C,7 / ,7", "M 6; C 7; line 4 refused"],
    ["count", "SKU,Count / M,-1", "line 2 refused"],
  ],
};

for (const [name, files] of Object.entries(cases))
  test(name, async () => {
    for (const [job, file, expected, answers] of files)
      assert.equal(await outcome(job, file, answers), expected, file);
  });

test("every reading of an unanswered file is offered, with the cells that may name the item", async () => {
  const { readings } = await open("receive", "SKU,Description,Qty,Zorp / M,Cup,10,6");
  const labels = [
    { heading: "SKU", text: "M" },
    { heading: "Description", text: "Cup" },
  ];
  assert.deepEqual(
    readings,
    [10, 6].map((quantity) => [{ line: 2, sku: "M", quantityAtDefault: quantity, labels }]),
  );
});

test("hidden rows are a question, and a warning in an import", async () => {
  const xml = sheetXml(["SKU,Qty", "C,150", "M,6"].map((row) => row.split(",")));
  const file = buildWorkbook({ Note: xml.replace('<row r="2"', '$& hidden="1"') });
  assert.equal(await outcome("receive", file), "hidden=skip 6; hidden=read 156");
  assert.equal(await outcome("receive", file, { hidden: "skip" }), "M 6");
  assert.equal(await outcome("count", file, { hidden: "read" }), "C 150; M 6");
  assert.match(await warnings(file, { job: testJob("receive") }), /includes 150 units in hidden rows/);
  const bins = sheetXml(["SKU,Location,Qty", "M,A,7", "M,B,6"].map((row) => row.split(",")));
  const filtered = buildWorkbook({ Bins: bins.replace('<row r="2"', '$& hidden="1"') });
  assert.equal(await outcome("count", filtered, { hidden: "skip" }), "units=confirm");
  assert.equal(await outcome("count", file, { hidden: "skip" }), "M 6");
});

test("an import says what it read in spite of a doubt", async () => {
  assert.match(await warnings("SKU,Qty,UOM / M,2,Case", { job: testJob("receive") }), /has the unit "Case"/);
  assert.match(
    await warnings(note, { job: testJob("receive") }),
    /adds 10 units from "Quantity"; "Ship Qty" has 6/,
  );
  assert.match(
    await warnings("SKU,Quantity,Stock / C,100,93", { job: testJob("count") }),
    /^.*100 units from "Quantity"; "Stock" has 93.*$/,
  );
  assert.match(await warnings("SKU,Qty Received,Unit Price / M,12,4.10", {}), /suggests a delivery/);
  assert.match(await warnings("SKU,Qty,Unit Price,Amount / M,12,4.10,49.20", {}), /suggests a delivery/);
  assert.equal(await warnings("SKU,Qty,Thread count,Ship weight / M,12,400,2", {}), "");
});

test("a market with locations does not ignore the one warehouse that a sheet names", async () => {
  const file = bytesOf("SKU,Warehouse,Count / M,north,6");
  for (const [given, questions] of [
    [{ hasLocations: true }, 1],
    [{ hasLocations: true, location: "north" }, 0],
    [{}, 0],
  ] as const) {
    const opened = await openStockFile(file, { ...market, ...given, job: testJob("count", {}) });
    assert.equal("questions" in opened && opened.questions.length, questions);
  }
});
