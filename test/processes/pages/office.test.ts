/**
 * Tests a shopkeeper's daily tasks in the back office, in a real browser over TLS. All subtests share one market and
 * one page, and depend on running in order.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { eventually } from "../../../lab/harness/wait.ts";
import { root } from "../../../scripts/check.ts";
import { makeCertificate, skipWithoutOpenssl } from "../../../src/lib/certificate.test-support.ts";
import {
  assertAccessible,
  collectPageErrors,
  launchChromium,
  skipWithoutChromium,
} from "../browser.test-support.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";
import { reopenOffice } from "./reopen-office.test-support.ts";

const htmlInjectionText = "<img src=x onerror=alert(1)>";
const shopifyExportCsv = `Handle,Title,Option1 Name,Option1 Value,Variant SKU,Variant Inventory Tracker,Variant Inventory Qty,Variant Price,Status
runner,Runner,Size,41,R-41,shopify,30,129.00,active
runner,,,42,R-42,shopify,4,139.00,
evil,${htmlInjectionText},Title,Default Title,E-1,shopify,9,0.35,active
`;

test("a shopkeeper can do the daily tasks in the back office, in a browser over TLS", {
  skip: skipWithoutChromium || skipWithoutOpenssl,
}, async (t) => {
  const { cert, key } = makeCertificate(t);
  const market = await startMarket(t, {
    ...{
      orders: 1,
      catalogs: 0,
      definition: { name: "shoes", resource: "shoes", currency: "EUR", items: [] },
    },
    words: ["--access", "private", "--tls-cert", cert, "--tls-key", key, "--allow-private-webhooks"],
  });
  const addKey = async (name: string, scope: string): Promise<string> =>
    JSON.parse((await market.run("key", "add", name, "--scope", scope, "--json")).stdout).secret;
  const [admin, reader] = await Promise.all([addKey("Marta", "admin"), addKey("auditor", "read")]);
  const browser = await launchChromium();
  registerCleanup(t, () => browser.close());
  // Pick a time zone in which it is about noon, so that the day does not end during the test.
  const offset = new Date().getUTCHours() - 12;
  const timezoneId = `Etc/GMT${offset < 0 ? "" : "+"}${offset}`;
  const context = await browser.newContext({ ignoreHTTPSErrors: true, timezoneId, locale: "en-GB" });
  const page = await context.newPage();
  page.setDefaultTimeout(25_000);
  const wrong: string[] = [];
  collectPageErrors(page, market.url, wrong, { expectsRefusals: true });

  const send = (secret: string, method: string, path: string, data?: object) =>
    page.request.fetch(`${market.url}/${path}`, {
      method,
      data,
      headers: { authorization: `Bearer ${secret}` },
    });
  const api = async (method: string, path: string, data?: object) => {
    const reply = await send(admin, method, path, data);
    assert.equal(reply.status(), 200, await reply.text());
    return (await reply.json()).data;
  };
  const [main, dialog] = [page.getByRole("main"), page.getByRole("dialog")];
  const show = (name: string) =>
    page.getByRole("navigation").getByRole("link", { name, exact: true }).click();
  const click = (name: string, within = main) =>
    within.getByRole("button", { name, exact: true }).first().click();
  const follow = (name: string) => main.getByRole("link", { name, exact: true }).first().click();
  const row = (name: string | RegExp) => page.getByRole("row", { name });
  const told = (text: string | RegExp) => page.getByRole("status").getByText(text).waitFor();
  const looksRight = async (screen: string): Promise<void> => {
    await page.locator("[aria-busy]").first().waitFor({ state: "detached" });
    await assertAccessible(page, screen);
    assert.equal(await page.locator("img").count(), 0, screen);
  };
  const signIn = async (secret: string): Promise<void> => {
    await page.getByLabel("Your key").fill(secret);
    await page.keyboard.press("Enter");
  };
  const importFile = async (text: string): Promise<void> => {
    await page.getByRole("radio", { name: "Edit items" }).check();
    await page
      .getByLabel("File", { exact: true })
      .setInputFiles({ name: "items.csv", mimeType: "text/csv", buffer: Buffer.from(text) });
  };

  await t.test(
    "the back office rejects a wrong API key, and opens the bookmarked screen after a valid sign-in",
    async () => {
      await page.goto(`${market.url}/office#/import`);
      await signIn(`${admin}x`);
      await page.getByRole("alert").getByText("does not accept this key").waitFor();
      await looksRight("sign in");
      await signIn(admin);
      await page.getByRole("heading", { name: "Import" }).waitFor();
    },
  );

  await t.test(
    "the shopkeeper can import a Shopify file, and can map another file's unknown columns to item fields",
    async () => {
      await importFile(shopifyExportCsv);
      await row(/Runner.*41.*€129\.00 30/).waitFor();
      await looksRight("import");
      assert.deepEqual(await api("GET", "shoes"), []);
      await click("Import");
      await told("3 items added");
      await show("Import");
      await importFile("Dings;Teuer;Viele\nWax;6,90;12\n");
      await page.getByRole("alert").getByText("cannot be read until").waitFor();
      for (const [column, heading] of Object.entries({ name: "Dings", price: "Teuer", quantity: "Viele" }))
        await page.getByRole("combobox", { name: heading, exact: true }).selectOption(column);
      await row(/Wax.*€6\.90 12/).waitFor();
      await click("Import");
      await row(/^Wax €6\.90 12/).waitFor();
      await looksRight("items");
    },
  );

  await t.test(
    "the shopkeeper can edit an item without undoing a concurrent edit, enter a stock count, and transfer units between locations",
    async () => {
      await show("Locations");
      await click("Add a location");
      await dialog.getByLabel("Name").fill("north");
      await click("Add it", dialog);
      await row(/^north for sale/).waitFor();
      await show("Items");
      await follow("Wax");
      await click("Edit");
      await api("PATCH", "shoes/Wax", { title: "From elsewhere" });
      await dialog.getByLabel("Price").fill("7,50");
      await dialog.getByLabel("Most units in one order").fill("5");
      await looksRight("editing an item");
      await click("Save", dialog);
      await click("Count");
      await dialog.getByLabel("Units counted").fill("10");
      await dialog.getByText("Expected: 12. Saving removes 2 available units.").waitFor();
      await click("Save", dialog);
      await row(/^default 10 0/).waitFor();
      await row(/^Counted/).waitFor();
      await click("Transfer");
      await dialog.getByLabel("To", { exact: true }).selectOption("north");
      await dialog.getByLabel("Units").fill("3");
      await click("Transfer", dialog);
      await row(/^Moved 3 units from default to north.*Marta/).waitFor();
      const { title, priceMinor, maxPerOrder, locations } = await api("GET", "shoes/Wax");
      assert.deepEqual(
        [title, priceMinor, maxPerOrder, locations[1].quantity],
        ["From elsewhere", 750, 5, 3],
      );
      await looksRight("an item");
    },
  );

  await t.test("the shopkeeper can open a sale, see a buyer admitted and pause the sale", async () => {
    await show("Items");
    await follow("Runner");
    await click("Open a sale");
    await dialog.getByLabel("Name of the sale").fill(htmlInjectionText);
    await click("Create the sale", dialog);
    await page.getByRole("heading", { name: htmlInjectionText }).waitFor();
    const sale = `sales/${encodeURIComponent(htmlInjectionText)}`;
    for (
      let place = { status: "", ticket: undefined };
      place.status !== "admitted";
      await page.waitForTimeout(200)
    )
      place = await api("POST", `${sale}/queue`, { customer: "ann", ticket: place.ticket });
    await main
      .locator(".figures div", { hasText: "Admitted so far" })
      .getByText("1", { exact: true })
      .waitFor();
    await click("Pause");
    await told("is paused");
    // A slow double click's second click hits the button after its label has changed.
    await main.getByRole("button", { name: "Resume" }).dispatchEvent("click", { detail: 2 });
    await looksRight("a sale");
    assert.equal((await api("GET", sale)).status, "paused");
  });

  await t.test("the shopkeeper can find a customer's order, and return one unit", async () => {
    const lines = [
      { sku: "R-41", quantity: 2 },
      { sku: "E-1", quantity: 3 },
    ];
    const { number } = await api("POST", "orders", {
      lines,
      customer: htmlInjectionText,
      reference: "pay-1",
      skipQueue: true,
    });
    for (const customer of ["bob", "cleo"])
      await api("POST", "orders", { sku: "R-42", quantity: 1, customer, skipQueue: true });
    await show("Orders");
    await row(/cleo/).waitFor();
    await page.getByLabel("Customer").fill(htmlInjectionText);
    await page.keyboard.press("Enter");
    await row(/cleo/).waitFor({ state: "detached" });
    await page.reload();
    await row(/onerror.*€259\.05/).waitFor();
    await looksRight("orders");
    await follow(`#${number}`);
    await click("Return units");
    await dialog.getByLabel(/^Runner/).fill("1");
    await dialog.getByLabel("Note").fill("too small");
    // Drop the reply to the first request, to check that the retry does not record the return twice.
    await page.route("**/return", (route) => route.fetch().then(() => route.abort()), { times: 1 });
    await click("Review", dialog);
    await click("Return them", dialog);
    await dialog.getByText("It is not known whether this was done").waitFor();
    await click("Return them", dialog);
    await told(/^1 unit returned\. .*€129\.00/);
    await row(/^Returned 1 × Runner.*Marta too small/).waitFor();
    assert.equal((await api("GET", `orders/${number}`)).returns.length, 1);
    await looksRight("an order");
  });

  await t.test("the shopkeeper can cancel an order, and erase its customer", async () => {
    await show("Orders");
    await page.getByLabel("Number").fill("2");
    await click("Search");
    await row(/bob/).waitFor({ state: "detached" });
    await follow("#2");
    await click("Cancel the order");
    await click("Review", dialog);
    await click("Cancel the order", dialog);
    await told("You owe the buyer €139.00. This is unverified");
    await row(/^Cancelled Refund of €139\.00/).waitFor();
    await click("Erase the customer");
    await click("Erase for good", dialog);
    await dialog.getByText("A refund may be unpaid: #2.").waitFor();
    await dialog.getByLabel("Erase even if").check();
    await click("Erase for good", dialog);
    await told("erased from 1 order");
    const { status, customer } = await api("GET", "orders/2");
    assert.deepEqual([status, customer], ["cancelled", undefined]);
    await api("PATCH", "orders/2", { metadata: { address: "1 Elm Street" } });
    await click("Erase personal data");
    await dialog.getByLabel("Erase even if").check();
    await click("Erase for good", dialog);
    await told("Personal data is erased from 1 order");
    assert.equal((await api("GET", "orders/2")).metadata, undefined);
  });

  await t.test("the shopkeeper can release all holds of one customer at once", async () => {
    for (const customer of ["dora", "hoarder", "hoarder", "hoarder"])
      await api("POST", "holds", { name: "Wax", quantity: 2, customer });
    await show("Holds");
    await row(/^hoarder 3 6 €45\.00/).waitFor();
    await looksRight("holds");
    await click("Release all");
    await click("Release", dialog);
    await told("3 holds released");
    assert.deepEqual(
      (await api("GET", "holds")).map(({ customer }: { customer: string }) => customer),
      ["dora"],
    );
  });

  await t.test(
    "today's revenue on the overview screen equals the sum of the revenue column in the CSV export",
    async () => {
      await show("Overview");
      const revenue = await main.getByText("“revenue”, which is").textContent();
      const [download] = await Promise.all([page.waitForEvent("download"), click("Export these orders")]);
      const [names = [], ...rows] = readFileSync(await download.path(), "utf8")
        .trim()
        .split("\r\n")
        .map((line) => line.split(","));
      const amounts = rows.map((cells) => Number(cells[names.indexOf("revenue")]));
      assert.deepEqual(
        [revenue?.match(/€[\d.]+/)?.[0], `€${amounts.reduce((a, b) => a + b).toFixed(2)}`],
        ["€269.05", "€269.05"],
      );
      await looksRight("overview");
    },
  );

  await t.test(
    "the shopkeeper can see the newest of a variant's many stock movements, and edit the variant's options",
    async () => {
      await api("PATCH", "shoes/1", { delta: 1_100 });
      const placed = await api("POST", "orders/batch", {
        orders: Array(1_100).fill({ sku: "R-41", quantity: 1, skipQueue: true }),
      });
      await page.goto(`${market.url}/office#/items/1`);
      await row(new RegExp(`^Ordered #${placed.at(-1).data.number}`)).waitFor();
      await click("Edit");
      await dialog.getByLabel("Options").fill("Size: 40");
      await click("Save", dialog);
      await told("is saved");
      assert.deepEqual((await api("GET", "shoes/1")).options, { Size: "40" });
    },
  );

  await t.test("the shopkeeper can rotate an API key", async () => {
    const old = (await api("POST", "keys", { name: "web", scopes: ["checkout"] })).secret;
    await show("Keys");
    await click("Rotate", row(/^web/));
    await click("Make the new key", dialog);
    const renewed = `${await page.getByRole("region", { name: "New secret" }).locator("code").textContent()}`;
    const statuses = () =>
      Promise.all([old, renewed].map(async (secret) => (await send(secret, "GET", "holds")).status()));
    assert.deepEqual(await statuses(), [200, 200]);
    await looksRight("keys");
    await click("Revoke the old key");
    await click("Revoke", dialog);
    await told("is revoked");
    assert.deepEqual(await statuses(), [401, 200]);
  });

  await t.test(
    "the back office retries and skips a webhook's failing change, and lets staff remove a customer from a waiting list",
    async () => {
      await show("Webhooks");
      await click("Add a webhook");
      // The webhook points at the market's own port, so deliveries fail on the untrusted certificate.
      await dialog.getByLabel("Address").fill(`${market.url}/nothing`);
      await dialog.getByLabel("Event types").fill("item.added, order.placed");
      await dialog.getByLabel("Concurrency").fill("8");
      await click("Add it", dialog);
      await page
        .getByRole("region", { name: "New secret" })
        .getByText(/^whsec_/)
        .waitFor();
      await api("POST", "shoes", { name: "Rare", priceMinor: 1, quantity: 0 });
      await api("POST", "waiting-list", { name: "Rare", customer: htmlInjectionText });
      await click("Change address");
      await dialog.getByLabel("Address").fill(`${market.url}/mine`);
      await api("PATCH", `webhooks/${(await api("GET", "webhooks"))[0].id}`, { url: `${market.url}/theirs` });
      await click("Change it", dialog);
      await dialog.getByText("The address has changed since you opened this dialog.").waitFor();
      await click("Close", dialog);
      await row(/theirs/).waitFor();
      await click("Change address");
      await dialog.getByLabel("Address").fill(`${market.url}/moved`);
      await click("Change it", dialog);
      await row(
        /moved.*item.added, order.placed · 8 at a time.*Last error: .* failing.*(up to date|behind)/,
      ).waitFor();
      await looksRight("webhooks");
      await show("Overview");
      await page.getByRole("alert").getByText("Changes are not reaching").waitFor();
      await show("Webhooks");
      await click("Retry");
      await told("is sent again");
      await click("Skip");
      await click("Skip it", dialog);
      await told("is skipped");
      await row(/-item-added-/).waitFor({ state: "detached" });
      await show("Waiting lists");
      await click("Remove");
      await looksRight("waiting lists");
      await click("Remove", dialog);
      await main.getByText("Nobody waits.").waitFor();
    },
  );

  await t.test(
    "the shopkeeper can postpone a presale, rename and hide its product, and hide sales figures",
    async () => {
      await api("POST", "shoes", {
        name: "Boot 40",
        product: "Bot",
        priceMinor: 1,
        quantity: 1,
        requiresShipping: true,
        maxPerOrder: 3,
      });
      await api("POST", "shoes", { name: "Gift set", priceMinor: 1, uses: [{ name: "Boot 40" }] });
      const year = new Date().getUTCFullYear() + 1;
      await show("Items");
      await follow("Bot");
      await click("Open a sale");
      await dialog.getByLabel("Name of the sale").fill("boots");
      await dialog.getByLabel("Opens at").fill(`${year}-01-05T12:00`);
      await dialog.getByLabel("Presale").check();
      await eventually(
        "the proposed limit",
        async () => (await dialog.getByLabel("Units per buyer").inputValue()) === "3",
      );
      await click("Create the sale", dialog);
      await main.getByText('Bundles bypass the limits or sale dates of "Boot 40"').waitFor();
      assert.equal((await api("GET", "sales/boots")).unitsPerBuyer, 3);
      await click("Change the pacing");
      await dialog.getByRole("combobox").selectOption("scarcest");
      await click("Save", dialog);
      await main.locator(".facts").getByText("Strict: in order").waitFor();
      await click("Move the opening");
      assert.match(await dialog.getByLabel("Opens at").inputValue(), /-01-05T12:00/);
      await dialog.getByLabel("Opens at").fill(`${year - 2}-01-06T12:00`);
      await click("Save", dialog);
      await dialog.getByText("The opening time is in the past").waitFor();
      await api("POST", "sales/boots/admissions", { customer: "ann" });
      await dialog.getByLabel("Opens at").fill(`${year}-01-06T12:00`);
      await click("Save", dialog);
      await told("is moved");
      await main.locator(".figures div", { hasText: "Presale admissions" }).getByText("1").waitFor();
      await show("Items");
      await follow("Bot");
      await click("Add a variant");
      assert.ok(await dialog.getByLabel("Requires shipping").isChecked(), "a variant ships like the others");
      await page.keyboard.press("Escape");
      await click("Rename the product");
      await dialog.getByLabel("Name").fill("Boot");
      await click("Rename", dialog);
      await page.getByRole("heading", { name: "Boot" }).waitFor();
      const { products, opensAt } = await api("GET", "sales/boots");
      assert.deepEqual([products, Date.parse(opensAt)], [["Boot"], Date.UTC(year, 0, 6, 12 + offset)]);
      await click("Edit the terms");
      await dialog.getByLabel("Hidden").check();
      await click("Save", dialog);
      await row(/^Boot 40 hidden/).waitFor();
      await show("Sales");
      await main.getByText('The sale "boots" has hidden items').waitFor();
      await show("Keys");
      await click("Change");
      await dialog.getByLabel("Hide sales figures").check();
      await click("Change", dialog);
      await told("Sales figures are hidden");
      assert.equal((await api("GET", "access")).hideSalesFigures, true);
    },
  );

  await t.test("the import preview shows that a changed Shopify file would rename a product", async () => {
    await show("Import");
    await importFile(shopifyExportCsv.replace("Runner", "Racer"));
    await row(/^Runner.*42 Variant of the product Runner Racer/).waitFor();
  });

  await t.test(
    "the shopkeeper can write units off when releasing a hold or cancelling an order, and can pause and clear a waiting list",
    async () => {
      const vase = { name: "Vase", quantity: 1 };
      await api("POST", "shoes", { ...vase, priceMinor: 1, quantity: 2 });
      const { number } = await api("POST", "orders", vase);
      await api("POST", "holds", vase);
      for (const customer of ["ann", "bob"]) await api("POST", "waiting-list", { ...vase, customer });
      for (const [place, action, result] of [
        ["/holds?item=Vase", "Release", "1 hold released and written off"],
        [`/orders/${number}`, "Cancel the order", "is cancelled"],
      ] as const) {
        await page.goto(`${market.url}/office#${place}`);
        await click(action);
        await dialog.getByLabel("Write the units off").check();
        if (action !== "Release") await click("Review", dialog);
        await click(action, dialog);
        await told(result);
      }
      await row(/^Its units were written off.*Marta/).waitFor();
      const { quantity, held } = await api("GET", "shoes/Vase");
      assert.deepEqual([quantity, held], [0, 0]);
      await page.goto(`${market.url}/office#/waiting?item=Vase`);
      for (const paused of [true, false]) {
        const action = paused ? "Pause offers" : "Resume offers";
        await click(action);
        await click(action, dialog);
        await told(paused ? "Offers are paused" : "Offers are resumed");
        assert.equal((await api("GET", "waiting-list/offers")).paused, paused);
      }
      await click("Remove all");
      await click("Remove all", dialog);
      await told("2 places removed");
      assert.deepEqual(await api("GET", "waiting-list"), []);
    },
  );

  await t.test(
    "the shopkeeper can create an order by hand, ship it, search for it, refund part of it, and exchange an item",
    async () => {
      for (const name of ["Hoodie M", "Hoodie L"])
        await api("POST", "shoes", {
          name,
          sku: name.replace(" ", "-"),
          priceMinor: 2500,
          quantity: 5,
          requiresShipping: true,
        });
      const submit = async (
        action: string,
        fields: Record<string, string>,
        button = action,
      ): Promise<void> => {
        await click(action);
        for (const [label, text] of Object.entries(fields))
          await dialog.getByLabel(label, { exact: true }).fill(text);
        if (action === "Refund" || action === "Correct") await click("Review", dialog);
        await looksRight(action);
        await click(button, dialog);
      };
      const search = async (text: string): Promise<void> => {
        await page.getByRole("searchbox").fill(text);
        await page.keyboard.press("Enter");
      };
      await show("Orders");
      const review = async (fields: Record<string, string>, amounts: RegExp): Promise<void> => {
        for (const [label, text] of Object.entries(fields))
          await dialog.getByLabel(label, { exact: true }).fill(text);
        await dialog.locator("select:invalid").waitFor({ state: "detached" });
        await click("Review", dialog);
        assert.match((await dialog.getByRole("table").last().textContent()) ?? "", amounts);
      };
      const pick = async (label: string, name: string): Promise<void> => {
        await dialog.getByLabel(label, { exact: true }).pressSequentially(`${name}\n`);
        await dialog.getByLabel(`Units of ${name}`).fill("2");
      };
      await click("Create order");
      await pick("Items", "Hoodie M");
      await dialog.getByLabel("Tax on Hoodie M").selectOption("Type a tax …");
      await dialog.getByLabel("Included in the price").check();
      await dialog.getByLabel("Tax name").fill("VAT");
      await dialog.getByLabel("Rate, such as").fill("19%");
      await dialog.getByLabel("Paid").selectOption("not yet");
      await review(
        {
          "Shipping amount": "4,90",
          "Discount amount": "10.01",
          Customer: "erin@example.com",
          Address: htmlInjectionText,
        },
        /Total€44\.89VAT, included€7\.17/,
      );
      await dialog.getByText("Afterwards: The buyer owes €44.89").waitFor();
      await looksRight("a new order");
      await click("Create order", dialog);
      await told("The buyer owes €44.89");
      await show("To ship");
      await row(/^Hoodie M \S+ default 2/).waitFor();
      await click("Select all");
      await looksRight("to ship");
      await submit("Mark as fulfilled", {});
      await main.getByText("There is nothing to ship").waitFor();
      await search("Hoodie-M");
      await row(/^Hoodie M/).waitFor();
      await search("RIN@ex");
      await row(/erin.*fulfilled €44\.89/)
        .getByRole("link")
        .first()
        .click();
      await submit("Edit notes", { note: "too small" }, "Save");
      await row(/^Notes changed/).waitFor();
      await submit("Refund", { "Refund amount": "40.90" });
      await submit("Correct", { "Right amount": "0" });
      await row(/Shipping €4\.46.*€40\.90 replaced by 2/).waitFor();
      await submit("Refund", { "Refund amount": "4.90" });
      await told("The buyer owes €39.99");
      await click("Exchange");
      await pick("New items", "Hoodie L");
      await dialog.getByLabel("Difference paid").selectOption("not yet");
      // The refund was for the whole order, and €2.19 of it fell on the returned hoodie.
      await review({ "Hoodie M": "1" }, /Difference€27\.19/);
      await api("PATCH", "api/-/items/Hoodie L", { priceMinor: 2_400 });
      await click("Exchange", dialog);
      await dialog.getByText("The amounts have changed").waitFor();
      await api("PATCH", "api/-/items/Hoodie L", {
        priceMinor: 2_500,
        delta: -(await api("GET", "api/-/items/Hoodie L")).quantity,
      });
      const offer = await api("POST", "waiting-list", { name: "Hoodie L", customer: "erin@example.com" });
      await api("PATCH", "api/-/items/Hoodie L", { delta: 1 });
      await review({ "Units of Hoodie L": "1" }, /Difference€2\.19/);
      await dialog.getByText("Afterwards: The buyer owes €42.18").waitFor();
      await looksRight("the review of an exchange");
      await click("Exchange", dialog);
      await told("The buyer owes €42.18");
      await click("Erase the customer");
      await dialog.getByText(/Not yet shipped: #\d+\./).waitFor();
      await page.keyboard.press("Escape");
      const { order: exchanged } = await api("GET", `holds/${offer.id}`);
      assert.partialDeepStrictEqual((await api("GET", `orders/${exchanged}`)).adjustments, [
        { kind: "discount", amountMinor: -501 },
        { kind: "tax", label: "VAT", included: true, amountMinor: 319 },
      ]);
      await submit("Mark as fulfilled", { Tracking: "DHL 2" });
      await submit("Cancel fulfillment", {});
      await row(/DHL 2.*cancelled/).waitFor();
      await looksRight("an exchange");
      const tab = await context.newPage();
      await tab.goto(page.url());
      await tab.getByText("too small").waitFor();
      await tab.close();
    },
  );

  await t.test(
    "the overview's tax table subtracts the tax on refunded shipping from the tax collected",
    async () => {
      const vat = { kind: "tax", label: "VAT 19%", included: true };
      const adjustments = [
        { kind: "shipping", amountMinor: 595 },
        { ...vat, amountMinor: 399 },
        { ...vat, amountMinor: 95, of: "shipping" },
      ];
      await api("POST", "orders", { name: "Hoodie M", quantity: 1, adjustments, customer: "taxed" });
      await show("Orders");
      await row(/taxed/).getByRole("link").first().click();
      await click("Refund");
      await dialog.getByLabel("Refund amount").fill("5.95");
      await dialog.getByLabel("Applies to").selectOption("the shipping");
      await click("Review", dialog);
      await click("Refund", dialog);
      await row(/Shipping €5\.95; VAT 19%, included €0\.95/).waitFor();
      await show("Overview");
      await main.getByRole("link", { name: "Last month" }).click();
      await main.getByText("No tax was collected").waitFor();
      await main.getByRole("link", { name: "7 days" }).click();
      await row(/^VAT 19%, included €4\.94 €0\.95 €3\.99/).waitFor();
      await looksRight("taxes");
    },
  );

  await t.test(
    "after an item is marked as requiring shipping, the back office lists its earlier orders separately, and its new orders can be shipped",
    async () => {
      await api("POST", "shoes", { name: "LP", priceMinor: 2000, quantity: 9 });
      await api("POST", "shoes", { name: "Box", priceMinor: 3000, uses: [{ name: "LP", units: 1 }] });
      const buy = async () =>
        (await api("POST", "orders", { name: "Box", quantity: 1, metadata: { address: htmlInjectionText } }))
          .number;
      const missed = await buy();
      await page.getByRole("searchbox").fill("LP");
      await page.keyboard.press("Enter");
      await main.getByRole("link", { name: "LP", exact: true }).first().click();
      await click("Edit");
      await dialog.getByLabel("Requires shipping").check();
      await click("Save", dialog);
      await main.getByText("Orders placed without shipping").waitFor();
      await main
        .getByRole("link", { name: `#${missed}`, exact: true })
        .first()
        .click();
      await main.getByText("1 × LP", { exact: true }).waitFor();
      const [paid, refunded] = [await buy(), await buy()];
      await api("POST", `orders/${refunded}/refunds`, { refundMinor: 3000 });
      await click("Sign out", page.getByRole("banner"));
      await signIn(`${(await api("POST", "keys", { name: "packer", scopes: ["fulfill"] })).secret}`);
      await row(/Box Fully refunded/).waitFor();
      await row(/^LP default 1/).waitFor();
      await Promise.all([page.waitForEvent("download"), click("Export for labels")]);
      const buffer = Buffer.from(`order,tracking\n${paid},DHL 7\n${refunded},DHL 8\n`);
      await main
        .getByLabel("Import tracking")
        .setInputFiles({ name: "labels.csv", mimeType: "text/csv", buffer });
      await row(/The order is fully refunded/).waitFor();
      await looksRight("a table of parcels");
      await click("Import tracking");
      await told("1 parcel fulfilled");
      await main.getByLabel("Order number", { exact: true }).fill(`${paid}`);
      await click("Open");
      await click("Edit tracking");
      await dialog.getByLabel("Tracking").fill("DHL 9");
      await click("Save", dialog);
      await row(/Box DHL 9/).waitFor();
    },
  );

  await t.test(
    "a packer can limit the list to one location, and ship a box with a part from another",
    async () => {
      await api("POST", "locations", { name: "annex" });
      await api("POST", "shoes", {
        name: "Tea",
        priceMinor: 5,
        quantity: 1,
        location: "annex",
        requiresShipping: true,
      });
      await api("POST", "shoes", { name: "Gift", priceMinor: 9, uses: [{ name: "Tea" }, { name: "LP" }] });
      const { number } = await api("POST", "orders", { name: "Gift", quantity: 1 });
      await show("To ship");
      await main.getByRole("combobox", { name: "Location" }).selectOption("annex");
      await row(/Gift Fetch 1 × LP from default/).waitFor();
      await looksRight("the list of one location");
      await click("Select all");
      await click("Mark as fulfilled");
      await click("Mark as fulfilled", dialog);
      await told("1 order fulfilled");
      assert.equal((await api("GET", `orders/${number}`)).fulfillment, "fulfilled");
    },
  );

  await t.test(
    "with a read-only API key, the back office shows no editing controls, and the market refuses every write",
    async () => {
      await click("Sign out", page.getByRole("banner"));
      await signIn(reader);
      await page.getByRole("banner").getByText("auditor").waitFor();
      await page.setViewportSize({ width: 375, height: 700 });
      await page.emulateMedia({ colorScheme: "dark" });
      const places = [
        "/",
        "/orders",
        "/orders/0",
        "/items?product=Runner",
        "/items/1",
        "/holds",
        "/locations",
        "/keys",
      ];
      for (const place of [...places, "/import", `/sales?name=${encodeURIComponent(htmlInjectionText)}`]) {
        await reopenOffice(page, place, reader);
        await main.getByRole("heading", { level: 1 }).waitFor();
        await looksRight(place);
        const buttons = await main.getByRole("button").allTextContents();
        assert.deepEqual(
          buttons.filter((name) => !/^(Export|Search|Show)/.test(name)),
          [],
          place,
        );
        assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 375, place);
      }
      const { paths } = await (await send(reader, "GET", "openapi.json")).json();
      const changes = Object.entries<object>(paths).flatMap(([path, methods]) =>
        Object.keys(methods).flatMap((method) =>
          /^(post|patch|delete)$/.test(method) ? [[method, path] as const] : [],
        ),
      );
      assert.ok(changes.length > 25);
      for (const [method, path] of changes)
        assert.equal(
          (await send(reader, method, path.slice(1).replace(/\{\w+\}/, "1"), {})).status(),
          403,
          path,
        );
    },
  );

  await t.test("while the market is down, the back office says so in plain language", async () => {
    await market.killAndKeepDown("order-1");
    await click("Menu", page.getByRole("banner"));
    await show("Holds");
    await page.getByRole("alert").getByText("The market does not answer at the moment").waitFor();
    assert.deepEqual(wrong, []);
  });

  await t.test(
    "over plain HTTP, the back office warns that the connection is not encrypted, and does not ask for an API key",
    async () => {
      const plain = await browser.newPage();
      await plain.route("**/*", (route) => route.fulfill({ path: join(root, "dist/office.html") }));
      await plain.goto("http://shop.example/office");
      await plain.getByText("This connection is not encrypted").waitFor();
      assert.equal(await plain.getByLabel("Your key").count(), 0);
    },
  );
});
