/** Tests in a real browser that the back office loses nothing and overwrites nothing, whatever happens meanwhile. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually } from "../../../lab/harness/wait.ts";
import { startMarket } from "../../../src/test-market/index.ts";
import {
  assertAccessible,
  collectPageErrors,
  launchChromium,
  skipWithoutChromium as skip,
} from "../browser.test-support.ts";
import { registerCleanup } from "../market.test-support.ts";
import { reopenOffice } from "./reopen-office.test-support.ts";

test("the back office loses nothing and overwrites nothing", { skip }, async (t) => {
  const market = await startMarket({ market: { currency: "EUR" } });
  registerCleanup(t, () => market.stop());
  const browser = await launchChromium();
  registerCleanup(t, () => browser.close());
  // In this time zone it is about noon, so that the day does not end during the test.
  const offset = new Date().getUTCHours() - 12;
  const page = await browser.newPage({
    locale: "en-GB",
    timezoneId: `Etc/GMT${offset < 0 ? "" : "+"}${offset}`,
  });
  page.setDefaultTimeout(25_000);
  const wrong: string[] = [];
  collectPageErrors(page, market.url, wrong, { expectsRefusals: true });
  const api = async (method: string, path: string, data?: object) => {
    const headers = { authorization: `Bearer ${market.adminKey}` };
    const reply = await page.request.fetch(`${market.url}/api/-/${path}`, { method, data, headers });
    assert.equal(reply.status(), 200, await reply.text());
    return (await reply.json()).data;
  };
  const dialog = page.getByRole("dialog");
  const press = (name: string) => dialog.getByRole("button", { name, exact: true }).click();
  const click = (name: string) => page.getByRole("button", { name, exact: true }).first().click();
  const told = (text: string) => page.getByRole("status").getByText(text).waitFor();
  const warned = (text: string | RegExp) => page.getByRole("alert").getByText(text).first().waitFor();
  const fill = async (fields: Record<string, string>): Promise<void> => {
    for (const [label, text] of Object.entries(fields)) {
      const field = dialog.getByLabel(label, { exact: true });
      const isList = (await field.evaluate(({ tagName }) => tagName)) === "SELECT";
      await (isList ? field.selectOption(text) : field.fill(text));
    }
  };
  const show = (place: string) => reopenOffice(page, `/${place}`, market.adminKey);
  const open = async (place: string, name: string, fields: Record<string, string> = {}): Promise<void> => {
    await show(place);
    await click(name);
    await fill(fields);
  };
  const loseReply = (url: string) =>
    page.route(url, (route) => route.fetch().then(() => route.abort()), { times: 1 });
  const addItem = (name: string, more: object = {}) =>
    api("POST", "items", { name, priceMinor: 5_000, quantity: 50, ...more });
  const bowl = await addItem("Bowl");
  await page.goto(`${market.url}/office`);
  await page.getByLabel("Your key").fill(market.adminKey);
  await page.keyboard.press("Enter");
  await page.getByRole("navigation").waitFor();

  const reviewOrder = async (customer: string): Promise<void> => {
    await click("Create order");
    await dialog.getByLabel("Items", { exact: true }).fill("Bowl");
    await page.keyboard.press("Enter");
    await dialog.getByLabel("Units of Bowl").waitFor();
    await dialog.locator("[name=paid]").selectOption("cash");
    await fill({ Customer: customer, "Tax on Bowl": "No tax" });
    await press("Review");
  };
  const countOrders = async (customer: string) => (await api("GET", `orders?customer=${customer}`)).length;

  await t.test("an order that is entered again after a lost reply is placed only on purpose", async () => {
    for (const [customer, leave] of Object.entries({ gus: () => page.reload(), hal: () => press("Close") })) {
      await show("orders");
      await reviewOrder(customer);
      await loseReply("**/orders");
      await press("Create order");
      await warned("It is not known whether this was done");
      await leave();
      await warned(/“Create order” got no answer on .*\. It was saved, .* See order #\d/);
      await reviewOrder(customer);
      await dialog.getByText("What you have entered now was not sent.").waitFor();
      await assertAccessible(page, "an earlier write");
      assert.equal(await countOrders(customer), 1);
      await press("This is a further entry");
      await press("Review");
      await press("Create order");
      await told("is placed");
      assert.equal(await countOrders(customer), 2);
    }
  });

  await t.test(
    "a request that is on its way during a reload is not saved once the office has said so",
    async () => {
      await show("orders");
      await reviewOrder("ida");
      await page.route("**/orders", () => {}, { times: 1 });
      const [late] = await Promise.all([page.waitForRequest("**/orders"), press("Create order")]);
      await page.route("**/cancel", (route) => route.abort());
      await page.reload();
      await warned("The office is asking what became of it");
      assert.equal(await page.getByRole("button", { name: "OK" }).count(), 0);
      await page.unroute("**/cancel");
      await warned("It was not saved.");
      assert.equal((await page.request.fetch(late)).status(), 422);
      await reviewOrder("ida");
      await press("Create order");
      await told("is placed");
      assert.equal(await countOrders("ida"), 1);
    },
  );

  await t.test("money that is edited after a lost reply is not called unsaved", async () => {
    const order = { name: "Bowl", quantity: 1, customer: "Maximiliane von Hohenberg", paid: "unpaid" };
    const path = `orders/${(await api("POST", "orders", order)).number}`;
    await open(path, "Record money", { Amount: "30", Method: "bank", "Bank's reference": "TR-2031-000417" });
    await press("Review");
    await loseReply("**/movements");
    await press("Record money");
    await warned("It is not known whether this was done");
    await fill({ Amount: "20" });
    await press("Review");
    await dialog.getByText("It was saved, as it was entered then.").waitFor();
    await press("Close");
    await page.getByText("The buyer owes €20.00.").first().waitFor();
    await click("OK");
    assert.equal((await api("GET", `${path}/purchase`)).movements.length, 1);
  });

  await t.test("an erasure that has lost its reply is not called unsaved, and can be repeated", async () => {
    const { number } = await api("POST", "orders", { name: "Bowl", quantity: 1, customer: "lea" });
    await open(`orders/${number}`, "Erase the customer");
    await dialog.getByLabel("Erase even if").check();
    await loseReply("**/forget");
    await press("Erase for good");
    await warned("It is not known whether this was done");
    await loseReply("**/forget");
    await Promise.all([page.waitForEvent("requestfailed"), press("Erase for good")]);
    await page.reload();
    await warned("It may be incomplete, so do it again.");
    await click("OK");
    assert.equal(await countOrders("lea"), 0);
  });

  await t.test("an edit that has lost its reply is not taken for a colleague's", async () => {
    await open(`items/${bowl.id}`, "Edit", { Price: "55" });
    await page.route(`**/items/${bowl.id}`, async (route) => {
      if (route.request().method() === "GET") return await route.continue();
      await route.fetch();
      await route.abort();
    });
    await press("Save");
    await warned("It is not known whether this was done");
    await page.unrouteAll({ behavior: "wait" });
    await press("Save");
    await told("Bowl is saved.");
  });

  await t.test("no edit form overwrites a colleague's change", async () => {
    const { id } = await addItem("Tee S", { product: "Tee", options: { size: "S" } });
    await api("POST", "sales", {
      name: "drop",
      products: ["Tee"],
      unitsPerBuyer: 1,
      opensAt: "2090-01-01T00:00:00Z",
    });
    const forms = [
      [`items/${id}`, "Edit", { Price: "7" }, `items/${id}`, { priceMinor: 900 }],
      [
        "items?product=Tee",
        "Edit the terms",
        { "Most units in one order": "7" },
        "product-groups/Tee",
        { maxPerOrder: 9 },
      ],
      [
        "sales?name=drop",
        "Move the opening",
        { "Opens at": "2091-01-01T10:00" },
        "sales/drop",
        { opensAt: "2092-01-01T00:00:00.000Z" },
      ],
      ["keys", "Change", { "Kind of access": "shop" }, "access", { kind: "private" }],
    ] as const;
    for (const [place, button, typed, path, change] of forms) {
      await open(place, button, typed);
      await api("PATCH", path, change);
      await dialog.locator("[type=submit]").click();
      await warned("has changed since you opened this dialog. Nothing was saved.");
      assert.partialDeepStrictEqual(await api("GET", path), change);
    }
    await open("keys", "Change");
    const { hideSalesFigures = false } = await api("PATCH", "access", { kind: "shop" });
    await dialog.getByLabel("Hide sales figures").click();
    await press("Change");
    await told("The access is now shop.");
    assert.equal(Boolean((await api("GET", "access")).hideSalesFigures), !hideSalesFigures);
  });

  await t.test("a sale cannot open last year, and two variants cannot have the same options", async () => {
    const lastYear = `${new Date().getFullYear() - 1}-06-01T10:00`;
    await open(`items/${bowl.id}`, "Open a sale", { "Name of the sale": "late", "Opens at": lastYear });
    await press("Create the sale");
    await warned("The opening time is in the past.");
    assert.equal((await api("GET", "sales")).length, 1);
    await open("items?product=Tee", "Add a variant", { Name: "Tee small", Price: "9", Options: "size: S" });
    await press("Add it");
    await warned('the same options as the variant "Tee S"');
  });

  await t.test("the filters of waiting lists, holds and orders take a sku", async () => {
    await addItem("Vase", { sku: "V-1", quantity: 2 });
    await api("POST", "orders", { name: "Vase", quantity: 1, customer: "jo" });
    await api("POST", "holds", { name: "Vase", quantity: 1, customer: "jo" });
    await api("POST", "waiting-list", { name: "Vase", customer: "kim" });
    for (const place of ["waiting", "holds", "orders"]) {
      await show(place);
      await page.getByLabel("Item", { exact: true }).fill("V-1");
      await page.getByLabel("Item", { exact: true }).blur();
      await click("Search");
      await page.waitForURL(/item=Vase/);
      await page.getByRole("row", { name: /Vase/ }).waitFor();
    }
  });

  await t.test("releasing a hold that has just been paid names its order", async () => {
    await open("holds?customer=jo", "Release");
    const [hold] = await api("GET", "holds?customer=jo");
    const { number } = await api("POST", `holds/${hold.id}/confirm`, {});
    await press("Release");
    await warned(`The buyer has paid meanwhile, so the hold has become order #${number}.`);
  });

  await t.test("a hold that has grown since the dialog opened is not written off", async () => {
    const { id: item } = await addItem("Jug");
    const { id } = await api("POST", "holds", { name: "Jug", quantity: 1, customer: "max" });
    const writeOff = async (): Promise<void> => {
      await dialog.getByLabel("Write the units off").check();
      await press("Release");
    };
    await open("holds?customer=max", "Release");
    await api("PATCH", `holds/${id}`, { lines: [{ name: "Jug", quantity: 4 }] });
    await writeOff();
    await warned("The hold has changed since you opened this dialog. Nothing was saved.");
    assert.partialDeepStrictEqual(await api("GET", `items/${item}`), { quantity: 46, held: 4 });
    await press("Close");
    await page.getByRole("row", { name: /4 × Jug/ }).waitFor();
    await click("Release");
    await writeOff();
    await told("1 hold released and written off.");
    assert.partialDeepStrictEqual(await api("GET", `items/${item}`), { quantity: 46, held: 0 });
  });

  await t.test(
    "a sale's held units agree with its table, or the page says which units it leaves out",
    async () => {
      await Promise.all(["Print", "Proof"].map((name) => addItem(name, { quantity: 5 })));
      const { id } = await api("POST", "holds", { name: "Print", quantity: 2, customer: "ned" });
      await api("POST", "sales", { name: "prints", items: ["Print", "Proof"], unitsPerBuyer: 1 });
      await show("sales?name=prints");
      /** Waits for the figure, and returns the table's row of that moment. */
      const rowWhenHeld = (units: number): Promise<string> =>
        eventually(`${units} held units`, async () => {
          const text = (await page.getByRole("main").innerText()).replace(/\s+/g, " ");
          return text.includes(`Held for the queue ${units} `) && /Print \D*\d+ \d+/.exec(text)?.[0];
        });
      assert.equal(await rowWhenHeld(2), "Print 3 2");
      await api("DELETE", `holds/${id}`);
      assert.equal(await rowWhenHeld(0), "Print 5 0");
      await api("POST", "holds", { name: "Print", quantity: 2, customer: "ned", skipQueue: true });
      await rowWhenHeld(2);
      await api("PATCH", "items/Print", { hidden: true });
      assert.match(await rowWhenHeld(0), / 3 2$/);
      await page.getByText(/The queue gets none .* hidden while others are not/).waitFor();
    },
  );

  await t.test("an item's history has the quantity of a transfer", async () => {
    await api("POST", "locations", { name: "north" });
    const lines = Object.entries({ "Tee S": 2, Bowl: 7 }).map(([name, quantity]) => ({ name, quantity }));
    await api("POST", "transfers", { from: "default", to: "north", lines });
    await show(`items/${bowl.id}`);
    await page.getByText("Moved 7 units from default to north").waitFor();
  });

  await t.test("at 390 pixels, no screen has a cell beyond the edge", async () => {
    await page.setViewportSize({ width: 390, height: 844 });
    await api("POST", "holds", { name: "Bowl", quantity: 1, customer: "maximiliane.hohenberg@example.com" });
    await addItem("Piano", { priceMinor: 1_250_000 });
    await api("POST", "orders", {
      name: "Piano",
      quantity: 1,
      paid: "elsewhere",
      movement: { method: "bank" },
    });
    const screens = await page.evaluate<string[]>(
      "[...document.querySelectorAll('nav a')].map((a) => a.hash.slice(2))",
    );
    assert.ok(screens.includes("cash"));
    for (const place of [...screens, `items/${bowl.id}`, "orders/5", "sales?name=drop", "search?for=Bowl"]) {
      await show(place);
      await page.getByRole("heading", { level: 1 }).waitFor();
      await page.locator("[aria-busy]").first().waitFor({ state: "detached" });
      if (place === "cash") await page.getByRole("cell", { name: "€12,500.00" }).waitFor();
      const clipped = await page.evaluate(
        "[document.documentElement, ...document.querySelectorAll('.scroll')].filter((box) => box.scrollWidth > box.clientWidth).map((box) => box.ariaLabel)",
      );
      assert.deepEqual(clipped, [], place);
    }
  });
  assert.deepEqual(wrong, []);
});
