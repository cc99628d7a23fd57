/** Plays a newcomer's first minute from the address that `up` prints, and tests which markets get the rights for it. */
import assert from "node:assert/strict";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { setTimeout as sleep } from "node:timers/promises";
import type { Route } from "playwright-core";
import { call, dataOf } from "../../../lab/harness/http.ts";
import type { Market, MarketOptions } from "../../../lab/harness/market.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import {
  assertAccessible,
  collectPageErrors,
  launchChromium,
  skipWithoutChromium as skip,
} from "../browser.test-support.ts";
import { assertVerdictsAreTrue, printedSentences, type Verdict } from "../lesson-witness.test-support.ts";
import {
  isFullDepth,
  leaseTimeoutMs,
  registerCleanup,
  runSuccessfully,
  startMarket,
} from "../market.test-support.ts";
import { unpackReleasedData } from "../released.test-support.ts";
import { runLesson } from "./console-lessons.test-support.ts";
import { skipDeadline } from "./drawn-presses.test-support.ts";

const printedAddress = (market: Market): Promise<string> =>
  eventually("the console's address", () => /^console +(\S+)$/m.exec(market.supervisorOutput)?.[1]);

/** Asserts that the console of `up` answers both an order and a fault request with `status`. */
async function assertConsoleAnswers(market: Market, status: number, otherToken?: string): Promise<void> {
  const [url, printed = ""] = (await printedAddress(market)).split("#");
  const token = otherToken ?? printed;
  const order = await call(`${url}api/market/orders`, { token, body: { name: "FishCo", quantity: 1 } });
  const fault = await call(`${url}api/lab/shoppers`, { token, body: { rate: 0 } });
  assert.deepEqual([order.status, fault.status], [status, status], order.body + fault.body);
}

async function restart(market: Market, options: MarketOptions = {}): Promise<void> {
  await market.stop();
  await market.up({ standalone: true, ...options });
}

test("a newcomer looks up, buys, kills the leader and finds the order, by keyboard", { skip }, async (t) => {
  const market = await startMarket(t);
  const address = await printedAddress(market);
  assert.match(
    market.supervisorOutput,
    /^ready in .*\n\nOpen this in a browser.*kill the leader.*\nconsole /m,
  );
  const browser = await launchChromium();
  registerCleanup(t, () => browser.close());
  const page = await browser.newPage({ viewport: { width: 1_366, height: 768 }, reducedMotion: "reduce" });
  const errors: string[] = [];
  collectPageErrors(page, address, errors, { expectsRefusals: true });
  const see = (text: string | RegExp): Promise<void> => page.getByText(text, { exact: true }).waitFor();
  const box = (name: string) => page.locator(".node", { hasText: name });
  const press = async (name: string | RegExp, key = "Tab"): Promise<void> => {
    const button = page.getByRole("button", { name, disabled: false });
    await button.waitFor();
    for (let tabs = 0; (await button.and(page.locator(":focus")).count()) === 0; tabs++) {
      assert.ok(tabs < 8, `the keyboard does not reach ${name}`);
      await page.keyboard.press(key);
    }
    await page.keyboard.press("Enter");
    await page.locator("[aria-disabled]").waitFor({ state: "detached" });
  };
  await page.goto(address);
  await see("Sell one");
  await assertAccessible(page, "before the first step");

  // On a busy machine the front-end may lack a lease for a while, and then bypasses its cache.
  for (const outcome of ["cache miss", "cache hit"]) {
    const isShown = async (): Promise<boolean> => {
      await press("Look up");
      return await box("frontend-1").getByText(outcome).isVisible();
    };
    await eventually(outcome, isShown, leaseTimeoutMs);
  }
  await see("1,000 FishCo left");
  await press("Buy one");
  await see("Order #0 You bought 1 × FishCo for $17.99.");
  await box("frontend-1").getByText("invalidated").waitFor();
  await box("your order").nth(2).waitFor();
  await press("Kill it");
  const dead = await eventually("a dead replica", async () =>
    (await market.processes("order")).find(({ life }) => life === "down"),
  );
  await eventually("the new leader in the picture", async () =>
    box(await market.waitForLeaderOtherThan(dead.name))
      .getByText("new leader")
      .isVisible(),
  );
  await box(dead.name).getByText("down").waitFor();
  await press("Find my order");
  await see("Order #0 is safe");
  await press("Look up", "Shift+Tab");
  await see("999 FishCo left");
  await assertAccessible(page, "after the last step");
  await page.setViewportSize({ width: 390, height: 844 });
  await page.emulateMedia({ colorScheme: "dark" });
  assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 390);
  await assertAccessible(page, "on a phone, in the dark");

  for (const number of [1, 2, 3]) {
    await press("Sell one");
    await see(`Order #${number}`);
  }
  assert.equal(dataOf(await call(`${market.url}/stocks/FishCo`)).quantity, 1_002);
  await press(`Start ${dead.name} again`);
  await box(dead.name).getByText("your order").waitFor();

  await t.test("the steps outlive a reload, and a visit to the order's trace", async () => {
    await page.reload();
    await page.getByText(`You killed ${dead.name}.`).waitFor();
    await page.getByRole("button", { name: "Trace your order" }).click();
    await page.getByRole("heading", { name: "Trace an order" }).waitFor();
    await page.goBack();
    await page.getByRole("button", { name: "Find my order" }).click();
    await see("Order #3 is safe");
  });

  await t.test("a look-up stays outdated after an order of another item", async () => {
    await page.getByRole("combobox").selectOption("BoarCo");
    await page.getByRole("button", { name: "Buy one" }).click();
    await see("Order #4");
    await see("999 FishCo left That was before your order. Look again!");
  });

  await t.test("the office shows bought and sold units apart", async () => {
    await press("Open the back office");
    await page.setViewportSize({ width: 1_366, height: 768 });
    await page.getByRole("link", { name: "Items", exact: true }).click();
    await page.getByRole("row", { name: /Traded Bought Sold back$/ }).waitFor();
    await page.getByRole("row", { name: /^FishCo .* 4 1 3$/ }).waitFor();
  });

  const open = (name: string): Promise<void> => page.getByRole("link", { name, exact: true }).click();
  const click = (name: string): Promise<void> => page.getByRole("button", { name, exact: true }).click();

  await t.test(
    "an order that is tried again after `pause followers` and a reload is placed once",
    async () => {
      await page.clock.install();
      await page.goto(address);
      await see("Order #4");
      await page.getByRole("option", { name: "BoarCo" }).waitFor({ state: "attached" });
      // Soon after the pause, every order is refused at once. Only one that is already on its way can stay unanswered.
      const pauseFirst = async (route: Route): Promise<void> => {
        await market.ask({ verb: "pause", name: "followers" });
        await route.continue();
        sent.resolve();
      };
      const sent = Promise.withResolvers<void>();
      await page.route(/market\/orders$/, pauseFirst, { times: 1 });
      await Promise.all([sent.promise, click("Buy one")]);
      await skipDeadline(page);
      await page.getByText("Try again: it will not be done twice.").waitFor();
      await see("Orders fail");
      await eventually("no leader", async () => (await call(`${market.url}/readyz`)).status === 503);
      const refused = await call(`${market.url}/orders`, { body: { name: "FishCo", quantity: 1 } });
      assert.equal(refused.status, 503, refused.body);
      await page.reload();
      await see("Order #4");
      await page.getByRole("option", { name: "BoarCo" }).waitFor({ state: "attached" });
      await market.ask({ verb: "resume", name: "all" });
      await page.reload();
      await click("Buy one");
      await see("Order #5");
      assert.equal(dataOf(await call(`${market.url}/stocks/BoarCo`)).volume, 2);
      await click("Trace your order");
      await page.locator(".reason", { hasText: /order-\d was paused.* order-\d was paused/ }).waitFor();
    },
  );

  await t.test("Replay follows the present, and a trace names a fault that began earlier", async () => {
    await open("Break it");
    await click("Slow");
    await open("Replay");
    await page.getByRole("row", { name: /^catalog-1 ready/ }).waitFor();
    await market.ask({ verb: "pause", name: "catalog-1" });
    await page.getByRole("row", { name: /^catalog-1 paused/ }).waitFor();
    await market.ask({ verb: "resume", name: "catalog-1" });
    await page.getByRole("row", { name: /^catalog-1 ready/ }).waitFor();
    await open("Try to lose an order");
    await click("Buy one");
    await see("Order #6");
    await click("Trace your order");
    await page.locator(".reason", { hasText: /the links of order-\d were delayed by 100 ms/ }).waitFor();
    await market.ask({ verb: "heal" });
  });

  await t.test("Replay shows the end of a pause that no status has shown", async (part) => {
    part.after(() => page.reload());
    // From here on the page gets no status, as if the pause fell between two.
    await page.evaluate(() => {
      const { parse } = JSON;
      JSON.parse = (text) => (parse(text)?.kind === "status" ? { kind: "orders", orders: [] } : parse(text));
    });
    await open("Replay");
    await market.ask({ verb: "pause", name: "catalog-2" });
    await eventually("the logs to have the pause", async () => {
      await Promise.all([page.waitForResponse("**/api/recording"), click("Read the logs again")]);
      return await page.getByRole("row", { name: /^catalog-2 paused/ }).isVisible();
    });
    await market.ask({ verb: "resume", name: "catalog-2" });
    await page.getByRole("row", { name: /^catalog-2 ready/ }).waitFor();
  });

  await t.test("a trace does not blame a slowed follower that the order did not need", async () => {
    const [follower = ""] = await market.followers();
    await market.ask({ verb: "slow", name: follower, delayMs: 1_000, loss: 0 });
    await market.ask({ verb: "slow", name: "frontend-1", delayMs: 60, loss: 0 });
    await open("Try to lose an order");
    await click("Buy one");
    await see("Order #7");
    await click("Trace your order");
    const reason = page.locator(".reason", { hasText: `the links of ${follower} were delayed by 1000 ms` });
    assert.match(
      (await reason.textContent()) ?? "",
      /^(It took \d{3,} ms, and what it waited for was not seen|It waited for an election: [^.]+)\. At that time, /,
    );
    await market.ask({ verb: "heal" });
  });

  await t.test("Two buyers keeps its buttons over a change of screen and a reload", async () => {
    const stock = async (): Promise<unknown> =>
      await Promise.all(
        ["FishCo", "BoarCo"].map(async (name) => dataOf(await call(`${market.url}/stocks/${name}`)).quantity),
      );
    const before = await stock();
    await open("Two buyers");
    for (const name of ["FishCo", "BoarCo"]) {
      await page.getByLabel("Item").selectOption(name);
      await click("Leave only one");
      await page.getByRole("button", { name: `${name} back` }).waitFor();
    }
    await page.getByRole("button", { name: "Reserve one" }).first().click();
    await see("reserved for 5 minutes");
    await open("Processes");
    await page.reload();
    await open("Two buyers");
    await see("reserved for 5 minutes");
    for (const name of ["Give it back", "FishCo back", "BoarCo back"])
      await page.getByRole("button", { name }).click();
    await page
      .getByRole("button", { name: / back$/ })
      .first()
      .waitFor({ state: "detached" });
    assert.deepEqual(await stock(), before);
  });

  await t.test("lesson 4 asks nothing of a market with one front-end, and links to its page", async () => {
    await open("Lessons");
    const lesson = page.getByRole("region", { name: /^4\. / });
    await lesson.getByText("This lesson needs two front-ends.").waitFor();
    assert.equal(await lesson.locator("input, button").count(), 0);
    const [manual] = await Promise.all([
      page.context().waitForEvent("page"),
      lesson.getByRole("link", { name: /^More/ }).click(),
    ]);
    await manual.getByRole("heading", { name: "4. A front-end oversleeps" }).waitFor();
    await manual.close();
  });

  await t.test(
    "each verdict is true of its own run, and waits for a student who looks elsewhere",
    async () => {
      const watchProcesses = (untilVerdict: boolean) => async (): Promise<void> => {
        const verdict = untilVerdict && page.waitForResponse("**/api/lab/lesson", { timeout: 120_000 });
        await open("Processes");
        await page.getByRole("heading", { level: 1, name: "Processes" }).waitFor();
        if (verdict) {
          await verdict;
          await page.waitForFunction("Object.values(sessionStorage).join().includes('verdict')");
          await page.reload();
        }
        await open("Lessons");
      };
      const verdicts = [await runLesson(page, 7, 1, watchProcesses(true))];
      verdicts.push(await runLesson(page, 1, 2, watchProcesses(false)));
      for (const number of [6, 6, 2, 8, 3, 5]) verdicts.push(await runLesson(page, number, number % 3));
      await assertVerdictsAreTrue(market, verdicts);
      await open("Items");
    },
  );

  await t.test(
    "`access shop` takes the rights from an open page, and `access open` does not return them",
    async () => {
      await assertConsoleAnswers(market, 401, "wrong");
      await assertConsoleAnswers(market, 200);
      await runSuccessfully(market, "access", "shop");
      await see(/This console only shows/);
      await assertConsoleAnswers(market, 403);
      await runSuccessfully(market, "access", "open");
      await assertConsoleAnswers(market, 403);
    },
  );
  assert.deepEqual(errors, []);

  await t.test(
    "a standalone market at the same address shows no former order, and offers no kill",
    async () => {
      await page.goto("about:blank");
      await market.stop();
      const { port } = new URL(address);
      const next = await startMarket(t, { standalone: true, words: ["--console", port] });
      await page.goto(await printedAddress(next));
      assert.equal(new URL(page.url()).port, port);
      await see("Place an order first.");
      assert.match(next.supervisorOutput, /Open this in a browser to buy something, and find/);
      assert.deepEqual(
        await page
          .locator(".try")
          .getByText(/kill|copied|break/i)
          .allTextContents(),
        [],
      );
    },
  );
});

test("a sample keeps its rights over restarts, until it has had a token", async (t) => {
  const market = await startMarket(t, { standalone: true, environment: { BAZAAR_LAB: "false" } });
  await assertConsoleAnswers(market, 403);
  await restart(market);
  await assertConsoleAnswers(market, 200);
  await restart(market, { environment: { BAZAAR_TOKEN: "a-secret-of-the-operator" } });
  await assertConsoleAnswers(market, 403);
  await restart(market, { words: ["--no-token"] });
  await assertConsoleAnswers(market, 403);
});

test("a sample loses its rights", async (t) => {
  const market = await startMarket(t, { standalone: true });
  const marker = readFileSync(join(market.data, "sample"));
  // Back up while access is open, so that only the restore can explain why the restored market has no rights.
  await runSuccessfully(market, "backup", market.file("backup"));

  await t.test("when it requires keys, even if the file `access` cannot be written", async () => {
    mkdirSync(join(market.data, "access.1.tmp"));
    await assertConsoleAnswers(market, 200);
    await runSuccessfully(market, "access", "shop");
    await eventually("the marker's removal", () => !existsSync(join(market.data, "sample")));
    assert.ok(!existsSync(join(market.data, "access")));
    await assertConsoleAnswers(market, 403);
  });

  await t.test("when it is restored, even beside the old marker", async () => {
    await market.stop();
    rmSync(market.data, { recursive: true });
    await runSuccessfully(market, "restore", market.file("backup"));
    writeFileSync(join(market.data, "sample"), marker);
    await market.up();
    await assertConsoleAnswers(market, 403);
  });
});

const items = [{ name: "FishCo", price: 1, quantity: 5 }];
const noSamples: Readonly<Record<string, MarketOptions>> = {
  // Bazaar treats this spelling of 127.0.0.1 as a public address, so the test need not expose a port.
  "has a public --host": { words: ["--host", "127.1"] },
  "requires keys from the start": { words: ["--access", "shop"] },
  "comes from a file with a built-in market's name": {
    definition: { name: "stocks", resource: "stocks", currency: "USD", sides: ["buy"], items },
  },
  "version 0.6 created": {
    standalone: false,
    catalogs: 1,
    prepare: (data) => unpackReleasedData("9-stocks", data),
  },
};
for (const [what, options] of Object.entries(noSamples)) {
  test(`the console only shows a market that ${what}`, async (t) => {
    const market = await startMarket(t, { standalone: true, ...options }, { awaitsLeader: false });
    await assertConsoleAnswers(market, 403);
    assert.doesNotMatch(market.supervisorOutput, /Open this in a browser/);
  });
}

if (isFullDepth)
  test("in ten rounds, each verdict of the console and of `bazaar lesson` is true", { skip }, async (t) => {
    const market = await startMarket(t, { words: ["--frontends", "2"] });
    const browser = await launchChromium();
    registerCleanup(t, () => browser.close());
    const page = await browser.newPage({ reducedMotion: "reduce" });
    await page.goto((await printedAddress(market)).replace("#", "lessons#"));
    for (let round = 1; round <= 10; round++)
      await t.test(`round ${round}`, async () => {
        const verdicts: Verdict[] = [];
        for (let number = 1; number <= 8; number++) {
          const shown = await runLesson(page, number, round % 3);
          const { code, stdout } = await market.run("lesson", `${number}`);
          assert.equal(code, 0, stdout);
          verdicts.push(shown, { ...shown, sentences: printedSentences(stdout), to: Date.now() });
        }
        await assertVerdictsAreTrue(market, verdicts);
      });
  });

if (isFullDepth)
  test("an order's timing outlasts a tab that was closed for more than a minute", { skip }, async (t) => {
    const address = await printedAddress(await startMarket(t, { standalone: true }));
    const browser = await launchChromium();
    registerCleanup(t, () => browser.close());
    const page = await browser.newPage();
    await page.goto(address);
    await page.getByRole("button", { name: "Buy one" }).click();
    await page.getByText("Order #0", { exact: true }).waitFor();
    await page.goto("about:blank");
    // An idle console exits after at most 75 seconds.
    await sleep(80_000);
    await page.goto(address.replace("#", "orders/0#"));
    await page.getByText("The answer arrived, after").waitFor();
  });
