import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { subcommands } from "../src/cli/arguments/subcommand-table.ts";
import * as client from "../src/client/index.ts";
import { systemDiagrams } from "./references/system-diagrams.ts";
import { generateReferences, referenceFolder } from "./references.ts";

const pages = generateReferences();

test("the pages in docs/reference and the diagrams in docs/course match what `npm run references` generates", () => {
  for (const [name, text] of [...pages, ...systemDiagrams()]) {
    const isCurrent = readFileSync(new URL(name, referenceFolder), "utf8") === text;
    assert.ok(
      isCurrent,
      `docs/reference/${name} is outdated. Run \`npm run references\`, and commit the result.`,
    );
    assert.doesNotMatch(text, /undefined|NaN|\[object /, name);
  }
});

test("every object in the generated API reference lists its fields", () => {
  const [, ...sections] = pages.get("objects.md")?.split("\n## ") ?? [];
  assert.ok(sections.length > 0);
  for (const section of sections) assert.match(section, /^(\| field \||This object has the field)/m);
});

test("every field and parameter has a description, in its row or in the section that it links to", () => {
  const text = `${pages.get("objects.md")}${pages.get("requests.md")}`;
  const rows = text
    .split("\n\n")
    .filter((block) => /^\| (field|parameter) /.test(block))
    .flatMap((table) => table.split("\n").slice(2));
  assert.ok(rows.length > 0);
  for (const row of rows) assert.match(row, /^\| `.+` \| \S.* \| \S.* \|$/);

  const sections = text.split(/^#+ /m);
  const references = [...text.matchAll(/ has the \w+ (.+) is described under \[(.+?)\]\(.+?\)\.$/gm)];
  assert.ok(references.length > 0);
  for (const [, names = "", heading] of references) {
    const section = sections.find((each) => each.startsWith(`${heading}\n`)) ?? "";
    for (const [, field] of names.matchAll(/(\w+)\??`/g))
      assert.match(section, new RegExp(`^\\| \`(\\S+\\.)?${field}\\??\` `, "m"));
  }
});

test("the generated command reference has a section for every public subcommand, with all of its flags", () => {
  const sections = pages.get("commands.md")?.split("\n## ") ?? [];
  for (const [subcommand, { internal, flags }] of Object.entries(subcommands)) {
    const section = sections.find((text) => text.startsWith(`${subcommand}\n`));
    assert.equal(section === undefined, internal === true, subcommand);
    const isCommon = (name: string): boolean =>
      name === "data" || (name === "json" && new RegExp(`--json.*\`${subcommand}\``).test(sections[0] ?? ""));
    for (const flag of Object.keys(flags).filter((name) => !isCommon(name) && !internal))
      assert.match(section ?? "", new RegExp(`^(\\||This command .*) \`--${flag}[ \`]`, "m"), subcommand);
  }
});

test("the generated client reference describes every method, function and option of the client", () => {
  const page = pages.get("client.md") ?? "";
  const { BazaarClient, ClientFailure: _, ...functions } = client;
  const methods = Object.getOwnPropertyNames(BazaarClient.prototype).filter((name) => name !== "constructor");
  for (const name of [...methods, ...Object.keys(functions)])
    assert.match(page, new RegExp(`^### \`${name}\`\n\n[A-Z]`, "m"), `${name} needs a doc comment`);
  assert.doesNotMatch(page, /\| +\|$/m, "an option needs a doc comment");
  assert.match(page, /^### `hold`\n(?:(?!###).*\n)*.*`held` \(with the field `hold`\) or `refused`/m);
});
