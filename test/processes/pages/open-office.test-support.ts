/** Starts a market, and signs in to its back office in a real browser. */
import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import type { Locator } from "playwright-core";
import { collectPageErrors, launchChromium } from "../browser.test-support.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";
import { reopenOffice } from "./reopen-office.test-support.ts";

/** The browser's time zone is Tokyo's, so that a time in UTC would show. `wrong` collects the page's errors. */
export async function openOffice(t: TestContext, items: readonly object[]) {
  const definition = { name: "shop", resource: "items", currency: "EUR", items };
  const market = await startMarket(t, { standalone: true, definition });
  const { secret } = JSON.parse(
    (await market.run("key", "add", "Marta", "--scope", "admin", "--json")).stdout,
  );
  const browser = await launchChromium();
  registerCleanup(t, () => browser.close());
  const page = await browser.newPage({ timezoneId: "Asia/Tokyo" });
  page.setDefaultTimeout(25_000);
  const wrong: string[] = [];
  collectPageErrors(page, market.url, wrong, { expectsRefusals: true });
  await page.goto(`${market.url}/office`);
  await page.getByLabel("Your key").fill(secret);
  await page.keyboard.press("Enter");
  await page.getByRole("navigation").waitFor();
  const main = page.getByRole("main");
  return {
    ...{ market, page, main, wrong },
    dialog: page.getByRole("dialog"),
    async api(method: string, path: string, data?: object) {
      const headers = { authorization: `Bearer ${secret}` };
      const reply = await page.request.fetch(`${market.url}/api/-/${path}`, { method, data, headers });
      assert.equal(reply.status(), 200, await reply.text());
      return (await reply.json()).data;
    },
    open: (place: string) => reopenOffice(page, place, secret),
    click: (name: string, within: Locator = main) =>
      within.getByRole("button", { name, exact: true }).first().click(),
    told: (text: string) => page.getByRole("status").getByText(text).waitFor(),
  };
}
