/** The documents name files and sections that exist, and the contents list them all. */
import assert from "node:assert/strict";
import { existsSync, globSync, readFileSync } from "node:fs";
import { dirname, join, normalize } from "node:path";
import { test } from "node:test";
import { contentsPath, parseContents } from "../src/ui/manual/contents.ts";
import { root } from "./check.ts";
import { layers } from "./layers.ts";

const paths = globSync(["*.md", "docs/**/*.md"], { cwd: root });
const read = (path: string): string => readFileSync(join(root, path), "utf8");
const withoutCode = (text: string): string => text.replace(/^```[\s\S]*?^```/gm, "");

/** The anchors that GitHub gives to a document's headings. */
function anchorsOf(path: string): ReadonlySet<string> {
  const headings = withoutCode(read(path)).matchAll(/^#+ (.+)$/gm);
  return new Set(
    Array.from(headings, ([, text = ""]) =>
      text
        .toLowerCase()
        .replace(/[^\p{L}\p{N}\s_-]/gu, "")
        .replaceAll(" ", "-"),
    ),
  );
}

test("every link leads to a file, and every anchor to a heading", () => {
  const broken: string[] = [];
  for (const path of paths) {
    for (const [, target = ""] of withoutCode(read(path)).matchAll(/\]\(([^()\s]+)\)/g)) {
      if (/^https?:/.test(target)) continue;
      const [file = "", anchor] = target.split("#");
      const linked = file === "" ? path : normalize(join(dirname(path), file));
      const isFound =
        existsSync(join(root, linked)) && (anchor === undefined || anchorsOf(linked).has(anchor));
      if (!isFound) broken.push(`${path}: ${target}`);
    }
  }
  assert(paths.length > 20);
  assert.deepEqual(broken, []);
});

test("the manual's contents list every page, once", () => {
  const listed = parseContents(read(contentsPath)).flatMap(({ entries }) => entries.map(({ path }) => path));
  assert.deepEqual([contentsPath, ...listed.filter((path) => path.endsWith(".md"))].sort(), paths.toSorted());
});

test("every path of the repository that a document names exists", () => {
  const missing: string[] = [];
  for (const path of paths) {
    for (const [named] of read(path).matchAll(
      /(?<![\w./-])(?:src|lab|test|scripts|bench|bin|docs|examples)\/[\w./-]*\w/g,
    )) {
      if (!existsSync(join(root, named))) missing.push(`${path}: ${named}`);
    }
  }
  assert.deepEqual(missing, []);
});

test("the page about code layers has a row for every layer", () => {
  const page = read("docs/design/code-layers.md");
  const rows = Array.from(page.matchAll(/^\| `(?:src\/)?([\w/<>]+)` \|/gm), ([, name]) =>
    name?.replace("<name>", "NAME"),
  );
  // The folders of a front-end, and those for a layer's tests alone, are explained with their layer.
  const expected = Object.keys(layers).filter((name) => !/^frontend\/|\/testing$/.test(name));
  assert.deepEqual(rows.toSorted(), expected.toSorted());
});
