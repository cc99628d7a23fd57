/**
 * Uses a real browser to check every page for errors, whether the market or its console serves the page or saves it to
 * a file.
 */

import assert from "node:assert/strict";
import { after, type TestContext, test } from "node:test";
import { pathToFileURL } from "node:url";
import type { Browser, Locator, Page } from "playwright-core";
import { call, dataOf } from "../../../lab/harness/http.ts";
import { eventually } from "../../../lab/harness/wait.ts";
import { present } from "../../../src/lib/assert.ts";
import { startWorldForTest } from "../../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { operatorToken } from "../../../src/processes/supervisor/control/running-market.ts";
import {
  assertAccessible,
  collectPageErrors,
  launchChromium,
  skipWithoutChromium as skip,
} from "../browser.test-support.ts";
import { isFullDepth, shareMarket } from "../market.test-support.ts";

const market = shareMarket({
  orders: 1,
  catalogs: 1,
  words: ["--control", "--lab", "--allow-private-webhooks"],
});

let browser: Browser | undefined;
after(() => browser?.close());

interface OpenedPage {
  readonly page: Page;
  /** The errors that have occurred in the page so far. */
  readonly wrong: readonly string[];
  /** Resolves when the page has no pending requests, apart from the console's endless stream. */
  settled(): Promise<void>;
}

async function openPageAndWatch(t: TestContext, address: string): Promise<OpenedPage> {
  browser ??= await launchChromium();
  const page = await browser.newPage({ reducedMotion: "reduce" });
  t.after(() => page.close());
  const wrong: string[] = [];
  collectPageErrors(page, address, wrong);
  const pending = new Set<unknown>();
  page.on("request", (request) => request.url().endsWith("/api/stream") || pending.add(request));
  page.on("requestfinished", (request) => pending.delete(request));
  page.on("requestfailed", (request) => pending.delete(request));
  const settled = async (): Promise<void> => {
    await eventually("the page's requests to end", async () => {
      // Wait for two animation frames first, because a screen starts its requests only after it has been rendered.
      await page.evaluate("new Promise((then) => requestAnimationFrame(() => requestAnimationFrame(then)))");
      return pending.size === 0;
    });
  };
  await page.goto(address);
  await settled();
  return { page, wrong, settled };
}

test("every screen of the console, and a saved recording, opens without a browser error", {
  skip,
}, async (t) => {
  await market().untilHealthy();
  const { number } = dataOf(await call(`${market().url}/orders`, { body: { name: "FishCo", quantity: 2 } }));
  const address = await eventually(
    "the console's address",
    () => /^console +(\S+)$/m.exec(market().supervisorOutput)?.[1],
  );
  const { page, wrong, settled } = await openPageAndWatch(t, address);
  await page.getByRole("row", { name: /^order-1 leads/ }).waitFor();
  const show = async (title: string): Promise<void> => {
    await page.getByRole("navigation").getByRole("link", { name: title, exact: true }).click();
    await page.getByRole("heading", { level: 1, name: title }).waitFor();
    await page.getByRole("main").locator(".card").first().waitFor();
    await settled();
  };
  await show("Timeline");
  const rates = await page.locator(".curve").first().getAttribute("d");
  assert.ok(`${rates}`.split("L").length > 45, "the last minute is shown, although the page was just opened");
  const titles = await page.getByRole("navigation").getByRole("link").allTextContents();
  assert.ok(titles.length >= 9, String(titles));
  for (const title of titles) await show(title);

  await show("Items");
  await page.getByRole("link", { name: "FishCo", exact: true }).click();
  await page.getByRole("heading", { name: "FishCo", exact: true }).waitFor();
  await settled();
  const reply = await page.goto(address.replace("/#", `/orders/${number}#`));
  assert.match(reply?.headers()["content-security-policy"] ?? "", /frame-ancestors 'none'/);
  await page.getByText(/appended it to the log, as entry/).waitFor();

  await show("Replay");
  const [download] = await Promise.all([
    page.waitForEvent("download"),
    page.getByRole("button", { name: "Save as one file" }).click(),
  ]);
  const file = market().file("recording.html");
  await download.saveAs(file);
  assert.deepEqual(wrong, []);

  const saved = await openPageAndWatch(t, pathToFileURL(file).href);
  assert.deepEqual(saved.wrong, []);
  await saved.page.getByRole("slider", { name: "Time" }).fill("1");
  await saved.page.getByText(/^Event 1 of/).waitFor();
  assert.deepEqual(saved.wrong, []);
});

test("every page linked from the start page opens without an error, and fits the width of a phone", {
  skip,
}, async (t) => {
  const { url } = market();
  const { page, wrong } = await openPageAndWatch(t, url);
  await page.setViewportSize({ width: 360, height: 700 });
  const seen = new Set(["/", "/api"]);
  // Unless the tests run at full depth, open only three pages of the manual. All pages share one layout, and
  // html-pages.test.ts renders each of them.
  const isSkipped = (path: string): boolean =>
    !isFullDepth && path.endsWith(".md") && !/\/(README|measurements|api)\.md$/.test(path);
  for (const path of seen) {
    if (isSkipped(path)) continue;
    const reply = await page.goto(url + path);
    if (reply?.headers()["content-type"]?.startsWith("text/html"))
      assert.ok(await page.evaluate("document.documentElement.scrollWidth <= 360"), `${path} is too wide`);
    for (const link of await page.evaluate<string[]>("Array.from(document.links, ({ href }) => href)")) {
      const { origin, pathname } = new URL(link);
      if (origin === url) seen.add(pathname);
    }
  }
  assert.deepEqual(wrong, []);
  for (const path of ["/openapi.html", "/metrics", "/README.md", "/docs/course/1-everything-dies.md"])
    assert.ok(seen.has(path), path);
});

test("the start page, the manual and its search, and the API reference pass accessibility checks, also in dark mode on a phone", {
  skip,
}, async (t) => {
  const { url } = market();
  const { page, wrong } = await openPageAndWatch(t, url);
  const check = async (path: string): Promise<void> => {
    await page.goto(url + path);
    await page.locator("h2").first().waitFor();
    // The accessibility check (axe) is slow, and all operations in the API reference have the same markup. So unless
    // the tests run at full depth, check only every eighth operation.
    if (!isFullDepth)
      await page.evaluate("document.querySelectorAll('.request').forEach((one, i) => i % 8 && one.remove())");
    await assertAccessible(page, path);
  };
  for (const path of ["/", "/docs/course/1-everything-dies.md", "/openapi.html"]) await check(path);
  await page.emulateMedia({ colorScheme: "dark" });
  await page.setViewportSize({ width: 360, height: 700 });
  for (const path of ["/", "/docs/reference/measurements.md"]) await check(path);
  assert.ok(await page.evaluate("document.images[0].naturalWidth > 0"));
  await page.getByText("Contents", { exact: true }).click();
  await page.locator(".narrow summary", { hasText: "Build" }).click();
  await page.getByRole("navigation").getByRole("link", { name: "HTTP API" }).click();
  await page.getByRole("heading", { level: 1, name: "HTTP API" }).waitFor();

  const box = page.getByRole("searchbox", { name: "Search the manual" });
  const markup = `<img src=x onerror=alert(1)>${"w".repeat(60)}`;
  await box.fill(markup);
  await box.press("Enter");
  await page.getByRole("status").getByText(markup).waitFor();
  assert.ok(await page.evaluate("document.documentElement.scrollWidth <= 360"), "the results are too wide");
  await box.fill("disk ful");
  await assertAccessible(page, "the results of a search");
  await page.keyboard.press("Enter");
  await page.keyboard.press("Enter");
  await page.locator("h2:target", { hasText: "A disk is full" }).waitFor();
  assert.deepEqual(wrong, []);
});

/** Opens the API reference page, and asserts that it has a section and a link for each operation in openapi.json. */
async function openApiReference(t: TestContext, base: string): Promise<OpenedPage> {
  const { paths } = JSON.parse((await call(`${base}/openapi.json`)).body) as {
    paths: Record<string, object>;
  };
  const operations = Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
  );
  const opened = await openPageAndWatch(t, `${base}/openapi.html`);
  const { page, wrong } = opened;
  await eventually("the reference", async () => wrong.length > 0 || (await page.locator("h3").count()) > 0);
  assert.deepEqual(wrong, []);
  assert.deepEqual(await page.locator("h3").allTextContents(), operations);
  assert.equal(operations[0], "POST /orders");
  const links = page.getByRole("navigation", { name: "Requests" }).getByRole("link");
  assert.deepEqual(await links.allTextContents(), operations);
  assert.doesNotMatch((await page.locator("main").textContent()) ?? "", /undefined|NaN|\[object /);
  return opened;
}

/**
 * Finds an operation's form in the API reference. It uses XPath, because `getByRole` is very slow on this long page.
 */
const operationForm = (page: Page, name: string): Locator =>
  page.locator(`//h3[.="${name}"]/following::form[1]`);

/** Submits a form of the API reference, asserts status 200, and returns the reply that the page shows. */
async function submitForm(form: Locator): Promise<string> {
  // Dispatch the event directly, because a real click scrolls and repaints the long page. proxies.test.ts tests a real
  // click.
  await form.getByRole("button", { name: "Send" }).dispatchEvent("click");
  const shown = (await form.locator("[aria-live]").filter({ hasText: /\w/ }).textContent()) ?? "";
  assert.match(shown, /^200 /);
  return shown;
}

/** Places an order, and returns the id of a change that the newest webhook fails to deliver. */
async function makeFailingChange(url: string): Promise<string> {
  dataOf(await call(`${url}/orders`, { body: { name: "FishCo", quantity: 1 } }));
  return await eventually(
    "a failing change",
    async () => JSON.parse((await call(`${url}/webhooks`)).body).data.at(-1).failing?.[0].change,
  );
}

test("the API's reference lists every operation, and each of its examples succeeds", { skip }, async (t) => {
  const { page, wrong } = await openApiReference(t, market().url);
  // With containment, a change in one form does not make the browser repaint the whole long page.
  await page.evaluate(
    "for (const one of document.querySelectorAll('.request')) one.style.contain = 'content'",
  );
  // The example's webhook URL is an external one. Replace it, so that the test sends nothing to another machine.
  await operationForm(page, "POST /webhooks")
    .getByLabel("Body")
    .fill(JSON.stringify({ url: `${market().url}/livez` }));
  const names = await page.locator("h3").allTextContents();
  for (const name of names.filter((each) => / \/(access|keys|caller)/.test(each)))
    await operationForm(page, name)
      .getByLabel("Authorization")
      .fill(present(operatorToken(market().data), "a token"));
  // The examples for sales and waiting lists use a made-up item, so that trying them cannot block a real one. Create
  // it.
  dataOf(
    await call(`${market().url}/stocks`, {
      method: "POST",
      body: { name: "Rare", priceMinor: 1, quantity: 0 },
    }),
  );
  dataOf(await call(`${market().url}/stocks/FishCo`, { method: "PATCH", body: { requiresShipping: true } }));
  for (const name of names) {
    const form = operationForm(page, name);
    if (name.startsWith("POST /orders/{number}") || name.includes("/to-ship/")) {
      const placed = await submitForm(operationForm(page, "POST /orders"));
      const number = present(/"number": (\d+)/.exec(placed)?.[1], "a number");
      if (name.endsWith("/import"))
        await form.getByLabel("Body").fill(`order,tracking\n${number},DHL 0034\n`);
      else await form.getByLabel("number", { exact: true }).fill(number);
      if (/\/purchase\/(?!refusal)/.test(name)) {
        const { version } = dataOf(await call(`${market().url}/orders/${number}/purchase`));
        const body = form.getByLabel("Body");
        await body.fill(JSON.stringify({ ...JSON.parse(await body.inputValue()), version }));
      }
      if (name.endsWith("/movements"))
        dataOf(await call(`${market().url}/orders/${number}/payment`, { body: { paid: "unpaid" } }));
      if (name.includes("/refunds/"))
        dataOf(await call(`${market().url}/orders/${number}/refunds`, { body: { refundMinor: 1 } }));
      if (name.includes("/fulfillments/"))
        dataOf(await call(`${market().url}/orders/${number}/fulfillments`, { body: {} }));
    }
    if (name.includes("/product-groups/")) {
      dataOf(await call(`${market().url}/stocks/BoarCo`, { method: "PATCH", body: { product: "Boars" } }));
      await form.getByLabel("name", { exact: true }).fill("Boars");
    }
    // This market's items have no skus, so the import asks whether the example's item is new.
    if (name === "POST /stocks/import") await form.getByLabel("similar", { exact: true }).fill("new");
    if (name === "GET /live") await form.getByLabel("name", { exact: true }).fill("FishCo");
    if (name.includes("/sales/")) await form.getByLabel("name", { exact: true }).fill("drop");
    const [, collection] = /^\w+ (\S+)\/\{id\}/.exec(name) ?? [];
    if (collection !== undefined) {
      // This operation needs an `{id}`, so create a resource in its collection. For the waiting list, look up the
      // existing entry instead, because a customer can join only once.
      const made = await submitForm(
        operationForm(page, `${collection === "/waiting-list" ? "GET" : "POST"} ${collection}`),
      );
      await form.getByLabel("id", { exact: true }).fill(present(/"id": "?(\w+)/.exec(made)?.[1], "an id"));
    }
    if (/webhooks.*(retry|skip)/.test(name))
      await form.getByLabel("Body").fill(JSON.stringify({ change: await makeFailingChange(market().url) }));
    await submitForm(form);
  }
  const changes = operationForm(page, "GET /changes");
  await changes.getByLabel("format").fill("jsonl");
  assert.match(await submitForm(changes), /\n\{"position":.*\}\n\{"position":/);
  assert.deepEqual(wrong, []);
});

test("on a market that imitates a published system's API, the API reference's forms still reach Bazaar's native API", {
  skip,
}, async (t) => {
  const { url } = await startWorldForTest(t, { dialect: "flask" });
  for (const base of [url, `${url}/api`]) {
    const { page, wrong } = await openApiReference(t, base);
    assert.match(await submitForm(operationForm(page, "POST /orders")), /"status": "filled"/);
    assert.deepEqual(wrong, []);
  }
});
