/**
 * Tests the playground in a real browser: loaded from a file, offline, and operated by keyboard. The scripted scenarios
 * ("stories") are each tested in lab/playground.
 */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import { openPlayground } from "../../lab/playground/engine/playground.test-support.ts";
import { buildPlayground } from "../../scripts/playground/build.ts";
import {
  assertAccessible,
  collectPageErrors,
  launchChromium,
  skipWithoutChromium,
} from "./browser.test-support.ts";
import { isFullDepth } from "./market.test-support.ts";

test("the playground works offline from a single HTML file", { skip: skipWithoutChromium }, async (t) => {
  const directory = mkdtempSync(join(tmpdir(), "bazaar-playground-"));
  t.after(() => rmSync(directory, { recursive: true }));
  const file = join(directory, "playground.html");
  const address = pathToFileURL(file).href;
  await buildPlayground(file);
  const browser = await launchChromium();
  t.after(() => browser.close());
  const page = await browser.newPage({
    offline: true,
    reducedMotion: "reduce",
    viewport: { width: 360, height: 740 },
  });
  // Fix `Math.random`, because the page uses it to pick the seed of each new simulation.
  await page.addInitScript("Math.random = () => 0.5");
  const wrong: string[] = [];
  collectPageErrors(page, address, wrong);
  const press = (name: string): Promise<void> =>
    page.getByRole("button", { name, exact: true }).press("Enter");
  const texts = (selector: string): Promise<string[]> => page.locator(selector).allTextContents();
  const untilStopped = (): Promise<void> => page.getByRole("button", { name: "Run", exact: true }).waitFor();
  const playStory = async (url: string): Promise<void> => {
    await page.goto(url);
    await press("Skip to the end");
    await untilStopped();
  };

  await t.test("the playground's HTML file is smaller than 1 MB when gzipped", () =>
    assert(gzipSync(readFileSync(file)).length < 1_000_000),
  );

  await t.test(
    "on a phone-sized screen, a playground scenario shows that the course system fails and Bazaar survives, and highlights the affected order",
    async () => {
      await playStory(`${address}#story=leader-dies`);
      assert.deepEqual(await texts(".verdict"), ["✗ Violation.", "✓ Survived."]);
      assert.match((await texts(".requests .blamed")).join(), /Buy/);
      for (const summary of await page.locator("summary").all()) await summary.press("Enter");
      assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 360);
      await assertAccessible(page, "a story");
    },
  );

  await t.test(
    "the playground reports an invalid shared link without injecting its HTML, and starts a new simulation instead",
    async () => {
      await page.goto(`${address}#story=<img/src/onerror=alert(1)>`);
      assert.match((await page.getByRole("alert").textContent()) ?? "", /link/);
      await page.getByText("Try this").waitFor();
      assert.equal(await page.locator("img").count(), 0);
    },
  );

  await t.test(
    "the playground can step one message at a time, and does not animate if the user prefers reduced motion",
    async () => {
      await page.setViewportSize({ width: 1280, height: 800 });
      await page.emulateMedia({ colorScheme: "dark" });
      await press("Stop");
      await press("Buy");
      await page.locator(".message").first().waitFor();
      const [before = ""] = await texts("#clock");
      await press("Next message");
      await page.locator("#clock", { hasNotText: before }).waitFor();
      assert.equal(await page.evaluate("document.getAnimations().length"), 0);
      await assertAccessible(page, "free play");
    },
  );

  await t.test("reloading a shared playground link replays exactly the same events", async () => {
    await page.getByLabel("Speed").selectOption("real");
    await press("Kill");
    await press("Run");
    await page
      .getByLabel("Bazaar: requests")
      .getByText(/, after/)
      .waitFor();
    await press("Stop");
    // The worker handles actions in order, so once this look-up is shown, no earlier display update is still pending.
    await press("Look up");
    await page.getByLabel("Bazaar: requests").getByText("Look up Lamp:").waitFor();
    await press("Copy link");
    const state = "#hashes, #clock, .stock, .log";
    const original = await texts(state);
    await page.reload();
    await press("Skip to the end");
    await untilStopped();
    assert.deepEqual(await texts(state), original);
  });

  await t.test(
    "a shared playground link gives the same state hashes in the browser and in Node",
    async (t) => {
      const link = new URL(page.url()).hash.slice(1);
      const version = new URLSearchParams(link).get("v") ?? "";
      const { published, bazaar } = await openPlayground(t, { version }).replay({ link });
      const [shown = ""] = await texts("#hashes");
      assert.deepEqual(
        shown.split(" ").map((hash) => Number.parseInt(hash, 16)),
        [published.hash, bazaar.hash],
      );
    },
  );

  if (isFullDepth)
    await t.test(
      "the playground reports a violated guarantee if Bazaar is built with a deliberate bug",
      async () => {
        const mutated = join(directory, "mutant.html");
        await buildPlayground(mutated, "sessions-not-looked-up");
        await playStory(`${pathToFileURL(mutated)}#story=reply-lost`);
        assert.deepEqual(await texts(".verdict"), ["✗ Violation.", "✗ Violation."]);
      },
    );

  assert.deepEqual(wrong, []);
});
