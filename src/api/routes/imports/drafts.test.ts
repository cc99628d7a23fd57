/** Tests that what a file calls unpublished is hidden, until a file publishes it. */
import assert from "node:assert/strict";
import { test } from "node:test";
import {
  startWorldForTest,
  type World,
} from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { allItems, exportItemsText, importSuccessfully, importWarnings } from "./import.test-support.ts";

/** For each imported item, in the order of their ids: which of `retired` and `hidden` it has. */
async function statesOf(world: World): Promise<readonly string[]> {
  const items = (await allItems(world)).filter(({ name }) => name.startsWith("Cap"));
  return items.map((item) => ["retired", "hidden"].filter((term) => Reflect.get(item, term)).join(" "));
}

const draft = "retired hidden";

/** Each file has `?` for its product's status. Then come the values for "not published", and the one for "published". */
const files: readonly (readonly [format: string, file: string, off: string, on: string])[] = [
  ["a table's Visible", "name,price,Visible\nCap,5,?", "no", "yes"],
  ["a table's Status", "name,price,Status\nCap,5,?", "draft|private|unpublished|pending|hidden", "active"],
  ["a table's Draft", "name,price,Draft\nCap,5,?", "yes", "no"],
  ["a table's product row", "name,size,price,Visible\nCap,,5,?\nCap,S,,yes\nCap,M,,", "no", "yes"],
  [
    "Shopify's Status",
    "Handle,Title,Option1 Value,Variant Price,Published,Status\nc,Cap,S,5,TRUE,?\nc,,M,5,,",
    "draft|archived",
    "active",
  ],
  [
    "Shopify's Published",
    "Handle,Title,Option1 Value,Variant Price,Published,Status\nc,Cap,S,5,?,active\nc,,M,5,,",
    "FALSE",
    "TRUE",
  ],
  [
    "WooCommerce",
    "ID,Type,Name,Published,Regular price,Parent\n1,variable,Cap,?,,\n2,variation,Cap S,1,5,id:1",
    "0|-1",
    "1",
  ],
  ["Magento", "sku,product_type,name,price,product_online\nC,simple,Cap,5,?", "2", "1"],
  [
    "Magento's configurable product",
    'sku,product_type,name,price,product_online,configurable_variations\nC-S,simple,Cap S,5,1,\nC,configurable,Cap,,?,"sku=C-S,size=S"',
    "2",
    "1",
  ],
  ["PrestaShop", "Product ID,Active (0/1),Name,Price tax excluded\n1,?,Cap,5", "0", "1"],
  ["Square", "Token,Item Name,Variation Name,Price,Archived\nT1,Cap,Regular,5,?", "Y", "N"],
  ["Wix", "handleId,fieldType,name,price,visible\nc,Product,Cap,5,?", "false", "true"],
  [
    "Squarespace",
    "Product ID [Non Editable],Title,SKU,Price,Option Name 1,Option Value 1,Visible\n1,Cap,C-S,5,Size,S,?\n,,C-M,5,Size,M,",
    "No",
    "Yes",
  ],
  [
    "BigCommerce",
    "Item Type,Product ID,Product Name,Product Code/SKU,Price,Product Visible?\nProduct,1,Cap,C,5,?",
    "N",
    "Y",
  ],
  ["Lightspeed", "handle,name,variant_option_one_name,retail_price,active\nc,Cap,,5,?", "0", "1"],
  [
    "Medusa",
    "Product Handle,Product Title,Variant Title,price,Product Status\nc,Cap,Default,5,?",
    "draft|proposed",
    "published",
  ],
  ["Vendure", "name,optionGroups,optionValues,sku,price,enabled\nCap,,,C,5,?", "false", "true"],
];

for (const [format, file, off, on] of files)
  test(`${format}: an unpublished item is hidden, and only a shop system's export publishes it`, async (t) => {
    const world = await startWorldForTest(t);
    const expect = async (status: string, state: string): Promise<void> => {
      await importSuccessfully(world, file.replace(/(?<=,)\?/, status), "?answer=product-row=skip");
      assert.deepEqual([...new Set(await statesOf(world))], [state], `after "${status}"`);
    };
    for (const status of off.split("|")) {
      await expect(status, draft);
      await expect(on, format.startsWith("a table") ? draft : "");
    }
  });

test("a draft stays hidden if a file says nothing of it, and Bazaar's export of it comes back unchanged", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,price,Visible\nCap,5,no\nCap 2,5,yes");
  for (const file of ["name,price\nCap,6", "name,price,Visible\nCap,7,", "name,retired\nCap,yes"])
    await importSuccessfully(world, file);
  assert.deepEqual(await statesOf(world), [draft, ""]);
  assert.partialDeepStrictEqual(await importSuccessfully(world, await exportItemsText(world)), {
    changed: 0,
  });
  assert.match(await importWarnings(world, "name,retired\nCap,no"), /stays hidden/);
});

test("a file that publishes an item does not undo what staff have only hidden or only retired", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,price,retired,hidden\nCap,5,no,yes\nCap 2,5,yes,no");
  await importSuccessfully(world, "name,Visible\nCap,yes\nCap 2,yes");
  await importSuccessfully(world, "Handle,Title,Variant Price,Status\ncap,Cap,5,active");
  assert.deepEqual(await statesOf(world), ["hidden", "retired"]);
});

test("an item that is published but not for sale is only retired, and one that is only off the web is only hidden", async (t) => {
  const world = await startWorldForTest(t);
  const headings = "name,price,Visible,Allow Purchases?";
  await importSuccessfully(world, `${headings}\nCap,5,Y,N`);
  const square = "Token,Item Name,Variation Name,Price,Archived,Square Online Item Visibility";
  await importSuccessfully(world, `${square}\nT1,Cap 2,Regular,5,N,unavailable`);
  assert.deepEqual(await statesOf(world), ["retired", "hidden"]);
});

test("a draft whose column `hidden` is turned off is only retired", async (t) => {
  const world = await startWorldForTest(t);
  await importSuccessfully(world, "name,price,Status\nCap,5,draft", "?column=hidden=");
  await importSuccessfully(world, "Handle,Title,Variant Price,Status\nc,Cap 2,5,draft", "?column=hidden=");
  assert.deepEqual(await statesOf(world), ["retired", "retired"]);
});
