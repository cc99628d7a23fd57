import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { formatAsPlainText } from "../../bench/report.ts";
import { root } from "../check.ts";
import { readResult } from "../evidence/results.ts";
import { findFigures, findPlainTable, findRow } from "./printed-output.ts";
import { pagesWithFigures } from "./run.ts";

const read = (path: string) => readFileSync(join(root, path), "utf8");

test("the figures in the README and the manual are those of evidence/, where every run has passed", () => {
  const pages = pagesWithFigures((part) => {
    const result = readResult(root, part);
    assert.ok(result.passed, `The part ${part} has failed.`);
    return result;
  });
  for (const [path, page] of pages) {
    assert.ok(read(path) === page, `${path} is outdated. Run \`npm run figures\`, and commit the result.`);
    for (const [block] of page.matchAll(/<!-- figures:.*?<!-- \/figures/gs))
      assert.doesNotMatch(block, /undefined|NaN/, path);
  }
});

test("a new result changes both the measurements and the README's headline", () => {
  const pages = pagesWithFigures((part) => {
    const result = readResult(root, part);
    return {
      ...result,
      output: result.output.map((line) => line.replace(/^(peak memory: )\S+/, "$1 7,777")),
    };
  });
  for (const path of ["README.md", "docs/reference/measurements.md"])
    assert.match(pages.get(path) ?? "", /7,777 MiB/);
});

test("a printed table is read cell by cell, and a figure that a run did not print is an error", () => {
  const rows = [
    ["a  b", "", "1"],
    ["µ", "2 / 3", ""],
  ];
  const output = formatAsPlainText({ title: "Rates", head: ["x", "y z", "w"], rows, caption: "." }).split(
    "\n",
  );
  const table = findPlainTable(output, "Rates");
  assert.deepEqual(table.map(Object.values), rows);
  assert.equal(findRow(table, { x: "µ" })["y z"], "2 / 3");
  assert.throws(() => findPlainTable(output, "Gaps"), /Gaps/);
  assert.throws(() => findRow(table, { x: "c" }), /"c"/);
  assert.throws(() => findFigures(output, /errors: (\d+)/), /errors/);
});

test("no page but the changelog and the upgrades cites a commit", () => {
  // Examples have hashes and ids of the same form, but only in code. Links may lead to the commits of other projects.
  const withoutCode = (text: string) =>
    text.replace(/^```[\s\S]*?^```|^ {4}.*|`[^`\n]*`|\(https:\S+\)/gm, "");
  const commit = /\b(?=[0-9a-f]*[a-f])(?=[0-9a-f]*\d)[0-9a-f]{7,40}\b|\bcommit [0-9a-f]{7,}/g;
  const pages = globSync(["*.md", "{docs,published,examples,deploy}/**/*.md"], {
    cwd: root,
    exclude: ["**/node_modules", "CHANGELOG.md"],
  });
  const cited = pages.flatMap((path) =>
    (withoutCode(read(path)).match(commit) ?? []).map((id) => [path, id]),
  );
  assert.deepEqual(cited, []);
});
