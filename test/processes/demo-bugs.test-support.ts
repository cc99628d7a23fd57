/**
 * When loaded with `--import`, this module injects the bug that its URL's query names. The patterns match sources and
 * bundles.
 */
import fs from "node:fs";
import { registerHooks, syncBuiltinESMExports } from "node:module";

const bugs: Readonly<Record<string, readonly [place: RegExp, replacement: string]>> = {
  // The front-end ignores invalidations and pushed values.
  "?stale-cache": [/this\.cache\.(invalidate|changed)\(/g, "void ("],
  // Every replica leaves an order of 100 units out of its database, so the databases are still equal.
  "?lost-order": [/orders\d*\.add\(\[number/g, "if (arguments[0].lines[0].quantity !== 100) $&"],
};
const bug = bugs[new URL(import.meta.url).search];

function injectBug<Source>(url: unknown, source: Source): Source | string {
  if (bug === undefined || !/\/(leased-reads|write-group|bundles\/.*)\.[jt]s$/.test(String(url)))
    return source;
  return Buffer.from(source as string)
    .toString()
    .replace(...bug);
}

registerHooks({
  load(url, context, nextLoad) {
    const loaded = nextLoad(url, context);
    return { ...loaded, source: injectBug(url, loaded.source) };
  },
});

// A thread gets its modules as texts from the process (src/lib/threads/start-thread.ts).
const { readFileSync } = fs;
Object.assign(fs, {
  readFileSync(...given: Parameters<typeof readFileSync>) {
    const content = readFileSync(...given);
    return typeof content === "string" ? injectBug(given[0], content) : content;
  },
});
syncBuiltinESMExports();
