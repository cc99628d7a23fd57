/** Tests the example shop in examples/drop in a real browser, following docs/build/run-a-sale.md. */

import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { BrowserContext, Page } from "playwright-core";
import { usage } from "../../../examples/drop/demo/options.ts";
import { bazaar } from "../../../lab/harness/processes.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { BazaarClient } from "../../../src/client/client.ts";
import { present } from "../../../src/lib/assert.ts";
import { choosePort } from "../../../src/lib/net/choose-port.test-support.ts";
import { readSection } from "../../../src/ui/manual/read-section.test-support.ts";
import {
  assertAccessible,
  collectPageErrors,
  launchChromium,
  skipWithoutChromium,
} from "../browser.test-support.ts";
import { startDropProgram } from "../drop.test-support.ts";
import { isFullDepth, registerCleanup, temporaryDirectory } from "../market.test-support.ts";

const waitTimeoutMs = 60_000;
const readRepositoryFile = (path: string): string =>
  readFileSync(new URL(`../../../${path}`, import.meta.url), "utf8");
const saleGuideText = readSection("docs/build/run-a-sale.md");
const captureAll = (text: string, pattern: RegExp): string[] =>
  Array.from(text.matchAll(pattern), ([, found = ""]) => found);

/**
 * The button labels and headings that the test has encountered. Every label that docs/build/run-a-sale.md mentions must be
 * among them.
 */
const seenLabels = new Set<string>();

async function pressButton(page: Page, name: string): Promise<void> {
  await page.getByRole("button", { name, exact: true }).click();
  seenLabels.add(name);
}

async function waitForHeading(page: Page, name: string): Promise<void> {
  await page.getByRole("heading", { name, exact: true }).waitFor();
  seenLabels.add(name);
}

const waitForCheckoutExpiry = (page: Page): Promise<unknown> =>
  eventually(
    "the end of the payment page",
    async () => {
      await page.reload();
      return await page.getByText("This checkout is over").isVisible();
    },
    waitTimeoutMs,
  );

const chooseShoeSize = (page: Page, size: number): Promise<void> =>
  page.getByRole("radio", { name: new RegExp(`^${size} `) }).check();

test("docs/build/run-a-sale.md lists the example shop's real flags and environment variables, and quotes its real code", () => {
  assert.deepEqual(
    captureAll(saleGuideText, /^\| `(--[\w-]+)/gm).sort(),
    captureAll(usage, /^ {2}(--[\w-]+)/gm).sort(),
  );
  assert.deepEqual(
    captureAll(saleGuideText.slice(saleGuideText.indexOf("| variable |")), /`([A-Z_]+)`/g),
    captureAll(readRepositoryFile("examples/drop/shop/settings.ts"), /requireEnvVariable\("(\w+)"\)/g),
  );
  const [code] = captureAll(saleGuideText, /^```ts\n(.*?)^```/gms);
  assert.ok(
    readRepositoryFile("examples/drop/shop/payments.ts")
      .replace(/^ +/gm, "")
      .includes(present(code, "the code")),
  );
  const wholePage = readRepositoryFile("docs/build/run-a-sale.md");
  for (const file of captureAll(wholePage, /`((?:shop|page|demo)\/[\w.]+)`/g))
    readRepositoryFile(`examples/drop/${file}`);
});

test("the example shop's start script refuses an existing data directory or an invalid flag with exit code 2", async (t) => {
  const directory = temporaryDirectory(t);
  for (const [words, message] of [
    [[], /exists, but the demo creates a new market each time/],
    [["--crowd", "many"], /--crowd must be an integer/],
  ] as const) {
    const program = startDropProgram("demo/start.ts", ["--data", directory, ...words]);
    await assert.rejects(program.says(/^shop/m), message);
    assert.deepEqual([program.child.exitCode, existsSync(directory)], [2, true]);
  }
});

/** Starts `npm run drop` and a browser. */
async function startDrop(t: TestContext, opensIn: number) {
  const data = join(temporaryDirectory(t), "data");
  const port = await choosePort();
  const drop = startDropProgram("demo/start.ts", [
    "--data",
    data,
    "--port",
    `${port}`,
    "--opens-in",
    `${opensIn}`,
  ]);
  registerCleanup(t, () => drop.stop("SIGTERM"));
  const browser = await launchChromium();
  registerCleanup(t, () => browser.close());
  const [, marketUrl = "", standInUrl = "", url = ""] = await drop.says(
    /^market +(\S+).*\npayments +(\S+)\nshop +(\S+) /m,
  );
  const [, officeUrl = "", token = ""] = await drop.says(/^office +(\S+)\nkey +(bzk_\S+) /m);
  const operator = new BazaarClient({ url: marketUrl, token });
  registerCleanup(t, () => operator.close());

  const wrong: string[] = [];
  const openTab = async (context: BrowserContext, address = url): Promise<Page> => {
    const page = await context.newPage();
    page.setDefaultTimeout(waitTimeoutMs);
    collectPageErrors(page, url, wrong, { expectsRefusals: true, otherOrigins: [marketUrl, standInUrl] });
    await page.goto(address);
    return page;
  };
  const newBuyer = async (colorScheme: "light" | "dark"): Promise<Page> =>
    await openTab(
      await browser.newContext({
        colorScheme,
        viewport: { width: 390, height: 780 },
        reducedMotion: "reduce",
      }),
    );
  return { drop, data, browser, officeUrl, standInUrl, token, operator, wrong, openTab, newBuyer };
}

test("two buyers compete for the last unit, and every payment ends as one order or one refund", {
  skip: skipWithoutChromium,
}, async (t) => {
  const { drop, data, browser, officeUrl, token, standInUrl, operator, wrong, openTab, newBuyer } =
    await startDrop(t, 3_000);
  const [ada, ben, cleo] = [await newBuyer("light"), await newBuyer("dark"), await newBuyer("light")];

  await waitForHeading(ada, "Opens in");
  await ada.getByText(/^[45]\d:\d\d$/).waitFor();
  await assertAccessible(ada, "the countdown");
  await pressButton(ada, "Join the queue");
  await waitForHeading(ada, "You are in the draw");

  // The countdown must be long enough for a busy machine, so waiting for its end would slow the test. Instead, replace
  // the sale with a paused one, which the test can resume at will.
  await operator.endSale("drop");
  assert.equal((await operator.addSale({ name: "drop", products: ["Tern 01"] })).kind, "changed");
  await operator.pauseSale("drop");
  for (const page of [ada, ben, cleo]) {
    await page.reload();
    await pressButton(page, "Join the queue");
    await waitForHeading(page, "In the queue");
  }
  await ben.reload();
  await ben.getByText(/^#\d$/).waitFor();
  await assertAccessible(ben, "the queue");
  await operator.resumeSale("drop");
  for (const page of [ada, ben, cleo]) await waitForHeading(page, "It is your turn");

  // Delay both hold requests until both buyers have clicked, so that they really compete for the last pair.
  const bothPressed = Promise.withResolvers<void>();
  for (const page of [ada, ben]) {
    await chooseShoeSize(page, 44);
    await page.route("**/holds", (route) => bothPressed.promise.then(() => route.continue()), { times: 1 });
  }
  await Promise.all([ada, ben].map((page) => pressButton(page, "Put in the basket")));
  bothPressed.resolve();
  const [winner, loser] = await eventually<[Page, Page]>(
    "a basket",
    async () => {
      if (await ada.getByText("In your basket", { exact: true }).isVisible()) return [ada, ben];
      return (await ben.getByText("In your basket", { exact: true }).isVisible()) && [ben, ada];
    },
    waitTimeoutMs,
  );
  await loser.getByText("Somebody was faster").waitFor();
  await waitForHeading(loser, "This size is taken");
  await winner.getByText(/^[345]:\d\d$/).waitFor();
  await cleo.getByText("39 left · 1 in baskets").waitFor();
  await assertAccessible(winner, "the basket");
  await assertAccessible(loser, "a refusal");
  await pressButton(loser, "Join the waiting list");
  await waitForHeading(loser, "On the waiting list");

  const secondTab = await openTab(winner.context());
  for (const page of [winner, secondTab]) {
    await pressButton(page, "Pay now");
    await waitForHeading(page, "€153.90");
  }
  await assertAccessible(winner, "the stand-in");
  await winner.getByLabel("Promotion code").fill("TEN");
  await pressButton(winner, "Apply");
  await waitForHeading(winner, "€139");
  await pressButton(winner, "Pay by card");
  await waitForHeading(winner, "They are yours");
  await waitForCheckoutExpiry(secondTab);

  // The operator releases Cleo's hold while she is on the payment page, and removes all remaining stock. Her payment
  // page must then expire.
  await chooseShoeSize(cleo, 43);
  await pressButton(cleo, "Put in the basket");
  await pressButton(cleo, "Pay now");
  await waitForHeading(cleo, "€153.90");
  await operator.releaseHolds({ name: "Tern 01 / 43" });
  for (const { name, quantity } of await operator.allItems())
    if (quantity > 0) await operator.changeItem(name, { delta: -quantity });
  await waitForCheckoutExpiry(cleo);
  await cleo.getByRole("link", { name: "Back to the shop" }).click();
  await waitForHeading(cleo, "Sold out");

  assert.equal((await bazaar("kill", "leader", "--real-shop", "--data", data)).code, 0);
  winner.once("dialog", (question) => void question.dismiss());
  await pressButton(winner, "Cancel the order");
  assert.equal((await operator.orders({ status: "filled" })).orders.length, 1);
  winner.once("dialog", (question) => void question.accept());
  await pressButton(winner, "Cancel the order");
  await waitForHeading(loser, "A pair came back");
  await drop.says(/^mail to guest-\w+: Tern 01 \/ 44 is reserved for you/m);
  await drop.says(/^refunded pi_\w+: re_/m);
  await pressButton(loser, "Pay now");
  await pressButton(loser, "Pay by bank debit");
  await waitForHeading(loser, "Waiting for your bank");
  const list = await openTab(cleo.context(), standInUrl);
  await pressButton(list, "The money arrives");
  await waitForHeading(loser, "They are yours");

  const repeat = "Repeat the callbacks";
  for (let i = 0; i < 2; i++) await list.getByRole("button", { name: repeat }).nth(i).click();
  seenLabels.add(repeat);
  const rows = await eventually(
    "all callbacks",
    async () => {
      await list.goto(standInUrl);
      const texts = await list.getByRole("listitem").allInnerTexts();
      return texts.every((text) => /\b(\d+) of \1 callbacks/.test(text)) && texts.reverse();
    },
    waitTimeoutMs,
  );
  const { orders } = await operator.orders();
  const ledger = rows.map((row) => {
    const [, state, payment] = /(\w+): .*\s(pi_\w+)/.exec(row) ?? [];
    return [state, ...orders.filter(({ reference }) => reference === payment).map(({ status }) => status)];
  });
  assert.deepEqual(ledger, [
    ["refunded", "cancelled"],
    ["paid", "filled"],
  ]);
  assert.equal(orders.length, 2);
  const office = await openTab(await browser.newContext(), officeUrl);
  await office.getByLabel("Your key").fill(token);
  await pressButton(office, "Sign in");
  await office
    .getByRole("link", { name: /^To ship/ })
    .first()
    .click();
  await office.getByRole("link", { name: "#1", exact: true }).waitFor();
  assert.deepEqual(wrong, []);
  assert.doesNotMatch(drop.output.stderr, /by hand/);

  const steps = saleGuideText.slice(
    saleGuideText.indexOf("## Try it"),
    saleGuideText.indexOf("## How it works"),
  );
  assert.deepEqual(
    captureAll(steps, /\*\*(.+?)\*\*/g).filter((label) => !seenLabels.has(label)),
    [],
  );
  await drop.stop("SIGTERM");
  assert.deepEqual([drop.child.exitCode, existsSync(data)], [0, false]);
});

// Only `npm run prove` runs this test, because office.test.ts already covers the same screens, and
// drop-payments.test.ts covers the refunds.
if (isFullDepth) {
  test("through a payment, shipment, exchange and return, stock counts stay correct and the sales report matches Stripe's balance", {
    skip: skipWithoutChromium,
  }, async (t) => {
    const { drop, data, browser, officeUrl, standInUrl, token, operator, wrong, openTab, newBuyer } =
      await startDrop(t, 0);
    const today = (): string => new Date().toISOString().slice(0, 10);
    const from = today();
    const [small, large] = ["Tern 01 / 41", "Tern 01 / 42"] as const;
    /** For each shoe size, asserts the pairs on the shelf and how many of them are unsold. */
    const assertStock = async (...expected: (readonly [shelf: number, unsold: number])[]): Promise<void> => {
      const items = (await operator.allItems()).filter(({ name }) => name === small || name === large);
      assert.deepEqual(
        items.map(({ onHand, quantity }) => [onHand, quantity]),
        expected,
      );
    };
    const ada = await newBuyer("light");
    const payments = await openTab(ada.context(), standInUrl);
    const assertBalance = async (cents: number): Promise<void> => {
      await payments.reload();
      const shown = await payments.getByText(/^Balance/).textContent();
      const { total } = await operator.salesReport({ from, to: today() });
      assert.deepEqual([Math.round(100 * Number(shown?.split("€")[1])), total.netMinor], [cents, cents]);
    };

    await pressButton(ada, "Join the queue");
    await chooseShoeSize(ada, 41);
    await pressButton(ada, "Put in the basket");
    await pressButton(ada, "Pay now");
    await ada.getByLabel("Promotion code").fill("TEN");
    await pressButton(ada, "Apply");
    await waitForHeading(ada, "€139");
    await ada.getByLabel("Street").fill("Lindenweg 3");
    await pressButton(ada, "Pay by card");
    await waitForHeading(ada, "They are yours");
    await assertBalance(14_900 + 490 - 1_490);

    const office = await openTab(await browser.newContext({ locale: "en-GB" }), officeUrl);
    const dialog = office.getByRole("dialog");
    const follow = async (...names: string[]): Promise<void> => {
      for (const name of names) await office.getByRole("link", { name, exact: true }).first().click();
    };
    const submit = async (action: string, fields: Record<string, string>, button = action): Promise<void> => {
      await pressButton(office, action);
      for (const [label, value] of Object.entries(fields)) await dialog.getByLabel(label).first().fill(value);
      if (action === "Exchange") {
        await dialog.getByLabel("New items").press("Enter");
        await dialog.getByLabel("Units of").waitFor();
        await dialog.locator("select:invalid").waitFor({ state: "detached" });
      }
      if (action === "Exchange" || action === "Return units") await pressButton(office, "Review");
      await dialog.getByRole("button", { name: button, exact: true }).click();
      await dialog.waitFor({ state: "hidden" });
    };
    await office.getByLabel("Your key").fill(token);
    await office.keyboard.press("Enter");

    // Staff count 8 pairs on the shelf instead of 9, so one is missing. The count includes Ada's sold but unshipped
    // pair.
    await follow("Items", small);
    await submit("Count", { "Units counted": "8" }, "Save");
    await assertStock([8, 7], [12, 12]);

    await follow("To ship", "#0");
    await office.getByRole("heading", { name: /^Order #?0/ }).waitFor();
    await office.getByText("Erika Muster, Lindenweg 3, Berlin, DE").waitFor();
    await submit("Mark as fulfilled", { Tracking: "DHL 1" });
    assert.equal((await bazaar("kill", "leader", "--real-shop", "--data", data)).code, 0);
    await assertStock([7, 7], [12, 12]);
    await ada.reload();
    await waitForHeading(ada, "On their way");

    await submit("Exchange", { [small]: "1", "New items": large });
    await drop.says(/thank you for order 1/);
    await assertStock([8, 8], [12, 11]);
    await assertBalance(13_900);
    await submit("Mark as fulfilled", { Tracking: "DHL 2" });
    await assertStock([8, 8], [11, 11]);

    await follow("Orders", "#1");
    await submit("Return units", { [large]: "1" }, "Return them");
    await drop.says(/^refunded pi_\w+: re_/m);
    await assertStock([8, 8], [12, 12]);
    await assertBalance(490);
    assert.deepEqual(wrong, []);
    assert.doesNotMatch(drop.output.stderr, /by hand/);
  });
}
