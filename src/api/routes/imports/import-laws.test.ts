/** Files that Bazaar would misread without a question, and the preview of what a file changes. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { readRecords } from "../../../imports/cells/table-records.ts";
import type { Remedy } from "../../../imports/findings/finding.ts";
import { buildWorkbook, sheetXml } from "../../../imports/read/xlsx/workbook.test-support.ts";
import {
  startWorldForTest,
  type World,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { allItems, exportItemsText, importSuccessfully } from "./import.test-support.ts";

interface Shown {
  readonly code: string;
  readonly text: string;
  readonly remedies: readonly Remedy[];
}

interface DryRun {
  readonly problems: readonly Shown[];
  readonly warnings: readonly Shown[];
  readonly preview: readonly Record<string, unknown>[];
}

const receive = "job=receive&delivery=A";

interface Shop {
  readonly world: World;
  dryRun(file: string | Uint8Array, query: string): Promise<DryRun>;
  /** Expects one question with this code, follows its remedy with this value, and returns the stocks. */
  follow(file: string, query: string, code: string, value: string): Promise<number[]>;
}

/** Opens a shop with 10 shirts in each of the sizes S and L, and 10 kg of tea. */
async function openShop(t: TestContext): Promise<Shop> {
  const world = await startWorldForTest(t);
  await importSuccessfully(
    world,
    "name,sku,size,price,quantity,unit\nShirt,SH-S,S,10,10,\nShirt,SH-L,L,10,10,\nTea,TEA,,12.90,10,kg",
  );
  const dryRun = async (file: string | Uint8Array, query: string) => {
    const response = await fetch(`${world.url}/stocks/import?dryRun=true&${query}`, {
      method: "POST",
      body: file,
    });
    const body = JSON.parse(await response.text());
    return (body.data ?? body.error) as DryRun;
  };
  async function follow(file: string, query: string, code: string, value: string): Promise<number[]> {
    const { problems } = await dryRun(file, `${query}`);
    assert.deepEqual(
      problems.map((one) => one.code),
      [code],
    );
    assert.doesNotMatch(problems[0]?.text ?? "", /--|\[object/);
    const remedy = problems[0]?.remedies.find((one) => one.value === value);
    await importSuccessfully(world, file, `?${query}&${remedy?.parameter}=${encodeURIComponent(value)}`);
    return (await allItems(world)).slice(-3).map(({ quantity }) => quantity);
  }
  return { world, dryRun, follow };
}

const codes = (found: readonly Shown[]): string[] => found.map(({ code }) => code);

test("a column with the market's skus is offered, whatever its heading says", async (t) => {
  const { follow } = await openShop(t);
  assert.deepEqual(
    await follow("Acme Part #,Description,Qty\nTEA,Assam,2", receive, "which-columns", "sku=Acme Part #"),
    [10, 10, 12],
  );
  assert.deepEqual(await follow("Acme,Qty\nSH-S,3", "job=count", "which-columns", "sku=Acme"), [3, 10, 12]);
});

test("skus are found after many unknown rows", async (t) => {
  const { dryRun } = await openShop(t);
  const unknown = Array.from({ length: 300 }, (_, i) => `X-${i},Other ${i},1\n`).join("");
  const file = `Acme Part #,Description,Qty\n${unknown}TEA,Assam,2`;
  assert.deepEqual(codes((await dryRun(file, `${receive}`)).problems), ["which-columns"]);
});

test("an edit in which the options decide changes that variant's price, and no name or sku", async (t) => {
  const { dryRun } = await openShop(t);
  const { problems, preview } = await dryRun(
    "Name,SKU,Size,Price\nShirt,SH-S,L,12",
    "job=edit&answer=variant=options",
  );
  assert.deepEqual(problems, []);
  assert.deepEqual(preview, [{ line: 2, name: "Shirt - L", field: "priceMinor", before: 1000, after: 1200 }]);
});

test("a unit is a question unless it is a single piece or the item's own", async (t) => {
  const { dryRun, follow } = await openShop(t);
  assert.deepEqual(codes((await dryRun("SKU,Qty,Unit\nSH-S,2,pcs\nTEA,1,kg", `${receive}`)).problems), []);
  const file = "SKU,Qty,Unit\nSH-S,2,Tray";
  const { problems, warnings } = await dryRun(file, receive);
  assert.deepEqual([codes(problems), codes(warnings)], [["unknown-unit"], []]);
  assert.deepEqual(await follow(file, receive, "unknown-unit", "unit=confirm"), [12, 10, 10]);
});

test("a sku and a size that name different variants are a question", async (t) => {
  const { follow } = await openShop(t);
  const file = "SKU,Size,Qty\nSH-S,S,1\nSH-S,L,2";
  assert.deepEqual(await follow(file, receive, "variant-conflict", "variant=options"), [11, 12, 10]);
  assert.deepEqual(
    await follow(file, `${receive}2&answer=delivery=new`, "variant-conflict", "variant=sku"),
    [14, 12, 10],
  );
});

test("a count that was typed under an export's `on hand read-only` can be read", async (t) => {
  const { follow } = await openShop(t);
  const file = "sku,quantity,committed read-only,on hand read-only\nTEA,10,0,9";
  assert.deepEqual(
    await follow(file, "job=count", "which-columns", "quantity=on hand read-only"),
    [10, 10, 9],
  );
});

test("an export whose hidden columns are skipped does not undo a price that was changed since", async (t) => {
  const { world, dryRun } = await openShop(t);
  const rows = Array.from(readRecords([await exportItemsText(world)], ","), ({ cells }) => cells);
  await importSuccessfully(world, "sku,price\nTEA,15");
  const columns = ["topic", "as exported"].map((heading) => {
    const number = (rows[0]?.indexOf(heading) ?? 0) + 1;
    return `<col min="${number}" max="${number}" hidden="1"/>`;
  });
  const Items = sheetXml(rows).replace("<sheetData>", `<cols>${columns.join("")}</cols>$&`);
  const { problems, preview } = await dryRun(buildWorkbook({ Items }), "job=edit&answer=hidden-columns=skip");
  assert.deepEqual([problems, preview], [[], []]);
});

test("a sku that a workbook shows with a prefix names its item", async (t) => {
  const { world, dryRun } = await openShop(t);
  await importSuccessfully(world, "name,sku,price,quantity\nJar,A-007,1,1");
  const file = buildWorkbook({
    Items: sheetXml([
      ["sku", "qty"],
      [['s="6"', "7"], "2"],
    ]),
  });
  const { preview } = await dryRun(file, `${receive}`);
  assert.partialDeepStrictEqual(preview, [{ name: "Jar", before: 1, after: 3 }]);
});

test("Shopify's inventory is counted without a question", async (t) => {
  const { dryRun } = await openShop(t);
  const file =
    "Handle,Title,SKU,Location,Incoming,Committed,Available,On hand\n1097,Tea,TEA,default,0,0,10,6";
  const { preview, warnings } = await dryRun(file, "job=count");
  assert.partialDeepStrictEqual(preview, [{ before: 10, after: 6 }]);
  assert.ok(warnings.some(({ text }) => text.includes('"Available" is ignored')));
});

test("an invoice whose heading names the currency is a question in an edit", async (t) => {
  const { dryRun } = await openShop(t);
  const file = "SKU,Quantity,Unit Price,Extended Price USD\nTEA,3,4.10,12.30";
  assert.deepEqual(codes((await dryRun(file, "job=edit")).problems), ["other-job"]);
  assert.deepEqual((await dryRun(file, "job=edit&answer=job=edit")).problems, []);
});

test("a count sheet comes back without a question or warning", async (t) => {
  const { dryRun } = await openShop(t);
  const { problems, warnings } = await dryRun("sku,name,location,counted\nTEA,Tea,default,9", "job=count");
  assert.deepEqual([codes(problems), codes(warnings)], [[], []]);
});

test("the preview lists the largest relative change first, and texts last", async (t) => {
  const { dryRun } = await openShop(t);
  const { preview } = await dryRun("SKU,Price,Topic\nSH-S,11,Summer\nTEA,4.10,", "job=edit");
  assert.deepEqual(
    preview.map(({ line, field, before, after }) => [line, field, before, after]),
    [
      [3, "priceMinor", 1290, 410],
      [2, "priceMinor", 1000, 1100],
      [2, "topic", null, "Summer"],
    ],
  );
});

test("a unit price beside a quantity is a question if it would change a price", async (t) => {
  const { dryRun } = await openShop(t);
  const asked = async (file: string, query = "") => codes((await dryRun(file, query)).problems);
  for (const heading of ["Unit Price", "Einzelpreis", "Prix unitaire HT", "Precio unitario"]) {
    const invoice = `SKU,Qty,${heading}\nTEA,3,4.10`;
    assert.deepEqual(await asked(invoice), ["other-job"], heading);
    assert.deepEqual(await asked(invoice, "setStock=true"), ["other-job"]);
    assert.deepEqual(await asked(invoice, "answer=job=edit"), []);
    assert.deepEqual(await asked(`SKU,Qty,${heading}\nTEA,3,12.90`), []);
    assert.deepEqual(await asked(`SKU,${heading}\nTEA,4.10`), []);
  }
});

test("a column that may have units of measure is a question, unless they are pieces", async (t) => {
  const { dryRun } = await openShop(t);
  const asked = async (file: string, query = receive) => codes((await dryRun(file, query)).problems);
  for (const end of ["Pack\nTEA,2,Tray", "Verpackung\nTEA,2,Stiege", "\nTEA,2,Tray", "Form\nTEA,2,Karton"]) {
    const file = `sku,quantity,${end}`;
    for (const job of [receive, "job=count"])
      assert.deepEqual(await asked(file, job), ["which-columns"], end);
    assert.match(String(await asked(file, `${receive}&column=unit=3`)), /^(unknown-unit|doubtful-units)$/);
    assert.deepEqual(await asked(file, `${receive}&column=ignore=3`), []);
  }
  for (const end of ["Pack\nTEA,2,pcs", "Note\nTEA,2,in the blue box"])
    assert.deepEqual(await asked(`sku,quantity,${end}`), []);
});

test("rows of one name are offered a column of unknown meaning as their options", async (t) => {
  const { dryRun } = await openShop(t);
  const file = "name,Flavour,price\nGum,mint,3\nGum,cocoa,4";
  const remedies = (await dryRun(file, "similar=new")).problems.flatMap((one) => one.remedies ?? []);
  assert.ok(remedies.some(({ value }) => value === "options=Flavour"));
  assert.partialDeepStrictEqual(await dryRun(file, "similar=new&column=options=Flavour"), { added: 2 });
});

test("a count's reply names the column that it reads, and no change of a name or a sku", async (t) => {
  const { dryRun } = await openShop(t);
  const file =
    "Handle,Title,SKU,Location,Committed,Available,On hand\ntea,Tea,TEA,default,0,10,6\ntea-2,Tea,TEA,default,0,,";
  const reply = await dryRun(file, "job=count");
  assert.partialDeepStrictEqual(reply, {
    columns: { quantity: "On hand" },
    columnTable: { columns: [{ heading: "On hand", field: "quantity" }] },
  });
  assert.ok(!codes(reply.warnings).includes("adjusted-value"));
});

test("a list of new items whose names have an unknown heading gets the question about columns first", async (t) => {
  const { dryRun } = await openShop(t);
  const rows = Array.from({ length: 200 }, (_, i) => `B-${i};Milch ${i};1,29\n`).join("");
  const file = `Barcode;Zeile1;Preis\n${rows}`;
  assert.partialDeepStrictEqual((await dryRun(file, "")).problems[0], { facts: { missing: ["name"] } });
  assert.partialDeepStrictEqual(await dryRun(file, "column=name=2"), { added: 200 });
});
