/** Tests in a real browser that a day at the counter ends with a cash book that equals the till and the bank statement. */
import assert from "node:assert/strict";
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
      await (isList ? field.selectOption(text) : field.fill(text));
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
  const seeTotals = (text: RegExp) => page.locator(".figures", { hasText: text }).waitFor();
  await page.goto(`${market.url}/office`);
  await page.getByLabel("Your key").fill(secret);
  await page.keyboard.press("Enter");
  await page.getByRole("navigation").waitFor();

  await t.test("a deposit in cash stays in the cash book when the rest comes by card", async () => {
    const order = await invoice("Vase", "ada");
    await open(order, "Record money", { Amount: "60", Method: "in cash" });
    await assertAccessible(page, "a movement");
    await save("Record money", "The buyer owes €40.00.");
    await open(order, "Edit payment", { Paid: "provider", "Payment's id": "pi_1" });
    assert.equal(await dialog.getByLabel("Amount").inputValue(), "40.00");
    assert.equal(await dialog.getByRole("option", { name: "not yet" }).count(), 0);
    await dialog.getByText("“Record money” stays, €60.00 in all.").waitFor();
    await save("Save", "Nothing is owed.");
    await page.getByRole("row", { name: /^Money came in €60\.00, in cash/ }).waitFor();
    await page.getByRole("row", { name: /^Payment recorded €40\.00 in all/ }).waitFor();
    await open(order, "Edit payment", { "Payment's id": "pi_2" });
    await save("Save", "Nothing is owed.");
    await page.getByRole("row", { name: /^Payment edited/ }).waitFor();
    await open(order, "Refund", { "Refund amount": "0" });
    await press("Review");
    await dialog.getByText("The refund must be at least €0.01.").waitFor();
    await fill({ "Refund amount": "99999999999999999999" });
    await press("Review");
    await dialog.getByText("The refund is too large.").waitFor();
    await fill({ "Refund amount": "20", "Paid back": "in cash" });
    await save("Refund", "Nothing is owed.");
  });

  await t.test("a deposit is handed back, and its wrong method is corrected afterwards", async () => {
    const order = await invoice("Vase", "ben");
    await open(order, "Record money", { Amount: "30", Method: "by bank transfer" });
    await save("Record money", "The buyer owes €70.00.");
    await open(order, "Cancel the order");
    await save("Cancel the order", "You owe the buyer €30.00.");
    await open(order, "Record money", { Method: "in cash" });
    await save("Record money", "Nothing is owed.");
    await told(/Now pay €30\.00 for order #\d+ in cash\./);
    await open(order, "Record money", { Money: "comes in", Amount: "30", Method: "in cash" });
    await fill({ "This corrects a mistake": "method", "It was entered as paid": "by bank transfer" });
    await save("Record money", "Nothing is owed.");
    await page.getByRole("row", { name: /^Method corrected €30\.00, in cash instead of by bank/ }).waitFor();
  });

  await t.test("a payment or a refund is not taken back under a method that it does not have", async () => {
    const order = await invoice("Bowl", "cem");
    const inCash = { movement: { method: "cash" } };
    await api("POST", `${order}/payment`, { paid: "elsewhere", ...inCash });
    await api("POST", `${order}/refunds`, { refundMinor: 800, paidElsewhere: true, ...inCash });
    for (const [name, fields, submit] of [
      ["Correct", { "Right amount": "0" }, "Correct"],
      ["Edit payment", { Paid: "provider", "Payment's id": "pi_3" }, "Save"],
    ] as const) {
      await open(order, name, { ...fields, "It was entered as paid": "by bank transfer" });
      await press("Review");
      await dialog.getByText("The cash book does not have these").waitFor();
      await fill({ "It was entered as paid": "in cash" });
      await save(submit, "Nothing is owed.");
    }
    await open(await invoice("Bowl", "dan"), "Edit payment", { Paid: "provider", "Payment's id": "pi_3" });
    await press("Review");
    await dialog.getByText("already has this payment's id").waitFor();
    await fill({ "Payment's id": "pi_4" });
    await save("Save", "Nothing is owed.");
  });

  await t.test("one transfer pays two invoices", async () => {
    const [first, second] = [await invoice("Vase", "Olga Berg"), await invoice("Bowl", "Olga Berg")];
    const transfer = { Method: "by bank transfer", "Bank's reference": "TR 17" };
    await open(first, "Record money", { Amount: "150", ...transfer });
    await press("Review");
    await dialog.getByText(/Enter €100\.00 here, and the rest on .*: #\d+ \(€50\.00\)\./).waitFor();
    await fill({ Amount: "100" });
    await save("Record money", "Nothing is owed.");
    await open(second, "Record money", transfer);
    await save("Record money", "Nothing is owed.");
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

  await t.test(
    "money that pays a whole refund is recorded on it, once, and only while it is owed",
    async () => {
      const order = await invoice("Bowl", "hal");
      await api("POST", `${order}/payment`, { paid: "elsewhere", movement: { method: "cash" } });
      const swap = { return: [{ line: 0, quantity: 1 }], lines: [{ name: "Bowl", quantity: 1 }] };
      const second = `orders/${(await api("POST", `${order}/exchange`, swap)).number}`;
      await api("POST", `${second}/refunds`, { refundMinor: 800 });
      const review = async (): Promise<void> => {
        await open(second, "Record money", { Method: "by bank transfer", "Bank's reference": "TR 18" });
        await press("Review");
        await dialog.getByText("Afterwards: Nothing is owed.").waitFor();
      };
      await review();
      // A colleague's entry on the other order leaves the revision of the refund's order as it is.
      await api("POST", `${order}/movements`, { amountMinor: -100, method: "cash" });
      await press("Record money");
      await dialog.getByRole("alert").waitFor();
      await api("POST", `${order}/movements`, { amountMinor: 100, method: "cash", correction: true });
      await review();
      await page.route("**/refunds/correct", (route) => route.fetch().then(() => route.abort()), {
        times: 1,
      });
      await press("Record money");
      await dialog.getByText("It is not known whether this was done").waitFor();
      await press("Record money");
      await told(/Now pay €8\.00 for order .* by bank transfer\. Afterwards: Nothing is owed\./);
      assert.equal((await api("GET", second)).paidElsewhereMinor, 800);
      await reopenOffice(page, "/cash", secret);
      await page.getByRole("row", { name: /Refund.*TR 18 Bank.*-€8\.00/ }).waitFor();
    },
  );

  await t.test("an item's sale cannot end before it begins, even over two edits", async () => {
    const { id } = await api("PATCH", "items/Bowl", { availableFrom: "2999-01-02T00:00:00Z" });
    await open(`items/${id}`, "Edit");
    await dialog.locator("[name=availableUntil]").fill("2998-01-01T09:00");
    await press("Save");
    await dialog.getByText("The sale would end before it begins.").waitFor();
  });
  assert.deepEqual(wrong, []);
});
