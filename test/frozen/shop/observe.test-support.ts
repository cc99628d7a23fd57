/** Replays the shop's history, and collects what its staff and its programs would see. */
import assert from "node:assert/strict";
import { apply, decodeBatch, emptyMarket, encodeCommand, schema } from "../../../src/app/schema.ts";
import { present } from "../../../src/lib/assert.ts";
import { formatHash } from "../../../src/lib/hash128.ts";
import { historyForApi } from "../../../src/market/changes/shown-order.ts";
import { StoredRowCache } from "../../../src/market/state/stored-rows.ts";
import { FakeMarket } from "../../../src/processes/frontend/test-support/fake-replica.test-support.ts";
import { startWorld } from "../../../src/processes/frontend/test-support/fake-world.test-support.ts";

export interface Outcome {
  readonly command: string;
  /** The reply's kind, or the reason of a refusal. */
  readonly reply: string;
  /** The first digits of the state hash after the command. */
  readonly hash: string;
  /** Whether the command was accepted, and changed something. */
  readonly hasSucceeded: boolean;
  /** The amounts and events of the order that the command names, just after it. Later steps can hide a wrong balance. */
  readonly order?: unknown;
}

/** The commands that change only the market's counters, and write no row. */
const counterCommands = ["tick", "adopt-rules"];

/** Returns the outcome of each entry from the index `first` on. Every entry has one command. */
export function listOutcomes(entries: readonly Uint8Array[], first: number): readonly Outcome[] {
  const [market, stored] = [emptyMarket(), new StoredRowCache(schema)];
  return entries.map(decodeBatch).flatMap((batch, i) => {
    const { replies, rows } = apply(market, batch, stored);
    stored.remember(rows);
    if (i < first) return [];
    const [command, reply] = [present(batch.commands[0], "a command"), present(replies[0], "a reply")];
    const hasEffect = rows.tables.length + rows.journal.length > 0 || counterCommands.includes(command.kind);
    const outcome = reply.kind === "refused" ? reply.refusal.reason : reply.kind;
    // This command exists to store a refusal under its idempotency key.
    const isKeptRefusal = command.kind === "keep-shipped-key" && rows.answers.length > 0;
    const state = "order" in command && stored.order(command.order);
    return {
      command: command.kind,
      reply: outcome,
      hash: formatHash(rows.counters.hash).slice(0, 8),
      hasSucceeded: (reply.kind !== "refused" && hasEffect) || isKeptRefusal,
      ...(state && { order: JSON.parse(JSON.stringify(historyForApi(state))) }),
    };
  });
}

/** Lists the `kinds` of command that never succeeded. */
export const kindsWithoutSuccess = (
  kinds: readonly string[],
  outcomes: readonly Outcome[],
): readonly string[] =>
  kinds.filter((kind) => !outcomes.some(({ command, hasSucceeded }) => command === kind && hasSucceeded));

/** Keys each cell by its column's name, so that an added column is an added field. */
function parseCsv(text: string): readonly object[] {
  const [header = [], ...rows] = text
    .trim()
    .split(/\r?\n/)
    .map((line) => Array.from(`${line},`.matchAll(/((?:"[^"]*")+|[^,]*),/g), ([, cell]) => cell));
  return rows.map((cells) => Object.fromEntries(header.map((name, i) => [name, cells[i]])));
}

/** On a busy machine, a read can miss its deadline. */
const retriesMax = 5;

async function readAllPages(url: string): Promise<unknown> {
  const rows: unknown[] = [];
  for (let cursor = "", retries = 0; ;) {
    const response = await fetch(url + cursor, { headers: { authorization: "Bearer local-token" } });
    const text = await response.text();
    if (response.status === 503 && retries++ < retriesMax) continue;
    assert.equal(response.status, 200, `${url}: ${text}`);
    if (url.includes("format=csv")) return parseCsv(text);
    const { data, next } = JSON.parse(text);
    if (!Array.isArray(data)) return data;
    rows.push(...data);
    const following = `&${/\/(orders|purchases)\?/.test(url) ? "before" : "after"}=${next}`;
    if (next === undefined || following === cursor) return rows;
    cursor = following;
  }
}

/** Returns what a real front-end answers to each path after these entries. */
export async function readViews(
  entries: readonly Uint8Array[],
  paths: readonly string[],
): Promise<Record<string, unknown>> {
  const [opening, ...batches] = entries.map(decodeBatch);
  const found = opening?.commands[0];
  assert.ok(found?.kind === "found");
  const market = new FakeMarket(found.definition, found.rules);
  for (const { at, commands } of batches) {
    market.wallClock = at;
    market.submit(commands.map(encodeCommand));
  }
  const world = await startWorld({ replayedRules: market.rules.version });
  try {
    // Only reads reach the replayed market, because the front-end's own commands would move its position.
    // Answers are kept, so that the retry of a read that missed its deadline is quick.
    const answers = new Map<string, ReturnType<FakeMarket["rows"]>>();
    world.market.rows = (query) => {
      const key = JSON.stringify({ ...query, withinMs: undefined });
      const answer = answers.get(key) ?? market.rows(query);
      answers.set(key, answer);
      return answer;
    };
    for (const replica of world.replicas) replica.laggingPosition = market.position;
    const views: Record<string, unknown> = {};
    for (const path of paths) views[path] = await readAllPages(world.url + path);
    return views;
  } finally {
    await world.close();
  }
}
