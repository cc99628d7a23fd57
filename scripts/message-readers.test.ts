/**
 * No code in src/ matches, splits or rewrites one of our own messages: it decides on a code or a type. This test reads
 * the sources as text, so it finds the usual forms only. It misses a message that is held under another name.
 */
import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { root } from "./check.ts";

const message = String.raw`\b(?:message|problem|warning|advice|failure|meaning)`;
const method = String.raw`\.(?:includes|startsWith|endsWith|indexOf|search|match|matchAll|replace|replaceAll|split)\(`;
const readerPatterns = [
  String.raw`${message}(?: \?\? "")?\)?\??${method}`,
  String.raw`\.(?:test|exec)\([\w.?]*${message}\)`,
  String.raw`${message} [!=]== (?:"\w+ |\w+(?:Refusal|Advice|Text)\b)`,
  // A search for three words in a row, whatever is searched.
  String.raw`${method}["\`/][^"\`/]*\b[A-Za-z]+ [a-z]+ [a-z]+\b`,
].map((source) => new RegExp(source));

const readsMessage = (line: string): boolean => readerPatterns.some((pattern) => pattern.test(line));

/** The files that the patterns find, with the number of their lines, and the reason why they stay. */
const exceptions: Readonly<Record<string, readonly [lines: number, reason: string]>> = {
  "src/cli/arguments/json-file.ts": [1, "The message is that of JSON.parse."],
  "src/cli/arguments/settings-files.ts": [1, "The message is Node's."],
  "src/cli/subcommands/doctor.ts": [1, "It indents each line of the advice."],
  "src/client/failure.ts": [1, "It masks a secret in any text."],
  "src/replication/external/port/connection-problem.ts": [2, "The messages are those of Node and OpenSSL."],
  "src/replication/external/postgres/postgres-connect.ts": [2, "The messages are those of the driver."],
  "src/storage/sqlite/tables/sqlite-error.ts": [1, "The message is Node's."],
};

test("the patterns find the usual ways to read a message, and pass other uses of one", () => {
  for (const line of [
    'if (first?.problem.includes("--sheet"))',
    "if (/is taken/.test(error.message))",
    "if (message === replacedLogRefusal)",
    'text.replace("say so with", "choose")',
  ])
    assert.ok(readsMessage(line), line);
  for (const line of ['if (message === "close")', "problems.includes(one)", 'text.split(", ")'])
    assert.ok(!readsMessage(line), line);
});

test("no source file reads a message, apart from the listed exceptions", () => {
  const files = globSync("src/**/*.{ts,tsx}", { cwd: root }).filter(
    (file) => !/\.test(-support)?\.ts$/.test(file),
  );
  const found = files.flatMap((file) => {
    const lines = readFileSync(join(root, file), "utf8").split("\n").filter(readsMessage);
    const [allowed = 0] = exceptions[file] ?? [];
    return lines.length === allowed ? [] : { file, allowed, lines };
  });
  assert.deepEqual(found, []);
});
