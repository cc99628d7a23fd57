/**
 * The law of test/imports/intentions.test.ts, for a script that runs the commands and for a person in the back office:
 * whoever answers truthfully gets what they meant, or else nothing changes.
 */
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { type TestContext, test } from "node:test";
import type { Page, Response } from "playwright-core";
import type { Market } from "../../../lab/harness/market.ts";
import { testSeed } from "../../../scripts/test-seed.ts";
import { byDepth } from "../../../src/lib/depth.test-support.ts";
import { seededRandom } from "../../../src/lib/random.ts";
import { Author } from "../../imports/author.ts";
import { type Caller, splitPair, withoutDigest } from "../../imports/callers.ts";
import { type Attempt, drawFile, type Job, type Twist, twistJobs } from "../../imports/drawn-file.ts";
import { assertMarket, openMarket, type Shop, shopAt } from "../../imports/drawn-market.ts";
import { mishaps } from "../../imports/drawn-mishaps.ts";
import { doubtfulParcels } from "../../imports/drawn-rows.ts";
import { Dice } from "../../intent/table-spellings.ts";
import { launchChromium, skipWithoutChromium } from "../browser.test-support.ts";
import { registerCleanup, startMarket } from "../market.test-support.ts";
import { reopenOffice } from "./reopen-office.test-support.ts";

async function openShop(t: TestContext) {
  const definition = { name: "shop", resource: "stocks", currency: "EUR", items: [] };
  const market = await startMarket(t, { standalone: true, definition });
  const { secret } = JSON.parse(
    (await market.run("key", "add", "Marta", "--scope", "admin", "--json")).stdout,
  );
  return { market, secret: `${secret}`, shop: shopAt(market.url, secret) };
}

/** Draws each kind of file for one of the `jobs`, and each mishap. A standard run takes every third of them. */
async function checkDraws(
  t: TestContext,
  shop: Shop,
  jobs: readonly Job[],
  carryOut: (attempt: Attempt) => Promise<void>,
) {
  const dice = new Dice(seededRandom(testSeed));
  const kinds = [...Object.keys(twistJobs), ...Object.keys(mishaps)];
  for (const [i, kind] of kinds.entries()) {
    if ((i + testSeed) % byDepth(6, 3, 1) !== 0) continue;
    if (kind in doubtfulParcels && !jobs.includes("track")) continue;
    await t.test(`${kind}, with BAZAAR_TEST_SEED=${testSeed}`, async () => {
      const books = await openMarket(shop, dice, kind === "skus stored as numbers", i + 10);
      const jobsOfTwist = (): Job[] => twistJobs[kind as Twist].filter((job) => jobs.includes(job));
      const attempt =
        (await mishaps[kind]?.(shop, dice, books)) ??
        drawFile(dice, dice.pick(jobsOfTwist()), books, new Set([kind as Twist]));
      await carryOut(attempt);
      await assertMarket(shop, attempt.isWrong ? books : attempt.meant, attempt.shown);
    });
  }
}

/** A script has only the flags that the command prints. */
const inScript =
  (market: Market): Caller =>
  async ({ job, delivery, bytes }, parameters, dryRun) => {
    writeFileSync(market.file("file"), bytes);
    const { code, stdout, stderr } = await market.run(
      job === "edit" ? "import" : job,
      market.file("file"),
      "--json",
      ...(job === "receive" ? ["--delivery", delivery] : []),
      ...(dryRun ? ["--dry-run"] : []),
      ...parameters.map((parameter) => `--${parameter}`),
    );
    assert([0, 1, 3].includes(code ?? -1), stderr);
    const offers = (remedy: string): string | undefined => {
      const [name, value] = splitPair(remedy);
      const printed = stderr.replaceAll(/['"]/g, "");
      const answers = printed.match(/(?<=--answer )\S+/g)?.map((answer) => `answer=${answer}`);
      if (printed.includes(name === "column" ? "--column" : `--${name} ${value}`)) return remedy;
      return answers?.find((answer) => withoutDigest(answer) === remedy);
    };
    return { ...JSON.parse(stdout || "{}"), isStopped: code !== 0, offers };
  };

test("a script gets what the file's author meant, or changes nothing", async (t) => {
  const { market, shop } = await openShop(t);
  await checkDraws(t, shop, ["edit", "receive", "count"], async (attempt) => {
    const author = new Author(inScript(market), attempt);
    const reply = await author.preview();
    assert.equal(reply.isStopped, attempt.isWrong, attempt.shown);
    await author.importAfter(reply);
  });
});

const jobLabels = { edit: "Edit items", receive: "Receive a delivery", count: "Count the stock" };

/** Uses each control on the screen that says something true of the file, and presses the button if it can. */
async function importInOffice(page: Page, key: string, attempt: Attempt): Promise<void> {
  const { job, delivery, bytes, truths } = attempt;
  const main = page.getByRole("main");
  const untilReply = async (act: () => Promise<unknown>): Promise<void> => {
    const [reply] = await Promise.all([page.waitForResponse(/\/import\?/), act()]);
    await reply.finished();
    await main
      .getByText(/^(Preview|Problems)$|^Answer each|to fulfill,|parcels? fulfilled/)
      .or(page.getByRole("status").getByText(/added/))
      .first()
      .waitFor();
  };
  // Each draw has another author, whose headings may mean something else.
  await page.evaluate(
    "Object.keys(localStorage).filter((key) => key.startsWith('bazaar columns')).forEach((key) => localStorage.removeItem(key))",
  );
  await reopenOffice(page, job === "track" ? "/ship" : "/import", key);
  if (job !== "track") await main.getByRole("radio", { name: jobLabels[job] }).check();
  await untilReply(async () => {
    const file = { name: "file", mimeType: "application/octet-stream", buffer: Buffer.from(bytes) };
    await main.locator("input[type=file]").setInputFiles(file);
    if (job === "receive") await main.getByLabel("Name of the delivery").fill(delivery);
  });
  const button = main.getByRole("button", { name: /^Import( tracking)?$/, disabled: false });
  const controlOf = (truth: string) => {
    const [name, value] = splitPair(truth);
    const [field, heading] = splitPair(value);
    const menu = (label: string, option: string) => {
      const found = /^\d+$/.test(label)
        ? main.locator(".file-columns select").nth(Number(label) - 1)
        : main.getByRole("combobox", { name: label, exact: true });
      return { found, use: () => found.selectOption(option) };
    };
    if (name === "column") return menu(heading, field);
    if (name === "location") return menu("Units without a location lie at", value);
    const digests = field === "status" ? "status-" : `${field}@`;
    const found = main.locator(
      `:is(input, button):is([value="${value}"], [value^="${digests}"][value$="=${heading}"])`,
    );
    return { found, use: () => found.first().click() };
  };
  const open = new Set(truths);
  for (let round = 0; round < truths.length; round++)
    for (const truth of open) {
      const { found, use } = controlOf(truth);
      if ((await button.count()) > 0 || (await found.count()) === 0) continue;
      await untilReply(use);
      open.delete(truth);
    }
  await attempt.meanwhile?.();
  // After a refusal with problems, the page asks for a new preview. Until its reply, the market takes no other import.
  const isLastReply = async (reply: Response): Promise<boolean> =>
    /\/import\?/.test(reply.url()) && (reply.ok() || !(await reply.json()).error.problems?.length);
  if ((await button.count()) > 0) await Promise.all([page.waitForResponse(isLastReply), button.click()]);
}

test("the office gets what the file's author meant, or changes nothing", {
  skip: skipWithoutChromium,
}, async (t) => {
  const { market, secret, shop } = await openShop(t);
  const browser = await launchChromium();
  registerCleanup(t, () => browser.close());
  const page = await browser.newPage();
  await page.goto(`${market.url}/office`);
  await page.getByLabel("Your key").fill(secret);
  await page.keyboard.press("Enter");
  await page.getByRole("banner").getByText("Marta").waitFor();
  await checkDraws(t, shop, ["edit", "receive", "count", "track"], (attempt) =>
    importInOffice(page, secret, attempt),
  );
});
