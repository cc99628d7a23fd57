import assert from "node:assert/strict";
import { test } from "node:test";
import { openItemFile } from "../item-file.ts";
import { collectRows, testJob } from "../read-file.test-support.ts";
import { findRestrictions } from "./restrictions.ts";

async function importedSaleTerms(text: string): Promise<readonly unknown[]> {
  const file = await openItemFile(Buffer.from(text), { currency: "USD", decimals: 2, job: testJob() });
  assert.ok(!Array.isArray(file));
  return (await collectRows(file)).flatMap((row) => ("name" in row ? [row.terms] : []));
}

const draftTerms = { retired: "yes", hidden: "yes" };

test('a column such as "active" or "Status" can retire and hide an imported item, but gives a published item no terms', async () => {
  for (const [heading, off, on] of [
    ["active", "false", "true"],
    ["Published", "FALSE", "TRUE"],
    ["is_disabled", "1", "0"],
    ["Not yet released", "yes", "no"],
    ["Released", "no", "yes"],
    ["Status", "Draft", "active"],
  ])
    assert.deepEqual(
      await importedSaleTerms(`name,${heading}\nA,${off}\nB,${on}`),
      [draftTerms, undefined],
      heading,
    );
});

test("a selling restriction in a Shopify or WooCommerce product row applies to all of the product's variants", async () => {
  const shopify = "Handle,Title,Option1 Value,Published,Status\ntop,Top,S,FALSE,active\ntop,,M,,";
  assert.deepEqual(await importedSaleTerms(shopify), [draftTerms, draftTerms]);
  const woo =
    "ID,Type,Name,Regular price,Parent,Sold individually?\n1,variable,Top,,,1\n2,variation,Top S,5,id:1,0\n3,simple,Hat,5,,0";
  assert.deepEqual(await importedSaleTerms(woo), [
    { maxPerOrder: "1", requiresShipping: "yes" },
    { requiresShipping: "yes" },
  ]);
});

test("a selling restriction that the import cannot apply, such as a minimum order quantity, is noted in its rows", async () => {
  const userColumnMapping = new Map([["retired", ["3"]]] as const);
  for (const [heading, free, cell] of [
    ["active", "1", "0"],
    ["Visibility in catalog", "visible", "hidden"],
    ["Minimum order quantity", "1", "6"],
    ["max_cart_qty", "0", "2"],
  ]) {
    const options = { currency: "USD", decimals: 2, job: testJob(), userColumnMapping };
    const file = await openItemFile(Buffer.from(`name,${heading},Gone\nA,${free}\nB,${cell}`), options);
    assert.ok(!Array.isArray(file));
    const restrictions = (await collectRows(file)).map((row) => "name" in row && row.restriction);
    assert.deepEqual(restrictions, [undefined, `${heading}: ${cell}`]);
  }
});

test('a yes under "Is retired" or "Hide" is applied, and "Limited edition" restricts nothing', async () => {
  assert.deepEqual(await importedSaleTerms("name,Is retired,Hide\nA,yes,no\nB,no,yes"), [
    { retired: "yes" },
    { hidden: "yes" },
  ]);
  assert.deepEqual(findRestrictions(["Limited edition"], new Map()), []);
});
