import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { subcommands } from "../src/cli/arguments/subcommand-table.ts";
import { referenceFolder, references } from "./references.ts";

test("the pages in docs/reference say what the descriptions of routes, errors and subcommands say", () => {
  for (const [name, text] of references()) {
    const isCurrent = readFileSync(new URL(name, referenceFolder), "utf8") === text;
    assert.ok(
      isCurrent,
      `docs/reference/${name} is outdated. Run \`npm run references\`, and commit the result.`,
    );
    assert.doesNotMatch(text, /undefined|NaN|\[object /, name);
  }
});

test("every command has a section with all of its flags", () => {
  const sections = references().get("commands.md")?.split("\n## ") ?? [];
  for (const [subcommand, { internal, flags }] of Object.entries(subcommands)) {
    const section = sections.find((text) => text.startsWith(`${subcommand}\n`));
    assert.equal(section === undefined, internal === true, subcommand);
    for (const flag of Object.keys(flags).filter((name) => name !== "data" && !internal))
      assert.match(section ?? "", new RegExp(`^\\| \`--${flag}[ \`]`, "m"), subcommand);
  }
});
