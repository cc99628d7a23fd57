/** The back office's screens. Chromium opens each once, and the requests that it has sent are then repeated and timed. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { Browser, Page } from "playwright-core";
import { token } from "../delay-shop.ts";
import { nowMs } from "./fill.ts";
import { fillIn, get, type Read, type ReadContext, reviewPurchases } from "./read.ts";

/** A screen is complete when it has waited for no reply for this long. */
const quietMs = 400;

/** The screens that the menu does not link to. */
const furtherPlaces = [
  "/?from={monthAgo}&to={today}",
  "/orders?from={oldDay}&to={oldDay}",
  "/orders/{oldOrder}",
  "/cash?from={oldDay}&to={oldDay}",
  "/items/{itemId}",
  "/items/{rareItemId}",
  "/search?for={oldReference}",
];

/** Opens the office in a new tab, and returns the tab with the API's URLs that it has requested. */
async function visit(
  browser: Browser,
  { shop }: ReadContext,
  place: string,
): Promise<{ page: Page; urls: readonly URL[] }> {
  const page = await browser.newPage({ timezoneId: "UTC" });
  await page.clock.setSystemTime(nowMs);
  await page.addInitScript(`sessionStorage.setItem("bazaar key for /api/-/", ${JSON.stringify(token)})`);
  // Some requests are repeated every few seconds.
  const urls = new Set<string>();
  let [open, lastMs] = [0, 0];
  const onEnd = (): void => {
    [open, lastMs] = [open - 1, performance.now()];
  };
  page
    .on("requestfinished", onEnd)
    .on("requestfailed", onEnd)
    .on("request", () => open++);
  page.on("response", (response) => {
    if (response.ok() && response.url().includes("/api/")) urls.add(response.url());
  });
  const menuRequest = page.waitForResponse(/\/purchases\b/);
  await page.goto(`${shop.market.url}/office#${place}`);
  await page.locator("nav[aria-label=Screens]").waitFor({ state: "attached" });
  await menuRequest;
  do {
    await sleep(quietMs);
    // A page that is still drawing may have more to ask.
    await page.evaluate("0");
  } while (open > 0 || performance.now() - lastMs < quietMs);
  return { page, urls: [...urls].map((url) => new URL(url)) };
}

export async function listOfficeReads(browser: Browser, anyShop: ReadContext): Promise<readonly Read[]> {
  const { page } = await visit(browser, anyShop, "/keys");
  const links = await page.locator("nav[aria-label=Screens] a[href^='#']").all();
  const menu = await Promise.all(links.map(async (link) => `${await link.getAttribute("href")}`.slice(1)));
  await page.close();
  assert.ok(menu.length > 0, "The office shows no menu.");
  return [...menu, ...furtherPlaces].map((place) => ({
    name: `office #${place}`,
    async prepare(context) {
      await reviewPurchases(context);
      const { page, urls } = await visit(
        browser,
        context,
        fillIn(place, context.samples, encodeURIComponent),
      );
      await page.close();
      return async () => {
        let characters = 0;
        for (const url of urls) characters += (await (await get(url)).text()).length;
        return characters;
      };
    },
  }));
}
