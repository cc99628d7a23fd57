/** Follows the worked examples of the staff's guides in a browser, each in a new copy of the guides' shop. */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { Browser } from "playwright-core";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { collectPageErrors, launchChromium, skipWithoutChromium as skip } from "../browser.test-support.ts";
import { codeBlock } from "../guide-reader.test-support.ts";
import { registerCleanup } from "../market.test-support.ts";
import { advanceClock, openShop } from "../run-guide.test-support.ts";
import { Terminal } from "../terminal.test-support.ts";
import { OfficeReader } from "./office-reader.test-support.ts";

interface Shop {
  /** Sends a request with the admin key: a POST if it has a body. */
  api(path: string, body?: object): Promise<Readonly<Record<string, unknown>>>;
  /** Signs in with a new key that has these scopes. */
  signIn(...scopes: readonly string[]): Promise<void>;
  /** Moves the market's clock forward. */
  sleep(seconds: number): Promise<void>;
}

let browser: Browser | undefined;
after(() => browser?.close());

/** Defines the test of docs/`guide`.md. `items` is a CSV text that replaces the shop's usual items. */
function testGuide(
  guide: string,
  follow: (staff: OfficeReader, shop: Shop) => Promise<void>,
  items?: string,
): void {
  test(`the office behaves as the example of docs/${guide}.md says`, { skip }, async (t) => {
    browser ??= await launchChromium();
    const terminal = new Terminal("empty");
    registerCleanup(t, () => terminal.close());
    const shop = await openShop(terminal, { items });
    const page = await browser.newPage({ locale: "en-GB", timezoneId: "UTC", reducedMotion: "reduce" });
    registerCleanup(t, () => page.close());
    const errors: string[] = [];
    collectPageErrors(page, shop.url, errors, { expectsRefusals: true });
    const api: Shop["api"] = async (path, body) =>
      dataOf(await call(shop.url + path, { token: shop.token, body }));
    const signIn: Shop["signIn"] = async (...scopes) => {
      await page.goto(`${shop.url}/office`);
      await page.getByLabel("Your key").fill(`${(await api("/keys", { name: "staff", scopes })).secret}`);
      await page.getByRole("button", { name: "Sign in", exact: true }).click();
    };
    const sleep: Shop["sleep"] = async (seconds) => {
      await advanceClock(shop, `${seconds}`);
      // A jump of 30 days ends the front-end's session. The next change is refused with 503, and opens a new session.
      await call(`${shop.url}/keys`, { token: shop.token, body: { name: "unused", scopes: ["read"] } });
    };
    const staff = new OfficeReader(page, guide);
    try {
      await follow(staff, { api, signIn, sleep });
    } catch (error) {
      t.diagnostic(await page.locator("body").ariaSnapshot());
      throw error;
    }
    staff.finishSection();
    assert.deepEqual(errors, []);
  });
}

const twoMugs = { name: "Mug", quantity: 2, customer: "ada" };
const paidWithPostage = { reference: "payment-1", adjustments: [{ kind: "shipping", amountMinor: 490 }] };

testGuide("start/concepts", async (staff, { api, signIn }) => {
  staff.turnTo("From checkout to parcel");
  // These words in bold are definitions.
  for (const word of ["hold", "confirms", "order", "committed", "fulfillment"]) staff.label(word);
  await signIn("read");
  const stock = () => staff.stock("Mug", ["Available", "Held", "Committed"]);
  const rows = [await stock()];
  const { id } = await api("/holds", twoMugs);
  rows.push(await stock());
  for (const path of [`/holds/${id}/confirm`, "/to-ship/0/fulfillments"]) {
    await api(path, {});
    rows.push(await stock());
  }
  assert.deepEqual(rows, staff.figures());
});

testGuide("start/open-a-shop", async (staff, { api, signIn }) => {
  staff.turnTo("See it");
  // The browser stays on the order's day, even if midnight passes.
  await staff.page.clock.setFixedTime(`${(await api("/orders", twoMugs)).at}`);
  await signIn("admin");
  await staff.see("Net payments €25.00");
});

testGuide("office/back-office", async (staff, { signIn }) => {
  const { page } = staff;
  staff.turnTo("Sign in");
  staff.label("Sign in");
  await signIn("admin");
  await staff.see("Net payments");
  staff.turnTo("Find your way");
  const screens = await page.getByRole("navigation").getByRole("link").allTextContents();
  assert.deepEqual(
    screens.map((name) => `**${name}**`),
    staff.table().map(([name]) => name),
  );

  staff.turnTo("Staff");
  await staff.open("Keys");
  await staff.press("Add a key");
  await page.getByLabel("Name", { exact: true }).fill(staff.quote("marta"));
  for (const scope of ["read", "checkout"]) await page.getByLabel(`${staff.quote(scope)}:`).check();
  await staff.save("Add it");
  const token = `${await page.getByText(/^bzk_/).textContent()}`;
  const orderAsMarta = () => call(new URL("/orders", page.url()).href, { token, body: twoMugs });
  assert.equal((await orderAsMarta()).status, 200);
  await page.getByRole("row", { name: "marta" }).getByText("Revoke").click();
  await staff.save("Revoke");
  assert.equal((await orderAsMarta()).status, 401);
});

testGuide("office/telephone-orders", async (staff, { signIn }) => {
  const { page } = staff;
  const [before, ordered, paid] = staff.figures();
  for (const text of ["12.50", "4.90"]) staff.quote(text);
  await signIn(staff.quote("read"), staff.quote("checkout"));
  assert.deepEqual([...(await staff.stock("Mug")), "0.00"], before);

  staff.turnTo("Enter the order");
  await staff.open("Orders");
  await staff.press("Create order");
  await staff.enter("Items", "Mug");
  await page.keyboard.press("Enter");
  await page.getByLabel("Units of Mug").fill(staff.quote("2"));
  await staff.enter("Shipping amount", "4.90");
  for (const taxed of ["Mug", "the shipping"]) {
    const menu = page.getByLabel(`Tax on ${taxed}`, { exact: true });
    await menu.getByText(staff.label("Type a tax …")).waitFor({ state: "attached" });
    await menu.selectOption(staff.label("No tax"));
  }
  await staff.enter("Customer", "ben");
  await staff.field("Address").fill("2 Mill Lane, York");
  await staff.choose("Paid", "not yet");
  await staff.press("Review");
  await staff.see("Total €29.90");
  await staff.save("Create order");
  await staff.see("The buyer owes €29.90");
  assert.deepEqual([...(await staff.stock("Mug")), "29.90"], ordered);
  await staff.open("To ship");
  await staff.see(`Mug ${staff.label("Unpaid")}`);

  staff.turnTo("Record the payment");
  await staff.open("Unsettled");
  for (const text of ["#0 ben", "The buyer owes €29.90"]) await staff.see(text);
  await staff.click("#0");
  await staff.press("Record money");
  await staff.choose("Method", "by bank transfer");
  assert.equal(await staff.field("Amount").inputValue(), "29.90");
  await staff.press("Review");
  await staff.save("Record money");
  await staff.see(staff.quote("Nothing is owed"));
  await staff.open("Unsettled");
  await staff.see("no problem is known");
  assert.deepEqual([...(await staff.stock("Mug")), "0.00"], paid);
});

testGuide("office/refunds-and-exchanges", async (staff, { api, signIn }) => {
  await api("/orders", { ...twoMugs, ...paidWithPostage });
  await signIn(staff.quote("read"), staff.quote("checkout"));
  await staff.click("Orders");
  await staff.click("#0");
  for (const [, button = ""] of staff.table()) await staff.see(button.split("**")[1] ?? "");

  staff.turnTo("Refund without a return");
  for (const text of ["€12.50", "€4.90", "Total €29.90"]) await staff.see(text);
  const rows = [["", "0.00", ...(await staff.stock("Mug"))]];
  await staff.press("Refund");
  await staff.enter("Refund amount", "4.90");
  await staff.choose("Applies to", "the shipping");
  await staff.press("Review");
  await staff.see("Refund €4.90");
  await staff.save("Refund");
  for (const text of ["You owe the buyer €4.90", "€12.50"]) await staff.see(text);
  rows.push(["4.90", "4.90", ...(await staff.stock("Mug"))]);

  staff.turnTo("Take goods back");
  await staff.press("Return units");
  await staff.enter("Mug", "1");
  await staff.field("Restock").getByText(staff.label("no: write them off")).waitFor({ state: "attached" });
  assert.equal(await staff.field("Refund amount").inputValue(), "");
  await staff.press("Review");
  await staff.see("Refund €12.50");
  await staff.save("Return them");
  assert.deepEqual([...rows, ["12.50", "17.40", ...(await staff.stock("Mug"))]], staff.figures());

  staff.turnTo("Pay the buyer");
  await staff.open("Unsettled");
  for (const text of ["#0 ada", "You owe the buyer €17.40"]) await staff.see(text);
  await staff.click("#0");
  await staff.press("Mark as refunded");
  await staff.enter("Amount that you refunded", "17.40");
  await staff.press("Review");
  await staff.save("Mark as refunded");
  await staff.open("Unsettled");
  await staff.see("No refund is due");
});

testGuide("office/refunds-and-exchanges", async (staff, { api, signIn }) => {
  const metadata = { address: "1 High Street" };
  await api("/orders", { name: "Shirt", quantity: 1, customer: "ada", metadata, ...paidWithPostage });
  await signIn(staff.quote("read"), staff.quote("checkout"));

  staff.turnTo("Exchange goods");
  staff.quote("4.90");
  await staff.page.getByLabel("Search everything").fill("ada");
  await staff.page.keyboard.press("Enter");
  await staff.click("#0");
  await staff.press("Exchange");
  await staff.enter("Shirt", "1");
  assert.equal(await staff.field("Credit amount").inputValue(), "");
  await staff.enter("New items", "Linen shirt");
  await staff.page.keyboard.press("Enter");
  await staff.page.getByLabel("Tax on Linen shirt").waitFor();
  // This tries every way to pay, and ends with the first, which is cash.
  for (const [, choice = ""] of staff.table().reverse())
    await staff.choose("Difference paid", choice.split("**")[1] ?? "");
  await staff.press("Review");
  for (const text of ["€25.00", "-€20.00", `${staff.label("Difference")} €5.00`]) await staff.see(text);
  await staff.save("Exchange");
  for (const text of ["Order #1", metadata.address]) await staff.see(text);
  await staff.open("To ship");
  await staff.click("#1");
  await staff.see(staff.label("Mark as fulfilled"));

  staff.turnTo("Record money");
  await api("/orders", { name: "Linen shirt", quantity: 1, customer: "ben", paid: "unpaid" });
  await staff.click("Orders");
  await staff.click("#2");
  await staff.see("The buyer owes €25.00");
  await staff.press("Record money");
  await staff.choose("Method", "through the payment provider");
  await staff.enter("Payment's id", "pi_1");
  await staff.enter("Amount", "10.00");
  await staff.press("Review");
  await staff.save("Record money");
  await staff.page.getByRole("region", { name: "Unsettled money" }).getByText("owes €15.00").waitFor();
  await staff.press("Record money");
  assert.equal(await staff.field("Amount").inputValue(), staff.quote("15.00"));
  await staff.choose("Method", "in cash");
  await staff.press("Review");
  await staff.save("Record money");
  await staff.see(staff.quote("Nothing is owed"));
  await staff.click("Cash book");
  await staff.see("#2 ben Payment Cash €15.00");
});

testGuide("office/shipping", async (staff, { api, signIn }) => {
  const [before, ordered, shipped] = staff.figures();
  await signIn("read", staff.quote("fulfill"), "stock");
  const stock = () => staff.stock("Mug", ["Available", "Committed", "On hand"]);
  assert.deepEqual(await stock(), before);
  await api("/orders", twoMugs);
  assert.deepEqual(await stock(), ordered);

  staff.turnTo("Ship an order");
  await staff.open("To ship");
  // The print dialog would keep the page busy. office-paper.test.ts checks what is printed.
  await staff.page.evaluate("void (print = () => {})");
  await staff.press("Print pick list", "Print orders");
  await staff.click("#0");
  await staff.press("Mark as fulfilled");
  await staff.enter("Tracking", "DHL 0034");
  await staff.save("Mark as fulfilled");
  await staff.see("DHL 0034");
  assert.deepEqual(await stock(), shipped);

  await api("/orders", twoMugs);
  staff.turnTo("Count the shelf");
  await staff.open("Items");
  await staff.click("Mug");
  await staff.press("Count");
  await staff.enter("Units counted", "19");
  await staff.save("Save");
  assert.deepEqual(await stock(), [staff.quote("17"), staff.quote("2"), "19"]);

  staff.turnTo("Pack with tables");
  await staff.open("To ship");
  const [headings = [], row = []] = parseRows(await staff.download("Export for labels"));
  row[headings.indexOf(staff.quote("tracking"))] = "DHL 0035";
  await staff.upload(staff.field("Import tracking from a table of order numbers"), `${headings}\n${row}`);
  await staff.press("Import tracking");
  await staff.see("There is nothing to ship");
});

/** Parses an export in which no cell has a comma. */
function parseRows(csv: string): string[][] {
  return csv
    .trim()
    .split(/\r?\n/)
    .map((line) => line.split(","));
}

testGuide("office/reports", async (staff, { api, signIn, sleep }) => {
  const { page } = staff;
  const placed = new Date(`${(await api("/orders", { ...twoMugs, ...paidWithPostage })).at}`);
  // The current month stands for the guide's March.
  const april = new Date(Date.UTC(placed.getUTCFullYear(), placed.getUTCMonth() + 1, 1, 12));
  await sleep(Math.round((april.getTime() - placed.getTime()) / 1_000));
  await page.clock.setFixedTime(april);
  await signIn(staff.quote("read"));

  staff.turnTo("Sales");
  await staff.open("Overview");
  const seeFigures = async ([
    inMarch,
    inApril = "",
    units,
    revenue,
  ]: readonly string[] = []): Promise<void> => {
    await staff.open("Last month");
    for (const label of ["Net payments", "Net sales"]) await staff.see(`${staff.label(label)} €${inMarch}`);
    for (const text of [`Mug ${units} €${revenue}`, `which is €${revenue}`, "Shipping €4.90"])
      await staff.see(text);
    for (const label of ["From", "To"]) await staff.field(label).fill(april.toISOString().slice(0, 10));
    await staff.press("Show");
    await staff.see(`Net payments ${inApril.replace(/\d/, "€$&")}`);
  };
  const [ordered, returned] = staff.figures();
  await seeFigures(ordered);
  await api("/orders/0/return", { lines: [{ line: 0, quantity: 1 }] });
  await seeFigures(returned);

  staff.turnTo("Export orders");
  const [headings = [], ...rows] = parseRows(await staff.download("Export payments and refunds"));
  assert.deepEqual(
    rows.map((row) => Number(row[headings.indexOf(staff.quote("amount"))])),
    [Number(returned?.[1])],
  );
});

testGuide(
  "office/reports",
  async (staff, { api, signIn, sleep }) => {
    const { page } = staff;
    const pay = (method: string, amountMinor: number) => api("/orders/0/movements", { method, amountMinor });
    const placed = new Date(
      `${(await api("/orders", { name: "Vase", quantity: 1, customer: "ben", paid: "unpaid" })).at}`,
    );
    await pay("cash", 3_000);
    // The current month stands for the guide's December.
    const january = new Date(Date.UTC(placed.getUTCFullYear(), placed.getUTCMonth() + 1, 2, 12));
    await sleep(Math.round((january.getTime() - placed.getTime()) / 1_000));
    await page.clock.setFixedTime(january);
    await pay("bank", 7_000);
    await api("/orders", { name: "Vase", quantity: 1, customer: "eve" });
    await api("/orders/1/payment", { paid: "unpaid" });
    await api("/orders/1/purchase/settle", { version: (await api("/orders/1/purchase")).version });
    await signIn("read");

    staff.turnTo("The cash book");
    const [[inDecember, cashInDecember] = [], [, cashInJanuary] = []] = staff.figures();
    await staff.open("Cash book");
    await staff.see(`#0 ben Installment Bank €${cashInJanuary}`);
    for (const total of ["Bank", "Net"]) await staff.see(`${staff.label(total)} €${cashInJanuary}`);
    await staff.see(staff.label("Settled by hand, and not in the totals"));
    await staff.see("#1 eve The buyer owed €100.00");
    await staff.open("Last month");
    await staff.see(`#0 ben Payment ${staff.label("Cash")} €${cashInDecember}`);
    const amounts = async (button: string): Promise<readonly number[]> => {
      const [headings = [], ...rows] = parseRows(await staff.download(button));
      return rows.map((row) => Number(row[headings.indexOf(staff.quote("amount"))]));
    };
    assert.deepEqual(await amounts("Export the cash book"), [Number(cashInDecember)]);
    for (const screen of ["Unsettled", "Overview", "Last month"]) await staff.open(screen);
    await staff.see(`Net payments €${inDecember}`);
    assert.deepEqual(await amounts("Export payments and refunds"), [Number(inDecember)]);
    await staff.download("Export taxes");
  },
  "name,price,quantity\nVase,100.00,5\n",
);

/** Opens the screen for imports, and chooses what to do and the file. */
async function beginImport(staff: OfficeReader, job: string, csv: string): Promise<void> {
  staff.turnTo("# ");
  await staff.open("Import");
  await staff.page.getByRole("radio", { name: staff.label(job), exact: true }).check();
  await staff.upload(staff.page.getByLabel("File", { exact: true }), csv);
}

testGuide(
  "office/import-files",
  async (staff, { api, signIn }) => {
    await signIn("read", "stock");
    await beginImport(staff, "Edit items", codeBlock("office/import-files", "name,sku"));
    await staff.press("Import");
    await staff.see("2 items added, 0 changed");
    await beginImport(staff, "Edit items", codeBlock("office/import-files", "12.90"));
    await staff.press("Import");
    await staff.see("0 items added, 1 changed");
    await staff.page.getByRole("row", { name: /Mug.*€12\.90/ }).waitFor();

    await beginImport(staff, "Receive a delivery", codeBlock("office/import-files", "Ship Qty"));
    staff.turnTo("Receive a delivery");
    await staff.enter("Name of the delivery", "Acme 142");
    await staff.choose("Ship Qty", "Units delivered");
    await staff.press("Import");
    await staff.see("added 6 units");
    assert.deepEqual(await staff.stock("Mug"), [staff.quote("26")]);

    await api("/orders", twoMugs);
    const stock = () => staff.stock("Mug", ["On hand", "Committed", "Available"]);
    const before = await stock();
    await beginImport(staff, "Count the stock", codeBlock("office/import-files", "Bin"));
    await staff.press("Import");
    await staff.see("1 changed");
    staff.turnTo("Count the stock");
    assert.deepEqual([before, await stock()], staff.figures());
  },
  "",
);
