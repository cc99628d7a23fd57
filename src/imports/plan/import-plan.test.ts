import assert from "node:assert/strict";
import { test } from "node:test";
import { decodeImportRows } from "../../features/imports/import-rows.ts";
import { itemId, position } from "../../lib/units.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { importLimits } from "../findings/limits.ts";
import { formatExportedCell } from "../interpret/columns/exported-item.ts";
import { openItemFile } from "../interpret/item-file.ts";
import { testJob } from "../interpret/read-file.test-support.ts";
import { lookupWithoutSources } from "../match/market-lookup.test-support.ts";
import { type ImportPlan, planChanges } from "./import-plan.ts";

const items = ["A", "B"].map(
  (name, i): ItemRow => ({
    ...{
      id: itemId(i + 1),
      name,
      priceMinor: 100,
      quantity: 1,
      volume: 0,
      supplied: 1,
      changed: position(1),
    },
  }),
);
const [a, b] = items.map((item) => formatExportedCell(item, "here"));

async function planImport(text: string, itemsMax = 10): Promise<ImportPlan> {
  // Unless it is named, a column "product" is a question.
  const named = /^.*,product\n/.test(text) && {
    userColumnMapping: new Map([["product", ["product"]] as const]),
  };
  const file = await openItemFile(Buffer.from(text), {
    currency: "USD",
    decimals: 2,
    job: testJob(),
    ...named,
  });
  assert.ok(!Array.isArray(file));
  const options = { job: testJob(), market: "here", maxStock: 100, decimals: 2, itemsMax, areItemsNew: true };
  const lookup = lookupWithoutSources(async () => [...items]);
  return await planChanges(file, options, lookup);
}

test("an import plan reports two rows that would give two items the same name or sku", async () => {
  const cases = [`C,1,${a}\nC,2,${b}`, `A,9,${a}\nB,9,${b}`, `C,1,${a}\nc,2,`];
  for (const rows of cases) {
    const { findings } = await planImport(`name,sku,as exported,price\n${rows.replaceAll("\n", ",1\n")},1\n`);
    assert.deepEqual(
      findings.problems.map(({ code, details, words }) => [details.line, code, words.facts]),
      [[3, "repeated-item", { earlier: 2 }]],
      rows,
    );
  }
});

test("planning an import stops reading the file once it adds more items than a market can have", async () => {
  const rows = Array.from({ length: 1_000 }, (_, i) => `N${i},1`);
  const { totals, findings } = await planImport(`name,price\n${rows.join("\n")}`, 300);
  assert.equal(totals.added, 2 * importLimits.rowsPerBatch);
  assert.match(findings.problems[0]?.words.message ?? "", /more than 300 items/);
  assert.equal((await planImport(`name,price\n${rows.join("\n")}`, 1_000)).findings.problemCount, 0);
});

test("the import warns when a price drops to 0", async () => {
  const { findings } = await planImport("name,price\nA,2\nB,0\n");
  assert.deepEqual(
    findings.warnings.map(({ details, words }) => [details.line, words.message]),
    [[3, "The price falls to 0, so the item is given away."]],
  );
});

test("an import's parts have few rows, however short the rows are", async () => {
  const rows = Array.from({ length: 1_100 }, (_, i) => `N${i},1`);
  const { parts } = await planImport(`name,price\n${rows.join("\n")}\n`, 2_000);
  assert.deepEqual(
    parts.map((part) => [...decodeImportRows(part)].length),
    [250, 250, 250, 250, 100],
  );
});

test('an import reads `=""` as an empty cell, in every column', async () => {
  const outcome = async (text: string) => {
    const { findings, parts } = await planImport(text);
    return { problems: findings.problems.map(({ words }) => words.message), parts };
  };
  const headings = "title,topic,sku,product,options,uses,quantity,currency,requiresShipping,as exported";
  // A new item, an existing one, and two rows that only a filled cell could tell apart.
  for (const rows of ["New,1,_", "A,2,_", "Mug,1,7\nMug,2,_"])
    for (const heading of headings.split(",")) {
      const text = `name,price,${heading}\n${heading === "uses" ? rows.replace("7", "A=7") : rows}\n`;
      assert.deepEqual(
        await outcome(text.replace("_", '"="""""')),
        await outcome(text.replace("_", "")),
        text,
      );
    }
});
