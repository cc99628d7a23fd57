/**
 * Tests that the back office reads like the paper that it replaces: receipts add up, addresses are in postal order, and
 * lists print and fit a phone. The subtests share one market and one page, and depend on running in order.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { integerBetween, seededRandom } from "../../../src/lib/random.ts";
import { startMarket } from "../../../src/test-market/index.ts";
import {
  assertAccessible,
  collectPageErrors,
  launchChromium,
  skipWithoutChromium,
} from "../browser.test-support.ts";
import { isFullDepth, registerCleanup } from "../market.test-support.ts";

const hourMs = 3_600_000;
// Pick a time zone in which it is about noon, so that the day does not end during the test.
const offset = new Date().getUTCHours() - 12;
const timezoneId = `Etc/GMT${offset < 0 ? "" : "+"}${offset}`;
const dayOf = (at: string): string => new Date(Date.parse(at) - offset * hourMs).toISOString().slice(0, 10);
const book = "Wanderungen durch Brandenburg";
const vat = { kind: "tax", label: "VAT 7%", included: true };
const address = {
  address_1: "Mühlweg 1",
  city: "Köln",
  country: "DE",
  first_name: "Jo",
  gift: "yes",
  last_name: "Groß",
  postcode: "50667",
};
const minorOf = (text: string): number => Number(text.replace(/[^-\d]/g, ""));

test("the back office reads like the paper that it replaces", { skip: skipWithoutChromium }, async (t) => {
  const market = await startMarket({ market: { currency: "EUR" } });
  registerCleanup(t, () => market.stop());
  const browser = await launchChromium();
  registerCleanup(t, () => browser.close());
  const page = await browser.newPage({
    locale: "en-GB",
    timezoneId,
    viewport: { width: 1_366, height: 768 },
  });
  page.setDefaultTimeout(25_000);
  const wrong: string[] = [];
  collectPageErrors(page, market.url, wrong);
  const api = async (path: string, data?: object) => {
    const headers = { authorization: `Bearer ${market.adminKey}` };
    const reply = await page.request.fetch(`${market.url}/${path}`, {
      method: data ? "POST" : "GET",
      data,
      headers,
    });
    assert.equal(reply.status(), 200, await reply.text());
    return (await reply.json()).data;
  };
  const main = page.getByRole("main");
  const visibleText = (): Promise<string> => page.locator("main").innerText();
  const open = async (place: string, heading: string): Promise<void> => {
    await page.goto(`${market.url}/office#${place}`);
    await main.getByRole("heading", { name: heading, exact: true }).waitFor();
  };
  const click = (name: string, within = main) => within.getByRole("button", { name, exact: true }).click();
  const row = (name: string | RegExp) => main.getByRole("row", { name });
  /** Returns the rows of the page's receipt, and asserts that each total is the sum of the rows above it. */
  const readReceipt = async (): Promise<readonly string[]> => {
    await page.locator(".receipt").waitFor();
    const rows = await page
      .locator(".receipt tr")
      .evaluateAll((all) =>
        all.map((each) => [each.className, each.firstChild.textContent, each.lastChild.textContent]),
      );
    let running = 0;
    for (const [kind, , amount] of rows) {
      if (kind === "total") assert.equal(minorOf(amount), running, rows.join("\n"));
      else if (kind !== "detail") running += minorOf(amount);
    }
    return rows.map(([, text, amount]) => `${text} ${amount}`);
  };
  const receiptOf = (number: number) => open(`/orders/${number}`, `Order #${number}`).then(readReceipt);

  for (const name of ["north", "south"]) await api("locations", { name });
  const stocked = { quantity: 2_000, requiresShipping: true };
  await api("items", { ...stocked, name: book, priceMinor: 2_140, location: "north" });
  await api("items", { ...stocked, name: "Map", priceMinor: 1_070, location: "south" });
  const lines = [
    { name: book, quantity: 2 },
    { name: "Map", quantity: 2 },
  ];
  const first = await api("orders", {
    lines,
    customer: "johanna.gross@example.com",
    metadata: address,
    adjustments: [
      { ...vat, amountMinor: 252, line: 0 },
      { kind: "shipping", amountMinor: 490 },
      { ...vat, amountMinor: 126, line: 1 },
      { kind: "discount", amountMinor: -642, label: "TEN" },
    ],
  });
  const disputed = await api("orders", { name: "Map", quantity: 1, customer: "disputed" });
  await page.goto(`${market.url}/office`);
  await page.getByLabel("Your key").fill(market.adminKey);
  await click("Sign in");

  await t.test("a later refund leaves a day's net payments and net sales as they were", async () => {
    const day = dayOf(first.at);
    const readFigures = async (): Promise<readonly string[]> => [
      ...(await readReceipt()).slice(-3),
      ...(await page.locator(".sum :is(h2, .amount)").allTextContents()).slice(0, 4),
    ];
    await page.getByRole("navigation").waitFor();
    await page.goto(`${market.url}/office#/?from=${day}`);
    await page.getByRole("region", { name: "Net sales" }).getByText("€69.60", { exact: true }).waitFor();
    const expected = [
      "Net payments €73.38",
      "Taxes, less those refunded -€3.78",
      "Net sales €69.60",
      "Net payments",
      "€73.38",
      "Net sales",
      "€69.60",
    ];
    assert.deepEqual(await readFigures(), expected);
    await market.advanceTime(12 * hourMs);
    await api(`orders/${first.number}/return`, { lines: [{ line: 1, quantity: 1 }] });
    await api(`orders/${disputed.number}/refunds`, {
      refundMinor: 1_070,
      paidElsewhere: true,
      reference: "dp_1",
    });
    await page.reload();
    assert.deepEqual(await readFigures(), expected);
    await assertAccessible(page, "overview");
  });

  await t.test(
    "an order has a receipt with one row for each tax, and an address in postal order",
    async () => {
      assert.deepEqual(await receiptOf(first.number), [
        "Subtotal €64.20",
        "Discount (TEN) -€6.42",
        "Shipping €4.90",
        "Total €62.68",
        "VAT 7%, included €3.78",
        "Refunds -€9.63",
        "Total after refunds €53.05",
      ]);
      assert.match(await visibleText(), /Jo Groß\nMühlweg 1\n50667 Köln\nDE\n.*gift\s+yes/s);
      await assertAccessible(page, "an order");
      await open(`/ship?order=${first.number}`, "Pick list for 1 order");
      assert.match(await visibleText(), /Jo Groß\nMühlweg 1\n50667 Köln\nDE\n.*gift: yes/s);
    },
  );

  await t.test("a chargeback is shown as paid, and its order as refunded", async () => {
    await open(`/orders/${disputed.number}`, "History");
    await row(/Refund of €10\.70, already paid as dp_1/).waitFor();
    assert.doesNotMatch(await visibleText(), /to refund/);
    const { number } = await api("orders", { name: "Map", quantity: 1, customer: "late" });
    await api(`orders/${number}/refunds`, { refundMinor: 70 });
    await open("/orders", "Orders");
    await row(/disputed 1 × Map refunded unfulfilled €0\.00 of €10\.70/).waitFor();
    await row(/late 1 × Map partly refunded unfulfilled €10\.00 of €10\.70/).waitFor();
  });

  await t.test("the receipts of drawn orders, their exchanges and their day add up", async () => {
    const random = seededRandom(1);
    const upTo = (most: number): number => integerBetween(random, 1, most);
    const drawAdjustments = (): readonly object[] =>
      [
        { ...vat, amountMinor: upTo(60), line: 0 },
        { kind: "tax", label: "City", amountMinor: upTo(90) },
        { kind: "fee", amountMinor: upTo(200) },
        { kind: "discount", amountMinor: -upTo(300), line: 0 },
        { kind: "shipping", amountMinor: upTo(700) },
        { kind: "discount", amountMinor: -upTo(300) },
      ].filter(() => random() < 0.6);
    let day = "";
    for (let i = 0; i < (isFullDepth ? 60 : 6); i++) {
      const { number, at } = await api("orders", { lines, adjustments: drawAdjustments() });
      day = dayOf(at);
      await api(`orders/${number}/refunds`, { refundMinor: upTo(500) });
      if (random() < 0.5) await api(`orders/${number}/refunds/correct`, { refundId: 1, refundMinor: 0 });
      const next = await api(`orders/${number}/exchange`, {
        return: [{ line: i % 2, quantity: 1 }],
        lines: [{ name: "Map", quantity: upTo(2) }],
        adjustments: drawAdjustments(),
      });
      if (random() < 0.5) await api(`orders/${number}/cancel`, {});
      const { grandTotalMinor, refundedMinor } = await api(`orders/${number}`);
      assert.equal(minorOf((await receiptOf(number)).at(-1) ?? ""), grandTotalMinor - refundedMinor);
      const parts = (await receiptOf(next.number)).slice(-2).map((text) => minorOf(text.replace(/#\d+/, "")));
      assert.deepEqual(parts, [next.exchange.creditMinor, next.exchange.differenceMinor]);
    }
    await open(`/?from=${day}`, "Overview");
    assert.match((await readReceipt()).join(), /Credit in exchanges -€.*Net sales/);
  });

  await t.test(
    "at 390 pixels, the list keeps its shipping status, and fulfillments break no words",
    async () => {
      const tracking = "00340434161094042557";
      await api(`orders/${first.number}/fulfillments`, {
        lines: [{ line: 0, quantity: 1 }],
        location: "north",
        tracking,
      });
      await page.setViewportSize({ width: 390, height: 844 });
      await open("/orders?customer=johanna.gross@example.com", "Orders");
      await row(/partly returned partially fulfilled/).waitFor();
      assert.ok(((await main.locator("details").boundingBox())?.height ?? 844) < 60);
      const clipped = () =>
        page
          .locator("html, .scroll")
          .evaluateAll((all) =>
            all.filter((each) => each.scrollWidth > each.clientWidth).map((each) => each.ariaLabel),
          );
      assert.deepEqual(await clipped(), []);
      await main.getByText("Filters · johanna").press("Enter");
      await main.getByLabel("Reference").waitFor();
      await open(`/orders/${first.number}`, "Fulfillments");
      const cells = main.getByRole("group", { name: "Fulfillments" }).locator("tbody .wraps");
      const brokenWords = await cells.evaluateAll((all) =>
        all.flatMap(({ firstChild: text, ownerDocument }) =>
          [...text.data.matchAll(/\S+/g)].flatMap(({ 0: word, index }) => {
            const range = ownerDocument.createRange();
            range.setStart(text, index);
            range.setEnd(text, index + word.length);
            return range.getClientRects().length > 1 ? [word] : [];
          }),
        ),
      );
      assert.deepEqual([await cells.count(), brokenWords, await clipped()], [3, [], []]);
      await assertAccessible(page, "an order on a phone");
      await page.setViewportSize({ width: 1_366, height: 768 });
    },
  );

  await t.test("a packer chooses a location once, and ships only its share", async () => {
    const { number } = await api("orders", { lines });
    await open("/ship", "To ship");
    await main.getByRole("combobox", { name: "Location" }).selectOption("north");
    await main.getByRole("heading", { name: "To ship from north" }).waitFor();
    await page.reload();
    await row(new RegExp(`^${book} north`)).waitFor();
    await click("Select all");
    await click("Mark as fulfilled");
    const dialog = page.getByRole("dialog");
    await dialog.waitFor();
    assert.equal(await dialog.getByRole("combobox").count(), 0);
    await click("Mark as fulfilled", dialog);
    await main.getByText("There is nothing to ship").waitFor();
    await assertAccessible(page, "to ship");
    const { fulfillments } = await api(`orders/${number}`);
    assert.partialDeepStrictEqual(fulfillments, [{ location: "north", lines: [{ line: 0, quantity: 2 }] }]);
    assert.equal((await api(`to-ship/${number}`)).lines[1].unfulfilled, 2);
  });

  await t.test(
    "the pick list of 300 orders prints on one page, and the orders print separately",
    async () => {
      await api("orders/batch", { orders: Array(300).fill({ name: book, quantity: 1, metadata: address }) });
      await page.reload();
      await main.getByText("Pick list for 300 orders").waitFor();
      // The test makes the PDF in place of the print dialog, which would keep the page busy.
      await page.evaluate("void (print = () => { window.isPrinted = true; })");
      const print = async (button: string): Promise<readonly [number, string]> => {
        await main.getByText(button, { exact: true }).click();
        assert.ok(await page.evaluate("window.isPrinted && delete window.isPrinted"));
        await page.emulateMedia({ media: "print" });
        const [pdf, text] = [await page.pdf({ format: "A4" }), await visibleText()];
        await page.emulateMedia({ media: "screen" });
        return [pdf.toString("latin1").match(/\/Type \/Page\b/g)?.length ?? 0, text];
      };
      const [pages, picks] = await print("Print pick list");
      assert.equal(pages, 1);
      assert.match(picks, /^To ship from north\s+Pick list for 300 orders\s.*north\s+300\s*$/s);
      const [, orders] = await print("Print orders");
      assert.deepEqual([orders.match(/Mühlweg/g)?.length, orders.includes("Pick list")], [300, false]);
    },
  );

  assert.deepEqual(wrong, []);
});
