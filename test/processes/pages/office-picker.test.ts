/** Tests in a real browser that nobody types or guesses in the back office what the market knows. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import type { Locator } from "playwright-core";
import { buildWorkbook, sheetXml } from "../../../src/imports/read/xlsx/workbook.test-support.ts";
import {
  assertAccessible,
  collectPageErrors,
  launchChromium,
  skipWithoutChromium,
} from "../browser.test-support.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";
import { reopenOffice } from "./reopen-office.test-support.ts";

test("the back office offers what the market knows", { skip: skipWithoutChromium }, async (t) => {
  const definition = { name: "shop", resource: "items", currency: "EUR", items: [] };
  const market = await startMarket(t, { standalone: true, definition });
  const { secret } = JSON.parse(
    (await market.run("key", "add", "Marta", "--scope", "admin", "--json")).stdout,
  );
  const browser = await launchChromium();
  registerCleanup(t, () => browser.close());
  const page = await browser.newPage({ permissions: ["clipboard-read", "clipboard-write"] });
  page.setDefaultTimeout(25_000);
  const wrong: string[] = [];
  collectPageErrors(page, market.url, wrong, { expectsRefusals: true });
  const api = async (method: string, path: string, data?: object) => {
    const headers = { authorization: `Bearer ${secret}` };
    const reply = await page.request.fetch(`${market.url}/api/-/${path}`, { method, data, headers });
    assert.equal(reply.status(), 200, await reply.text());
    return (await reply.json()).data;
  };
  const [main, dialog] = [page.getByRole("main"), page.getByRole("dialog")];
  const open = (place: string) => reopenOffice(page, place, secret);
  const click = (name: string, within: Locator = main) =>
    within.getByRole("button", { name, exact: true }).first().click();
  const box = (name: string) => page.getByRole("combobox", { name, exact: true });
  const told = (text: string) => page.getByRole("status").getByText(text).waitFor();
  const choose = (name: string | RegExp) => page.getByRole("radio", { name }).check();
  const startImport = async (job: string, text: string): Promise<void> => {
    await open("/import");
    await choose(job);
    const buffer = Buffer.from(text);
    await page
      .getByLabel("File", { exact: true })
      .setInputFiles({ name: "a.csv", mimeType: "text/csv", buffer });
  };
  const matches = page.getByRole("listbox").getByRole("option");
  const add = (name: string, more: object = {}) =>
    api("POST", "items", { name, priceMinor: 1_250, quantity: 7, ...more });

  const caps = Array.from({ length: 101 }, (_, i) => `Cap ${i}`);
  await Promise.all(caps.map((name) => add(name)));
  await add("Cap");
  const tea = await add("Tea", { sku: "4001" });
  const mug = await add("Mug", { sku: "4002" });
  for (const size of ["S", "M"]) await add(`Shirt ${size}`, { product: "Shirt", options: { size } });
  await page.goto(`${market.url}/office`);
  await page.getByLabel("Your key").fill(secret);
  await page.keyboard.press("Enter");
  await page.getByRole("navigation").waitFor();

  await t.test("a bundle's parts are picked by keyboard, by mouse and by scanner", async () => {
    await open("/items");
    await click("Add an item");
    await dialog.getByLabel("Name", { exact: true }).fill("Gift");
    await dialog.getByLabel("Price").fill("30");
    const uses = box("Uses other items");
    await uses.fill("shirt");
    await matches.first().waitFor();
    assert.deepEqual(await matches.allTextContents(), [
      "Shirt S €12.50 · 7 available",
      "Shirt M €12.50 · 7 available",
    ]);
    await uses.press("Escape");
    await matches.first().waitFor({ state: "hidden" });
    await click("Add it", dialog);
    assert.equal(
      await dialog.locator("input:invalid").count(),
      1,
      "a text that was not picked is not dropped",
    );
    await uses.press("Alt+ArrowDown");
    await matches.first().waitFor();
    await uses.press("ArrowUp");
    assert.equal(await uses.getAttribute("aria-activedescendant"), await matches.last().getAttribute("id"));
    await assertAccessible(page, "the open picker");
    await uses.press("Enter");
    await page.keyboard.type("4001\n4001\n4999\ncap\n");
    await dialog.getByText("“4999” was not taken").waitFor();
    await dialog.getByLabel("Units of Cap", { exact: true }).fill("3");
    await uses.fill("4002");
    await matches.getByText("Mug").click();
    await click("Remove Mug", dialog);
    await click("Add it", dialog);
    await told("Gift is added");
    assert.partialDeepStrictEqual((await api("GET", "items/Gift")).uses, [
      { name: "Shirt M", units: 1 },
      { name: "Tea", units: 2 },
      { name: "Cap", units: 3 },
    ]);
    await click("Edit");
    await click("Remove Tea", dialog);
    await click("Save", dialog);
    await told("Gift is saved");
    assert.equal((await api("GET", "items/Gift")).uses.length, 2);
  });

  await t.test("a filter ignores a late answer to an earlier keystroke, and takes a sku", async () => {
    await api("POST", "holds", { name: mug.name, quantity: 1, customer: "ann" });
    await open("/holds");
    const [asked, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    await page.route(/q=shirt&/, async (route) => {
      asked.resolve();
      await released.promise;
      await route.continue();
    });
    await box("Item").fill("shirt");
    await asked.promise;
    await box("Item").fill("tea");
    await matches.getByText("Tea").waitFor();
    const late = page.waitForEvent("requestfinished", (request) => request.url().includes("q=shirt&"));
    released.resolve();
    await late;
    await page.evaluate("new Promise(requestAnimationFrame)");
    assert.deepEqual(await matches.allTextContents(), ["Tea 4001 · €12.50 · 7 available"]);
    await page.unrouteAll();
    await box("Item").fill("4002");
    await page.keyboard.press("Enter");
    await page.waitForURL(/item=Mug$/);
    await page.getByRole("row", { name: /^ann.*Mug/ }).waitFor();
  });

  await t.test("picking or removing an item discards the review of an order", async () => {
    await open("/orders");
    await click("Create order");
    await dialog.getByLabel("Paid").selectOption("cash");
    await box("Items").pressSequentially("4001\n");
    await dialog.getByLabel("Units of Tea").waitFor();
    await page.evaluate(`navigator.clipboard.writeText(${JSON.stringify("4002\nCap 1")})`);
    // A pasted list puts no text into the field, so only the picks can discard the review.
    for (const edit of [() => box("Items").press("ControlOrMeta+v"), () => click("Remove Tea", dialog)]) {
      await click("Review", dialog);
      await dialog.getByRole("table").waitFor();
      await edit();
      await dialog.getByLabel("Units of Cap 1").waitFor();
      await dialog.getByRole("table").waitFor({ state: "detached" });
    }
  });

  await t.test("a sale takes a pasted list of names and skus, and a whole product", async () => {
    await open("/sales");
    await click("Open a sale");
    await dialog.getByLabel("Name of the sale").fill("spring");
    await page.evaluate(`navigator.clipboard.writeText(${JSON.stringify("4001\nCap 1\n\nCap 2\n")})`);
    await box("Items").press("ControlOrMeta+v");
    await dialog.getByRole("button", { name: "Remove Cap 2" }).waitFor();
    await box("Products").fill("shi");
    await matches.click();
    await dialog.getByLabel("Units per buyer").fill("2");
    await click("Create the sale", dialog);
    await told("is created");
    const { items, products } = await api("GET", "sales/spring");
    assert.deepEqual([items.toSorted(), products], [["Cap 1", "Cap 2", tea.name], ["Shirt"]]);
  });

  await t.test(
    "an item's page links to its sale, and a warning to its remedy, in the form's words",
    async () => {
      await add("Outfit", { uses: [{ name: "Shirt S" }] });
      for (const name of ["Tea", "Shirt M", "Outfit"]) {
        await open(`/items/${(await api("GET", `items/${name}`)).id}`);
        await main.locator(".facts").getByRole("link", { name: "spring" }).waitFor();
      }
      await api("PATCH", "items/Cap", { maxPerOrder: 1 });
      await open("/sales");
      const warnings = page.getByRole("region", { name: "Warnings" });
      await warnings.getByRole("link", { name: "Cap" }).waitFor();
      const text = (await warnings.textContent()) ?? "";
      assert.match(text, /“strict”.*“fast”/);
      assert.doesNotMatch(text, /`|scarcest|total|unitsPerBuyer|coversBundles/);
      await warnings.getByRole("link", { name: "spring" }).first().click();
      await click("Change the pacing");
      await box("Pacing").selectOption("total");
      await click("Save", dialog);
      await told("is fast now");
      await warnings.getByRole("link", { name: "Cap" }).click();
      await main.getByRole("heading", { name: "Cap" }).waitFor();
    },
  );

  await t.test(
    "a refusal offers the box with which an admin passes a queue, or links a sold item",
    async () => {
      await open("/orders");
      await click("Create order");
      await box("Items").fill("Cap 2");
      await matches.first().click();
      await box("Paid").selectOption("unpaid");
      await click("Review", dialog);
      await dialog.getByLabel("Sell ahead of the sale's queue").check();
      await click("Review", dialog);
      await click("Create order", dialog);
      await told("is placed");
      await open(`/items/${(await api("GET", "items/Cap 2")).id}`);
      await click("Edit");
      await box("Uses other items").fill("Cap 99");
      await matches.first().click();
      await click("Save", dialog);
      await dialog.getByLabel("allows for the earlier sales").check();
      await click("Save", dialog);
      await told("is saved");
    },
  );

  await t.test("with named warehouses, no form preselects an empty location", async () => {
    for (const name of ["north", "south"]) await api("POST", "locations", { name });
    const preselected = async (button: string): Promise<readonly string[]> => {
      await click(button);
      await dialog.waitFor();
      const menus = await dialog.locator("select").all();
      const values = await Promise.all(menus.map((menu) => menu.inputValue()));
      await click("Close", dialog);
      return values;
    };
    await open("/items");
    await click("Add an item");
    for (const [label, text] of Object.entries({ Name: "Pen", Price: "2", "Units in stock": "5" }))
      await dialog.getByLabel(label, { exact: true }).fill(text);
    await click("Add it", dialog);
    await dialog.getByText("Choose the one at which the units lie").waitFor();
    await box("Location").selectOption("south");
    await click("Add it", dialog);
    await page.getByRole("row", { name: /^south 5/ }).waitFor();
    assert.deepEqual(await preselected("Count"), ["south"]);
    assert.deepEqual(await preselected("Transfer"), ["south", ""]);
    await api("PATCH", "items/Pen", { delta: 1, location: "north" });
    for (const { id } of [await api("GET", "items/Pen"), await add("Ink", { quantity: 0 })]) {
      await open(`/items/${id}`);
      assert.deepEqual(await preselected("Add or remove units"), [""]);
    }
  });

  await t.test("an import shows the file's own columns, and asks where its units lie", async () => {
    await startImport("Edit items", "Artikel,Preis,Bestand,covers bundles,Limit,sku\nNib,3,9,yes,2,NIB\n");
    await main.getByText('"Limit: 2", which may restrict selling').waitFor();
    assert.deepEqual(await main.locator(".file-columns option:checked").allTextContents(), [
      "Name",
      "Price",
      "Units in stock",
      "Cover bundles",
      "not read",
      "SKU or barcode",
    ]);
    await box("Limit").selectOption("Most units in one order");
    await page.getByRole("alert").getByText("at which location").waitFor();
    assert.ok(await main.getByRole("button", { name: "Import", exact: true }).isDisabled());
    await box("covers bundles").selectOption("not read");
    await box("Units without a location lie at").selectOption("north");
    await click("Import");
    await told("1 item added");
    const { maxPerOrder, coversBundles, locations } = await api("GET", "items/Nib");
    assert.deepEqual([maxPerOrder, coversBundles], [2, undefined]);
    assert.partialDeepStrictEqual(locations, [{ name: "north", quantity: 9 }]);
  });

  await t.test("every search finds a sku in any case, and by a part", async () => {
    await add("Boot", { sku: "BT-42-RED" });
    for (const place of ["/search?for=bt-42-red", "/search?for=BT-42", "/items?q=42-red&sort=name"]) {
      await open(place);
      await main.getByRole("link", { name: "Boot" }).waitFor();
    }
    await add("Lace", { sku: "BT-42" });
    await open("/items?sku=BT-42");
    await main.getByRole("link", { name: "Lace" }).waitFor();
    assert.equal(await main.getByRole("link", { name: "Boot" }).count(), 0);
    assert.equal(await main.getByLabel("Exact SKU or barcode").inputValue(), "BT-42");
    await main.getByRole("button", { name: "Reset" }).waitFor();
    await open("/holds");
    await box("Item").fill("bt-42-red");
    await page.keyboard.press("Enter");
    await page.waitForURL(/item=Boot$/);
  });

  await t.test("a count asks which location an unknown name means, and can skip unknown items", async () => {
    await startImport("Count the stock", "name,on hand @ St. Mary\nNib,8\nQuill,2\n");
    await box("Read St. Mary as another location").waitFor();
    assert.ok(await main.getByRole("button", { name: "Import", exact: true }).isDisabled());
    await assertAccessible(page, "the question about a location");
    await box("Read St. Mary as another location").selectOption("north");
    await main.getByRole("button", { name: /skip/i }).click();
    await main.getByText("1 unknown item skipped").click();
    await main.getByText("Line 3: Quill").waitFor();
    await click("Import");
    await told("1 changed");
    assert.equal((await api("GET", "items/Nib")).quantity, 8);
  });

  await t.test("a count previews an item's first stock at an existing location", async () => {
    await api("POST", "locations", { name: "Pier" });
    await startImport("Count the stock", "name,on hand @ Pier\nNib,4\n");
    await main.getByRole("row", { name: "Nib On hand at Pier 0 4" }).waitFor();
    await click("Import");
    await page.waitForURL(/items$/);
    assert.equal((await api("GET", "items/Nib")).quantity, 12);
  });

  await t.test("a delivery needs a name, and is added once", async () => {
    const preview = async (): Promise<void> => {
      await startImport("Edit items", "name,Qty Received\nNib,5\n");
      await main.getByRole("button", { name: /delivery/i }).click();
      await main.getByText("Name the delivery above").waitFor();
      await page.getByLabel("Name of the delivery").pressSequentially("DN 7");
      await box("Units without a location lie at").selectOption("north");
    };
    await preview();
    await click("Import");
    await told("The delivery “DN 7” added 5 units");
    await preview();
    await main.getByText("already added 5 units on").waitFor();
    assert.equal((await api("GET", "items/Nib")).quantity, 17);
  });

  await t.test(
    "a count has no preview until its questions are answered, and an answer can be changed",
    async () => {
      await add("Cup", { sku: "CUP-1", quantity: 100 });
      await startImport("Count the stock", "SKU,On Hand,Count\nCUP-1,100,90\nCUP-1,,93\n");
      await box("Units without a location lie at").selectOption("default");
      await main.getByRole("row", { name: /^Count 90 · 93/ }).waitFor();
      await box("On Hand").selectOption("Units counted");
      await main.getByText("The file changes nothing.").waitFor();
      await box("Count").selectOption("Units counted");
      await main.getByText("Answer each question above").waitFor();
      assert.equal(await main.getByRole("button", { name: "Import", exact: true }).count(), 0);
      await assertAccessible(page, "questions about a count");
      await choose("A later row recounts the same bin");
      await click("Import");
      await told("1 changed");
      assert.equal((await api("GET", "items/Cup")).quantity, 93);
    },
  );

  await t.test(
    "a button reads an unknown column as the sku, and a doubtful unit is asked about",
    async () => {
      await startImport("Receive a delivery", "Acme Part #,Description,Qty,Unit\nCUP-1,Beaker,2,Tray\n");
      await page.getByLabel("Name of the delivery").fill("DN 8");
      await box("Units without a location lie at").selectOption("default");
      const asSku = main.getByRole("button", { name: /Read Acme Part #/ });
      await asSku.waitFor();
      await assertAccessible(page, "the question about a column");
      await asSku.click();
      await main.getByRole("group", { name: /Tray/ }).getByRole("radio").check();
      await main.getByRole("row", { name: "Cup On hand at default 93 95" }).waitFor();
      assert.equal(await box("Acme Part #").inputValue(), "sku");
    },
  );

  await t.test(
    "the preview begins with the largest relative change, and names the ignored columns",
    async () => {
      await startImport("Edit items", "SKU,Price,Supplier\nCUP-1,13.00,Acme\nBT-42,4.10,Acme\n");
      await main.getByRole("group", { name: "Changed values" }).waitFor();
      assert.equal(await box("Supplier").inputValue(), "ignore");
      const rows = await main
        .getByRole("group", { name: "Changed values" })
        .locator("tbody tr")
        .allInnerTexts();
      assert.deepEqual(
        rows.map((row) => row.replace(/[^\w.]+/g, " ")),
        ["Lace Price 12.50 4.10 3", "Cup Price 12.50 13.00 2"],
      );
      await assertAccessible(page, "the changed values");
    },
  );

  await t.test("the office exports a count sheet, which comes back without a question", async () => {
    await open("/import");
    await choose("Count the stock");
    const [file] = await Promise.all([page.waitForEvent("download"), click("Export a count sheet")]);
    const sheet = readFileSync(await file.path(), "utf8");
    await startImport("Count the stock", sheet.replace("CUP-1,Cup,default,", "$&91"));
    await click("Import");
    await told("1 changed");
    assert.equal((await api("GET", "items/Cup")).quantity, 91);
  });

  await t.test(
    "a tracking table asks about its hidden row, and ships only what the user has chosen",
    async () => {
      await add("Jug", { requiresShipping: true });
      const buy = async () => (await api("POST", "orders", { name: "Jug", quantity: 1 })).order_number;
      const [shown, hidden] = [await buy(), await buy()];
      const rows = sheetXml([
        ["order", "tracking"],
        [`${shown}`, "DHL 1"],
        [`${hidden}`, "DHL 2"],
      ]);
      const buffer = Buffer.from(buildWorkbook({ Parcels: rows.replace('<row r="3"', '$& hidden="1"') }));
      await open("/ship");
      await main
        .getByLabel("Import tracking")
        .setInputFiles({ name: "a.xlsx", mimeType: "application/zip", buffer });
      await main.getByText("Answer each question above").waitFor();
      await assertAccessible(page, "the question about a tracking table");
      await choose(/visible rows/i);
      await click("Import tracking");
      await told("1 parcel fulfilled");
      const [left, ...others] = await api("GET", "to-ship");
      assert.deepEqual([left.number, others], [hidden, []]);
    },
  );

  await t.test("an item's page shows who changed its price, also after many orders", async () => {
    const { id } = await add("Vase", { priceMinor: 1_200, quantity: 100 });
    const ben = await api("POST", "keys", { name: "Ben", scopes: ["stock"] });
    const imported = await page.request.post(`${market.url}/api/items/import`, {
      data: "name,price\nVase,1.20\n",
      headers: { authorization: `Bearer ${ben.secret}`, "content-type": "text/csv" },
    });
    assert.equal(imported.status(), 200, await imported.text());
    await Promise.all(Array.from({ length: 50 }, () => api("POST", "orders", { name: "Vase", quantity: 1 })));
    await api("PATCH", `items/${id}`, { priceMinor: 1_200 });
    await open(`/items/${id}`);
    await main.getByRole("row", { name: /Price changed €1.20 → €12.00 .* Marta/ }).waitFor();
    await click("Show only prices");
    await main.getByRole("row", { name: /Price changed €12.00 → €1.20 .* Ben/ }).waitFor();
  });

  assert.deepEqual(wrong, []);
});
