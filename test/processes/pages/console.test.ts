/**
 * Tests the console in a real browser: it sees the leader, buys, injects faults, and inspects what happened. All tests
 * share one market and one page, and depend on running in order.
 */
import assert from "node:assert/strict";
import { after, test } from "node:test";
import type { Browser, Page } from "playwright-core";
import { judgePromises } from "../../../lab/console/verdicts.ts";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { storyTitles } from "../../../lab/playground/protocol.ts";
import { present } from "../../../src/lib/assert.ts";
import {
  assertAccessible,
  collectPageErrors,
  launchChromium,
  skipWithoutChromium as skip,
} from "../browser.test-support.ts";
import { readGuide } from "../guide-reader.test-support.ts";
import { leaseTimeoutMs, runSuccessfully, shareMarket, startMarket } from "../market.test-support.ts";

const htmlItemName = "<img src=x onerror=alert(1)>";
const pageTimeoutMs = 25_000;

const items = [
  { name: "Ticket", price: 25, quantity: 40 },
  { name: htmlItemName, price: 1, quantity: 5 },
];
const market = shareMarket({
  definition: { name: "tickets", resource: "tickets", currency: "EUR", sides: ["buy", "sell"], items },
  catalogs: 1,
  words: ["--control", "--lab"],
});

let browser: Browser | undefined;
let sharedPage: Page | undefined;
const page = (): Page => present(sharedPage, "the page");
/**
 * Collects page errors and cross-origin requests. Failed requests are not included, because these tests inject faults.
 */
const pageErrors: string[] = [];

/**
 * Opens the console in a browser. The first test calls this, because the shared market starts only when the tests do.
 */
async function openPage(): Promise<void> {
  const address = await eventually(
    "the console's address",
    () => /^console +(\S+)$/m.exec(market().supervisorOutput)?.[1],
  );
  browser = await launchChromium();
  sharedPage = await browser.newPage({ reducedMotion: "reduce" });
  sharedPage.setDefaultTimeout(pageTimeoutMs);
  collectPageErrors(sharedPage, address, pageErrors, { expectsRefusals: true });
  await sharedPage.goto(address);
}

after(() => browser?.close());

const openedScreens = new Set<string>();

function openScreen(screen: string): Promise<void> {
  openedScreens.add(screen);
  return page().getByRole("navigation").getByRole("link", { name: screen, exact: true }).click();
}

test("the console shows the leader and a healthy market", { skip }, async () => {
  await openPage();
  await page().getByRole("heading", { name: "Nothing is wrong" }).waitFor();
  await page().getByRole("banner").getByText("access: open").waitFor();
  // Look up the leader on each attempt: launching the browser can stall the leader long enough to trigger an election.
  await eventually(
    "the page to name the leader",
    async () => {
      const leader = await market().leader();
      const row = page().getByRole("row", { name: new RegExp(`^${leader} leads`) });
      return (await page().getByText(`${leader} leads in term`).isVisible()) && (await row.isVisible());
    },
    pageTimeoutMs,
  );
});

test('on the "Two buyers" screen, exactly one of two simultaneous buyers gets the last unit', {
  skip,
}, async () => {
  await openScreen("Two buyers");
  page().once("dialog", (dialog) => void dialog.dismiss());
  await page().getByRole("button", { name: "Leave only one" }).click();
  await page().getByRole("alert").getByText("Nothing was done.").waitFor();
  assert.equal(dataOf(await call(`${market().url}/tickets/Ticket`)).quantity, 40);
  page().once("dialog", (dialog) => void dialog.accept());
  await page().getByRole("button", { name: "Leave only one" }).click();
  await page().getByText("1 unit of Ticket left").waitFor();
  await page().getByRole("button", { name: "Both buy at the same moment" }).click();
  await page()
    .getByText(/^bought in/)
    .waitFor();
  await page()
    .getByText(/is sold out/)
    .waitFor();
  await page().getByText("0 units of Ticket left").waitFor();
});

test("an item name that contains HTML is displayed as plain text", { skip }, async () => {
  await openScreen("Items");
  await page().getByRole("link", { name: htmlItemName, exact: true }).click();
  await page().getByRole("heading", { name: htmlItemName, exact: true }).waitFor();
  assert.equal(await page().locator("img").count(), 0);
});

test("an order's page links to its trace through the cluster", { skip }, async () => {
  await openScreen("Orders");
  await page().getByRole("link", { name: "#0" }).click();
  await page().reload();
  await page()
    .getByRole("row", { name: /^Placed .* this machine/ })
    .waitFor();
  await page().getByRole("link", { name: "Its way through the cluster" }).click();
  await page()
    .getByText(/appended it to the log, as entry/)
    .waitFor();
});

test("after the leader is killed, the console shows the outage, the next leader and the recovery", {
  skip,
}, async () => {
  await openScreen("Break it");
  page().once("dialog", (dialog) => void dialog.accept());
  await page().getByRole("button", { name: "Let them shop" }).click();
  await page()
    .getByText(/^[1-9]\d* orders placed/)
    .waitFor();
  const timeline = await market().watch();
  const { leader, term } = await market().untilHealthy();
  await page().getByRole("button", { name: "Kill", exact: true }).click();
  await openScreen("Timeline");
  const events = page().getByRole("list", { name: "Events, newest first" });
  await events.getByText("was killed (SIGKILL)").first().waitFor();
  const next = await eventually("another leader", async () => {
    const cluster = await market().status();
    return cluster.processes.find((row) => row.state === "leader" && (row.term ?? 0) > term)?.term;
  });
  await events.getByText(`was elected LEADER in term ${next}`).first().waitFor();
  await page().locator(".mark.fault").first().waitFor({ state: "attached" });
  const { name } = await eventually("a restart", async () =>
    (await market().processes("order")).find(({ restarts }) => restarts === 1),
  );
  const wasElected = timeline.eventsOfKind(name, "state-changed").some(({ state }) => state === "leader");
  assert.ok(name === leader || wasElected, `${name} did not lead`);
  await openScreen("Processes");
  await page()
    .getByRole("row", { name: new RegExp(`^${name} (follows|leads).* 1$`) })
    .waitFor();
  await page().getByRole("heading", { name: "Nothing is wrong" }).waitFor();
});

test("the console shows a cut network link as a problem until the link is healed", { skip }, async () => {
  await openScreen("Break it");
  await page().getByLabel("Which process?").selectOption("order-1");
  await page().getByLabel("from").selectOption("order-2");
  await page().getByRole("button", { name: "Cut", exact: true }).click();
  const title = "order-1 and order-2 are cut off from each other";
  await page().getByRole("heading", { name: title }).waitFor();
  await assertAccessible(page(), "Break it, with a fault");
  await page().getByRole("button", { name: "Heal all" }).click();
  await page().getByRole("heading", { name: title }).waitFor({ state: "detached" });
});

test("while the front-end is paused, the console marks data as stale and can resume the front-end", {
  skip,
}, async () => {
  await openScreen("Two buyers");
  await page().getByText("of Ticket left").waitFor();
  await runSuccessfully(market(), "pause", "frontend-1", "--real-shop");
  await page().getByRole("alert").getByText("Not up to date").waitFor();
  await openScreen("Processes");
  await page().getByRole("heading", { name: "frontend-1 is paused" }).waitFor();
  await page().getByRole("button", { name: "Do it" }).click();
  await page().getByRole("heading", { name: "Nothing is wrong" }).waitFor();
});

test("while simulated shoppers run, the Promises screen reports that the guarantees hold", {
  skip,
}, async () => {
  await openScreen("Promises");
  for (const name of ["Durable", "Exactly once", "Never oversold", "Linearizable"])
    await page()
      .getByRole("listitem")
      .filter({ hasText: name })
      .getByText("holds", { exact: true })
      .waitFor();
  assert.equal(await page().getByText("broken", { exact: true }).count(), 0);
  await page().getByRole("button", { name: "Send them home" }).click();
  await page().getByRole("button", { name: "Let them shop" }).waitFor();
});

test("a violated guarantee of Bazaar is shown with the history that proves it", { skip }, async (t) => {
  // No fault makes Bazaar break a promise, so this page gets the verdicts on an invented violation.
  const history = `shopper 1 was told order 3 of ${htmlItemName}`;
  const promises = judgePromises({
    ...{
      at: 1,
      operations: 2,
      orders: 1,
      reads: 0,
      verified: 0,
      repeated: 0,
      failed: 0,
      errors: 0,
      gapMs: 0,
    },
    states: { kind: "equal", position: 1, hash: "a" },
    violations: [{ rule: "lost-order", history }],
    mismatches: [],
  });
  const other = await present(browser, "the browser").newPage();
  t.after(() => other.close());
  other.setDefaultTimeout(pageTimeoutMs);
  const body = `${JSON.stringify({ kind: "promises", at: 1, promises })}\n`;
  await other.route("**/api/stream", (route) => route.fulfill({ body }));
  const { origin, hash } = new URL(page().url());
  await other.goto(`${origin}/promises${hash}`);
  const broken = other.locator(".promise.broken", { hasText: "Durable" });
  assert.equal(await broken.locator("pre").textContent(), history);
});

test("a published system's broken promise is shown with the facts that prove the violation", {
  skip,
}, async (t) => {
  // Use the course systems' replication protocol to provoke a violation: it loses orders if its leader dies before
  // replicating them.
  const unsafe = await startMarket(t, { catalogs: 1, words: ["--log", "course", "--control", "--lab"] });
  const address = await eventually(
    "its console",
    () => /^console +(\S+)$/m.exec(unsafe.supervisorOutput)?.[1],
  );
  const other = await present(browser, "the browser").newPage({ reducedMotion: "reduce" });
  other.setDefaultTimeout(pageTimeoutMs);
  collectPageErrors(other, address, pageErrors, { expectsRefusals: true });
  await other.goto(address);
  const click = (name: string): Promise<void> => other.getByRole("button", { name, exact: true }).click();
  const choose = (name: string): Promise<void> =>
    other.getByRole("navigation").getByRole("link", { name, exact: true }).click();
  await choose("Break it");
  other.once("dialog", (dialog) => void dialog.accept());
  await click("Let them shop");
  await other.getByText(/^[1-9]\d* orders placed/).waitFor();
  // Cut the leader's links, so that from now on its orders reach no other replica.
  await click("Cut");
  await other
    .getByRole("heading", { name: /cut off/ })
    .first()
    .waitFor();
  const placed = async (): Promise<number> => {
    const text = await other.getByText(/ orders placed/).textContent();
    return Number.parseInt(present(text, "the number of orders"), 10);
  };
  const before = await placed();
  await eventually("orders that only the leader has", async () => (await placed()) > before + 20);
  // The promise is judged by the latest orders, so further ones would soon push the lost ones out of sight.
  await click("Send them home");
  await other.getByRole("button", { name: "Let them shop" }).waitFor();
  await click("Kill for good");
  await other
    .getByRole("heading", { name: /order-3 is down/ })
    .first()
    .waitFor();
  await eventually("an order at the next leader", async () => {
    const body = { lines: [{ id: 1, quantity: 1 }], type: "sell" };
    return (await call(`${unsafe.url}/orders`, { body })).status === 200;
  });
  await choose("Promises");
  const broken = other.locator(".promise.broken", { hasText: "Orders are kept" });
  await broken.getByText("broken", { exact: true }).waitFor();
  await broken.getByText(/^A client got the number \d+ for .+, which order-2 does not have/).waitFor();
  await other.close();
});

test("an order's trace in the console shows the log append and the invalidation of the front-end's cache", {
  skip,
}, async () => {
  // Retry, because the faults injected by earlier tests can leave the front-end without a cache lease for some seconds.
  await eventually(
    "an order of which a lease holder was told",
    async () => {
      const body = { name: "Ticket", quantity: 1, type: "sell" };
      const { number } = dataOf(await call(`${market().url}/orders`, { body }));
      await openScreen("Trace an order");
      await page().getByLabel("Order number").fill(`${number}`);
      await page().getByRole("button", { name: "Show", exact: true }).click();
      await page()
        .getByText(/appended it to the log, as entry/)
        .waitFor();
      return (await page().getByText("which held a lease, to drop the items from its cache").count()) > 0;
    },
    leaseTimeoutMs,
  );
});

test("the Replay screen's time slider shows how many orders existed at an earlier time", {
  skip,
}, async () => {
  await openScreen("Replay");
  const time = page().getByRole("slider", { name: "Time" });
  const ordersThen = async (): Promise<number> => {
    const text = await page()
      .getByText(/ orders until then\./)
      .textContent();
    return Number(present(text, "the number of orders").split(" ")[0]?.replaceAll(",", ""));
  };
  const last = await ordersThen();
  await time.fill("1");
  await page()
    .getByText(/^Event 1 of/)
    .waitFor();
  const first = await ordersThen();
  assert.ok(first === 0 && last > 2, `${first} orders, then ${last}`);
});

test("the tests above have used every screen that the example of docs/operate/console.md opens", {
  skip,
}, () => {
  const screens = readGuide("operate/console").match(/(?<=open (the screen )?\*\*)[^*]+/gi);
  for (const screen of present(screens, "screens")) assert(openedScreens.has(screen), screen);
});

test("axe finds no accessibility violation on any screen, and no external resource is loaded", {
  skip,
}, async () => {
  for (const screen of [
    "Processes",
    "Promises",
    "Timeline",
    "Trace an order",
    "Two buyers",
    "Overview",
    "Replay",
    "Lessons",
  ]) {
    await openScreen(screen);
    // Until the title has changed, any section's heading may still be the previous screen's.
    await page().getByRole("heading", { level: 1, name: screen, exact: true }).waitFor();
    await page().getByRole("main").getByRole("heading", { level: 2 }).first().waitFor();
    await assertAccessible(page(), screen);
  }
  assert.deepEqual(pageErrors, []);
});

test("the lessons link to every playground scenario, and the console serves the playground page", {
  skip,
}, async () => {
  const links = await page().getByRole("link", { name: "in the playground" }).all();
  assert.deepEqual(
    new Set(await Promise.all(links.map((link) => link.getAttribute("href")))),
    new Set(Object.keys(storyTitles).map((name) => `/playground#story=${name}`)),
  );
  const [playground] = await Promise.all([page().context().waitForEvent("page"), links[0]?.click()]);
  await playground.getByRole("region", { name: storyTitles["order-lost"] }).waitFor();
});
