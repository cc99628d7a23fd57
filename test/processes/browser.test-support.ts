/** Launches Chromium for browser tests, and collects the errors that occur in a page. */

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import type { Browser, Page } from "playwright-core";
import { findProgram } from "../../scripts/debian-tools.ts";
import { buildPages } from "../../scripts/pages.ts";
import { present } from "../../src/lib/assert.ts";

/**
 * Uses the system's Chromium, which gets security updates, unlike a copy from npm. The lighter headless shell is
 * preferred.
 */
const chromiumPath = findProgram("chromium-headless-shell") ?? findProgram("chromium");

/** The reason to skip browser tests, or `false` if Chromium is installed. */
export const skipWithoutChromium = chromiumPath === undefined && "chromium is not installed";

let builtPages: Promise<void> | undefined;

/** Launches Chromium. A process's first launch rebuilds the web pages, so that tests see the current sources. */
export async function launchChromium(): Promise<Browser> {
  builtPages ??= buildPages();
  await builtPages;
  const { chromium } = await import("playwright-core");
  return await chromium.launch({
    executablePath: present(chromiumPath, "chromium"),
    args: [
      "--disable-gpu",
      "--disable-quic",
      "--no-first-run",
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
    ],
  });
}

/**
 * From now on, appends each of the page's errors to `wrong`: exceptions, console errors, unexpected dialogs, failed
 * requests, and requests to origins other than that of `address` and `otherOrigins`. With `expectsRefusals`, failed
 * requests are not errors.
 */
export function collectPageErrors(
  page: Page,
  address: string,
  wrong: string[],
  { expectsRefusals = false, otherOrigins = [] as readonly string[] } = {},
): void {
  const note = (what: string): void => void wrong.push(`${page.url()}: ${what}`);
  page.on("pageerror", (error) => note(error.stack ?? error.message));
  page.on("console", (message) => {
    // The browser also logs a console message for every reply with an error status.
    const isOfRequest = message.text().startsWith("Failed to load resource");
    if (message.type() === "error" && !(isOfRequest && expectsRefusals))
      note(`${message.text()} (${message.location().url})`);
  });
  page.on("dialog", (dialog) => {
    // A test that expects a confirmation dialog answers the dialog itself.
    if (dialog.type() === "confirm") return;
    note(`a dialog: ${dialog.message()}`);
    void dialog.dismiss();
  });
  page.on("request", (request) => {
    const { origin, protocol } = new URL(request.url());
    if (protocol.startsWith("http") && ![new URL(address).origin, ...otherOrigins].includes(origin))
      note(`loads ${request.url()}`);
  });
  page.on("requestfailed", (request) => {
    const why = request.failure()?.errorText;
    // ERR_ABORTED is harmless: the browser aborts pending requests when it navigates away from a page.
    if (!expectsRefusals && why !== "net::ERR_ABORTED") note(`${request.url()} failed: ${why}`);
  });
}

/**
 * Asserts that axe-core finds no accessibility violation. It is injected with `evaluate`, because the page's CSP blocks
 * scripts. The minified build loads in half the time.
 */
export async function assertAccessible(page: Page, screen: string): Promise<void> {
  if (!(await page.evaluate("'axe' in globalThis")))
    await page.evaluate(readFileSync(new URL(import.meta.resolve("axe-core/axe.min.js")), "utf8"));
  const found = await page.evaluate(async () => {
    const { axe: runner } = globalThis as unknown as {
      axe: {
        run(
          options: object,
        ): Promise<{ violations: { id: string; nodes: { html: string; failureSummary: string }[] }[] }>;
      };
    };
    // `resultTypes` saves time: all rules still run, but axe describes only the elements that violate them.
    return (await runner.run({ resultTypes: ["violations"] })).violations.map(
      ({ id, nodes }) => `${id}: ${nodes[0]?.html} ${nodes[0]?.failureSummary}`,
    );
  });
  assert.deepEqual(found, [], screen);
}
