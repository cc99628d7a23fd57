/** A real browser for tests, and what counts as an error of a page. */

import assert from "node:assert/strict";
import type { Browser, Page } from "playwright-core";
import { findProgram } from "../../scripts/debian-tools.ts";
import { buildPages } from "../../scripts/pages.ts";
import { present } from "../../src/lib/assert.ts";

/** Debian's Chromium, because a browser from a registry would not get its security updates. The headless shell costs less. */
const executablePath = findProgram("chromium-headless-shell") ?? findProgram("chromium");

/** Why tests in a browser are skipped, if they are. */
export const withoutChromium = executablePath === undefined && "chromium is not installed";

/** Builds the pages first, so that a test sees the current sources and not those of the last `npm ci`. */
export async function launchChromium(): Promise<Browser> {
  await buildPages();
  const { chromium } = await import("playwright-core");
  return await chromium.launch({
    executablePath: present(executablePath, "chromium"),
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
 * Adds to `wrong` whatever goes wrong in the page from now on: exceptions, errors in its console, dialogs, failed
 * requests, and requests to another origin than that of `address` or `otherOrigins`. `expectsRefusals`: failed requests
 * do not count.
 */
export function watchPage(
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
    // The browser aborts what is under way when a page is left.
    if (!expectsRefusals && why !== "net::ERR_ABORTED") note(`${request.url()} failed: ${why}`);
  });
}

/** Runs axe-core in the page. The policy of the page allows no other script, so it is evaluated by the test. */
export async function assertAccessible(page: Page, screen: string): Promise<void> {
  const { default: axe } = await import("axe-core");
  if (!(await page.evaluate("'axe' in globalThis"))) await page.evaluate(axe.source);
  const found = await page.evaluate(async () => {
    const { axe: runner } = globalThis as unknown as {
      axe: {
        run(
          options: object,
        ): Promise<{ violations: { id: string; nodes: { html: string; failureSummary: string }[] }[] }>;
      };
    };
    // All rules still run, but axe does not describe each element that passes them.
    return (await runner.run({ resultTypes: ["violations"] })).violations.map(
      ({ id, nodes }) => `${id}: ${nodes[0]?.html} ${nodes[0]?.failureSummary}`,
    );
  });
  assert.deepEqual(found, [], screen);
}
