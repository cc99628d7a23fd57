/**
 * Injects a deliberate bug into Bazaar, to test that the demo detects it. Load this module with `--import`, and name
 * the bug in the URL's query. The patterns match both the TypeScript sources and the built bundles.
 */
import fs from "node:fs";
import { registerHooks, syncBuiltinESMExports } from "node:module";

const bugsByQuery: Readonly<Record<string, readonly [place: RegExp, replacement: string]>> = {
  // Bug: the front-end's cache ignores invalidations and pushed values.
  "?stale-cache": [/this\.cache\.(invalidate|applyPushedRows)\(/g, "void ("],
  // Bug: every replica fails to store an order of 100 units. The databases stay equal, so comparing them cannot detect
  // it.
  "?lost-order": [/orders\d*\.add\(\[number/g, "if (arguments[0].lines[0].quantity !== 100) $&"],
};
const selectedBug = bugsByQuery[new URL(import.meta.url).search];

function injectBug<Source>(url: unknown, source: Source): Source | string {
  if (selectedBug === undefined || !/\/(leased-reads|write-group|bundles\/.*)\.[jt]s$/.test(String(url)))
    return source;
  return Buffer.from(source as string)
    .toString()
    .replace(...selectedBug);
}

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context);
    return { ...loaded, source: injectBug(url, loaded.source) };
  },
});

// Also patch `readFileSync`, because worker threads get their code as text read by the main thread (start-thread.ts).
const { readFileSync } = fs;
Object.assign(fs, {
  readFileSync(...given: Parameters<typeof readFileSync>) {
    const content = readFileSync(...given);
    return typeof content === "string" ? injectBug(given[0], content) : content;
  },
});
syncBuiltinESMExports();
