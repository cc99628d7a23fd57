/** Asterix's cache in a Redis server. Entries expire there, and Redis's own settings decide what it evicts. */
import { createClient } from "@redis/client";
import { OperatingFailure } from "../../src/lib/failure.ts";
import type { Address } from "../../src/lib/net/address.ts";
import { within } from "../../src/lib/waiting.ts";
import { type CourseItem, NoAnswer, type Reply } from "../protocol/messages.ts";
import type { Trace } from "../protocol/trace.ts";
import { type CacheStore, entryName, noCacheCounts } from "../tiers/cache.ts";
import type { FileCodec } from "../wires/codec/file-codec.ts";

const connectTimeoutMs = 5_000;
/** Shorter than a catalog waits for an invalidation. */
const commandTimeoutMs = 400;
const pendingCommandsMax = 10_000;
const reconnectMs = 250;
const keysPerScan = 1_000;
/** The entry that says that the catalog has no such stock. */
const unknownItemEntry = '{"error": {"code": 400}}';

/** Resolves to the command's result, or to `undefined` if Redis fails or is silent. */
async function attempt<Result>(
  command: Promise<Result>,
  withinMs = commandTimeoutMs,
): Promise<Result | undefined> {
  const outcome = await within(
    withinMs,
    command.then((result) => ({ result })),
  ).catch(() => "late" as const);
  return outcome === "late" ? undefined : outcome.result;
}

/**
 * Connects to Redis. `frontEnd` keeps the keys apart from those of other markets. The cache starts empty, like the one in
 * memory, because an earlier front-end at that address may have served another market.
 */
export async function openRedisCache(
  { host, port }: Address,
  frontEnd: Address,
  expiryMs: number,
  entry: FileCodec<CourseItem>,
): Promise<CacheStore> {
  const client = createClient({
    socket: { host, port, reconnectStrategy: reconnectMs },
    disableOfflineQueue: true,
    commandsQueueMaxLength: pendingCommandsMax,
  });
  // The client reconnects by itself, and each command reports its own failure.
  client.on("error", () => undefined);
  if (
    !(await attempt(
      client.connect().then(() => client.ping()),
      connectTimeoutMs,
    ))
  ) {
    client.destroy();
    throw new OperatingFailure(
      "wrong-data",
      `No Redis without a password answers at ${host}:${port}. Start it, or remove "redis" from the address file.`,
    );
  }
  const prefix = `bazaar:${frontEnd.host}:${frontEnd.port}:`;
  const ownKeys = { MATCH: `${prefix.replace(/[\\*?[\]]/g, "\\$&")}*`, COUNT: keysPerScan };
  let cursor = "0";
  do {
    const page = await attempt(client.scan(cursor, ownKeys), connectTimeoutMs);
    const removed = page?.keys.length && (await attempt(client.del(page.keys), connectTimeoutMs));
    if (page === undefined || removed === undefined) {
      client.destroy();
      throw new OperatingFailure(
        "wrong-data",
        `The Redis at ${host}:${port} did not delete the old keys ${prefix}*. Check that it answers and allows SCAN and DEL, or remove "redis" from the address file.`,
      );
    }
    cursor = page.cursor;
  } while (cursor !== "0");
  const counts = { ...noCacheCounts };
  const redisKey = (key: string): string => prefix + key.slice(1, -1);
  return {
    counts,
    async get(key: string, trace: Trace, load: () => Promise<Reply>): Promise<Reply> {
      const kept = await attempt(client.get(redisKey(key)));
      if (kept === undefined) {
        counts.bypasses++;
        trace.log("Redis does not answer");
        return { ...(await load()), cache: "bypass" };
      }
      const [item] = entry.read(kept ?? "").rows;
      if (item !== undefined || kept === unknownItemEntry) {
        const hit: Reply = item === undefined ? { kind: "none" } : { kind: "item", item };
        counts.hits++;
        trace.log(`cache HIT in Redis: ${entryName(key, hit)}`);
        return { ...hit, cache: "hit" };
      }
      counts.misses++;
      trace.log("cache MISS");
      const answer = await load();
      if (answer.kind === "item" || answer.kind === "none") {
        const text = answer.kind === "item" ? entry.writeLine(answer.item) : unknownItemEntry;
        if (await attempt(client.pSetEx(redisKey(key), expiryMs, text)))
          trace.log(`caches ${entryName(key, answer)} in Redis`);
      }
      return { ...answer, cache: "miss" };
    },
    async invalidate(key: string, trace: Trace): Promise<boolean> {
      const both = await attempt(Promise.all([client.get(redisKey(key)), client.del(redisKey(key))]));
      if (both === undefined) throw new NoAnswer("Redis does not answer");
      const [kept, removed] = both;
      const name = kept === unknownItemEntry ? entryName(key, { kind: "none" }) : key;
      if (removed > 0) trace.log(`invalidation: drops ${name} from Redis`);
      return removed > 0;
    },
    close: () => client.destroy(),
  };
}
