/**
 * Tests the playground in a real browser: loaded from a file, offline, and operated by keyboard. Its picture is
 * compared with the same simulation in Node. What happens in each story is tested in lab/playground.
 */
import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { gzipSync } from "node:zlib";
import { openPlayground } from "../../../lab/playground/engine/playground.test-support.ts";
import { type StoryName, type SystemName, storyTitles } from "../../../lab/playground/protocol.ts";
import { buildPlayground } from "../../../scripts/playground/build.ts";
import { present } from "../../../src/lib/assert.ts";
import {
  assertAccessible,
  collectPageErrors,
  launchChromium,
  skipWithoutChromium,
} from "../browser.test-support.ts";
import { readGuide } from "../guide-reader.test-support.ts";
import { isFullDepth } from "../market.test-support.ts";
import { expectedPicture, readStage, type Stage } from "./playground-stage.test-support.ts";

const projector = { width: 1_366, height: 768 };
const phone = { width: 390, height: 844 };
const systemNames = ["published", "bazaar"] as const;
const storyNames = Object.keys(storyTitles) as StoryName[];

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
    viewport: projector,
  });
  // Fix `Math.random`, because the page uses it to pick the seed of each new simulation.
  await page.addInitScript("Math.random = () => 0.5");
  const wrong: string[] = [];
  collectPageErrors(page, address, wrong);
  const button = (name: string) => page.getByRole("button", { name, exact: true });
  const pressed = new Set<string>();
  const press = async (name: string): Promise<Stage> => {
    pressed.add(name);
    await button(name).last().press("Enter");
    return await readStage(page);
  };
  const type = async (key: string): Promise<Stage> => {
    await page.keyboard.press(key);
    return await readStage(page);
  };
  const slide = async (key: string): Promise<Stage> => {
    await page.getByRole("slider").press(key);
    return await readStage(page);
  };
  const texts = (selector: string): Promise<string[]> => page.locator(selector).allTextContents();
  const openStory = async (name: StoryName): Promise<Stage> => {
    await page.getByLabel("Story").selectOption(name);
    return await readStage(page);
  };
  await page.goto(address);
  const version: string = await page.evaluate("JSON.parse(document.getElementById('worker').text).version");
  const simulation = openPlayground(t, { version });

  /** Steps through the open story by keyboard, and compares the systems that are `shown` with the simulation. */
  async function checkEverySentence(name: StoryName, shown: readonly SystemName[]): Promise<void> {
    const { story } = await simulation.play(name);
    const told = { published: 0, bazaar: 0 };
    await button("Next").focus();
    let before: Stage | undefined;
    for (let stage = await readStage(page); ; stage = await type("ArrowRight")) {
      assert.notDeepEqual(stage, before, "the arrow key goes to another slide");
      before = stage;
      const view = await simulation.ask({ kind: "seek", ms: stage.elapsedMs });
      const where = `${name} at ${stage.elapsedMs} ms`;
      for (const system of shown) {
        const { newSentence, picture } = present(stage.systems[systemNames.indexOf(system)], system);
        const next = story?.narration[system][told[system]];
        if (newSentence !== undefined && next !== undefined) {
          assert.equal(stage.elapsedMs, next.atMs, where);
          told[system]++;
        }
        const sentence = newSentence === undefined ? undefined : story?.narration[system][told[system] - 1];
        assert.equal(newSentence, sentence?.text, where);
        assert.deepEqual(picture, expectedPicture(view[system], sentence?.about), `${system} in ${where}`);
      }
      assert.deepEqual(stage.misplaced, [], where);
      if (stage.elapsedMs > 0) assert(!(await texts(".sentence")).includes(""), `a blank box in ${where}`);
      if (stage.isAtEnd) break;
    }
    for (const system of shown) assert.equal(told[system], story?.narration[system].length);
  }

  await t.test("the playground's HTML file is smaller than 1 MB when gzipped", () =>
    assert(gzipSync(readFileSync(file)).length < 1_000_000),
  );

  // All stories share the page's code, and lab/playground/engine/views.test.ts plays each of them.
  for (const name of isFullDepth ? storyNames : (["order-lost", "sold-twice"] as const))
    await t.test(
      `each sentence of the story ${name} has the right picture, and fits the screen`,
      async () => {
        await page.setViewportSize(projector);
        await openStory(name);
        await checkEverySentence(name, systemNames);
        assert.deepEqual(await texts(".verdict"), ["✗ Violation.", "✓ Survived."]);
        if (!isFullDepth && name !== "sold-twice") return;
        await page.setViewportSize(phone);
        for (const [i, system] of systemNames.entries()) {
          await page.locator(".tabs button").nth(i).press("Enter");
          await slide("Home");
          await checkEverySentence(name, [system]);
        }
      },
    );

  await t.test(
    "on a small phone, a story's details are accessible, and the acting process is in view",
    async () => {
      await page.setViewportSize({ width: 360, height: 480 });
      await openStory("reply-lost");
      await button("✓ Bazaar").press("Enter");
      for (let i = 0; i < 3; i++) await press("Next");
      const box = async (selector: string) => present(await page.locator(selector).boundingBox(), selector);
      const [sentence, actor] = [await box(".chosen .sentence"), await box(".chosen .actor")];
      assert(sentence.y >= 0 && sentence.y + sentence.height <= actor.y);
      assert(actor.y + actor.height <= (await box(".time-controls")).y);
      await slide("End");
      assert.match((await texts(".requests .blamed")).join(), /Buy/);
      for (const summary of await page.locator("summary").all()) await summary.press("Enter");
      assert.equal(await page.evaluate("document.documentElement.scrollWidth"), 360);
      await page.setViewportSize(phone);
      await page.evaluate("scrollTo(0, 0)");
      await assertAccessible(page, "a story");
    },
  );

  await t.test("stepping back and dragging show the same pictures as playing forward", async () => {
    await page.setViewportSize(projector);
    const stages = [await openStory("leader-dies")];
    for (let i = 0; i < 6; i++) stages.push(await press("Next"));
    for (const stage of stages.toReversed().slice(1)) assert.deepEqual(await type("ArrowLeft"), stage);
    assert.deepEqual((await texts(".ticks")).join(), "12345");
    await simulation.play("leader-dies");
    const { x, y, width } = present(await page.getByRole("slider").boundingBox(), "the slider");
    await page.mouse.move(x + 8, y + 8);
    await page.mouse.down();
    let beforeMs = 0;
    for (const share of [0.81, 0.43]) {
      await page.mouse.move(x + width * share, y + 8, { steps: 4 });
      const { elapsedMs, systems } = await readStage(page);
      assert(share > 0.5 ? elapsedMs > beforeMs : elapsedMs < beforeMs);
      const { bazaar } = await simulation.ask({ kind: "seek", ms: elapsedMs });
      assert.deepEqual(systems[1]?.picture.entries, expectedPicture(bazaar, undefined).entries);
      beforeMs = elapsedMs;
    }
    await page.mouse.up();
    await slide("Home");
    await page.emulateMedia({ reducedMotion: "no-preference" });
    await press("Next");
    await page.locator(".sentence.new").first().waitFor();
    assert.deepEqual(await readStage(page), stages[1]);
    await page.emulateMedia({ reducedMotion: "reduce" });
  });

  await t.test(
    "a click or a key breaks and repairs a process or a link, also in the middle of a story",
    async () => {
      const bazaar = page.getByRole("region", { name: "Bazaar", exact: true });
      const picture = async () => present((await readStage(page)).systems[1], "Bazaar").picture;
      await bazaar.locator("[data-process=order-1]").click();
      await button("Kill").click();
      assert.deepEqual((await picture()).stopped, ["order-1"]);
      await press("Stop");
      for (const [offer, stopped] of [
        ["Pause", ["order-1", "order-2"]],
        ["Resume", ["order-1"]],
      ] as const) {
        await press("order-2");
        await press(offer);
        assert.deepEqual((await picture()).stopped, stopped);
      }
      await press("order-1");
      await type("Tab");
      await type("Enter");
      assert.deepEqual((await picture()).stopped, []);
      await type("Enter");
      await assertAccessible(page, "a process's menu");
      await type("Escape");
      assert.equal(await button("Kill").count(), 0);
      const line = present(
        await bazaar.locator("[data-link='frontend-1 order-2']").boundingBox(),
        "the link",
      );
      await page.mouse.click(line.x + line.width / 2, line.y + line.height * 0.3);
      await press("Cut the link between order-1 and order-3");
      assert.deepEqual((await picture()).brokenLinks, ["frontend-1 order-2", "order-1 order-3"]);
      await press("Heal the link between frontend-1 and order-2");
      assert.deepEqual((await picture()).brokenLinks, ["order-1 order-3"]);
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

  await t.test("free play steps one message at a time in both directions, without animation", async () => {
    await page.emulateMedia({ colorScheme: "dark" });
    await press("Stop");
    // Go back to the start, because the time that has passed depends on this machine's speed.
    await slide("Home");
    await press("Buy");
    const first = await press("Next");
    assert.deepEqual(first.misplaced, []);
    const hashes = await texts("#hashes");
    await press("Next");
    assert.notDeepEqual(await texts("#hashes"), hashes);
    assert.deepEqual((await press("Back")).systems, first.systems);
    assert.deepEqual(await texts("#hashes"), hashes);
    assert.equal(await page.evaluate("document.getAnimations().length"), 0);
    await assertAccessible(page, "free play");
  });

  await t.test("a shared link replays exactly the same events, in the browser and in Node", async () => {
    await page.getByRole("combobox", { name: "Speed" }).selectOption("real");
    await press("Kill leaders");
    await press("Run");
    await page
      .getByLabel("Bazaar: requests")
      .getByText(/, after/)
      .waitFor();
    await press("Stop");
    await press("Look up");
    await press("Copy link");
    const state = "#hashes, #clock, .stock, .log";
    const original = await texts(state);
    await page.reload();
    await page
      .getByRole("combobox", { name: "Speed" })
      .getByRole("option", { name: "Real time", selected: true })
      .waitFor({ state: "attached" });
    // The replay stops at its end.
    await button("Run").waitFor();
    assert.deepEqual(await texts(state), original);
    const { published, bazaar } = await simulation.replay({ link: new URL(page.url()).hash.slice(1) });
    const [shown = ""] = await texts("#hashes");
    assert.deepEqual(
      shown.split(" ").map((hash) => Number.parseInt(hash, 16)),
      [published.hash, bazaar.hash],
    );
  });

  await t.test("after two disks are wiped, the hint offers a new run", async () => {
    for (const replica of ["order-1", "order-2"]) {
      await press(replica);
      await press("Wipe disk");
    }
    await press("Start a new run");
    assert.equal(await button("Start a new run").count(), 0);
  });

  await t.test("a shared link says that it replays, and skips its sender's idle minute", async () => {
    const idle = async (seconds: number): Promise<void> => {
      for (let i = 0; i < seconds; i++) await simulation.ask({ kind: "advance", ms: 1_000 });
    };
    await simulation.ask({ kind: "start", seed: 1 });
    await idle(30);
    await simulation.act({ kind: "buy", item: "Lamp", quantity: 1 });
    await idle(30);
    const { link, published, bazaar } = await simulation.act({ kind: "look-up", item: "Lamp" }, 100);
    await page.goto(`${address}#${link}`);
    await page.getByText("This is the replay of a shared run.").waitFor();
    await page.evaluate("scrollTo(0, 0)");
    assert.deepEqual((await readStage(page)).misplaced, []);
    await page.getByText("The replay of the shared run has ended.").waitFor({ timeout: 30_000 });
    assert.deepEqual(
      (await texts("#hashes"))[0]?.split(" ").map((hash) => Number.parseInt(hash, 16)),
      [published.hash, bazaar.hash],
    );
    await press("Look up");
    assert.deepEqual(await texts(".shared"), []);
  });

  await t.test(
    "docs/course/playground.md has the stories' real titles, and names buttons that were pressed",
    () => {
      const guide = readGuide("course/playground");
      for (const name of storyNames)
        assert(guide.includes(`${storyTitles[name]} | \`#story=${name}\``), name);
      const labels = /^## Free play.*?^## /ms.exec(guide)?.[0].match(/(?<=\*\*|")\w[^*"]*/g);
      for (const label of present(labels, "buttons")) assert(pressed.has(label), label);
    },
  );

  if (isFullDepth)
    await t.test(
      "the playground reports a violated guarantee if Bazaar is built with a deliberate bug",
      async () => {
        const mutated = join(directory, "mutant.html");
        await buildPlayground(mutated, "sessions-not-looked-up");
        await page.goto(`${pathToFileURL(mutated)}#story=reply-lost`);
        await readStage(page);
        await slide("End");
        assert.deepEqual(await texts(".verdict"), ["✗ Violation.", "✗ Violation."]);
      },
    );

  assert.deepEqual(wrong, []);
});
