/** Tests that no guide is added without a test that follows its worked example. */
import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { test } from "node:test";
import { root } from "./check.ts";

/** The guides that each file follows, separated by spaces. `isFoundByItsTest` covers further guides. */
const guidesByTest: Readonly<Record<string, string>> = {
  "lab/cli/dialect-choice.test.ts": "course/your-own-server",
  "src/cli/startup/market-choice.test.ts": "build/market-files",
  "test/containers/chart.test.ts": "operate/containers",
  "test/containers/compose.test.ts": "operate/containers",
  "test/processes/pages/console.test.ts": "operate/console",
  "test/processes/example-shop/drop-payouts.test.ts": "build/payouts",
  "test/processes/example-shop/drop.test.ts": "build/run-a-sale",
  "test/processes/published/evaluate-url.test.ts": "course/experiments",
  "test/processes/published/lessons.test.ts": "course/lessons",
  "test/processes/guides/office-guides.test.ts":
    "office/back-office office/import-files office/refunds-and-exchanges office/reports office/shipping office/telephone-orders start/concepts",
  "test/processes/guides/own-shop.test.ts": "build/own-shop",
  "test/processes/guides/server-guides.test.ts":
    "build/api build/orders build/rehearse-a-sale course/experiments operate/deploy operate/https-and-proxies operate/one-process operate/several-machines operate/traces",
  "test/processes/published/tiers-guides.test.ts": "course/published-systems course/your-own-server",
  "test/processes/guides/tool-guides.test.ts":
    "course/playground course/published-protocols course/published-systems operate/command-line operate/recovery reference/configuration start/install",
  "test/processes/upgrades/back-to-backup.test.ts": "operate/upgrade",
  "test/toolchains/nextjs.test.ts": "build/client",
};

/** The pages that have no worked example, with the reason. */
const withoutExample: Readonly<Record<string, string>> = {
  "build/imports": "It has the exact rules behind the examples of office/import-files.",
  "course/tour": "Its reader only reads code. documents.test.ts checks the functions that it names.",
  "operate/compatibility":
    "It lists promises, which the tests in test/frozen and of the released data check.",
  "operate/troubleshooting": "It lists separate remedies by their symptoms.",
};

const read = (path: string): string => readFileSync(join(root, path), "utf8");

/** lessons.test.ts runs every numbered lesson, and guides.test.ts every page with a `console` block. */
const isFoundByItsTest = (path: string): boolean =>
  /course\/\d-/.test(path) || read(path).includes("```console\n");

test("every guide is assigned to a test, or is declared to have no example", () => {
  const listed = [
    ...Object.values(guidesByTest).flatMap((guides) => guides.split(" ")),
    ...Object.keys(withoutExample),
  ].map((guide) => `docs/${guide}.md`);
  const guides = globSync(
    ["docs/{start,course,build,office,operate}/*.md", "docs/reference/configuration.md"],
    { cwd: root, exclude: ["**/README.md"] },
  );
  assert.deepEqual(new Set([...listed, ...guides.filter(isFoundByItsTest)]), new Set(guides));
});

test("each test names the guides that are assigned to it", () => {
  for (const [file, guides] of Object.entries(guidesByTest))
    for (const guide of guides.split(" "))
      assert(
        new RegExp(`[/"]${basename(guide)}\\.md|(Guide|codeBlock)\\(\\s*"${guide}["#]`).test(read(file)),
        `${file} does not name ${guide}.md`,
      );
});
