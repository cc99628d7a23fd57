import assert from "node:assert/strict";
import { test } from "node:test";
import { importedChunks, withoutRedundantImports } from "./chunk-imports.ts";

const bare = (name: string): string => `import"./chunk-${name}.js";`;
const named = (name: string): string => `import{${name}}from"./chunk-${name}.js";`;
const chunks: Readonly<Record<string, string>> = {
  "chunk-A.js": `${named("B")}import("./chunk-D.js");`,
  "chunk-B.js": bare("C"),
};
const pruned = (code: string): string =>
  withoutRedundantImports(code, (chunk) => importedChunks(chunks[chunk] ?? ""));

test("an import is removed only if it binds no name, and an earlier import has loaded its chunk", () => {
  assert.equal(pruned(named("A") + bare("C") + bare("B")), named("A"));
  for (const code of [bare("C") + bare("A"), bare("A") + named("B"), bare("A") + bare("D")])
    assert.equal(pruned(code), code);
});
