/**
 * Records the behaviour of the newest rules version at its release, so that tests can detect later changes to it: `node
 * test/frozen/freeze.ts`.
 *
 * It saves a random history of log entries with the resulting hashes, and continues the history in shop/. It also adds
 * samples of any new shapes of commands, replies and rows, and the API's new operations and fields.
 * Existing records are never changed.
 */
import { appendFileSync, existsSync, readFileSync, writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import * as fc from "fast-check";
import { someCommand } from "../../lab/features/commands.test-support.ts";
import { at, goods } from "../../src/app/fixture.test-support.ts";
import {
  apply,
  type Command,
  decodeBatch,
  emptyMarket,
  encodeBatch,
  encodeCommand,
  latestRules,
  requiredRules,
  schema,
} from "../../src/app/schema.ts";
import { ByteWriter } from "../../src/lib/bytes.ts";
import type { Codec } from "../../src/lib/codec.ts";
import { StoredRowCache } from "../../src/market/state/stored-rows.ts";
import { startWorld } from "../../src/processes/frontend/test-support/fake-world.test-support.ts";
import { listApiFacts } from "./api-facts.test-support.ts";
import { replay } from "./replay.test-support.ts";
import { recordShopHistory } from "./shop/recordings.test-support.ts";

const file = (name: string): URL => new URL(name, import.meta.url);
const readLines = (name: string): string[] => readFileSync(file(name), "utf8").trim().split("\n");
const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString("hex");

const historyFile = file(`rules-${latestRules}.json.gz`);
if (existsSync(historyFile)) throw new Error(`rules ${latestRules} are frozen already`);

/**
 * Describes a value's shape as the list of its field paths. Each path includes the `kind` or `reason` of the objects
 * along it.
 */
function shapeOf(value: unknown, path: string): string[] {
  if (Array.isArray(value)) return value.flatMap((member) => shapeOf(member, path));
  if (typeof value !== "object" || value === null || value instanceof Uint8Array || "hex" in value)
    return [path];
  const { kind, reason } = value as { kind?: string; reason?: string };
  const here = `${path}/${kind ?? reason ?? ""}`;
  return [here, ...Object.entries(value).flatMap(([name, field]) => shapeOf(field, `${here}.${name}`))];
}

const frozenSamples = readLines("samples.jsonl").map((line) => JSON.parse(line));
const frozenShapes = new Set(frozenSamples.flatMap(({ type, value }) => shapeOf(value, type)));

function appendSampleIfNewShape<T>(type: string, codec: Codec<T>, value: T): void {
  const shape = shapeOf(value, type);
  if (shape.every((path) => frozenShapes.has(path))) return;
  for (const path of shape) frozenShapes.add(path);
  const writer = new ByteWriter();
  codec.write(writer, value);
  const line = JSON.stringify({ type, hex: hex(writer.finish()), value }, (_, each) =>
    each instanceof Uint8Array ? { hex: hex(each) } : each,
  );
  appendFileSync(file("samples.jsonl"), `${line}\n`);
}

async function randomEntries(seed: number): Promise<Uint8Array[]> {
  const random = await fc.sample(someCommand, { seed, numRuns: 4_000 });
  // Start the history with a few commands that need the newest rules version. They must come early so that other
  // commands can refer to them, because generated commands refer only to low log positions.
  const opening = random
    .filter(({ by, ...command }) => by && requiredRules(command) === latestRules)
    .slice(0, 8);
  const commands: Command[] = [
    { kind: "found", rules: latestRules, definition: { ...goods, access: "open" } },
    ...Array<Command>(3).fill({ kind: "open-session" }),
    // Generated commands share a few request ids. Give most commands a unique id, so that they are executed instead of
    // being treated as retries.
    ...[...opening, ...random].map(
      (command, i): Command =>
        "id" in command && i % 8 !== 7
          ? { ...command, id: { kind: "client", key: [i, 0, 0, 1], earlier: [] } }
          : command,
    ),
  ];
  return commands.map((command, i) => encodeBatch(at + 100 * i, [encodeCommand(command)]));
}

function visitEncodedValues(entries: readonly Uint8Array[], see: typeof appendSampleIfNewShape): void {
  const [market, known] = [emptyMarket(), new StoredRowCache(schema)];
  for (const batch of entries.map(decodeBatch)) {
    const { replies, rows } = apply(market, batch, known);
    known.remember(rows);
    for (const command of batch.commands) see("command", schema.command, command);
    for (const reply of replies) if (reply.kind !== "replayed") see("reply", schema.reply, reply);
    for (const row of rows.journal) see("journal", schema.journalRow, row);
    for (const { name, row } of schema.featureTables)
      for (const each of rows.tables.find(({ table }) => table === name)?.rows ?? []) see(name, row, each);
  }
}

/**
 * Tries seeds until it finds a random history that writes to every table added by the newest rules version, and returns
 * its entries.
 */
async function findHistoryCoveringNewTables(): Promise<Uint8Array[]> {
  for (let seed = 1; seed <= 100; seed++) {
    const entries = await randomEntries(seed);
    const unwritten = new Set(
      schema.featureTables.filter(({ since }) => since === latestRules).map(({ name }) => name),
    );
    visitEncodedValues(entries, (type) => unwritten.delete(type));
    if (unwritten.size === 0) return entries;
  }
  throw new Error("no random history writes to every new table; improve the generators in lab/features");
}

const entries = await findHistoryCoveringNewTables();
await recordShopHistory();
visitEncodedValues(entries, appendSampleIfNewShape);
const history = { entries: entries.map(hex), ...(await replay(entries)) };
writeFileSync(historyFile, gzipSync(JSON.stringify(history), { level: 9 }));

const rules = [...JSON.parse(readFileSync(file("rules.json"), "utf8")), schema.rulesOf(latestRules)];
writeFileSync(file("rules.json"), `${JSON.stringify(rules, undefined, 2)}\n`);

const testServer = await startWorld({ token: "sesame" });
const apiFacts = new Set([
  ...readLines("api.txt"),
  ...listApiFacts((await testServer.get("/openapi.json")).body),
]);
writeFileSync(file("api.txt"), `${[...apiFacts].sort().join("\n")}\n`);
await testServer.close();
