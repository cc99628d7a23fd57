/**
 * Defines a *scene*, a function that sets up and takes one screenshot. Also has helpers to open, operate and capture a
 * page.
 */
import type { Browser, BrowserContextOptions, Locator, Page } from "playwright-core";
import { present } from "../../src/lib/assert.ts";

/**
 * Takes one screenshot, and returns it as a PNG. A scene must register everything that it starts with `cleanup`, which
 * is disposed of even if the scene fails.
 */
export type Scene = (browser: Browser, cleanup: AsyncDisposableStack) => Promise<Buffer>;

export const sceneWaitTimeoutMs = 120_000;

export async function newPage(browser: Browser, options: BrowserContextOptions = {}): Promise<Page> {
  const page = await browser.newPage({
    viewport: { width: 1_200, height: 1_200 },
    deviceScaleFactor: 1.5,
    locale: "en-GB",
    timezoneId: "Europe/Berlin",
    reducedMotion: "reduce",
    ...options,
  });
  page.setDefaultTimeout(sceneWaitTimeoutMs);
  return page;
}

export const clickButton = (page: Page, name: string): Promise<void> =>
  page.getByRole("button", { name, exact: true }).click();

export const clickLink = (page: Page, name: string): Promise<void> =>
  page.getByRole("link", { name, exact: true }).click();

export const waitForHeading = (page: Page, name: string): Promise<void> =>
  page.getByRole("heading", { name, exact: true }).waitFor();

/**
 * Captures the page from its top to `margin` pixels below the element `last`. The default margin is smaller than the
 * gap between two cards.
 */
export async function screenshotDownTo(last: Locator, margin = 13): Promise<Buffer> {
  const page = last.page();
  await page.mouse.move(0, 0);
  const { width } = present(page.viewportSize(), "the viewport");
  const { y, height } = present(await last.boundingBox(), "the last element of the picture");
  return await page.screenshot({ clip: { x: 0, y: 0, width, height: y + height + margin } });
}
