/** The product uses only what Node documents of its sockets and HTTP objects, because the rest may change in any release. */
import assert from "node:assert/strict";
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";

/** Node's private fields begin with one underscore. No field of ours does, so every such name counts. */
const underscoreField =
  /(?<!\.\.)\.(_[a-z]\w*)|["'`](_[a-z]\w*)["'`]\s*(?:\]|in\b)|(?:[{;]|readonly)\s*(_[a-z]\w*)\s*[?:,}]|,\s*(_[a-z]\w*)\s*(?:\}|\?:)/g;
/** These fields are undocumented, although they have no underscore. */
const undocumented = /\b(httpAllowHalfOpen|shouldKeepAlive|assignSocket|detachSocket)\b/g;

function privateNames(source: string): readonly (string | undefined)[] {
  const matches = [...source.matchAll(underscoreField), ...source.matchAll(undocumented)];
  return matches.map(([, ...groups]) => groups.find((name) => name !== undefined));
}

test("a private field is found however it is written, and an unused parameter is not taken for one", () => {
  for (const source of [
    "reply._last = false;",
    "socket?._last",
    'reply["_last"]',
    '"_last" in reply',
    "const { _last } = reply;",
    "const { req, _last } = reply;",
    "Object.assign(reply, { _last: true })",
    "Socket & { readonly _last?: boolean }",
  ])
    assert.deepEqual(privateNames(source), ["_last"], source);
  assert.deepEqual(privateNames("Object.assign(server, { httpAllowHalfOpen: true })"), ["httpAllowHalfOpen"]);
  assert.deepEqual(privateNames("(_request, _socket: Duplex, ..._more) => 1_000"), []);
});

test("src uses no private or undocumented field of Node's sockets and HTTP objects", () => {
  const cwd = join(import.meta.dirname, "../src");
  const files = globSync("**/*.ts", { cwd }).filter((file) => !/\.test(-support)?\.ts$/.test(file));
  assert.ok(files.includes("processes/frontend/connections/http-connection.ts"));
  const found = files.flatMap((file) =>
    privateNames(readFileSync(join(cwd, file), "utf8")).map((name) => `${file}: ${name}`),
  );
  assert.deepEqual(found, []);
});
