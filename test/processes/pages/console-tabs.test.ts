/** Tests the console in a real browser across a restart of the market, with several tabs, bookmarks and the history. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { Page } from "playwright-core";
import { eventually } from "../../../lab/harness/wait.ts";
import { collectPageErrors, launchChromium, skipWithoutChromium as skip } from "../browser.test-support.ts";
import { startMarket } from "../market.test-support.ts";

const untilLive = (page: Page): Promise<void> =>
  page
    .getByRole("banner")
    .getByText(/All is well|to look at/)
    .waitFor();
const untilRefused = (page: Page): Promise<void> =>
  page.getByRole("heading", { name: "Open the console's current address" }).waitFor();
/** A headless browser treats every tab as visible. */
const setHidden = (page: Page, isHidden: boolean): Promise<unknown> =>
  page.evaluate(`Object.defineProperty(document, "hidden", { value: ${isHidden}, configurable: true });
    document.dispatchEvent(new Event("visibilitychange"))`);

test("the console survives a restart of the market", { skip }, async (t) => {
  const market = await startMarket(t, { standalone: true });
  const addressOtherThan = (old: string): Promise<string> =>
    eventually("the console's address", () =>
      market.supervisorOutput.match(/(?<=^console +)http\S+$/gm)?.find((address) => address !== old),
    );
  const old = new URL(await addressOtherThan(""));
  const browser = await launchChromium();
  t.after(() => browser.close());
  const profile = await browser.newContext({ reducedMotion: "reduce" });
  const errors: string[] = [];
  const open = async (address: string, context = profile): Promise<Page> => {
    const page = await context.newPage();
    collectPageErrors(page, address, errors, { expectsRefusals: true });
    await page.goto(address);
    return page;
  };
  const first = await open(old.href);
  const second = await open(`${old.origin}/processes${old.hash}`);
  await Promise.all([first, second].map(untilLive));
  await second.getByRole("navigation").getByRole("link", { name: "Timeline" }).click();
  await market.stop();
  await t.test("a tab whose console has stopped with the market says how to get Replay", async () => {
    await first.getByRole("navigation").getByRole("link", { name: "Replay" }).click();
    await first.getByText(/^This console has stopped too\. For Replay, run .*console/).waitFor();
    await first.getByText("The console does not answer.").waitFor();
  });
  await market.up({ standalone: true, words: ["--console", old.port] });
  const current = await addressOtherThan(old.href);

  await t.test(
    "open tabs ask for the new address, and do not claim that the market has stopped",
    async () => {
      await Promise.all([first, second].map(untilRefused));
      assert.equal(await first.getByText(/was not running|has stopped/).count(), 0);
    },
  );

  await t.test(
    "the new address works in an open tab, and other tabs follow on their own screens",
    async () => {
      await first.goto(current);
      await Promise.all([first, second].map(untilLive));
      await second.getByRole("heading", { name: "Timeline", level: 1 }).waitFor();
    },
  );

  await t.test("Back and a bookmark without a token lead to the current address", async () => {
    await second.evaluate("history.back()");
    await eventually("the new token", () => second.url() === current.replace("#", "processes#"));
    await untilLive(second);
    await second.goto(`${old.origin}/timeline`, { waitUntil: "commit" });
    await untilLive(second);
  });

  await t.test(
    "another browser needs the new address, which works even if site data is blocked",
    async () => {
      const other = await browser.newContext();
      await other.addInitScript(
        `Object.defineProperty(window, "BroadcastChannel", { get() { throw new Error("blocked"); } })`,
      );
      const page = await open(old.href, other);
      await untilRefused(page);
      await page.goto(current);
      await untilLive(page);
      await other.close();
    },
  );

  await t.test(
    "a seventh tab works although browsers allow six connections, and hidden tabs resume",
    async () => {
      while (profile.pages().length < 7) {
        for (const page of profile.pages()) await setHidden(page, true);
        await untilLive(await open(current));
      }
      await first.getByRole("banner").getByText("Connecting").waitFor();
      await setHidden(first, false);
      await untilLive(first);
    },
  );

  await t.test("once all tabs are closed, the address without a token is refused", async () => {
    for (const page of profile.pages()) await page.close();
    const page = await open(old.origin);
    await untilRefused(page);
    assert.ok(!JSON.stringify(await profile.storageState()).includes(new URL(current).hash.slice(1)));
  });
  assert.deepEqual(errors, []);
});
