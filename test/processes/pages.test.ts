/** Every page that a market and its console serve or save, in a real browser: none may have an error. */

import assert from "node:assert/strict";
import { after, type TestContext, test } from "node:test";
import { pathToFileURL } from "node:url";
import type { Browser, Locator, Page } from "playwright-core";
import { call, dataOf } from "../../lab/harness/http.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { present } from "../../src/lib/assert.ts";
import { worldFor } from "../../src/processes/frontend/testing/fake-world.test-support.ts";
import { tokenOf } from "../../src/processes/supervisor/control/running-market.ts";
import {
  assertAccessible,
  launchChromium,
  withoutChromium as skip,
  watchPage,
} from "./browser.test-support.ts";
import { isFullDepth, shareMarket } from "./market.test-support.ts";

const market = shareMarket({
  orders: 1,
  catalogs: 1,
  words: ["--control", "--lab", "--allow-private-webhooks"],
});

let browser: Browser | undefined;
after(() => browser?.close());

interface Opened {
  readonly page: Page;
  /** Its errors so far. */
  readonly wrong: readonly string[];
  /** Resolves when no request of the page is under way, except for the console's endless stream. */
  settled(): Promise<void>;
}

async function open(t: TestContext, address: string): Promise<Opened> {
  browser ??= await launchChromium();
  const page = await browser.newPage({ reducedMotion: "reduce" });
  t.after(() => page.close());
  const wrong: string[] = [];
  watchPage(page, address, wrong);
  const pending = new Set<unknown>();
  page.on("request", (request) => request.url().endsWith("/api/stream") || pending.add(request));
  page.on("requestfinished", (request) => pending.delete(request));
  page.on("requestfailed", (request) => pending.delete(request));
  const settled = async (): Promise<void> => {
    await eventually("the page's requests to end", async () => {
      // A screen starts its requests after it has been drawn.
      await page.evaluate("new Promise((then) => requestAnimationFrame(() => requestAnimationFrame(then)))");
      return pending.size === 0;
    });
  };
  await page.goto(address);
  await settled();
  return { page, wrong, settled };
}

test("every screen of the console shows a market without an error, and so does a saved recording", {
  skip,
}, async (t) => {
  await market().untilHealthy();
  const { number } = dataOf(await call(`${market().url}/orders`, { body: { name: "FishCo", quantity: 2 } }));
  const address = await eventually(
    "the console's address",
    () => /^console +(\S+)$/m.exec(market().said)?.[1],
  );
  const { page, wrong, settled } = await open(t, address);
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

  const saved = await open(t, pathToFileURL(file).href);
  assert.deepEqual(saved.wrong, []);
  await saved.page.getByRole("slider", { name: "Time" }).fill("1");
  await saved.page.getByText(/^Event 1 of/).waitFor();
  assert.deepEqual(saved.wrong, []);
});

test("every page that the start page leads to opens without an error, and fits a phone", {
  skip,
}, async (t) => {
  const { url } = market();
  const { page, wrong } = await open(t, url);
  await page.setViewportSize({ width: 360, height: 700 });
  const seen = new Set(["/", "/api"]);
  // All pages of the manual have one frame and style, and html-pages.test.ts renders each of them.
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
  for (const path of ["/openapi.html", "/metrics", "/README.md", "/docs/course/1-durable.md"])
    assert.ok(seen.has(path), path);
});

test("the start page, the manual and the reference are accessible, also dark on a phone", {
  skip,
}, async (t) => {
  const { url } = market();
  const { page, wrong } = await open(t, url);
  const check = async (path: string): Promise<void> => {
    await page.goto(url + path);
    await page.locator("h2").first().waitFor();
    // One function draws all requests of the reference, and axe takes long for each.
    if (!isFullDepth)
      await page.evaluate("document.querySelectorAll('.request').forEach((one, i) => i % 8 && one.remove())");
    await assertAccessible(page, path);
  };
  for (const path of ["/", "/docs/course/1-durable.md", "/openapi.html"]) await check(path);
  await page.emulateMedia({ colorScheme: "dark" });
  await page.setViewportSize({ width: 360, height: 700 });
  for (const path of ["/", "/docs/measurements.md"]) await check(path);
  assert.ok(await page.evaluate("document.images[0].naturalWidth > 0"));
  await page.getByText("Contents", { exact: true }).click();
  await page.getByRole("navigation").getByRole("link", { name: "HTTP API" }).click();
  await page.getByRole("heading", { level: 1, name: "HTTP API" }).waitFor();
  assert.deepEqual(wrong, []);
});

/** Opens the API's reference, which must have a section and a link for each operation of the description. */
async function openReference(t: TestContext, base: string): Promise<Opened> {
  const { paths } = JSON.parse((await call(`${base}/openapi.json`)).body) as {
    paths: Record<string, object>;
  };
  const operations = Object.entries(paths).flatMap(([path, methods]) =>
    Object.keys(methods).map((method) => `${method.toUpperCase()} ${path}`),
  );
  const opened = await open(t, `${base}/openapi.html`);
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

/** `getByRole` would compute the role of every element of this long page, at each step. */
const formOf = (page: Page, name: string): Locator => page.locator(`//h3[.="${name}"]/following::form[1]`);

/** Sends a form of the reference, and returns the reply that it shows, which must have status 200. */
async function send(form: Locator): Promise<string> {
  // A real click scrolls and draws the long page. proxies.test.ts makes one.
  await form.getByRole("button", { name: "Send" }).dispatchEvent("click");
  const shown = (await form.locator("[aria-live]").filter({ hasText: /\w/ }).textContent()) ?? "";
  assert.match(shown, /^200 /);
  return shown;
}

test("the API's reference lists every operation, and each of its examples succeeds", { skip }, async (t) => {
  const { page, wrong } = await openReference(t, market().url);
  // The example's receiver is not on this machine.
  await formOf(page, "POST /webhooks")
    .getByLabel("Body")
    .fill(JSON.stringify({ url: `${market().url}/livez` }));
  const names = await page.locator("h3").allTextContents();
  for (const name of names.filter((each) => / \/(access|keys|caller)/.test(each)))
    await formOf(page, name)
      .getByLabel("Authorization")
      .fill(present(tokenOf(market().data), "a token"));
  // The examples of sales and waiting lists name an item of their own, so that trying them closes no real one.
  dataOf(
    await call(`${market().url}/stocks`, {
      method: "POST",
      body: { name: "Rare", priceMinor: 1, quantity: 0 },
    }),
  );
  dataOf(await call(`${market().url}/stocks/FishCo`, { method: "PATCH", body: { requiresShipping: true } }));
  for (const name of names) {
    const form = formOf(page, name);
    if (name.startsWith("POST /orders/{number}") || name.includes("/to-ship/")) {
      const placed = await send(formOf(page, "POST /orders"));
      const number = present(/"number": (\d+)/.exec(placed)?.[1], "a number");
      if (name.endsWith("/import"))
        await form.getByLabel("Body").fill(`order,tracking\n${number},DHL 0034\n`);
      else await form.getByLabel("number", { exact: true }).fill(number);
      if (name.endsWith("/refunds/reverse"))
        dataOf(await call(`${market().url}/orders/${number}/refunds`, { body: { refundMinor: 1 } }));
      if (name.includes("/fulfillments/"))
        dataOf(await call(`${market().url}/orders/${number}/fulfillments`, { body: {} }));
    }
    if (name.includes("/product-groups/")) {
      dataOf(await call(`${market().url}/stocks/BoarCo`, { method: "PATCH", body: { product: "Boars" } }));
      await form.getByLabel("name", { exact: true }).fill("Boars");
    }
    if (name === "GET /live") await form.getByLabel("name", { exact: true }).fill("FishCo");
    if (name.includes("/sales/")) await form.getByLabel("name", { exact: true }).fill("drop");
    const [, collection] = /^\w+ (\S+)\/\{id\}/.exec(name) ?? [];
    if (collection !== undefined) {
      // A customer can join a waiting list only once.
      const made = await send(
        formOf(page, `${collection === "/waiting-list" ? "GET" : "POST"} ${collection}`),
      );
      await form.getByLabel("id", { exact: true }).fill(present(/"id": "?(\w+)/.exec(made)?.[1], "an id"));
    }
    await send(form);
  }
  const changes = formOf(page, "GET /changes");
  await changes.getByLabel("format").fill("jsonl");
  assert.match(await send(changes), /\n\{"position":.*\}\n\{"position":/);
  assert.deepEqual(wrong, []);
});

test("the reference of a market with a dialect sends its examples to the API", { skip }, async (t) => {
  const { url } = await worldFor(t, { dialect: "flask" });
  for (const base of [url, `${url}/api`]) {
    const { page, wrong } = await openReference(t, base);
    assert.match(await send(formOf(page, "POST /orders")), /"status": "filled"/);
    assert.deepEqual(wrong, []);
  }
});
