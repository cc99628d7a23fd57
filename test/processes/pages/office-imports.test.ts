/** Tests in a real browser what the import screens remember, and how they word what the market has found. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { assertAccessible, skipWithoutChromium } from "../browser.test-support.ts";
import { openOffice } from "./open-office.test-support.ts";

/** Matches a time in UTC, a flag, a query parameter, a field of the API, and the words of HTTP. */
const forProgrammers = /\dT\d\d:|--[a-z]|\w=\w|\b[a-z]+[A-Z]\w+|\b(?:body|field|HTTP|front-end|dry run)\b/;

test("the office's import screens", { skip: skipWithoutChromium }, async (t) => {
  const items = ["Mug", "Tea", "Pot"].map((name) => ({
    name,
    sku: `${name}-1`,
    priceMinor: 100,
    quantity: 5,
  }));
  const { page, main, dialog, api, open, click, told, wrong } = await openOffice(t, items);
  const chooseFile = (text: string) =>
    main
      .locator("input[type=file]")
      .setInputFiles({ name: "a.csv", mimeType: "text/csv", buffer: Buffer.from(text) });
  const start = async (job: string, text: string, delivery?: string): Promise<void> => {
    await open("/import");
    await main.getByRole("radio", { name: job }).check();
    await chooseFile(text);
    if (delivery) await main.getByLabel("Name of the delivery").fill(delivery);
  };
  const menu = (heading: string) => main.getByRole("combobox", { name: heading, exact: true });
  const shows = (text: string | RegExp) => main.getByText(text).first().waitFor();
  /** Waits for the text, and checks that nothing on the screen is meant for programmers. */
  const says = async (text: string | RegExp): Promise<void> => {
    await shows(text);
    assert.doesNotMatch(await main.innerText(), forProgrammers);
  };
  const remembered = "as you chose for the last file with these headings";
  const prices = async (): Promise<number[]> =>
    (await api("GET", "items")).map(({ priceMinor }: { priceMinor: number }) => priceMinor);

  await t.test("a preview says that no column is read that could change an item", async () => {
    await start("Edit items", "Kod,Kwota\nMug-1,2.00\nTea-1,3.00\n");
    await menu("Kod").selectOption("sku");
    await main.getByRole("radio", { name: "It has the headings" }).check();
    await says("No column is read that could change an item");
    await menu("Kwota").selectOption("price");
    await click("Import");
    await told("2 changed");
  });

  await t.test("the next file with these headings is read alike, and the screen says so", async () => {
    await page.reload();
    await start("Edit items", "Kod,Kwota\nMug-1,4.00\nPot-1,5.00\n");
    await says(remembered);
    assert.deepEqual([await menu("Kod").inputValue(), await menu("Kwota").inputValue()], ["sku", "price"]);
    await main.getByRole("row", { name: /^Pot Price €1.00 €5.00/ }).waitFor();
    await assertAccessible(page, "remembered columns");
    await click("Import");
    await told("2 changed");
    assert.deepEqual(await prices(), [400, 300, 500]);
    await start("Edit items", "Kod,Kwota\nMug-1,4.00\n");
    await says("The file changes nothing.");
  });

  await t.test("another job, other headings, and a user who says so, start anew", async () => {
    const isAsked = async (): Promise<void> => {
      await shows(/Answer each question above|Say what the columns are/);
      assert.equal(await main.getByText(remembered).count(), 0);
    };
    await start("Count the stock", "Kod,Kwota\nMug-1,4\n");
    await isAsked();
    await start("Edit items", "Kwota,Kod\n4.00,Mug-1\n");
    await isAsked();
    await start("Edit items", "Kod,Kwota\nMug-1,9.00\n");
    await click("Forget these choices");
    await main.getByText(remembered).waitFor({ state: "detached" });
    await shows("Say what the columns are");
    await start("Edit items", "Kod,Kwota\nMug-1,9.00\n");
    await isAsked();
  });

  await t.test("a table of parcels is remembered too", async () => {
    await api("PATCH", "items/Pot", { requiresShipping: true });
    for (const parcel of ["DHL-A", "DHL-B"]) {
      const { number } = await api("POST", "orders", { name: "Pot", quantity: 1 });
      await page.reload();
      await open("/ship");
      await chooseFile(`order,Paczka\n${number},${parcel}\n`);
      await (parcel === "DHL-A" ? menu("Paczka").selectOption("tracking") : shows(remembered));
      await click("Import tracking");
      await told("1 parcel fulfilled");
    }
  });

  await t.test("deliveries are named with the user's time, and without advice for programmers", async () => {
    await start("Receive a delivery", "sku,quantity\nMug-1,3\n", "Note 1");
    await click("Import");
    await told("added 3 units");
    const { addedAt } = await (async () => {
      const reply = page.waitForResponse(/delivery=Note\+2/);
      await start("Receive a delivery", "sku,quantity\nMug-1,3\n", "Note 2");
      const { data, error } = await (await reply).json();
      return (data ?? error).problems[0].facts;
    })();
    const inTokyo = new Date(addedAt).toLocaleString("en-US", { timeZone: "Asia/Tokyo" });
    await says(`The same rows were received as “Note 1” on ${inTokyo}.`);
    await start("Receive a delivery", "sku,quantity\nMug-1,4\n", "Note 1");
    await says("The delivery “Note 1” has already added 3 units");
  });

  await t.test("an empty file, and wrong terms of sale, are worded for staff", async () => {
    await start("Edit items", "");
    await says("The file is empty.");
    await open("/ship");
    await chooseFile("");
    await says("The file is empty.");
    const rows = "Mug-1,perhaps,,\nTea-1,,2031-01-02T00:00Z,2031-01-01T00:00Z\n";
    await start("Edit items", `sku,requires shipping,available from,available until\n${rows}`);
    await shows('"requires shipping" must be yes or no');
    await shows('The time under "available from" is after');
    assert.doesNotMatch((await main.locator(".remarks").allInnerTexts()).join(), forProgrammers);
  });

  await t.test("a file that is refused after its preview gets no advice on flags", async () => {
    await start("Receive a delivery", "name,quantity\nTea,3\n", "Note 3");
    await shows("will add 3 units");
    await api("PATCH", "items/Tea", { name: "Chai" });
    await click("Import");
    await says(/^Nothing was imported\. Line 2: There is no item "Tea"/);
  });

  await t.test(
    "an outdated preview names the items that have changed, and the new one marks them",
    async () => {
      await start("Edit items", "sku,price\nMug-1,40.00\nPot-1,6.00\n");
      await main.getByRole("row", { name: /^Pot Price €5.00 €6.00/ }).waitFor();
      await api("PATCH", "items/Pot", { priceMinor: 550 });
      await click("Import");
      await says(/^Nothing was imported\..*"Pot" in line 3/);
      await shows("changed meanwhile");
      const rows = await main.getByLabel("Changed values").getByRole("rowheader").allInnerTexts();
      assert.deepEqual(
        rows.map((text) => text.trim()),
        ["Pot changed meanwhile", "Mug"],
      );
      await main.getByRole("row", { name: /€5.50 €6.00/ }).waitFor();
      await assertAccessible(page, "a renewed preview");
      await click("Import");
      await told("2 changed");
      assert.deepEqual(await prices(), [4_000, 300, 600]);
    },
  );

  await t.test(
    "each moved item of a count gets its own answer, which a later movement outdates",
    async () => {
      await open("/import");
      await main.getByRole("radio", { name: "Count the stock" }).check();
      const [download] = await Promise.all([page.waitForEvent("download"), click("Export a count sheet")]);
      const [headings = "", ...rows] = readFileSync(await download.path(), "utf8")
        .trim()
        .split(/\r?\n/);
      const counted = headings.split(",").indexOf("counted");
      const filled = rows.slice(0, 2).map((row) => row.split(",").with(counted, "2").join());
      const sell = (name: string) => api("POST", "orders", { name, quantity: 1 });
      await Promise.all(["Mug", "Chai"].map(sell));
      await chooseFile([headings, ...filled].join("\n"));
      await main.getByRole("radio", { name: "Ask about each item" }).check();
      const answer = (line: number, value: string) =>
        main.locator(`input[value^="moved-${line}@"][value$="=${value}"]`);
      await answer(2, "counted").check();
      await answer(3, "skip").check();
      await shows("Preview");
      await main.getByLabel("Changed values").waitFor();
      await sell("Mug");
      await click("Import");
      await says("Answer each question above");
      assert.deepEqual(
        [await answer(2, "counted").isChecked(), await answer(3, "skip").isChecked()],
        [false, true],
      );
      await answer(2, "counted").check();
      await click("Import");
      await told("1 changed");
      assert.deepEqual(
        (await api("GET", "items")).slice(0, 2).map(({ quantity }: { quantity: number }) => quantity),
        [2, 4],
      );
    },
  );

  await t.test("options without a product are refused in the form's words", async () => {
    await open("/items");
    await click("Add an item");
    await dialog.getByLabel("Name", { exact: true }).fill("Cap");
    await dialog.getByLabel("Price").fill("3");
    await dialog.getByLabel("Options").fill("size: M");
    await click("Add it", dialog);
    await dialog.getByText("Fill in “Variant of the product”, or empty “Options”.").waitFor();
  });
  assert.deepEqual(wrong, []);
});
