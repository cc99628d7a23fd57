/** Tests in a real browser, and on the command line, that the name "2" never stands for the item with the id 2. */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { test } from "node:test";
import { skipWithoutChromium } from "../browser.test-support.ts";
import { openOffice } from "./open-office.test-support.ts";

test("the office finds an item whose name is another item's id", { skip: skipWithoutChromium }, async (t) => {
  const items = ["Mug", "Tea"].map((name) => ({ name, sku: name, priceMinor: 100, quantity: 5 }));
  const { market, page, main, dialog, api, open, click, told, wrong } = await openOffice(t, items);
  writeFileSync(market.file("books.csv"), "name,sku,price,quantity\n2,B-2,9.00,7\n1984,B-3,8.00,3\n");
  const imported = await market.run("import", market.file("books.csv"));
  assert.equal(imported.code, 0, imported.stderr);
  const stocks = async (): Promise<string[]> =>
    (await api("GET", "items")).map(({ name, quantity }: Record<string, string>) => `${name}: ${quantity}`);

  await t.test("its link leads to its own page", async () => {
    await open("/search?for=2");
    await main.getByRole("link", { name: "2", exact: true }).click();
    await main.getByRole("heading", { name: "2", exact: true }).waitFor();
    assert.match(page.url(), /\/items\/3$/);
  });

  await t.test("an order takes its units, at its price", async () => {
    await open("/orders");
    await click("Create order");
    await dialog.getByRole("combobox", { name: "Items" }).fill("2");
    await page.keyboard.press("Enter");
    await dialog.getByLabel("Units of 2", { exact: true }).waitFor();
    await dialog.getByLabel("Paid").selectOption("cash");
    await click("Review", dialog);
    await dialog.getByText("€9.00").first().waitFor();
    await click("Create order", dialog);
    await told("is placed");
    assert.deepEqual(await stocks(), ["Mug: 5", "Tea: 5", "2: 6", "1984: 3"]);
  });

  await t.test("a bundle that uses it shows its sale", async () => {
    const gift = await api("POST", "items", { name: "Gift", priceMinor: 100, uses: [{ name: "2" }] });
    await api("POST", "sales", { name: "Drop", items: ["2"], opensAt: new Date(Date.now() + 3_600_000) });
    await open(`/items/${gift.id}`);
    await main.getByRole("link", { name: "Drop" }).first().waitFor();
  });
  assert.deepEqual(wrong, []);
});
