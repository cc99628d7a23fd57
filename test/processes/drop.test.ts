/** The shop in examples/drop in a real browser, as docs/run-a-sale.md describes it. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import type { BrowserContext, Page } from "playwright-core";
import { usage } from "../../examples/drop/demo/options.ts";
import { bazaar } from "../../lab/harness/processes.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { BazaarClient } from "../../src/client/client.ts";
import { present } from "../../src/lib/assert.ts";
import { choosePort } from "../../src/lib/net/choose-port.test-support.ts";
import { assertAccessible, launchChromium, watchPage, withoutChromium } from "./browser.test-support.ts";
import { startProgram } from "./drop.test-support.ts";
import { cleanUp, temporaryDirectory } from "./market.test-support.ts";

const withinMs = 60_000;
const read = (path: string): string => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");
const guide = read("docs/run-a-sale.md");
const matches = (text: string, pattern: RegExp): string[] =>
  Array.from(text.matchAll(pattern), ([, found = ""]) => found);

/** The labels and headings that the test has met. */
const met = new Set<string>();

async function press(page: Page, name: string): Promise<void> {
  await page.getByRole("button", { name, exact: true }).click();
  met.add(name);
}

async function sees(page: Page, name: string): Promise<void> {
  await page.getByRole("heading", { name, exact: true }).waitFor();
  met.add(name);
}

const choose = (page: Page, size: number): Promise<void> =>
  page.getByRole("radio", { name: new RegExp(`^${size} `) }).check();

test("the guide has the example's flags, variables and code", () => {
  assert.deepEqual(matches(guide, /^\| `(--[\w-]+)/gm).sort(), matches(usage, /^ {2}(--[\w-]+)/gm).sort());
  assert.deepEqual(
    matches(guide.slice(guide.indexOf("| variable |")), /`([A-Z_]+)`/g),
    matches(read("examples/drop/shop/settings.ts"), /setting\("(\w+)"\)/g),
  );
  const [code] = matches(guide, /^```ts\n(.*?)^```/gms);
  assert.ok(read("examples/drop/shop/payments.ts").replace(/^ +/gm, "").includes(present(code, "the code")));
  for (const file of matches(guide, /`((?:shop|page|demo)\/[\w.]+)`/g)) read(`examples/drop/${file}`);
});

test("the example keeps a directory that exists, and names a flag that is wrong", async (t) => {
  const directory = temporaryDirectory(t);
  for (const [words, message] of [
    [[], /exists, but each start needs a new market/],
    [["--crowd", "many"], /--crowd must be a whole number/],
  ] as const) {
    const program = startProgram("demo/start.ts", ["--data", directory, ...words]);
    await assert.rejects(program.says(/^shop/m), message);
    assert.deepEqual([program.child.exitCode, existsSync(directory)], [2, true]);
  }
});

test("two buyers fight for the last pair, and every payment ends as one order or one refund", {
  skip: withoutChromium,
}, async (t) => {
  const data = join(temporaryDirectory(t), "data");
  const port = await choosePort();
  const drop = startProgram("demo/start.ts", ["--data", data, "--port", `${port}`, "--opens-in", "3000"]);
  cleanUp(t, () => drop.stop("SIGTERM"));
  const browser = await launchChromium();
  cleanUp(t, () => browser.close());
  const [, marketUrl = "", standInUrl = "", url = ""] = await drop.says(
    /^market +(\S+).*\npayments +(\S+)\nshop +(\S+) /m,
  );
  const added = await bazaar("key", "add", "test", "--scope", "admin", "--data", data);
  const operator = new BazaarClient({
    url: marketUrl,
    token: present(/bzk_\S+/.exec(added.stdout)?.[0], "the key"),
  });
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
  const [ada, ben, cleo] = [await newBuyer("light"), await newBuyer("dark"), await newBuyer("light")];

  await sees(ada, "Opens in");
  await ada.getByText(/^[45]\d:\d\d$/).waitFor();
  await assertAccessible(ada, "the countdown");
  await press(ada, "Join the queue");
  await sees(ada, "You are in the draw");

  // A countdown that is long enough for a busy machine is too long to wait for. The next sale waits by a pause instead.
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

  // Neither request goes out before both buyers have pressed the button.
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
    await sees(page, "€149.00");
  }
  await assertAccessible(winner, "the stand-in");
  await press(winner, "Pay by card");
  await sees(winner, "They are yours");
  await press(secondTab, "Pay by card");
  await secondTab.getByText("we have refunded it").waitFor();

  // Cleo's payment page stays open while her basket ends and the rest of the stock goes.
  await choose(cleo, 43);
  await press(cleo, "Put in the basket");
  await press(cleo, "Pay now");
  await sees(cleo, "€149.00");
  await operator.releaseHolds({ name: "Tern 01 / 43" });
  for (const { name, quantity } of await operator.allItems())
    if (quantity > 0) await operator.changeItem(name, { delta: -quantity });
  await press(cleo, "Pay by card");
  await cleo.getByText("we have refunded it").waitFor();
  await sees(cleo, "Sold out");

  assert.equal((await bazaar("kill", "leader", "--data", data)).code, 0);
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
  for (let i = 0; i < 4; i++) await list.getByRole("button", { name: repeat }).nth(i).click();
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
  assert.deepEqual(ledger, [["refunded", "cancelled"], ["refunded"], ["refunded"], ["paid", "filled"]]);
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
