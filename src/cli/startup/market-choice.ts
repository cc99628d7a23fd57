/**
 * Loads the market definition that `--market` selects: either the name of a built-in market, or the path of a market
 * file.
 */

import { once } from "node:events";
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { buffer } from "node:stream/consumers";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { moduleUrl } from "../../lib/module-url.ts";
import { nearest } from "../../lib/nearest.ts";
import { builtinMarkets } from "../../market/definition/builtin-markets.ts";
import type { MarketDefaults, MarketDefinition } from "../../market/definition/definition.ts";
import { parseDefinition } from "../../market/definition/definition-file.ts";
import { problemsMax } from "../../market/definition/definition-validation.ts";
import { readClusterFile } from "../../processes/supervisor/data-directory/data-directory.ts";
import type * as jsonFile from "../arguments/json-file.ts";
import type { StoredMarket } from "./market-comparison.ts";

/**
 * The type of the json-file module. It is imported only when `--market` names a file, so that other starts do not load
 * the JSON parser.
 */
type JsonFileModule = typeof jsonFile;

const shownProblemsMax = 50;

/** The largest market file: enough for a million items with long titles. */
export const marketFileBytesMax = 256 * 1024 * 1024;
const chunkBytes = 1024 * 1024;
/**
 * Market files smaller than this are compared with the stored market in the main thread, which is faster than starting
 * a worker.
 */
const workerThreadBytesMin = 1024 * 1024;

async function readMarketFile(path: string): Promise<Uint8Array> {
  try {
    // Reads at most `marketFileBytesMax` + 1 bytes, because the path may name an endless device such as /dev/zero.
    const bytes = await buffer(
      createReadStream(path, { end: marketFileBytesMax, highWaterMark: chunkBytes }),
    );
    if (bytes.length <= marketFileBytesMax) return bytes;
  } catch (error) {
    const names = [...builtinMarkets.keys()];
    const suggestion = nearest(path, names);
    const reason = error instanceof Error ? error.message : String(error);
    throw usageFailure(
      `--market ${path} is neither a built-in market (${names.join(", ")}) nor a file that can be read: ${reason}.`,
      ...(suggestion === undefined ? [] : [`Did you mean --market ${suggestion}?`]),
    );
  }
  const mebibytes = marketFileBytesMax / 1024 / 1024;
  throw usageFailure(
    `${path} has more than ${mebibytes} MiB, the limit for a market file.`,
    "Create the market with some of its items, and add the others with `POST` requests (docs/build/market-files.md).",
  );
}

/**
 * Whether the path is a regular file between `workerThreadBytesMin` and `marketFileBytesMax` in size. Errors are ignored
 * here, because `readMarketFile` reports them.
 */
async function isLargeMarketFile(path: string): Promise<boolean> {
  const found = await stat(path).catch(() => undefined);
  return found?.isFile() === true && found.size >= workerThreadBytesMin && found.size <= marketFileBytesMax;
}

/**
 * Compares a market file with the stored market. The comparison needs ten times the file's size in memory, so it runs
 * in a worker thread, which frees that memory when it ends. The supervisor's main thread would keep it.
 */
async function matchesStoredMarketInThread(stored: StoredMarket, path: string): Promise<boolean> {
  const { startThread } = await import("../../lib/threads/start-thread.ts");
  const thread = startThread(
    moduleUrl("./market-comparison-thread.ts", import.meta.url),
    { stored, path },
    {},
  );
  const [matches] = await once(thread, "message");
  await thread.terminate();
  return matches === true;
}

function parseMarketFile(
  choice: string,
  bytes: Uint8Array,
  defaults: MarketDefaults,
  json: JsonFileModule,
): MarketDefinition {
  const saved = json.decodeTextFile(bytes);
  if (!saved.ok) throw usageFailure(`${choice} ${saved.problem}`);
  const read = json.parseJsonText(saved.text);
  if (!read.ok) throw usageFailure(`${choice} is not JSON: ${read.problem}.`);
  const parsed = parseDefinition(read.value, defaults);
  if (parsed.ok && read.repeated.length === 0) return parsed.definition;
  const problems = [
    ...read.repeated.map((path) => `${path} appears twice; remove one of them`),
    ...(parsed.ok
      ? []
      : parsed.problems.map(({ path, problem }) => `${path === "" ? "the file" : path} ${problem}`)),
  ];
  const lines = problems.slice(0, shownProblemsMax).map((problem) => `  ${problem}`);
  const more = problems.length - shownProblemsMax;
  if (more > 0) lines.push(`  and ${problems.length < problemsMax ? more : `at least ${more}`} more`);
  throw usageFailure(`${choice} is not a valid market file:\n${lines.join("\n")}`);
}

/**
 * Returns the market definition that `--market` names: a built-in market or a file. If the market in `directory` was
 * created from the same file, the file is accepted even if validation has become stricter since. For an invalid file,
 * throws `CommandFailure` that lists the problems with their JSON paths. `defaults` apply only to a new market.
 */
export async function chooseMarket(
  choice: string,
  directory?: string,
  defaults: MarketDefaults = {},
): Promise<MarketDefinition> {
  const builtin = builtinMarkets.get(choice);
  if (builtin !== undefined) return builtin;
  // A damaged cluster.json is ignored here. A later step of `up` reports it.
  const existing = directory === undefined ? undefined : readClusterFile(directory);
  const stored = existing?.kind === "valid" ? existing.file : undefined;
  const usesThread = stored !== undefined && (await isLargeMarketFile(choice));
  if (usesThread && (await matchesStoredMarketInThread(stored, choice))) return stored.market;
  const bytes = await readMarketFile(choice);
  if (
    stored !== undefined &&
    !usesThread &&
    (await import("./market-comparison.ts")).matchesStoredMarket(stored, bytes)
  )
    return stored.market;
  return parseMarketFile(
    choice,
    bytes,
    stored?.market ?? defaults,
    await import("../arguments/json-file.ts"),
  );
}
