import assert from "node:assert/strict";
import { test } from "node:test";
import { itemId, position } from "../../lib/units.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { Finding } from "../findings/finding.ts";
import { FindingList } from "../findings/finding-list.ts";
import { RowQuestions } from "../findings/row-questions.ts";
import { formatExportedCell, parseExportedCell } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { openItemFile } from "../interpret/item-file.ts";
import { testJob } from "../interpret/read-file.test-support.ts";
import { type CandidateItems, indexCandidates } from "../match/candidate-items.ts";
import { ImportLocations } from "../match/import-locations.ts";
import { matchByKeys } from "../match/row-matcher.ts";
import { planEdit } from "./item-comparison.ts";
import { saleDatesProblem } from "./item-terms.ts";
import { RecentStockMovements } from "./recent-stock-movements.ts";

type RowComparison = ReturnType<typeof planEdit>;

const atDefault = (quantity: number): { location: string; quantity: number; lacksLocation: true }[] => [
  { location: "default", quantity, lacksLocation: true },
];

const headings = "name,sku,description,retired,max per order,available from,unit";
const file = await openItemFile(Buffer.from(`${headings}\nA,B,C,no,1,,g`), {
  currency: "USD",
  decimals: 2,
  job: testJob(),
});

const cheese: ItemRow = {
  ...{ id: itemId(7), name: "Käse", sku: "00423", title: "007", priceMinor: 350 },
  ...{ quantity: 10, volume: 2, supplied: 12, changed: position(9) },
};
const bread: ItemRow = { ...cheese, id: itemId(8), name: "Brot", sku: "B" };

/** Builds the row that an export has for the item `cheese`, with the given cells edited. */
function exportedRow(edits: Partial<ItemFileRow> = {}): ItemFileRow {
  const { name, sku = "", title = "", priceMinor, quantity } = cheese;
  const exported = parseExportedCell(formatExportedCell(cheese, "here"));
  assert.ok(exported);
  return {
    line: 2,
    name,
    sku,
    description: title,
    priceMinor,
    stocks: atDefault(quantity),
    exported,
    ...edits,
  };
}

function findItemAndCompare(
  row: ItemFileRow,
  items: CandidateItems,
  market = "here",
  setStock = false,
): RowComparison {
  assert.ok(!Array.isArray(file));
  const match = matchByKeys(row, items, market);
  if (match instanceof Finding) return match;
  return (
    saleDatesProblem(row, match.item?.terms) ??
    planEdit(match, {
      ...{ file, market, maxStock: 100, itemsMax: 10, decimals: 2 },
      job: testJob(setStock ? "edit-and-set-stock" : "edit"),
      locations: new ImportLocations(),
      questions: new RowQuestions(new Map()),
      stockMovements: new RecentStockMovements(),
      skip: () => {},
      findings: new FindingList(),
      possibleLocations: new Set(),
    })
  );
}

const compareWithMarket = (
  row: ItemFileRow,
  now: Partial<ItemRow> = {},
  market = "here",
  setStock = false,
): RowComparison =>
  findItemAndCompare(row, indexCandidates([{ ...cheese, ...now }, bread]), market, setStock);

function editOrProblem(compared: RowComparison): unknown {
  if (compared instanceof Finding) return compared.words.message;
  if (typeof compared !== "object") return compared;
  if (compared.kind === "added") return compared.kind;
  const { supplied: _, ...edit } = compared.edit;
  return edit;
}

test("importing an exported row changes only the cells that the user edited, whatever has happened to the item since", () => {
  const since = { priceMinor: 999, quantity: 4, volume: 8, title: "New title" };
  assert.deepEqual(editOrProblem(compareWithMarket(exportedRow(), since)), {});
  assert.deepEqual(editOrProblem(compareWithMarket(exportedRow({ priceMinor: 400 }), since)), {
    priceMinor: 400,
  });
  assert.deepEqual(editOrProblem(compareWithMarket(exportedRow({ stocks: atDefault(15) }), since)), {
    delta: 5,
  });
  assert.deepEqual(editOrProblem(compareWithMarket(exportedRow({ name: "Bergkäse" }))), {
    texts: { name: "Bergkäse" },
  });
});

test("an item's terms of sale, such as `maxPerOrder`, can be edited in an export, and are removed by emptying their cells", () => {
  const terms = {
    retired: true,
    maxPerOrder: 5,
    availableFrom: Date.parse("2027-03-01T09:00Z"),
    unit: "kg",
  } as const;
  const item = { ...cheese, terms };
  const exported = parseExportedCell(formatExportedCell(item, "here"));
  assert.ok(exported);
  const sent = { retired: "yes", maxPerOrder: "5", availableFrom: "2027-03-01T09:00:00.000Z", unit: "kg" };
  const edited = (changes: object): unknown => {
    const row = {
      ...exportedRow(),
      exported,
      terms: { ...sent, ...changes },
    };
    return editOrProblem(findItemAndCompare(row, indexCandidates([item])));
  };
  assert.deepEqual(edited({}), {});
  assert.deepEqual(edited({ retired: "FALSCH", maxPerOrder: "6", unit: undefined }), {
    terms: { retired: null, maxPerOrder: 6, unit: null },
  });
  assert.match(String(edited({ availableFrom: "01.03.2027" })), /must be a time/);
});

test("an import refuses a row whose `availableFrom` is after its `availableUntil`, unless the item already has those dates", () => {
  const terms = { availableFrom: "2027-03-02T09:00:00.000Z", availableUntil: "2027-03-01T09:00:00.000Z" };
  const stored = {
    terms: {
      availableFrom: Date.parse(terms.availableFrom),
      availableUntil: Date.parse(terms.availableUntil),
    },
  };
  const refusal = /^availableFrom \(2027-03-0\dT.*\) is after availableUntil .* swap or correct them\.$/;
  assert.match(
    String(editOrProblem(compareWithMarket({ line: 2, name: "New", priceMinor: 1, terms }))),
    refusal,
  );
  assert.match(String(editOrProblem(compareWithMarket({ line: 2, name: "Käse", terms }))), refusal);
  assert.deepEqual(editOrProblem(compareWithMarket({ line: 2, name: "Käse", terms }, stored)), {});
  const exported = parseExportedCell(formatExportedCell({ ...cheese, ...stored }, "here"));
  assert.ok(exported);
  assert.deepEqual(editOrProblem(compareWithMarket(exportedRow({ exported, terms }), stored)), {});
  const moved = exportedRow({ exported, terms, name: "Quark", sku: "Q" });
  assert.equal(editOrProblem(compareWithMarket(moved, {}, "elsewhere")), "added");
  const later = { ...terms, availableFrom: "2027-03-03 09:00z" };
  assert.match(
    String(editOrProblem(compareWithMarket(exportedRow({ exported, terms: later }), stored))),
    refusal,
  );
});

test("importing an edited spreadsheet row a second time does not change the item again", () => {
  const row = exportedRow({ name: "Bergkäse", sku: "B-7", priceMinor: 400, stocks: atDefault(15) });
  const now = { name: "Bergkäse", sku: "B-7", priceMinor: 400, quantity: 15, supplied: 17 };
  assert.equal(compareWithMarket(row, now), undefined, "the quantity waits for an answer");
  assert.deepEqual(editOrProblem(compareWithMarket({ ...row, stocks: atDefault(10) }, now)), {});
});

test("a quantity edited in an exported file is not imported if the item's stock has been adjusted since the export", () => {
  const row = exportedRow({ stocks: atDefault(15) });
  assert.equal(compareWithMarket(row, { quantity: 13, supplied: 17 }), undefined);
  assert.match(
    String(editOrProblem(compareWithMarket(row, { quantity: 30, supplied: 32 }))),
    /changed since .*Export again/,
  );
});

test("an import with `setStock` sets the available stock to the file's quantity minus the units on hold", () => {
  const counted = (quantity: number): unknown =>
    editOrProblem(
      compareWithMarket(
        { line: 2, name: "Käse", stocks: atDefault(quantity) },
        { quantity: 9, held: 3 },
        "here",
        true,
      ),
    );
  assert.deepEqual(counted(10), { delta: -2 });
  assert.deepEqual(counted(12), {});
  assert.match(String(counted(2)), /3 units are held/);
  assert.deepEqual(
    editOrProblem(compareWithMarket(exportedRow(), { quantity: 4, volume: 8 }, "here", true)),
    {},
  );
});

test("leading zeros that a spreadsheet dropped from a sku or title do not count as an edit", () => {
  assert.deepEqual(editOrProblem(compareWithMarket(exportedRow({ sku: "423", description: "7" }))), {});
});

test("an import refuses a price that is exactly 100 times or 1/100 of the old one, because cents and whole amounts were probably mixed up", () => {
  assert.match(
    String(editOrProblem(compareWithMarket(exportedRow({ priceMinor: 35_000 })))),
    /exactly 100 times .* cents/,
  );
  assert.match(
    String(editOrProblem(compareWithMarket(exportedRow({ priceMinor: 4 }), { priceMinor: 400 }))),
    /exactly 1\/100 of/,
  );
  assert.deepEqual(editOrProblem(compareWithMarket(exportedRow({ priceMinor: 35_001 }))), {
    priceMinor: 35_001,
  });
});

const spreadsheetConversions: readonly (readonly [
  field: "name" | "sku" | "title",
  was: string,
  is: string,
])[] = [
  ["title", "3.10", "3.1"],
  ["title", "3.10", "3,1"],
  ["name", "true", "TRUE"],
  ["sku", "340123450000000018", "340123450000000000"],
  ["sku", "340123450000000018", "3.40123E+17"],
];

test("an import does not mistake a spreadsheet's automatic conversion of text to a number, boolean or date for an edit", () => {
  const edit = (field: string, was: string, is: string): unknown => {
    const item = { ...cheese, [field]: was };
    const exported = parseExportedCell(formatExportedCell(item, "here"));
    assert.ok(exported);
    return editOrProblem(
      compareWithMarket(exportedRow({ exported, [field === "title" ? "description" : field]: is }), item),
    );
  };
  for (const [field, was, is] of spreadsheetConversions) assert.deepEqual(edit(field, was, is), {}, is);
  for (const date of ["12. Okt", "12-Oct", "Oct 12", "12. Mrz", "12.10.2026"])
    assert.match(String(edit("sku", "10-12", date)), /took it for a date/);
  assert.match(String(edit("title", "1/2", "02. Jan")), /took it for a date/);
  assert.deepEqual(edit("sku", "10-12", "10-13"), { texts: { sku: "10-13" } });
  assert.deepEqual(edit("title", "3.10", "3.2"), { texts: { title: "3.2" } });
});

test("a file that is not a Bazaar export can give an item a sku, but cannot replace an existing one", () => {
  assert.match(
    String(editOrProblem(compareWithMarket({ line: 2, name: "Brot", sku: "SUP-77" }))),
    /has the sku "B", not "SUP-77"/,
  );
  const { sku: _, ...without } = bread;
  const found = indexCandidates([without]);
  assert.deepEqual(editOrProblem(findItemAndCompare({ line: 2, name: "Brot", sku: "SUP-77" }, found)), {
    texts: { sku: "SUP-77" },
  });
});

test("an edited row is refused if it takes another item's name or sku, or removes the item's title", () => {
  assert.match(
    String(editOrProblem(compareWithMarket(exportedRow({ name: "Brot" })))),
    /another item "Brot"/,
  );
  assert.match(String(editOrProblem(compareWithMarket(exportedRow({ sku: "B" })))), /belongs to "Brot"/);
  assert.match(
    String(editOrProblem(compareWithMarket(exportedRow({ description: undefined } as never)))),
    /cannot be removed/,
  );
});

test("importing an edited export is refused if an item's stock would become negative or exceed the maximum", () => {
  assert.match(
    String(editOrProblem(compareWithMarket(exportedRow({ stocks: atDefault(101) })))),
    /100 at most/,
  );
  assert.match(
    String(
      editOrProblem(compareWithMarket(exportedRow({ stocks: atDefault(1) }), { quantity: 3, volume: 9 })),
    ),
    /free stock of "Käse" is 3, so 9 cannot be removed/,
  );
});

test("importing another market's export updates an existing item's price, but not its stock", () => {
  assert.deepEqual(
    editOrProblem(compareWithMarket(exportedRow({ stocks: atDefault(15), priceMinor: 1 }), {}, "elsewhere")),
    {
      priceMinor: 1,
    },
  );
  assert.equal(
    editOrProblem(compareWithMarket(exportedRow({ name: "Quark", sku: "Q" }), {}, "elsewhere")),
    "added",
  );
});
