/**
 * Tests that the docs refer only to files and headings that exist, and that the manual's table of contents lists every
 * page.
 */
import assert from "node:assert/strict";
import { existsSync, globSync, readFileSync } from "node:fs";
import { basename, dirname, join, matchesGlob, relative } from "node:path";
import { test } from "node:test";
import { contentsPath, parseContents } from "../src/ui/manual/contents.ts";
import { readSection } from "../src/ui/manual/read-section.test-support.ts";
import { root } from "./check.ts";

const markdownPaths = globSync(["*.md", "docs/**/*.md", "published/README.md"], { cwd: root });
const readRepositoryFile = (path: string): string => readFileSync(join(root, path), "utf8");
const stripCodeBlocks = (text: string): string => text.replace(/^```[\s\S]*?^```/gm, "");

/** The anchors that GitHub gives to a document's headings. */
function anchorsOf(path: string): ReadonlySet<string> {
  const text = stripCodeBlocks(readRepositoryFile(path));
  const headings = Array.from(text.matchAll(/^#+ (.+)$/gm), ([, heading = ""]) =>
    heading
      .toLowerCase()
      .replace(/[^\p{L}\p{N}\s_-]/gu, "")
      .replaceAll(" ", "-"),
  );
  return new Set(headings);
}

const anchorsByPage = new Map(markdownPaths.map((path) => [path, anchorsOf(path)]));

/** Whether an address such as `docs/build/api.md#errors`, which starts at the repository's root, leads somewhere. */
function addressExists(address: string): boolean {
  const [path = "", anchor] = address.split("#");
  return anchor === undefined ? existsSync(join(root, path)) : anchorsByPage.get(path)?.has(anchor) === true;
}

/** Every link from a page into the repository. Its `address` starts at the repository's root. */
const links = markdownPaths.flatMap((page) =>
  Array.from(
    stripCodeBlocks(readRepositoryFile(page)).matchAll(/\]\((?!https?:)([^()\s]+)\)/g),
    ([, target = ""]) => ({
      page,
      address: target.startsWith("#") ? page + target : join(dirname(page), target),
    }),
  ),
);

test("every link in the docs points to an existing file, and every anchor to an existing heading", () => {
  assert(links.length > 100);
  assert.deepEqual(
    links.filter(({ address }) => !addressExists(address)),
    [],
  );
});

// The served manual would show such a link as plain text, as it shows the links to source files.
test("no page links to a Markdown file or to a folder of docs/ that the served manual lacks", () => {
  const paths = links.map(({ address }) => address.replace(/#.*/, ""));
  assert.deepEqual(
    paths.filter((path) => /\.md$|^docs(\/\w+)?\/?$/.test(path) && !markdownPaths.includes(path)),
    [],
  );
});

const { files } = JSON.parse(readRepositoryFile("package.json")) as { readonly files: readonly string[] };

/**
 * Whether the npm package has the file at `path`. The last entry of `files` that matches the file or one of its folders
 * decides. npm always packs the README and the license.
 */
function isPacked(path: string): boolean {
  const pathAndFolders = path.split("/").map((_, i, names) => names.slice(0, i + 1).join("/"));
  const entry = [...files, "README.md", "LICENSE"].findLast((pattern) =>
    pathAndFolders.some((each) => matchesGlob(each, pattern.replace(/^!/, ""))),
  );
  return entry !== undefined && !entry.startsWith("!");
}

// npm ignores the root's .gitignore for a folder that `files` lists.
test("the npm package leaves out the secrets that an operator keeps beside the compose files or the sources", () => {
  const secrets = ["deploy/secrets/token", "deploy/.env", "src/.env", "lab/key.pem", "published/data/token"];
  assert.deepEqual(secrets.filter(isPacked), []);
});

test("the npm package has every file that a page links to, and something of every linked folder", () => {
  const paths = new Set(links.map(({ address }) => address.replace(/#.*/, "")));
  assert.deepEqual(
    [...paths].filter((path) => !isPacked(path) && !globSync(`${path}/**`, { cwd: root }).some(isPacked)),
    [],
  );
});

test("the npm package lacks the file by which bin/bazaar.mjs recognizes a checkout", () => {
  assert(!isPacked("src/cli/main.ts"));
});

test("the container image is built with the same files of deploy/ as the npm package", () => {
  assert.deepEqual(
    readRepositoryFile(".dockerignore").match(/(?<=^!)deploy.*/gm),
    files.filter((file) => file.startsWith("deploy")),
  );
});

test("every page and anchor that a message, a comment or a configuration file names exists", () => {
  const patterns = ["{bin,src,lab,published,deploy,examples}/**", "docs/*.{yml,json}"];
  const named = globSync(patterns, { cwd: root, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.includes(".test"))
    .map((entry) => relative(root, join(entry.parentPath, entry.name)))
    .flatMap((file) =>
      Array.from(readRepositoryFile(file).matchAll(/\bdocs\/[\w/-]+\.md(#[\w-]+)?/g), ([address]) => ({
        file,
        address,
      })),
    );
  assert(named.length > 50);
  assert.deepEqual(
    named.filter(({ address }) => !addressExists(address)),
    [],
  );
});

test("the manual's table of contents lists every Markdown page exactly once", () => {
  const listed = parseContents(readRepositoryFile).flatMap(({ entries }) => entries.map(({ path }) => path));
  assert.deepEqual(
    [contentsPath, ...listed.filter((path) => path.endsWith(".md"))].sort(),
    markdownPaths.toSorted(),
  );
});

test("each page in a folder is named with words of its title", () => {
  for (const path of globSync("docs/*/*.md", { cwd: root }).filter((each) => !each.endsWith("README.md"))) {
    const title = readRepositoryFile(path).split("\n", 1).join().toLowerCase().split(/\W+/);
    for (const word of basename(path, ".md").split("-")) assert(title.includes(word), `${path}: ${word}`);
  }
});

test("every repository path that the docs mention exists", () => {
  const missing: string[] = [];
  for (const path of markdownPaths) {
    for (const [named] of readRepositoryFile(path).matchAll(
      /(?<![\w./-])(?:src|published|lab|test|scripts|bench|bin|docs|examples)\/[\w./-]*\w/g,
    )) {
      if (!existsSync(join(root, named))) missing.push(`${path}: ${named}`);
    }
  }
  assert.deepEqual(missing, []);
});

test("no command in the docs installs `bazaar` or `bazaar-client` from npm, where those names belong to other projects", () => {
  const fetching =
    /\b(?:npx|npm (?:exec|x|install|i|add))(?: (?!--no-install)[\w@=-]+)* bazaar(?:-client)?(?![\w/-])/;
  const examples = globSync("{examples,deploy}/**/*.{md,ts,mjs,service,yaml}", { cwd: root });
  assert.deepEqual(
    [...markdownPaths, ...examples].filter((path) => fetching.test(readRepositoryFile(path))),
    [],
  );
});

test("every button, field and screen that the office's guides name in bold is a text in the office's source", () => {
  const source = globSync(
    ["src/ui/{office,model,shared}/**/*.{ts,tsx}", "src/imports/findings/remedies.ts"],
    { cwd: root },
  )
    .filter((path) => !path.includes(".test"))
    .map(readRepositoryFile)
    .join("");
  const labels = new Set(source.split(/["`<>{}$:]/).map((text) => text.trim()));
  const labelsFromExampleData = ["Mug", "Shirt", "Ship Qty"];
  const office = parseContents(readRepositoryFile).find(({ title }) => title === "Office");
  const names = (office?.entries ?? [])
    .flatMap(({ path }) =>
      Array.from(readSection(path).matchAll(/\*\*(.+?)\*\*/g), ([, name = ""]) => ({ path, name })),
    )
    // A sentence or a long phrase in bold is a warning.
    .filter(({ name }) => !/[.:]$/.test(name) && name.split(" ").length <= 6);
  assert(names.length > 100);
  assert.deepEqual(
    names.filter(
      ({ name }) =>
        !name.split(": ").every((part) => labels.has(part)) && !labelsFromExampleData.includes(name),
    ),
    [],
  );
});

const tourPath = "docs/course/tour.md";

/** The numbered steps under the heading that begins with `title`. */
function stepsUnder(path: string, title: string): readonly string[] {
  const section = readRepositoryFile(path)
    .split(/^## /m)
    .find((text) => text.startsWith(title));
  return section?.split(/^\d+\. /m).slice(1) ?? [];
}

/**
 * Returns the source, with its doc comment, of everything that `text` links as [`name`](file) or [`Class.method`](file).
 * Fails if a file does not declare that name. It relies on the formatter's indentation to find a declaration's end.
 */
function linkedDeclarations(path: string, text: string): readonly string[] {
  return Array.from(
    text.matchAll(/\[`(?:(\w+)\.)?(#?\w+)`\]\(([^)]+\.ts)\)/g),
    ([link, owner, name, file = ""]) => {
      const source = readRepositoryFile(join(dirname(path), file));
      const [scope = "", indent, head] =
        owner === undefined
          ? [source, "", `(export )?(async )?(function|const|interface) ${name}\\b`]
          : [
              new RegExp(`^export class ${owner}\\b.*?^}`, "ms").exec(source)?.[0],
              "  ",
              `(async )?${name}[(<]`,
            ];
      const comment = `(^${indent}/\\*\\*.*\\n(${indent} \\*.*\\n)*)?`;
      const rest = `(.*;$|[^]*?^${indent}[}\\]].*(?<![{(])$)`;
      const [declaration] = new RegExp(`${comment}^${indent}${head}${rest}`, "m").exec(scope) ?? [];
      assert(declaration !== undefined, `${path}: ${link} is not declared there`);
      return declaration;
    },
  );
}

test("each step of the walkthroughs in ARCHITECTURE.md and the tour links to functions that the linked files really declare", () => {
  for (const [path, title, count] of [
    ["ARCHITECTURE.md", "An order in seven steps", 7],
    ["ARCHITECTURE.md", "A look-up in four steps", 4],
    [tourPath, "The small implementation", 5],
    [tourPath, "The order in Bazaar", 6],
    [tourPath, "The cached look-up in Bazaar", 5],
  ] as const) {
    const steps = stepsUnder(path, title);
    assert.equal(steps.length, count, title);
    for (const step of steps)
      assert(linkedDeclarations(path, step).length > 0, `no function is linked in: ${step}`);
  }
});

test("the tour's functions have fewer than 1,000 lines together, including their comments", (t) => {
  const declarations = new Set(linkedDeclarations(tourPath, readRepositoryFile(tourPath)));
  const lines = [...declarations].join("\n").split("\n").length;
  t.diagnostic(`${declarations.size} declarations, ${lines} lines`);
  assert(lines < 1_000, `the tour links ${lines} lines`);
});

test("the tour's steps in Bazaar prevent exactly the faults of the small implementation, and each says what to skip", () => {
  const faultsIn = (text: string): ReadonlySet<string> => new Set(text.match(/\*\*.+?\*\*/g));
  const steps = ["The order", "The cached look-up"].flatMap((title) => stepsUnder(tourPath, title));
  for (const step of steps) assert.match(step, /^(?=.*\*\*)(?=.*\b[Ss]kip )/s);
  assert.deepEqual(faultsIn(steps.join()), faultsIn(stepsUnder(tourPath, "The small").join()));
});

test("the folder tree in ARCHITECTURE.md shows only existing folders, and either all or none of each folder's subfolders", () => {
  const [, tree = ""] = /^```text\n(src\/.*?)^```/ms.exec(readRepositoryFile("ARCHITECTURE.md")) ?? [];
  let ancestors: readonly string[] = [];
  const shown = Array.from(tree.matchAll(/^( *)([\w-]+)\//gm), ([, indent = "", name = ""]) => {
    ancestors = [...ancestors.slice(0, indent.length / 2), name];
    return ancestors.join("/");
  });
  assert(shown.includes("src/lib"));
  for (const [parent, folders] of Map.groupBy(shown, dirname)) {
    // At the root, check only that the listed folders exist. It also has folders that are not in the repository, such
    // as a market's data.
    const existing = globSync(parent === "." ? folders : `${parent}/*/`, { cwd: root });
    assert.deepEqual(folders.toSorted(), existing.toSorted());
  }
});

// LibreSSL, which is `openssl` on macOS, otherwise writes the curve's parameters out, and Go's clients refuse those.
test("every command that makes an elliptic-curve key asks for a named curve", () => {
  const commands = markdownPaths.flatMap(
    (path) => readRepositoryFile(path).match(/openssl .*ec_paramgen_curve(.*\\\n)*.*/g) ?? [],
  );
  assert.ok(commands.length > 0);
  for (const command of commands) assert.match(command, /-pkeyopt ec_param_enc:named_curve/);
});
