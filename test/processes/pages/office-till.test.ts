/** Tests in a real browser that a day at the counter ends with a cash book that equals the till and the bank statement. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import {
  assertAccessible,
  collectPageErrors,
  launchChromium,
  skipWithoutChromium as skip,
} from "../browser.test-support.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";
import { reopenOffice } from "./reopen-office.test-support.ts";

test("staff record a day's money in the back office", { skip }, async (t) => {
  const items = Object.entries({ Vase: 100, Bowl: 50 }).map(([name, price]) => ({
    name,
    price,
    quantity: 99,
  }));
  const definition = { name: "shop", resource: "items", currency: "EUR", items };
  const market = await startMarket(t, { standalone: true, definition });
  const { secret } = JSON.parse(
    (await market.run("key", "add", "Marta", "--scope", "admin", "--json")).stdout,
  );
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
    const headers = { authorization: `Bearer ${secret}` };
    const reply = await page.request.fetch(`${market.url}/api/-/${path}`, { method, data, headers });
    assert.equal(reply.status(), 200, await reply.text());
    return (await reply.json()).data;
  };
  const invoice = async (name: string, customer: string): Promise<string> =>
    `orders/${(await api("POST", "orders", { name, quantity: 1, customer, paid: "unpaid" })).number}`;
  const dialog = page.getByRole("dialog");
  const press = (name: string) => dialog.getByRole("button", { name, exact: true }).click();
  const told = (text: string | RegExp) => page.getByRole("status").getByText(text).waitFor();
  const fill = async (fields: Record<string, string>): Promise<void> => {
    for (const [label, text] of Object.entries(fields)) {
      const field = dialog.getByLabel(label, { exact: true });
      const isList = (await field.evaluate(({ tagName }) => tagName)) === "SELECT";
      await (isList ? field.selectOption(text) : text === "tick" ? field.check() : field.fill(text));
    }
  };
  const open = async (place: string, name: string, fields: Record<string, string> = {}): Promise<void> => {
    await reopenOffice(page, `/${place}`, secret);
    await page.getByRole("button", { name, exact: true }).first().click();
    await fill(fields);
  };
  const save = async (name: string, afterwards: string): Promise<void> => {
    await press("Review");
    await dialog.getByText(`Afterwards: ${afterwards}`).waitFor();
    await press(name);
    await dialog.waitFor({ state: "hidden" });
  };
  const refused = async (): Promise<void> => {
    await press("Review");
    // The market's words for staff name no field of a request.
    assert.doesNotMatch((await dialog.getByRole("alert").textContent()) ?? "", /Minor|"|POST/);
  };
  const takeBack = async (
    order: string,
    entry: string,
    fields: Record<string, string> = {},
  ): Promise<void> => {
    await reopenOffice(page, `/${order}`, secret);
    await page.getByTitle(`Take back: ${entry}`).click();
    await fill(fields);
  };
  const replaces = { "Record the right entry instead": "tick" };
  const loseReply = (url: string) =>
    page.route(url, (route) => route.fetch().then(() => route.abort()), { times: 1 });
  const movementsOf = async (order: string): Promise<string[]> =>
    (await api("GET", `${order}/purchase`)).movements.map(
      ({ method, amountMinor }: { method: string; amountMinor: number }) => `${method} ${amountMinor}`,
    );
  const box = page.getByRole("region", { name: "Unsettled money" });
  const seeTotals = (text: RegExp) => page.locator(".figures", { hasText: text }).waitFor();
  await page.goto(`${market.url}/office`);
  await page.getByLabel("Your key").fill(secret);
  await page.keyboard.press("Enter");
  await page.getByRole("navigation").waitFor();

  await t.test("a deposit in cash and two cards all count", async () => {
    const order = await invoice("Vase", "ada");
    await open(order, "Record money", { Amount: "60", Method: "in cash" });
    await assertAccessible(page, "a movement");
    await save("Record money", "The buyer owes €40.00.");
    await open(order, "Record money", { Method: "provider", Amount: "10", "Payment's id": "pi_1" });
    await save("Record money", "The buyer owes €30.00.");
    await open(order, "Record money", { Method: "provider", "Payment's id": "pi_1" });
    await refused();
    await fill({ "Payment's id": "pi_2" });
    await save("Record money", "Nothing is owed.");
    await page.getByRole("row", { name: /^Money came in €60\.00, in cash/ }).waitFor();
    await page.getByRole("row", { name: /^Money at the provider €30\.00, pi_2/ }).waitFor();
    await page.getByRole("row", { name: /^Received through the payment provider pi_1 .* €10\.00/ }).waitFor();
    await assertAccessible(page, "the list of money");
    await open(order, "Refund", { "Refund amount": "0" });
    await press("Review");
    await dialog.getByText("The refund must be at least €0.01.").waitFor();
    await fill({ "Refund amount": "99999999999999999999" });
    await press("Review");
    await dialog.getByText("The refund is too large.").waitFor();
    await fill({ "Refund amount": "20", "Paid back": "in cash" });
    await save("Refund", "Nothing is owed.");
  });

  await t.test(
    "a cancellation hands back the deposit once, whose method is corrected afterwards",
    async () => {
      const order = await invoice("Vase", "ben");
      await api("POST", `${order}/movements`, { amountMinor: 3_000, method: "bank" });
      await open(order, "Cancel the order", { "Paid back": "in cash" });
      await press("Review");
      await dialog.getByText("you hand back €30.00 in cash").waitFor();
      for (const route of ["cancel", "movements"]) await loseReply(`**/${route}`);
      await press("Cancel the order");
      await dialog.getByText("It is not known whether this was done").waitFor();
      await press("Cancel the order");
      await told("Now pay €30.00 in cash. Afterwards: Nothing is owed.");
      assert.deepEqual(await movementsOf(order), ["bank 3000", "cash -3000"]);
      await takeBack(order, "Received by bank transfer", { ...replaces, Method: "in cash" });
      await save("Take back", "Nothing is owed.");
      assert.deepEqual(await movementsOf(order), ["bank 3000", "cash -3000", "bank -3000", "cash 3000"]);
    },
  );

  await t.test("an assumed payment is stated, and is taken back under its own method", async () => {
    const order = `orders/${(await api("POST", "orders", { name: "Bowl", quantity: 1 })).number}`;
    await api("POST", `${order}/refunds`, { refundMinor: 800 });
    await open(order, "Record money", { Paid: "in cash" });
    await box.getByText(/pay nothing yet\. Say how order #\d+ was paid/).waitFor();
    await save("Record money", "You owe the buyer €8.00.");
    await takeBack(order, "Received in cash", { ...replaces, Method: "provider", "Payment's id": "pi_3" });
    await save("Take back", "You owe the buyer €8.00. €8.00 goes back through your provider.");
    await open(order, "Record money", { Method: "in cash", Amount: "8" });
    await refused();
    await open(order, "Mark as refunded", { "Amount that you refunded": "9" });
    await refused();
    await fill({ "Amount that you refunded": "8" });
    await save("Mark as refunded", "Nothing is owed.");
  });

  await t.test("one transfer pays two invoices, and its excess is owed back", async () => {
    const [first, second] = [await invoice("Vase", "Olga Berg"), await invoice("Bowl", "Olga Berg")];
    const transfer = { Method: "by bank transfer", "Bank's reference": "TR 17" };
    await open(first, "Record money", transfer);
    await save("Record money", "Nothing is owed.");
    await open(second, "Record money", { ...transfer, Amount: "55" });
    await refused();
    await fill({ "This is more than was owed": "tick" });
    await save("Record money", "You owe the buyer €5.00.");
    await box.getByText("More came in than was owed").waitFor();
    await open(second, "Record money", { Method: "by bank transfer" });
    await save("Record money", "Nothing is owed.");
    await told("Now pay €5.00 by bank transfer.");
    assert.deepEqual(await api("GET", "purchases"), []);
  });

  await t.test(
    "the cash book has a total for each method, stays current, and refuses a reversed period",
    async () => {
      await reopenOffice(page, "/cash", secret);
      await seeTotals(/^Cash€40\.00Bank€150\.00In/);
      assert.equal(await page.getByRole("row", { name: /TR 17 Bank/ }).count(), 2);
      await page.getByRole("row", { name: /Correction Cash €30\.00, Bank -€30\.00 €0\.00/ }).waitFor();
      await assertAccessible(page, "the cash book");
      const show = () => page.getByRole("button", { name: "Show" }).click();
      for (const total of [/^Cash€45\.00/, /^Cash€50\.00/]) {
        await api("POST", `${await invoice("Bowl", "eve")}/movements`, { amountMinor: 500, method: "cash" });
        await show();
        await seeTotals(total);
      }
      await page.getByLabel("From").fill("2999-01-01");
      await show();
      await page.getByRole("alert").getByText("The period ends before it begins.").waitFor();
      assert.equal(await page.locator(".figures").count(), 0);
    },
  );

  await t.test(
    "an erasure offers the name's other spellings, and erases only those that are ticked",
    async () => {
      const names = ["Ida Berg", "ida berg", "IDA BERG", "Ida Bergman"];
      const orders = [];
      for (const customer of names)
        orders.push(await api("POST", "orders", { name: "Bowl", quantity: 1, customer }));
      await open(`orders/${orders[0].number}`, "Erase the customer");
      await dialog.getByLabel("Also erase “ida berg”", { exact: true }).check();
      assert.equal(await dialog.getByLabel("Also erase").count(), 2);
      await dialog.getByLabel("Erase even if").check();
      await press("Erase for good");
      await told("erased from 2 orders");
      const left = await Promise.all(orders.map(({ number }) => api("GET", `orders/${number}`)));
      assert.deepEqual(
        left.map(({ customer }) => customer),
        [undefined, undefined, "IDA BERG", "Ida Bergman"],
      );
    },
  );

  await t.test("a debtor is not erased unasked, and Unsettled is exported", async () => {
    const order = await invoice("Bowl", "fay");
    await open(order, "Erase the customer");
    await dialog.getByText("The buyer owes €50.00.").waitFor();
    await press("Erase for good");
    await dialog.getByText(/The buyer still owes money: #\d/).waitFor();
    assert.equal((await api("GET", order)).customer, "fay");
    await reopenOffice(page, "/unsettled", secret);
    const [file] = await Promise.all([
      page.waitForEvent("download"),
      page.getByText("Export unsettled").click(),
    ]);
    assert.match(readFileSync(await file.path(), "utf8"), /,fay,shortfall,buyer,50,/);
  });

  await t.test("money from the till pays what the card cannot, once, and only while it is owed", async () => {
    const order = await invoice("Vase", "hal");
    await api("POST", `${order}/movements`, { amountMinor: 2_000, method: "provider", reference: "pi_hal" });
    await api("POST", `${order}/movements`, { amountMinor: 8_000, method: "cash" });
    for (const refundMinor of [2_000, 3_000]) await api("POST", `${order}/refunds`, { refundMinor });
    const review = async (): Promise<void> => {
      await open(order, "Record money", { Method: "in cash" });
      await press("Review");
      await dialog.getByText("Afterwards: You owe the buyer €20.00. €20.00 goes back through").waitFor();
    };
    await review();
    await api("POST", `${order}/movements`, { amountMinor: -1_000, method: "cash" });
    await press("Record money");
    await dialog.getByRole("alert").waitFor();
    await review();
    await loseReply("**/movements");
    await press("Record money");
    await dialog.getByText("It is not known whether this was done").waitFor();
    await press("Record money");
    await told("Now pay €20.00 in cash.");
    assert.deepEqual(await movementsOf(order), ["provider 2000", "cash 8000", "cash -1000", "cash -2000"]);
    assert.equal((await api("GET", order)).paidElsewhereMinor, undefined);
  });

  await t.test("a sale by card and cash is entered once, even if replies are lost", async () => {
    await open("orders", "Create order", { Items: "Bowl" });
    await dialog.getByLabel("Items", { exact: true }).press("Enter");
    await fill({ "Tax on Bowl": "No tax", Paid: "parts" });
    await fill({ "Amount by card": "20", "Payment's id": "pi_till", "Amount in cash": "30" });
    await press("Review");
    await dialog.getByText(/provider€20\.00Received in cash€30\.00/).waitFor();
    for (const route of ["orders", "movements"]) await loseReply(`**/${route}`);
    const [before] = await api("GET", "orders?limit=1");
    await press("Create order");
    await dialog.getByText("It is not known whether this was done").waitFor();
    await press("Create order");
    await told(`Order #${before.number + 1} is placed. Nothing is owed.`);
    assert.deepEqual(await movementsOf(`orders/${before.number + 1}`), ["provider 2000", "cash 3000"]);
  });

  await t.test(
    "staff look at other figures, try a failed refund again, and record a lost dispute",
    async () => {
      const order = `orders/${(await api("POST", "orders", { name: "Bowl", quantity: 1, reference: "pi_ivy" })).number}`;
      const refunds: object[] = [];
      const copy = async () => {
        const { version } = await api("GET", `${order}/purchase`);
        const payments = [{ id: "pi_ivy", receivedMinor: 4_000, refunds }];
        return (await api("POST", `${order}/purchase/copy`, { version, payments })).claim;
      };
      await api("POST", `${order}/refunds`, { refundMinor: 3_000 });
      assert.equal(await copy(), undefined);
      for (const remedy of ["I have looked", "Try again"]) {
        await open(order, remedy);
        await page.getByText("The provider has received another amount").waitFor();
        await save(remedy, "You owe the buyer €20.00. €20.00 goes back through your provider.");
        const { amountMinor, key } = await copy();
        await reopenOffice(page, `/${order}`, secret);
        await box.getByText("€20.00 is under way. Do not pay it yourself.").waitFor();
        refunds.push({ id: `re_${refunds.length}`, amountMinor, key, state: "failed" });
        await copy();
      }
      await open(order, "Record money", { Method: "by a chargeback" });
      await assertAccessible(page, "a failed refund");
      await save("Record money", "Nothing is owed.");
      await box.waitFor({ state: "detached" });
    },
  );

  await t.test("after a payment with refunds is replaced, staff add what the buyer already has", async () => {
    const order = `orders/${(await api("POST", "orders", { name: "Bowl", quantity: 1, reference: "pi_typo" })).number}`;
    await api("POST", `${order}/refunds`, { refundMinor: 800 });
    await api("POST", `${order}/movements`, { amountMinor: -300, method: "provider" });
    await takeBack(order, "Received through", { ...replaces, "Payment's id": "pi_right" });
    await save("Take back", "You owe the buyer €5.00. This is unverified");
    await open(order, "Record money", { Method: "in cash", Amount: "5" });
    await refused();
    await fill({ "The buyer already has this money": "tick" });
    await save("Record money", "Nothing is owed.");
    await told("It is recorded. Afterwards: Nothing is owed.");
  });

  await t.test("a refund's correction keeps its method, unless staff choose another", async () => {
    const order = await invoice("Bowl", "joe");
    await api("POST", `${order}/movements`, { amountMinor: 5_000, method: "bank" });
    await api("POST", `${order}/refunds`, {
      refundMinor: 800,
      paidElsewhere: true,
      movement: { method: "cash" },
    });
    for (const fields of [{ "Right amount": "7" }, { "Paid back": "by bank transfer" }]) {
      await open(order, "Correct", fields);
      await save("Correct", "Nothing is owed.");
    }
    assert.deepEqual(await movementsOf(order), [
      "bank 5000",
      "cash -800",
      "cash 800",
      "cash -700",
      "cash 700",
      "bank -700",
    ]);
  });

  await t.test("an item's sale cannot end before it begins, even over two edits", async () => {
    const { id } = await api("PATCH", "items/Bowl", { availableFrom: "2999-01-02T00:00:00Z" });
    await open(`items/${id}`, "Edit");
    await dialog.locator("[name=availableUntil]").fill("2998-01-01T09:00");
    await press("Save");
    await dialog.getByText("The sale would end before it begins.").waitFor();
  });
  assert.deepEqual(wrong, []);
});
