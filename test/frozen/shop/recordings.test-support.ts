/** Reads and writes the recordings of the shop's history: one file for each released version of the rules. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { brotliCompressSync, brotliDecompressSync, constants } from "node:zlib";
import { latestRules, schema } from "../../../src/app/schema.ts";
import { type ReplaySummary, replay } from "../replay.test-support.ts";
import { continueHistory } from "./continue-history.test-support.ts";
import { kindsWithoutSuccess, listOutcomes, type Outcome, readViews } from "./observe.test-support.ts";

/** The hashes and views cover the whole history so far. The entries and outcomes are only this release's. */
export interface Recording extends ReplaySummary {
  readonly rules: number;
  /** The kinds of command that must succeed: all that the release had, except that a market is founded only once. */
  readonly kinds: readonly string[];
  /** In hexadecimal. */
  readonly entries: readonly string[];
  readonly outcomes: readonly Outcome[];
  /** Replies, keyed by path. */
  readonly views: Readonly<Record<string, unknown>>;
}

/** The recorded paths, keyed by the rules of the first release that served them. */
const pathsSince = {
  9: [
    "/orders?limit=1000",
    "/orders?limit=1000&fulfillment=unfulfilled",
    "/orders/10/history",
    "/changes?limit=1000",
    "/changes?limit=1000&name=Sample",
    "/holds?limit=100",
    "/stocks?limit=100",
    "/reports/sales?from=2023-11-14&to=2023-12-31",
    "/orders?format=csv&revenue=true",
    "/orders?format=csv&payments=true",
  ],
  10: [
    "/orders?format=csv&payments=true&breakdown=parts",
    "/orders?format=csv&payments=true&breakdown=taxes",
    "/orders?format=csv&shipping=true",
    "/to-ship?limit=100",
  ],
  11: ["/to-ship?limit=100&location=north"],
  12: ["/orders?limit=1000&owed=true", "/orders/10/purchase"],
  13: [
    "/purchases?limit=100",
    "/orders?limit=1000&reference=mistyped",
    "/changes?limit=1000&name=Boot%2013&prices=only",
  ],
  14: [
    "/reports/sales?from=2023-11-14&to=2023-12-31&unpaid=true",
    "/stocks?limit=100&q=14%20boot&searchWords=true",
  ],
  15: ["/reports/cash-book?limit=1000", "/reports/cash-book?format=csv"],
};

/** Returns all recordings, oldest first. */
export const readRecordings = (): readonly Recording[] =>
  readdirSync(import.meta.dirname)
    .filter((name) => name.endsWith(".json.br"))
    .map(
      (name): Recording =>
        JSON.parse(brotliDecompressSync(readFileSync(join(import.meta.dirname, name))).toString()),
    )
    .sort((a, b) => a.rules - b.rules);

export const entriesOf = (recordings: readonly Recording[]): readonly Uint8Array[] =>
  recordings.flatMap(({ entries }) => entries.map((hex) => new Uint8Array(Buffer.from(hex, "hex"))));

/** Records the newest rules. Throws, and writes nothing, if some kind of command never succeeds. */
export async function recordShopHistory(): Promise<void> {
  const earlier = entriesOf(readRecordings().filter(({ rules }) => rules < latestRules));
  const added = continueHistory(earlier);
  const all = [...earlier, ...added];
  const kinds = schema.commands
    .map(({ name }) => name)
    .filter((name) => earlier.length === 0 || !["found", "found-items"].includes(name));
  const outcomes = listOutcomes(all, earlier.length);
  const missing = kindsWithoutSuccess(kinds, outcomes);
  assert.ok(
    missing.length === 0,
    `${missing.join(", ")} never succeeded; extend continue-history.test-support.ts`,
  );
  const paths = Object.entries(pathsSince).flatMap(([since, own]) =>
    Number(since) <= latestRules ? own : [],
  );
  const recording: Recording = {
    rules: latestRules,
    kinds,
    entries: added.map((entry) => Buffer.from(entry).toString("hex")),
    outcomes,
    views: await readViews(all, paths),
    ...(await replay(all)),
  };
  const bytes = brotliCompressSync(JSON.stringify(recording), {
    params: { [constants.BROTLI_PARAM_QUALITY]: 9 },
  });
  writeFileSync(join(import.meta.dirname, `rules-${latestRules}.json.br`), bytes, { flag: "wx" });
}
