/** `--market`: the name of a built-in market, or a market file. */

import { createReadStream } from "node:fs";
import { buffer } from "node:stream/consumers";
import { usageFailure } from "../base/command-failure.ts";
import { parseHash } from "../base/hash128.ts";
import { nearest } from "../base/nearest.ts";
import { builtinMarkets } from "../market/builtin-markets.ts";
import type { MarketDefinition } from "../market/definition.ts";
import { isDefinitionOf, parseDefinition } from "../market/definition-file.ts";
import { problemsMax } from "../market/definition-validation.ts";
import type { ClusterFile } from "../supervisor/cluster-file.ts";
import { readClusterFile } from "../supervisor/data-directory.ts";
import type * as jsonFile from "./json-file.ts";

/** Loaded only for a market file, so that other starts do not load the JSON parser. */
type JsonFile = typeof jsonFile;

const problemsShown = 50;

/** The largest market file: enough for a million items with long titles. */
const fileBytesMax = 256 * 1024 * 1024;
const chunkBytes = 1024 * 1024;

async function readBytes(path: string): Promise<Uint8Array> {
  try {
    // Stops one byte after the limit, because the path may be a device without an end, such as /dev/zero.
    const bytes = await buffer(createReadStream(path, { end: fileBytesMax, highWaterMark: chunkBytes }));
    if (bytes.length <= fileBytesMax) return bytes;
  } catch (error) {
    const names = [...builtinMarkets.keys()];
    const meant = nearest(path, names);
    const reason = error instanceof Error ? error.message : String(error);
    throw usageFailure(
      `--market ${path} is neither a built-in market (${names.join(", ")}) nor a file that can be read: ${reason}.`,
      ...(meant === undefined ? [] : [`Did you mean --market ${meant}?`]),
    );
  }
  const mebibytes = fileBytesMax / 1024 / 1024;
  throw usageFailure(
    `${path} has more than ${mebibytes} MiB, the limit for a market file.`,
    "Create the market with some of its items, and add the others with `POST` requests (docs/market-files.md).",
  );
}

/** Whether the market was created with this file, perhaps by an earlier version that parsed it less strictly. */
function isFileOf(
  { market, definitionHash: whole }: ClusterFile,
  bytes: Uint8Array,
  json: JsonFile,
): boolean {
  const saved = json.decodeTextFile(bytes);
  let value: unknown;
  try {
    value = JSON.parse(saved.ok ? saved.text : new TextDecoder().decode(bytes));
  } catch {
    // `parseFile` says where the error is.
    return false;
  }
  return isDefinitionOf(market, value, whole === undefined ? undefined : parseHash(whole));
}

function parseFile(choice: string, bytes: Uint8Array, json: JsonFile): MarketDefinition {
  const saved = json.decodeTextFile(bytes);
  if (!saved.ok) throw usageFailure(`${choice} ${saved.problem}`);
  const read = json.parseJsonText(saved.text);
  if (!read.ok) throw usageFailure(`${choice} is not JSON: ${read.problem}.`);
  const parsed = parseDefinition(read.value);
  if (parsed.ok && read.repeated.length === 0) return parsed.definition;
  const problems = [
    ...read.repeated.map((path) => `${path} appears twice; remove one of them`),
    ...(parsed.ok
      ? []
      : parsed.problems.map(({ path, problem }) => `${path === "" ? "the file" : path} ${problem}`)),
  ];
  const lines = problems.slice(0, problemsShown).map((problem) => `  ${problem}`);
  const more = problems.length - problemsShown;
  if (more > 0) lines.push(`  and ${problems.length < problemsMax ? more : `at least ${more}`} more`);
  throw usageFailure(`${choice} is not a valid market file:\n${lines.join("\n")}`);
}

/**
 * The market that `choice` names, for the data directory `directory`. If the directory's market was created with this
 * very file, the file is accepted even if the rules for new market files have changed since. Throws `CommandFailure`
 * with every problem and its path.
 */
export async function chooseMarket(choice: string, directory?: string): Promise<MarketDefinition> {
  const builtin = builtinMarkets.get(choice);
  if (builtin !== undefined) return builtin;
  const bytes = await readBytes(choice);
  const json = await import("./json-file.ts");
  // If cluster.json is damaged, the start reports that later.
  const existing = directory === undefined ? undefined : readClusterFile(directory);
  return existing?.kind === "valid" && isFileOf(existing.file, bytes, json)
    ? existing.file.market
    : parseFile(choice, bytes, json);
}
