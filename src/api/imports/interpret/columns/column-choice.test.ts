import assert from "node:assert/strict";
import { test } from "node:test";
import { Finding } from "../../findings/finding.ts";
import { openItemFile } from "../open-item-file.ts";
import { testJob } from "../read-file.test-support.ts";
import { parseUserColumnMapping } from "./user-column-mapping.ts";

/**
 * Returns the column heading that the import chooses for each item field, or the import's error. `named` holds the
 * user's own choices, in the syntax of `--column`.
 */
async function chosenHeadings(
  file: string,
  ...named: readonly string[]
): Promise<Readonly<Record<string, string>>> {
  const userColumnMapping = parseUserColumnMapping(named);
  if (typeof userColumnMapping === "string") return { problem: userColumnMapping };
  const options = { currency: "USD", decimals: 2, job: testJob(), userColumnMapping };
  const opened = await openItemFile(Buffer.from(file), options);
  return opened instanceof Finding ? { problem: opened.words.message } : Object.fromEntries(opened.columns);
}

const importProblem = async (file: string, ...named: readonly string[]): Promise<string> =>
  (await chosenHeadings(file, ...named)).problem ?? "none";

const headingsMatchedByWords = {
  quantity: [
    ...["Stock On Hand", "unitsInStock", "UNITSINSTOCK", "qty_available", "Current stock (pcs)"],
    ...["Variant Inventory Qty", "Items in stock", "No. of units", "Lagermenge"],
  ],
  price: ["Regular price", "Variant Price", "price_usd", "Unit price excl. VAT", "Price per unit"],
  sku: ["Variant SKU", "Stock code", "EAN13", "SKU No."],
  currency: ["Currency code"],
  maxPerOrder: ["maxperorder"],
};

test('a heading such as "Stock On Hand" or "unitsInStock" is mapped to an item field by the words in it', async () => {
  for (const [column, headings] of Object.entries(headingsMatchedByWords))
    for (const heading of headings)
      assert.deepEqual(await chosenHeadings(`name,${heading}\nA,5\n`), { name: "name", [column]: heading });
});

test('a heading with a word that changes its meaning, such as "Minimum stock" or "Cost price", is ignored', async () => {
  for (const heading of [
    ...["UnitsOnOrder", "QuantityPerUnit", "Minimum stock", "out_of_stock_qty", "is_in_stock", "Units sold"],
    ...["Stock value", "Stock in", "Stock number", "Stock item", "Mindestbestand", "Supplier code"],
    ...["Cost price", "Net price", "Total price", "Compare at price", "Price unit", "price_eur"],
  ])
    assert.deepEqual(await chosenHeadings(`name,${heading}\nA,5\n`), { name: "name" }, heading);
});

test("an import prefers the column whose heading matches exactly, and asks the user to choose if two headings match equally well", async () => {
  assert.equal((await chosenHeadings("name,Qty available,Stock\nA,5,6\n")).quantity, "Stock");
  assert.match(
    await importProblem("name,Qty available,Qty on hand\nA,5,6\n"),
    /Choose with --column quantity="Qty available" or --column quantity="Qty on hand"/,
  );
  assert.match(await importProblem("name,price,price\nA,5,6\n"), /--column price=2 or --column price=3/);
});

test("a sale price column is used as the price only if the file has no other selling price", async () => {
  const price = async (headings: string): Promise<string | undefined> => {
    const { price, problem } = await chosenHeadings(`name,${headings}\nA,5,6\n`);
    return price ?? problem?.slice(0, 4);
  };
  assert.equal(await price("Sale price,Regular price"), "Regular price");
  assert.equal(await price("regular_price,Sales price"), "regular_price");
  assert.equal(await price("Sale price,Cost price"), "Sale price");
  for (const other of ["Original price", "List price", "Price incl. VAT"])
    assert.equal(await price(`Sale price,${other}`), "Both", other);
  assert.equal(await price("Unit price,Price tax excluded or Price tax included"), "Both");
});

test("a column of yes and no is not read as a quantity, but numbers under the same heading are", async () => {
  const quantity = async (table: string): Promise<string | undefined> =>
    (await chosenHeadings(`sku,${table}`)).quantity;
  assert.equal(await quantity("In stock?\nA,1\nB,0\nC,backorder\n"), undefined);
  assert.equal(await quantity("Available\nA,yes\nB,no\n"), undefined);
  assert.equal(await quantity("Inventory\nA,Y\nB,N\n"), undefined);
  assert.equal(await quantity("In stock?,Stock\nA,1,\n"), "Stock");
  assert.equal(await quantity("Available,Stock on hand\nA,1,7\n"), "Stock on hand");
  assert.equal(await quantity("In stock?\nA,1\nB,25\n"), "In stock?");
});

test("a mapping that the user gives with --column overrides the automatic recognition of headings", async () => {
  const file = "Our list\nTitle,price,Offer (per bag),Description\nA,5,4,B\n";
  assert.deepEqual(await chosenHeadings(file, "name=title", "price=Offer (per bag)", "title="), {
    name: "Title",
    price: "Offer (per bag)",
  });
  assert.deepEqual(await chosenHeadings("Vare;Kr;Kr\nA;5;6\n", "name=Vare", "price-cents=3"), {
    name: "Vare",
    priceMinor: "Kr",
  });
});

const columnErrorCases: readonly (readonly [file: string, named: readonly string[], cause: RegExp])[] = [
  ["Vare,Kr\nA,5\n", [], /No row has column names.* --column name="HEADING"/],
  ["Title,price\nA,5\n", [], /one of "Title", "price" with --column name="HEADING"/],
  ["name,price (eur)\nA,5\n", [], /is not in USD/],
  ["name,price_gbp\nA,5\n", ["price=2"], /is not in USD/],
  ["name,PRICE NET €\nA,5\n", ["price=2"], /is not in USD.* --column price=""/],
  ["name,Stock (USD)\nA,5\n", [], /amounts of money.* --column quantity=""/],
  ["name,Price (per bag)\nA,5\n", [], /--column price="Price \(per bag\)".* --column price-cents=/],
  ["name,Offer\nA,5\n", ["price=Ofer"], /--column price="Ofer" names no column.* "name", "Offer"\.$/],
  ["name,Offer\nA,5\n", ["price=3"], /names no column/],
  ["name,Offer\nA,5\n", ["cost=Offer"], /NAME is one of name, sku, .*; got "cost=Offer"/],
  ["name,Offer\nA,5\n", ["price"], /must be NAME=HEADING/],
  ["name,Offer\nA,5\n", ["price=Offer", "Price="], /names the price twice/],
];

for (const [file, named, cause] of columnErrorCases)
  test(`an import whose columns cannot be determined fails with advice on --column: ${cause.source.slice(0, 40)}`, async () => {
    assert.match(await importProblem(file, ...named), cause);
  });
