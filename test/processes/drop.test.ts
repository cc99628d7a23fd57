/** Tests the example shop in examples/drop in a real browser, following docs/run-a-sale.md. */

import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { type TestContext, test } from "node:test";
import type { BrowserContext, Page } from "playwright-core";
import { usage } from "../../examples/drop/demo/options.ts";
import { bazaar } from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { BazaarClient } from "../../src/client/client.ts";
import { present } from "../../src/lib/assert.ts";
import { choosePort } from "../../src/lib/net/choose-port.test-support.ts";
import { assertAccessible, launchChromium, watchPage, withoutChromium } from "./browser.test-support.ts";
import { startProgram } from "./drop.test-support.ts";
import { cleanUp, isFullDepth, temporaryDirectory } from "./market.test-support.ts";

const withinMs = 60_000;
const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const guide = read("docs/run-a-sale.md");
const matches = (text: string, pattern: RegExp): string[] =>
  Array.from(text.matchAll(pattern), ([, found = ""]) => found);

/**
 * The button labels and headings that the test has encountered. Every label that the guide mentions must be among them.
 */
const met = new Set<string>();

async function press(page: Page, name: string): Promise<void> {
  await page.getByRole("button", { name, exact: true }).click();
  met.add(name);
}

async function sees(page: Page, name: string): Promise<void> {
  await page.getByRole("heading", { name, exact: true }).waitFor();
  met.add(name);
}

const expires = (page: Page): Promise<unknown> =>
  eventually(
    "the end of the payment page",
    async () => {
      await page.reload();
      return await page.getByText("This checkout is over").isVisible();
    },
    withinMs,
  );

const choose = (page: Page, size: number): Promise<void> =>
  page.getByRole("radio", { name: new RegExp(`^${size} `) }).check();

test("docs/run-a-sale.md lists the example shop's real flags and environment variables, and quotes its real code", () => {
  assert.deepEqual(matches(guide, /^\| `(--[\w-]+)/gm).sort(), matches(usage, /^ {2}(--[\w-]+)/gm).sort());
  assert.deepEqual(
    matches(guide.slice(guide.indexOf("| variable |")), /`([A-Z_]+)`/g),
    matches(read("examples/drop/shop/settings.ts"), /setting\("(\w+)"\)/g),
  );
  const [code] = matches(guide, /^```ts\n(.*?)^```/gms);
  assert.ok(read("examples/drop/shop/payments.ts").replace(/^ +/gm, "").includes(present(code, "the code")));
  for (const file of matches(guide, /`((?:shop|page|demo)\/[\w.]+)`/g)) read(`examples/drop/${file}`);
});

test("the example shop's start script refuses an existing data directory or an invalid flag with exit code 2", async (t) => {
  const directory = temporaryDirectory(t);
  for (const [words, message] of [
    [[], /exists, but each start needs a new market/],
    [["--crowd", "many"], /--crowd must be an integer/],
  ] as const) {
    const program = startProgram("demo/start.ts", ["--data", directory, ...words]);
    await assert.rejects(program.says(/^shop/m), message);
    assert.deepEqual([program.child.exitCode, existsSync(directory)], [2, true]);
  }
});

/** Starts `npm run drop` and a browser. */
async function startDrop(t: TestContext, opensIn: number) {
  const data = join(temporaryDirectory(t), "data");
  const port = await choosePort();
  const drop = startProgram("demo/start.ts", [
    "--data",
    data,
    "--port",
    `${port}`,
    "--opens-in",
    `${opensIn}`,
  ]);
  cleanUp(t, () => drop.stop("SIGTERM"));
  const browser = await launchChromium();
  cleanUp(t, () => browser.close());
  const [, marketUrl = "", standInUrl = "", url = ""] = await drop.says(
    /^market +(\S+).*\npayments +(\S+)\nshop +(\S+) /m,
  );
  const added = await bazaar("key", "add", "test", "--scope", "admin", "--data", data);
  const token = present(/bzk_\S+/.exec(added.stdout)?.[0], "the key");
  const operator = new BazaarClient({ url: marketUrl, token });
  cleanUp(t, () => operator.close());

  const wrong: string[] = [];
  const openTab = async (context: BrowserContext, address = url): Promise<Page> => {
    const page = await context.newPage();
    page.setDefaultTimeout(withinMs);
    watchPage(page, url, wrong, { expectsRefusals: true, otherOrigins: [marketUrl, standInUrl] });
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
  return { drop, data, browser, marketUrl, standInUrl, token, operator, wrong, openTab, newBuyer };
}

test("two buyers compete for the last unit, and every payment ends as one order or one refund", {
  skip: withoutChromium,
}, async (t) => {
  const { drop, data, standInUrl, operator, wrong, openTab, newBuyer } = await startDrop(t, 3_000);
  const [ada, ben, cleo] = [await newBuyer("light"), await newBuyer("dark"), await newBuyer("light")];

  await sees(ada, "Opens in");
  await ada.getByText(/^[45]\d:\d\d$/).waitFor();
  await assertAccessible(ada, "the countdown");
  await press(ada, "Join the queue");
  await sees(ada, "You are in the draw");

  // Waiting out a countdown long enough for a busy machine would be slow. Replace the sale with a paused one instead.
  await operator.endSale("drop");
  assert.equal((await operator.addSale({ name: "drop", products: ["Tern 01"] })).kind, "changed");
  await operator.pauseSale("drop");
  for (const page of [ada, ben, cleo]) {
    await page.reload();
    await press(page, "Join the queue");
    await sees(page, "In the queue");
  }
  await ben.reload();
  await ben.getByText(/^#\d$/).waitFor();
  await assertAccessible(ben, "the queue");
  await operator.resumeSale("drop");
  for (const page of [ada, ben, cleo]) await sees(page, "It is your turn");

  // Delay both hold requests until both buyers have clicked, so that they really compete for the last pair.
  const bothPressed = Promise.withResolvers<void>();
  for (const page of [ada, ben]) {
    await choose(page, 44);
    await page.route("**/holds", (route) => bothPressed.promise.then(() => route.continue()), { times: 1 });
  }
  await Promise.all([ada, ben].map((page) => press(page, "Put in the basket")));
  bothPressed.resolve();
  const [winner, loser] = await eventually<[Page, Page]>(
    "a basket",
    async () => {
      if (await ada.getByText("In your basket", { exact: true }).isVisible()) return [ada, ben];
      return (await ben.getByText("In your basket", { exact: true }).isVisible()) && [ben, ada];
    },
    withinMs,
  );
  await loser.getByText("Somebody was faster").waitFor();
  await sees(loser, "This size is taken");
  await winner.getByText(/^[345]:\d\d$/).waitFor();
  await cleo.getByText("39 left · 1 in baskets").waitFor();
  await assertAccessible(winner, "the basket");
  await assertAccessible(loser, "a refusal");
  await press(loser, "Join the waiting list");
  await sees(loser, "On the waiting list");

  const secondTab = await openTab(winner.context());
  for (const page of [winner, secondTab]) {
    await press(page, "Pay now");
    await sees(page, "€153.90");
  }
  await assertAccessible(winner, "the stand-in");
  await winner.getByLabel("Promotion code").fill("TEN");
  await press(winner, "Apply");
  await sees(winner, "€139");
  await press(winner, "Pay by card");
  await sees(winner, "They are yours");
  await expires(secondTab);

  // Cleo's hold is released while she is on the payment page, which must then expire. Meanwhile the stock runs out.
  await choose(cleo, 43);
  await press(cleo, "Put in the basket");
  await press(cleo, "Pay now");
  await sees(cleo, "€153.90");
  await operator.releaseHolds({ name: "Tern 01 / 43" });
  for (const { name, quantity } of await operator.allItems())
    if (quantity > 0) await operator.changeItem(name, { delta: -quantity });
  await expires(cleo);
  await cleo.getByRole("link", { name: "Back to the shop" }).click();
  await sees(cleo, "Sold out");

  assert.equal((await bazaar("kill", "leader", "--data", data)).code, 0);
  winner.once("dialog", (question) => void question.dismiss());
  await press(winner, "Cancel the order");
  assert.equal((await operator.orders({ status: "filled" })).orders.length, 1);
  winner.once("dialog", (question) => void question.accept());
  await press(winner, "Cancel the order");
  await sees(loser, "A pair came back");
  await drop.says(/^mail to guest-\w+: Tern 01 \/ 44 is reserved for you/m);
  await drop.says(/^refunded pi_\w+: order 0 is cancelled/m);
  await press(loser, "Pay now");
  await press(loser, "Pay by bank debit");
  await sees(loser, "Waiting for your bank");
  const list = await openTab(cleo.context(), standInUrl);
  await press(list, "The money arrives");
  await sees(loser, "They are yours");

  const repeat = "Repeat the callbacks";
  for (let i = 0; i < 2; i++) await list.getByRole("button", { name: repeat }).nth(i).click();
  met.add(repeat);
  const rows = await eventually(
    "all callbacks",
    async () => {
      await list.goto(standInUrl);
      const texts = await list.getByRole("listitem").allInnerTexts();
      return texts.every((text) => /\b(\d+) of \1 callbacks/.test(text)) && texts.reverse();
    },
    withinMs,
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
  assert.deepEqual(wrong, []);
  assert.doesNotMatch(drop.output.stderr, /by hand/);

  const steps = guide.slice(guide.indexOf("## Try it"), guide.indexOf("## How it works"));
  assert.deepEqual(
    matches(steps, /\*\*(.+?)\*\*/g).filter((label) => !met.has(label)),
    [],
  );
  await drop.stop("SIGTERM");
  assert.deepEqual([drop.child.exitCode, existsSync(data)], [0, false]);
});

// This runs only at full depth, because office.test.ts covers the same screens, and drop-payments.test.ts the refunds.
if (isFullDepth) {
  test("through a payment, shipment, exchange and return, stock counts stay correct and the sales report matches Stripe's balance", {
    skip: withoutChromium,
  }, async (t) => {
    const { drop, data, browser, marketUrl, standInUrl, token, operator, wrong, openTab, newBuyer } =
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

    await press(ada, "Join the queue");
    await choose(ada, 41);
    await press(ada, "Put in the basket");
    await press(ada, "Pay now");
    await ada.getByLabel("Promotion code").fill("TEN");
    await press(ada, "Apply");
    await sees(ada, "€139");
    await ada.getByLabel("Street").fill("Lindenweg 3");
    await press(ada, "Pay by card");
    await sees(ada, "They are yours");
    await assertBalance(14_900 + 490 - 1_490);

    const office = await openTab(await browser.newContext({ locale: "en-GB" }), `${marketUrl}/office`);
    const dialog = office.getByRole("dialog");
    const follow = async (...names: string[]): Promise<void> => {
      for (const name of names) await office.getByRole("link", { name, exact: true }).first().click();
    };
    const submit = async (action: string, fields: Record<string, string>, button = action): Promise<void> => {
      await press(office, action);
      for (const [label, value] of Object.entries(fields)) await dialog.getByLabel(label).first().fill(value);
      if (action === "Exchange") await press(office, "Review");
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
    assert.equal((await bazaar("kill", "leader", "--data", data)).code, 0);
    await assertStock([7, 7], [12, 12]);
    await ada.reload();
    await sees(ada, "On their way");

    await submit("Exchange", { [small]: "1", "New items": large });
    await drop.says(/thank you for order 1/);
    await assertStock([8, 8], [12, 11]);
    await assertBalance(13_900);
    await submit("Mark as fulfilled", { Tracking: "DHL 2" });
    await assertStock([8, 8], [11, 11]);

    await follow("Orders", "#1");
    await submit("Return units", { [large]: "1" }, "Return them");
    await drop.says(/^refunded pi_\w+: order 1 has a return/m);
    await assertStock([8, 8], [12, 12]);
    await assertBalance(490);
    assert.deepEqual(wrong, []);
    assert.doesNotMatch(drop.output.stderr, /by hand/);
  });
}
