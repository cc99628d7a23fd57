/** Tests that no guide is added without a test that follows its worked example. */
import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { test } from "node:test";
import { root } from "./check.ts";

/** The guides that each file follows, separated by spaces. `isFoundByItsTest` covers further guides. */
const guidesByTest: Readonly<Record<string, string>> = {
  "lab/cli/dialect-choice.test.ts": "course/your-own-server",
  "src/cli/startup/market-choice.test.ts": "market-files",
  "test/containers/chart.test.ts": "reference/containers",
  "test/containers/compose.test.ts": "containers",
  "test/processes/pages/console.test.ts": "console",
  "test/processes/example-shop/drop-payouts.test.ts": "payouts",
  "test/processes/example-shop/drop.test.ts": "run-a-sale",
  "test/processes/published/evaluate-url.test.ts": "cloud-experiment",
  "test/processes/published/lessons.test.ts": "course/README",
  "test/processes/guides/office-guides.test.ts":
    "back-office concepts files office-orders refunds-and-exchanges reports shipping",
  "test/processes/guides/own-shop.test.ts": "own-shop",
  "test/processes/guides/server-guides.test.ts":
    "api concurrent-changes course/experiments metadata operations rehearsal several-machines standalone tls traces",
  "test/processes/published/tiers-guides.test.ts": "course/own-tier course/run-a-system",
  "test/processes/guides/tool-guides.test.ts":
    "command-line configuration course/published-protocol course/tiers install playground published-systems recovery",
  "test/processes/upgrades/back-to-backup.test.ts": "upgrade",
  "test/toolchains/nextjs.test.ts": "nextjs",
};

/** The pages that have no worked example, with the reason. */
const withoutExample: Readonly<Record<string, string>> = {
  README: "It is the table of contents.",
  "course/tour": "Its reader only reads code. documents.test.ts checks the functions that it names.",
  compatibility: "It lists promises, which the tests in test/frozen and of the released data check.",
  delays: "It reports a benchmark, whose figures depend on the machine.",
  measurements: "It reports benchmarks, whose figures depend on the machine.",
  troubleshooting: "It lists separate remedies by their symptoms.",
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
  const guides = globSync(["docs/*.md", "docs/course/*.md", "docs/reference/containers.md"], { cwd: root });
  assert.deepEqual(new Set([...listed, ...guides.filter(isFoundByItsTest)]), new Set(guides));
});

test("each test names the guides that are assigned to it", () => {
  for (const [file, guides] of Object.entries(guidesByTest))
    for (const guide of guides.split(" "))
      assert(
        new RegExp(`[/"]${basename(guide)}\\.md|Guide\\(\\s*"${guide}"`).test(read(file)),
        `${file} does not name ${guide}.md`,
      );
});
