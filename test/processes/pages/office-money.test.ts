/** Tests in a real browser that the back office shows what moves money before it saves, and saves what it showed. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Route } from "playwright-core";
import { testSeed } from "../../../scripts/test-seed.ts";
import { integerBetween, seededRandom } from "../../../src/lib/random.ts";
import { shopFor, submitReversal } from "../../../src/processes/frontend/test-support/shop.test-support.ts";
import {
  assertAccessible,
  collectPageErrors,
  launchChromium,
  skipWithoutChromium,
} from "../browser.test-support.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";
import { reopenOffice } from "./reopen-office.test-support.ts";

const vat = (rate: number, amountMinor: number, line?: number) => ({
  ...{ kind: "tax", label: `VAT ${rate}%`, included: true, amountMinor },
  ...(line === undefined ? { of: "shipping" } : { line }),
});
const euros = (minor: number): string => `${minor < 0 ? "-" : ""}€${(Math.abs(minor) / 100).toFixed(2)}`;

test("the back office shows amounts before it saves them", { skip: skipWithoutChromium }, async (t) => {
  const definition = { name: "shop", resource: "items", currency: "EUR", items: [] };
  const market = await startMarket(t, { standalone: true, definition });
  const { secret } = JSON.parse(
    (await market.run("key", "add", "Marta", "--scope", "admin", "--json")).stdout,
  );
  const browser = await launchChromium();
  registerCleanup(t, () => browser.close());
  const page = await browser.newPage({ locale: "en-GB" });
  page.setDefaultTimeout(25_000);
  const wrong: string[] = [];
  collectPageErrors(page, market.url, wrong, { expectsRefusals: true });
  const api = async (method: string, path: string, data?: object) => {
    const headers = { authorization: `Bearer ${secret}` };
    const reply = await page.request.fetch(`${market.url}/api/-/${path}`, { method, data, headers });
    assert.equal(reply.status(), 200, await reply.text());
    return (await reply.json()).data;
  };
  const dialog = page.getByRole("dialog");
  const field = (label: string) => dialog.getByLabel(label, { exact: true });
  const press = (name: string) => dialog.getByRole("button", { name, exact: true }).click();
  const open = async (place: string, name: string, key: string = secret): Promise<void> => {
    await reopenOffice(page, place, key);
    await page.getByRole("button", { name, exact: true }).first().click();
  };
  const signIn = async (key: string): Promise<void> => {
    await page.getByLabel("Your key").fill(key);
    await page.keyboard.press("Enter");
    await page.getByRole("navigation").waitFor();
  };
  const pick = async (label: string, name: string): Promise<void> => {
    await field(label).fill(name);
    await field(label).press("Enter");
    await field(`Units of ${name}`).waitFor();
  };
  const proposes = (label: string, text: string) =>
    field(label).locator("option:checked", { hasText: text }).waitFor({ state: "attached" });
  const pays = (way: string) => dialog.locator("[name=paid]").selectOption(way);
  const choose = async (choices: Record<string, string>): Promise<void> => {
    for (const [label, option] of Object.entries(choices)) await field(label).selectOption(option);
  };
  const told = (text: string | RegExp) => page.getByRole("status").getByText(text).waitFor();
  const review = async (screen?: string): Promise<string> => {
    await press("Review");
    await dialog.getByRole("table").first().waitFor();
    if (screen) await assertAccessible(page, screen);
    return (await dialog.textContent()) ?? "";
  };
  /** Saves the dialog, and returns the order that the market answered with. */
  const save = async (name: string) => {
    const [reply] = await Promise.all([
      page.waitForResponse((each) => each.request().method() !== "GET" && !each.url().includes("dryRun")),
      press(name),
    ]);
    await dialog.waitFor({ state: "hidden" });
    return (await reply.json()).data;
  };
  const buy = async (
    names: readonly string[],
    adjustments: readonly object[],
    quantity = 1,
  ): Promise<number> => {
    const lines = names.map((name) => ({ name, quantity }));
    return (
      await api("POST", "orders", { lines, adjustments, from: ["south"], reference: crypto.randomUUID() })
    ).number;
  };

  for (const name of ["north", "south"]) await api("POST", "locations", { name });
  for (const [name, priceMinor] of Object.entries({ Card: 390, Poster: 2_900, Book: 1_490, Pen: 499 })) {
    await api("POST", "items", { name, priceMinor, quantity: 0, requiresShipping: true });
    for (const location of ["north", "south"]) await api("PATCH", `items/${name}`, { delta: 50, location });
  }
  await page.goto(`${market.url}/office`);
  await signIn(secret);
  const dots = page.getByTitle("Work waits here");
  await page.getByText("Nothing was sold").waitFor();
  assert.equal(await dots.count(), 0);

  await t.test(
    "an exchange taxes the new item and the postage at the order's rate, and stays in the south",
    async () => {
      await open(`/orders/${await buy(["Card"], [vat(19, 62, 0)])}`, "Exchange");
      await field("Card").fill("1");
      await pick("New items", "Poster");
      await field("Shipping amount").fill("6.90");
      await proposes("Tax on the shipping", "VAT 19%, included");
      await proposes("New units from", "south");
      assert.match(
        await review("an exchange"),
        /back into stock at south.*included€5\.73.*Difference€32\.00.*from south.*The buyer owes €32\.00/,
      );
      const { adjustments, lines } = await save("Exchange");
      assert.deepEqual(adjustments, [{ kind: "shipping", amountMinor: 690 }, vat(19, 463, 0), vat(19, 110)]);
      assert.deepEqual(lines[0].from, [{ location: "south", quantity: 1 }]);
    },
  );

  await t.test("a book's replacement has the rate that the same order has for that item", async () => {
    await open(`/orders/${await buy(["Book", "Poster"], [vat(7, 97, 0), vat(19, 463, 1)])}`, "Exchange");
    await field("Book").fill("1");
    await pick("New items", "Poster");
    await proposes("Tax on Poster", "VAT 19%, included");
    await field("Credit amount").fill("10");
    await pays("cash");
    assert.match(await review(), /Difference€19\.00/);
    assert.deepEqual((await save("Exchange")).adjustments, [vat(19, 463, 0)]);
  });

  await t.test(
    "in a shop with two rates, an exchange asks for the tax of a product that the order lacks",
    async () => {
      await open(`/orders/${await buy(["Book"], [vat(7, 97, 0)])}`, "Exchange");
      await field("Book").fill("1");
      await pick("New items", "Poster");
      await pick("New items", "Book");
      await proposes("Tax on Book", "VAT 7%, included");
      await field("Tax on Poster")
        .getByRole("option", { name: "VAT 19%, included" })
        .waitFor({ state: "attached" });
      assert.equal(await field("Tax on Poster").inputValue(), "");
      await page.keyboard.press("Escape");
    },
  );

  await t.test(
    "a manual order with two rates takes four inputs, and a changed price is not saved unseen",
    async () => {
      await open("/orders", "Create order");
      await pays("cash");
      for (const [name, rate] of Object.entries({ Book: 7, Poster: 19 })) {
        await pick("Items", name);
        await proposes(`Tax on ${name}`, "Choose the tax");
        await field(`Tax on ${name}`).selectOption(`VAT ${rate}%, included`);
      }
      await review("a manual order");
      await api("PATCH", "items/Book", { priceMinor: 1_070 });
      await press("Create order");
      await dialog.getByText("The amounts have changed").waitFor();
      await review();
      assert.deepEqual((await save("Create order")).adjustments, [vat(7, 70, 0), vat(19, 463, 1)]);
    },
  );

  await t.test("a line can have a typed rate and a typed amount", async () => {
    await open("/orders", "Create order");
    await pick("Items", "Poster");
    await field("Tax on Poster").selectOption("Type a tax …");
    await press("Add another tax");
    await pays("cash");
    for (const [row, [name, rate]] of Object.entries({ State: "4%", City: "1.31" }).entries()) {
      await field("Tax name").nth(row).fill(name);
      await field("Rate, such as 19%, or amount").nth(row).fill(rate);
    }
    await review("typed taxes");
    assert.deepEqual((await save("Create order")).adjustments, [
      { kind: "tax", label: "State", amountMinor: 116, line: 0 },
      { kind: "tax", label: "City", amountMinor: 131, line: 0 },
    ]);
  });

  await t.test("a refund above its line says so, and a cancellation saves only what it showed", async () => {
    const number = await buy(["Pen", "Poster"], [{ kind: "shipping", amountMinor: 490 }, vat(19, 926, 1)], 2);
    await open(`/orders/${number}`, "Refund");
    await field("Refund amount").fill("49.90");
    await field("Applies to").selectOption("Pen");
    assert.match(
      await review("a refund"),
      /Goods€45\.00Shipping€4\.90.*The rest is taken from Poster, the shipping/,
    );
    await save("Refund");
    await open(`/orders/${number}`, "Correct");
    await field("Right amount").fill("0");
    assert.match(await review("a correction"), /€72\.88 of the order's total remains.*Afterwards: /);
    await save("Correct");
    await open(`/orders/${number}`, "Cancel the order");
    assert.match(await review("a cancellation"), /Refund€72\.88.*2 × Pen: back into stock at south/);
    await api("POST", `orders/${number}/refunds`, { refundMinor: 288 });
    await press("Cancel the order");
    await dialog.getByText("a refund was recorded").waitFor();
    await press("Close");
    await page.getByRole("cell", { name: "€2.88", exact: true }).first().waitFor();
    await page.getByRole("button", { name: "Cancel the order" }).click();
    assert.match(await review(), /Refund€70\.00/);
    assert.equal((await save("Cancel the order")).refundMinor, 7_000);
  });

  await t.test(
    "a change that overtakes the request refuses it, and a retry reports the current balance",
    async () => {
      const number = await buy(["Poster"], []);
      const refund = (refundMinor: number) => api("POST", `orders/${number}/refunds`, { refundMinor });
      const status = page.locator(".toast p");
      await open(`/orders/${number}`, "Refund");
      await field("Refund amount").fill("20");
      await review();
      await page.route("**/refunds", (route) => route.fetch().then(() => route.abort()), { times: 1 });
      await press("Refund");
      await dialog.getByText("It is not known whether this was done").waitFor();
      await refund(100);
      for (const amount of ["2", "20"]) await field("Refund amount").fill(amount);
      await review();
      await press("Refund");
      await dialog.waitFor({ state: "hidden" });
      assert.match((await status.textContent()) ?? "", /You owe the buyer €21\.00\./);
      await open(`/orders/${number}`, "Cancel the order");
      assert.match(await review(), /Refund€8\.00/);
      await page.route("**/cancel", (route) => refund(300).then(() => route.continue()), { times: 1 });
      await press("Cancel the order");
      await dialog.getByText("since you saw it: a refund was recorded. This was not saved.").waitFor();
      assert.equal((await api("GET", `orders/${number}`)).status, "filled");
    },
  );

  await t.test(
    "an exchange of a download survives mistyped units, and takes the book from a shelf",
    async () => {
      await api("PATCH", "items/Book", { priceMinor: 1_490 });
      await api("POST", "items", { name: "E-book", priceMinor: 990, quantity: 999, requiresShipping: false });
      await open(`/orders/${await buy(["E-book"], [vat(7, 65, 0)])}`, "Exchange");
      await pick("New items", "Book");
      await field("E-book").fill("1");
      await field("Tax on Book").selectOption("VAT 7%, included");
      for (const units of ["0.5", "11", "1"]) await field("E-book").fill(units);
      await pays("cash");
      assert.match(await review(), /Difference€5\.00/);
      assert.equal((await save("Exchange")).lines[0].name, "Book");
      assert.deepEqual(wrong, []);
    },
  );

  await t.test(
    "a bundle's exchange keeps no stale amount, refuses missing stock, and takes an address",
    async () => {
      await api("POST", "items", { name: "Box", priceMinor: 8_900, quantity: 2 });
      const lines = [{ name: "Box", quantity: 2 }];
      const { number } = await api("POST", "orders", {
        lines,
        adjustments: [vat(7, 470, 0), vat(19, 1_696, 0)],
      });
      await open(`/orders/${number}`, "Exchange");
      await field("Box").fill("1");
      await pick("New items", "Box");
      await dialog.locator("small", { hasText: /2\.35.*8\.48/ }).waitFor();
      await field("Discount amount").fill("50%");
      await proposes("Tax on Box", "rate unknown");
      await field("Discount amount").fill("");
      await proposes("Tax on Box", "2.35");
      await field("Tax on Box").selectOption("Type a tax …");
      await dialog.getByText("Each rate taxes the whole price").waitFor();
      for (const amount of await field("Rate, such as 19%, or amount").all()) {
        assert.equal(await amount.inputValue(), "");
        await amount.fill("1");
      }
      await field("Another customer").fill("ida");
      await field("Address").fill("Ring 1");
      await pays("provider");
      await field("Payment's id").fill("pi_2");
      await field("Units of Box").fill("2");
      await press("Review");
      await dialog
        .getByRole("alert")
        .filter({ hasText: /Only 1 of "Box" is in stock, not 2/ })
        .waitFor();
      await field("Units of Box").fill("1");
      await review();
      const { metadata, reference } = await save("Exchange");
      assert.deepEqual([metadata, reference], [{ address: "Ring 1" }, "pi_2"]);
      await open(`/orders/${number}`, "Return units");
      await field("Box").fill("1");
      await field("Refund amount").fill("0");
      await review();
      assert.equal((await save("Return them")).returns[1].refundMinor, 0);
    },
  );

  await t.test(
    "units at locations are counted in an import's preview, in a count and in movements",
    async () => {
      await page.goto(`${market.url}/office#/import`);
      await page.getByRole("radio", { name: "Edit items" }).check();
      const buffer = Buffer.from("name,price,quantity @ north,quantity @ south\nMug,1.00,30,7\n");
      await page
        .getByLabel("File", { exact: true })
        .setInputFiles({ name: "a.csv", mimeType: "text/csv", buffer });
      await page.getByRole("cell", { name: "37", exact: true }).waitFor();
      await api("POST", "locations", { name: "repairs", sells: false });
      await open(`/items/${(await api("GET", "items/Pen")).id}`, "Count");
      await field("Location").selectOption("repairs");
      await field("Units counted").fill("17");
      await dialog.getByText("Saving adds 17 units.").waitFor();
      await press("Save");
      await page.getByRole("cell", { name: "+17", exact: true }).waitFor();
    },
  );

  await t.test("a count below the sold units promises no removal", async () => {
    await buy(["Card"], []);
    await open(`/items/${(await api("GET", "items/Card")).id}`, "Count");
    await field("Location").selectOption("south");
    await field("Units counted").fill("0");
    await dialog.getByText(/Only \d+ of them are neither held nor sold/).waitFor();
  });

  for (const [name, priceMinor] of Object.entries({ Wine: 8_900, Oil: 1_070 }))
    await api("POST", "items", { name, priceMinor, locations: [{ name: "south", quantity: 50 }] });
  const buyWineAndOil = async (): Promise<string> =>
    `orders/${await buy(["Wine", "Oil"], [{ kind: "shipping", amountMinor: 690 }, vat(19, 1_421, 0), vat(7, 70, 1)])}`;
  const enter = async (order: string, action: string, fields: Record<string, string>): Promise<void> => {
    await open(`/${order}`, action);
    for (const [label, text] of Object.entries(fields)) await field(label).fill(text);
  };

  await t.test(
    "the provider's id on a corrected return does not change what a later return pays",
    async () => {
      for (const Reference of ["re_1", ""]) {
        const order = await buyWineAndOil();
        await api("POST", `${order}/return`, { lines: [{ line: 0, quantity: 1 }], refundMinor: 959 });
        await enter(order, "Correct", { "Right amount": "95.90", Reference });
        assert.match(await review(), /Goods€89\.00Shipping€6\.90.*You owe the buyer €95\.90/);
        await save("Correct");
        await enter(order, "Return units", { Oil: "1" });
        assert.match(await review(), /Refund€10\.70/);
        const { returns, paidElsewhereMinor } = await save("Return them");
        assert.deepEqual([returns[1].refundMinor, paidElsewhereMinor], [1_070, undefined]);
      }
    },
  );

  await t.test(
    "a refund, return and cancellation can be paid elsewhere, and a correction says what it frees",
    async () => {
      const order = await buyWineAndOil();
      for (const [action, fields, button] of [
        ["Refund", { "Refund amount": "50" }, "Refund"],
        ["Return units", { Oil: "1" }, "Return them"],
        ["Cancel the order", {}, "Cancel the order"],
      ] as const) {
        await enter(order, action, fields);
        await field("Paid back").selectOption("cash");
        assert.doesNotMatch(await review(), /You owe/);
        const { paidElsewhereMinor, refundedMinor } = await save(button);
        assert.equal(paidElsewhereMinor, refundedMinor);
      }
      await page.getByRole("row", { name: /^3\. Cancellation, paid elsewhere/ }).waitFor();
      await page.getByRole("group", { name: "Money", exact: true }).getByTitle("Correct refund 1 ").click();
      await field("Right amount").fill("5");
      assert.match(await review(), /also gets €45\.00.*You owe the buyer €45\.00/);
      assert.equal((await save("Correct")).paidElsewhereMinor, 6_160);
    },
  );

  await t.test("a parcel is recorded only for the order that the page or the list showed", async () => {
    const [number, other] = [await buy(["Pen"], [], 3), await buy(["Pen"], [])];
    const order = `orders/${number}`;
    await enter(order, "Mark as fulfilled", { Pen: "1" });
    await api("POST", `${order}/fulfillments`, { lines: [{ line: 0, quantity: 1 }] });
    await press("Mark as fulfilled");
    await dialog.getByText("since you saw it: a parcel was recorded.").waitFor();
    await page.goto(`${market.url}/office#/ship`);
    for (const each of [number, other])
      await page.getByLabel(`Select order #${each}`, { exact: true }).check();
    await api("PATCH", order, { metadata: { address: "2 New Street" } });
    await page.getByRole("button", { name: "Mark as fulfilled" }).click();
    await press("Mark as fulfilled");
    await page.getByText("1 order fulfilled, 1 skipped.").waitFor();
    await page.getByText(new RegExp(`#${number} was not marked .* address or notes were changed`)).waitFor();
    await assertAccessible(page, "a skipped parcel");
    assert.equal((await api("GET", order)).fulfillments.length, 1);

    // A refresh that began before the dialog opened brings an order that has no such button any more.
    await enter(order, "Mark as fulfilled", {});
    await press("Close");
    const { promise: refresh, resolve } = Promise.withResolvers<Route>();
    await page.route(`**/${order}`, resolve, { times: 1 });
    const held = await refresh;
    await page.getByRole("button", { name: "Mark as fulfilled" }).click();
    await api("POST", `${order}/fulfillments`, {});
    await Promise.all([page.waitForResponse(`**/${order}/purchase`), held.continue()]);
    await press("Mark as fulfilled");
    await dialog.getByText("a parcel was recorded.").waitFor();
  });

  for (const [name, priceMinor] of Object.entries({ Teapot: 6_400, Cup: 1_800 }))
    await api("POST", "items", { name, priceMinor, quantity: 50 });
  const teapot = { name: "Teapot", quantity: 1 };
  const unsettled = page.getByRole("region", { name: "Unsettled money" });

  await t.test("following a correction's advice makes three cups refund 54.00", async () => {
    const order = `orders/${(await api("POST", "orders", { lines: [teapot, { name: "Cup", quantity: 3 }] })).number}`;
    await api("POST", `${order}/refunds`, { line: 0, refundMinor: 5_000 });
    await api("POST", `${order}/return`, { lines: [{ line: 0, quantity: 1 }], refundMinor: 5_900 });
    await page.goto(`${market.url}/office#/${order}`);
    await page.getByTitle("Correct refund 1 ").click();
    await field("Right amount").fill("5");
    assert.match(
      await review("a misallocation"),
      /taken €45\.00 .* “Correct” on refund 2.*“Allocate it anew”/,
    );
    await save("Correct");
    await page.getByTitle("Correct refund 2 ").click();
    await dialog.getByLabel("Allocate it anew").check();
    assert.match(await review(), /You owe the buyer €64\.00/);
    assert.equal((await save("Correct")).returnableMinor?.[1] ?? 5_400, 5_400);
  });

  await t.test("a telephone order's copy is warned of, listed, and resolved as not paid", async () => {
    const first = await api("POST", "orders", { ...teapot, reference: "pi_phone" });
    await enter("orders", "Create order", {});
    await pays("provider");
    await field("Payment's id").fill("pi_phone");
    await pick("Items", "Teapot");
    await field("Tax on Teapot").selectOption("VAT 19%, included");
    const warning = /Another order names the same payment/;
    assert.match(await review(), warning);
    const { number } = await save("Create order");
    await api("POST", `orders/${number}/cancel`);
    await page.getByRole("link", { name: "Unsettled" }).click();
    await page.getByRole("row", { name: new RegExp(`#${number} .*${warning.source}`) }).waitFor();
    await assertAccessible(page, "unsettled money");
    await enter(`orders/${number}`, "Take back", {});
    await unsettled.getByText(`See #${first.number}.`).waitFor();
    assert.match(await review("a take-back"), /-€64\.00Afterwards: Nothing is owed\.Close/);
    await save("Take back");
    await unsettled.waitFor({ state: "detached" });
    assert.deepEqual((await api("GET", `orders/${first.number}/purchase`)).sharedWith, []);
  });

  await t.test("a difference in cash can be taken back, and is then owed until it is given up", async () => {
    const first = await api("POST", "orders", { ...teapot, reference: "pi_tea", customer: "uma" });
    await enter(`orders/${first.number}`, "Exchange", { Teapot: "1" });
    await pick("New items", "Cup");
    await field("Tax on Cup").selectOption("VAT 19%, included");
    await pays("cash");
    await review("a difference in cash");
    const order = `orders/${(await save("Exchange")).number}`;
    await told("Now pay €46.00 in cash");
    await page.getByTitle("Take back: Paid back in cash").click();
    assert.match(await review(), /You owe the buyer €46\.00\. €46\.00 goes back through your provider/);
    await save("Take back");
    await enter(order, "Erase the customer", {});
    await dialog.getByText("You owe the buyer €46.00").waitFor();
    await assertAccessible(page, "an erasure");
    await enter(order, "Settle by hand", {});
    await press("Review");
    await save("Settle by hand");
    await unsettled.waitFor({ state: "detached" });
    await page.getByRole("group", { name: "Money", exact: true }).getByText("Settled by hand").waitFor();
  });

  await t.test(
    "an unpaid telephone order is marked everywhere, until what is open has been collected",
    async () => {
      await enter("orders", "Create order", { Address: "1 Old Road" });
      await pick("Items", "Poster");
      await field("Units of Poster").fill("3");
      await field("Tax on Poster").selectOption("No tax");
      assert.equal(await field("Paid").inputValue(), "");
      await pays("unpaid");
      await review();
      const { number } = await save("Create order");
      const order = `orders/${number}`;
      await told("The buyer owes €87.00.");
      await enter(order, "Cancel the order", {});
      assert.match(await review(), /Afterwards: Nothing is owed\./);
      await enter(order, "Return units", { Poster: "1" });
      assert.match(await review(), /Afterwards: The buyer owes €58\.00\./);
      await save("Return them");
      await enter(order, "Change address", { address: "2 New Road" });
      await save("Save");
      for (const [screen, mark] of Object.entries({
        Orders: "Unpaid €58.00",
        "To ship": "2 New Road.*Unpaid",
        Unsettled: "The buyer owes €58.00",
      })) {
        await page.getByRole("link", { name: screen, exact: true }).click();
        await page.getByRole("row", { name: new RegExp(`#${number} .*${mark}`) }).waitFor();
      }
      await page.getByRole("link", { name: "Overview" }).click();
      await page.getByRole("link", { name: "7 days" }).click();
      // The other €32.00 are the difference of the first exchange.
      await page.getByText("Still unpaid today: €90.00").waitFor();
      for (const hasText of ["To ship", "Unsettled"]) await dots.filter({ hasText }).waitFor();
      await enter(order, "Record money", {});
      await choose({ Method: "bank" });
      await review("a later payment");
      await save("Record money");
      await told("Nothing is owed.");
      await unsettled.waitFor({ state: "detached" });

      await enter(order, "Take back", {});
      await field("Record the right entry instead").check();
      await field("Amount").fill("50");
      assert.match(await review(), /-€58\.00.*€50\.00Afterwards: The buyer owes €8\.00\./);
      await save("Take back");
      await page.getByText("Entry taken back").waitFor();
      await api("POST", `${order}/cancel`);
      await page.reload();
      await unsettled.getByText("You owe the buyer €50.00").waitFor();
      assert.deepEqual(await unsettled.getByRole("button").allTextContents(), [
        "Record money",
        "Settle by hand",
      ]);
    },
  );

  const deposit = async (amountMinor: number): Promise<string> => {
    const order = `orders/${(await api("POST", "orders", { ...teapot, paid: "unpaid" })).number}`;
    await api("POST", `${order}/movements`, { amountMinor, method: "cash" });
    return order;
  };

  await t.test("a buyer who has paid a deposit is handed no difference beyond it", async () => {
    await enter(await deposit(1_000), "Exchange", { Teapot: "1" });
    await pick("New items", "Cup");
    await field("Tax on Cup").selectOption("No tax");
    await pays("cash");
    await press("Review");
    await dialog.getByRole("alert").waitFor();
    await pays("unpaid");
    await review();
    await save("Exchange");
    await told("The buyer owes €8.00.");
  });

  await t.test("a buyer who has paid a deposit is handed no more than that", async () => {
    const order = await deposit(2_000);
    for (const [action, fields] of [
      ["Refund", { "Refund amount": "64" }],
      ["Return units", { Teapot: "1" }],
      ["Cancel the order", {}],
    ] as const) {
      await enter(order, action, fields);
      await field("Paid back").selectOption("cash");
      assert.match(await review(), /you hand back €20\.00 in cash/);
    }
    await field("Paid back").selectOption("");
    assert.match(await review(), /Afterwards: You owe the buyer €20\.00\./);
    await save("Cancel the order");
    await enter(order, "Settle by hand", {});
    await press("Review");
    await save("Settle by hand");
    await page.goto(`${market.url}/office#/cash`);
    await page.getByText("You owed the buyer €20.00.").waitFor();
  });

  await t.test("a sale at the counter leaves its shelf once, or else stays to be shipped", async () => {
    for (const isLost of [false, true]) {
      await enter("orders", "Create order", {});
      await pick("Items", "Pen");
      await field("Tax on Pen").selectOption("No tax");
      await pays("cash");
      await field("The buyer takes the goods now").check();
      await field("Taken from").selectOption("south");
      assert.match(await review(), /Paid: in cash/);
      if (isLost) await page.route("**/fulfillments", (route) => route.abort(), { times: 1 });
      const [before] = await api("GET", "orders?limit=1");
      await dialog.getByRole("button", { name: "Create order" }).dblclick();
      await told(isLost ? "The handover may not be saved" : "The goods are handed over. Nothing is owed.");
      if (isLost) await page.getByRole("alert").filter({ hasText: "only in part" }).getByText("OK").click();
      await page.getByText(isLost ? "from south (1)" : "shipped from south (1)", { exact: true }).waitFor();
      const [{ number, fulfillments = [] }] = await api("GET", "orders?limit=1");
      assert.deepEqual([number, fulfillments.length], [before.number + 1, isLost ? 0 : 1]);
    }
  });

  await t.test("an order's page names the location that units have left", async () => {
    const order = `orders/${await buy(["Pen"], [], 4)}`;
    await api("POST", `${order}/fulfillments`, { lines: [{ line: 0, quantity: 2 }], location: "north" });
    await page.goto(`${market.url}/office#/${order}`);
    await page.getByText("shipped from north (2), to ship from south (2)").waitFor();
  });

  await t.test(
    "an order that is edited after a lost request or reply is placed once, with its payment",
    async () => {
      for (const isSaved of [true, false]) {
        const [before] = await api("GET", "orders?limit=1");
        await enter("orders", "Create order", { Customer: "first" });
        await pick("Items", "Cup");
        await field("Tax on Cup").selectOption("No tax");
        await pays("unpaid");
        await review();
        await page.route(
          "**/orders",
          async (route) => {
            if (isSaved) await route.fetch();
            await route.abort();
          },
          { times: 1 },
        );
        await press("Create order");
        await dialog.getByText("It is not known whether this was done").waitFor();
        await field("Customer").fill("second");
        if (isSaved) {
          await press("Review");
          await dialog.getByText("What you have entered now was not sent.").waitFor();
          await dialog.getByRole("link", { name: "See order" }).click();
          await page.getByRole("button", { name: "OK" }).click();
        } else {
          await review();
          await save("Create order");
          await told("is placed. The buyer owes €18.00.");
        }
        await page.getByRole("heading", { name: `Order #${before.number + 1}` }).waitFor();
        const [{ number, customer, paid }] = await api("GET", "orders?limit=1");
        assert.deepEqual(
          [number, customer, paid],
          [before.number + 1, isSaved ? "first" : "second", "unpaid"],
        );
      }
    },
  );

  await t.test("drawn returns and refunds record the rows that they showed", async () => {
    const random = seededRandom(testSeed);
    const discount = { kind: "discount", amountMinor: -integerBetween(random, 1, 999) };
    const number = await buy(["Poster"], [discount, vat(19, 2_700, 0)], 6);
    for (const isReturn of [false, true, false, true]) {
      await open(`/orders/${number}`, isReturn ? "Return units" : "Refund");
      if (isReturn) await field("Poster").fill(`${integerBetween(random, 1, 2)}`);
      else await field("Refund amount").fill(`${integerBetween(random, 100, 999) / 100}`);
      const shown = await review();
      const { returns, refunds } = await save(isReturn ? "Return them" : "Refund");
      const { refundMinor, breakdown } = (isReturn ? returns : refunds).at(-1);
      const { goodsMinor, discountMinor, taxes } = breakdown;
      const rows = [
        `Goods${euros(goodsMinor)}`,
        discountMinor ? `Discount${euros(discountMinor)}` : "",
        `Refund${euros(refundMinor)}VAT 19%, included${euros(taxes[0].amountMinor)}`,
      ];
      assert.ok(shown.includes(rows.join("")), `${shown} lacks ${rows}`);
    }
  });

  await t.test(
    "a key with only the scope checkout makes an exchange, and no request is refused",
    async () => {
      const number = await buy(["Card"], [vat(19, 62, 0)]);
      const clerk = await api("POST", "keys", { name: "Till", scopes: ["checkout"] });
      await page.getByRole("button", { name: "Sign out" }).click();
      page.on("response", (reply) => void (reply.status() === 403 && wrong.push(reply.url())));
      await signIn(clerk.secret);
      await page.getByText("Your key finds orders by their customer or reference").waitFor();
      await open(`/orders/${number}`, "Exchange", clerk.secret);
      await field("Card").fill("1");
      await pick("New items", "Poster");
      await field("Tax on Poster").selectOption("VAT 19%, included");
      await pays("unpaid");
      await review();
      assert.deepEqual((await save("Exchange")).adjustments, [vat(19, 463, 0)]);
    },
  );
  assert.deepEqual(wrong, []);
});

test("staff who make card refunds find each under Unsettled", { skip: skipWithoutChromium }, async (t) => {
  const items = [{ name: "Vase", price: 50, quantity: 9 }];
  const definition = { name: "shop", resource: "items", currency: "EUR", items };
  const market = await startMarket(t, { standalone: true, definition, words: ["--card-refunds", "staff"] });
  const { secret } = JSON.parse(
    (await market.run("key", "add", "Marta", "--scope", "admin", "--json")).stdout,
  );
  const browser = await launchChromium();
  registerCleanup(t, () => browser.close());
  const page = await browser.newPage({ locale: "en-GB" });
  page.setDefaultTimeout(25_000);
  for (const [path, data] of [
    ["orders", { name: "Vase", quantity: 1, customer: "ada", reference: "pi_1" }],
    ["orders/0/refunds", { refundMinor: 1_000 }],
  ] as const) {
    const headers = { authorization: `Bearer ${secret}` };
    assert.equal((await page.request.post(`${market.url}/api/-/${path}`, { data, headers })).status(), 200);
  }
  // After its start, a replica of an old shop returns empty pages until it has reviewed the old refunds.
  await page.route(/\/purchases\?/, (route) => {
    const before = Number(new URL(route.request().url()).searchParams.get("before") ?? 1_025);
    return before > 1_000 ? route.fulfill({ json: { data: [], next: `${before - 1}` } }) : route.continue();
  });
  await page.goto(`${market.url}/office#/unsettled`);
  await page.getByLabel("Your key").fill(secret);
  await page.keyboard.press("Enter");
  await page
    .getByRole("row", { name: /^#0 ada .*\d:\d\d.* You owe the buyer €10\.00\..* Refund it there/ })
    .waitFor();
  await page.getByTitle("Work waits here").filter({ hasText: "Unsettled" }).waitFor();
  await page.unrouteAll();
  await page.getByRole("link", { name: "#0" }).click();
  await page.getByRole("button", { name: "Mark as refunded" }).click();
  const dialog = page.getByRole("dialog");
  const amount = dialog.getByLabel("Amount that you refunded");
  assert.equal(await amount.inputValue(), "");
  for (const afterwards of ["You owe the buyer €5.00.", "Nothing is owed."]) {
    await amount.fill("5");
    await dialog.getByRole("button", { name: "Review" }).click();
    await dialog.getByText(`Afterwards: ${afterwards}`).waitFor();
    await dialog.getByRole("button", { name: "Mark as refunded" }).click();
    await page.getByRole("main").locator("section").getByText(afterwards).first().waitFor();
    await dialog.waitFor({ state: "detached" });
    if (afterwards !== "Nothing is owed.")
      await page.getByRole("button", { name: "Mark as refunded" }).click();
  }
  await page
    .getByRole("row", { name: /^Money at the provider -€5\.00/ })
    .nth(1)
    .waitFor();
  await page.getByRole("link", { name: "Unsettled" }).click();
  await page.getByText("No refund is due").waitFor();
});

// No route reverses a refund, so this market runs in memory, where the test can apply the command.
test("a refund of 5.00 leaves a reversed return's debt open, until staff settle it", {
  skip: skipWithoutChromium,
}, async (t) => {
  const token = "the-token-of-the-operator";
  const { world, ok } = await shopFor(t, { token });
  const api = (request: string, body?: object) => ok(request, body, { authorization: `Bearer ${token}` });
  await api("POST /stocks", { name: "Wine", priceMinor: 8_900, quantity: 9 });
  for (let i = 0; i < 2; i++) await api("POST /orders", { name: "Wine", quantity: 2 });
  await api("POST /orders/0/return", { lines: [{ line: 0, quantity: 1 }] });
  submitReversal(world, 0, 1);
  const browser = await launchChromium();
  registerCleanup(t, () => browser.close());
  const page = await browser.newPage({ locale: "en-US" });
  page.setDefaultTimeout(25_000);
  const dialog = page.getByRole("dialog");
  const save = async (name: string, review: RegExp): Promise<void> => {
    await dialog.getByRole("button", { name: "Review" }).click();
    await dialog.getByText(review).first().waitFor();
    await dialog.getByRole("button", { name, exact: true }).click();
    await dialog.waitFor({ state: "hidden" });
  };
  await page.goto(`${world.url}/office#/orders/0`);
  await page.getByLabel("Your key").fill(token);
  await page.keyboard.press("Enter");
  await page.getByRole("button", { name: "Refund", exact: true }).click();
  await dialog.getByLabel("Refund amount").fill("5");
  await save("Refund", /\$89\.00 of a reversed refund stays open/);
  await page.getByText("not made again").waitFor();
  await assertAccessible(page, "an open debt");
  await page.goto(`${world.url}/office#/orders`);
  await page.getByLabel("Reversed refund").selectOption("still owed");
  await page.getByRole("main").getByRole("button", { name: "Search" }).click();
  await page.getByRole("row").nth(2).waitFor({ state: "detached" });
  await page
    .getByRole("row", { name: /reversed refund open/ })
    .getByRole("link", { name: "#0" })
    .click();
  await page.getByTitle("Correct refund 1 ").click();
  await save("Correct", /\$94\.00/);
  assert.equal((await api("GET /orders/0")).refundedMinor, 9_400);
  assert.deepEqual(await api("GET /orders?owed=true"), []);
});
