/**
 * Reads and writes the records that a market's hosts share in the external engine (etcd or PostgreSQL): the market's
 * definition, and its token's hash. Thanks to them, a new host needs only the engine's address and the market's secret.
 */

import { createHash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { CommandFailure, usageFailure } from "../../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../../lib/command-to-type.ts";
import { poll } from "../../../lib/waiting.ts";
import { itemsPerBootstrapCommand } from "../../../market/definition/definition-head.ts";
import { lostSecretAdvice, recoverAdvice } from "../../../protocol/recovery-advice.ts";
import { bootstrapLog, newLogRecord } from "../../../replication/external/bootstrap-log.ts";
import { openEngine } from "../../../replication/external/open-engine.ts";
import { type Engine, type LogRecord, progressKeyPrefix } from "../../../replication/external/port/engine.ts";
import { isOtherMarketsLog } from "../../../replication/external/verify-log-history.ts";
import type { EntryId } from "../../../replication/log/port.ts";
import { type ClusterFile, parseClusterFile } from "../data-directory/cluster-file.ts";
import type { OpenedCluster } from "../data-directory/data-directory.ts";
import { hostsPrefix } from "../data-directory/host-record.ts";

const marketRecordKey = "market";
/** The description of a market that `replaceMarket` installs. It is in force as soon as the log has this id. */
const successorKey = (cluster = ""): string => `${marketRecordKey}/${cluster}`;
/** Followed by the id of a market whose hosts join the market `cluster` at their next start. */
const replacesPrefix = (cluster: string): string => `replaces/${cluster}/`;
const tokenHashRecordKey = "token-hash";

const restoreAdvice = `If the engine had the market and lost it, do not create it again. ${recoverAdvice}`;

interface MarketRecord {
  /** The content of cluster.json, without the host-specific fields. */
  readonly file: string;
  /** The hash of the cluster's secret, with which a joining host checks that it has the right one. */
  readonly secretHash: string;
}

const hashSecret = (secret: string): string => createHash("sha256").update(`bazaar ${secret}`).digest("hex");

/**
 * How many times an operation on etcd or PostgreSQL is tried. Each attempt asks a different server, because some may be
 * down.
 */
const engineAttemptsMax = 6;
const retryMs = 250;

/**
 * Runs `act` with a connection to etcd or PostgreSQL, and retries on failure. If all attempts fail, throws
 * `CommandFailure`.
 */
export async function withEngine<T>(url: string, act: (engine: Engine) => Promise<T>): Promise<T> {
  let engine: Engine | undefined;
  try {
    engine = openEngine(url);
    for (let left = engineAttemptsMax; ; left--) {
      try {
        return await act(engine);
      } catch (error) {
        if (error instanceof CommandFailure || left === 1) throw error;
        await sleep(retryMs);
      }
    }
  } catch (error) {
    if (error instanceof CommandFailure) throw error;
    throw usageFailure(
      `The log at this address cannot be used: ${(error as Error).message}.`,
      "Check the address, and that a majority of the etcd or PostgreSQL servers are running.",
    );
  } finally {
    await engine?.close();
  }
}

function encodeMarketRecord(file: ClusterFile, secret: string): string {
  const { replicas: _, nextReplica: __, host: ___, ...common } = file;
  const record: MarketRecord = { file: JSON.stringify(common), secretHash: hashSecret(secret) };
  return JSON.stringify(record);
}

async function readMarketRecord(
  engine: Engine,
): Promise<{ readonly file: ClusterFile; readonly secretHash: string } | undefined> {
  const [log, records] = [await engine.read(), await engine.records(marketRecordKey)];
  const text = records.get(successorKey(log?.cluster)) ?? records.get(marketRecordKey);
  if (text === undefined) return undefined;
  const { file, secretHash } = JSON.parse(text) as MarketRecord;
  const parsed = parseClusterFile(file);
  if (parsed.kind === "valid") return { file: parsed.file, secretHash };
  const [first] = parsed.problems;
  throw usageFailure(
    `The market's description in etcd or PostgreSQL cannot be read: ${first?.path} ${first?.problem}.`,
    "Run the version of Bazaar that its other hosts run.",
  );
}

export const readLogRecord = (url: string): Promise<LogRecord | undefined> =>
  withEngine(url, (engine) => engine.read());

/** If any host is running, a leader writes to the engine within this time, even during a failover. */
const leaderPolling = { withinMs: 3_000, everyMs: 150 };

/** Whether a leader has written since the record `before`, or does so soon. If not, the market is stopped. */
export const pollForLeaderActivity = (
  url: string,
  before: LogRecord | undefined,
): Promise<true | undefined> =>
  poll(leaderPolling, async () => (await readLogRecord(url))?.sequence !== before?.sequence || undefined);

export function hasMarket(url: string): Promise<boolean> {
  return withEngine(url, async (engine) => (await readMarketRecord(engine)) !== undefined);
}

/**
 * Whether the log in etcd or PostgreSQL was restored from a backup. `hasMarket` misses such a log, because the record
 * that it looks for is written only when the restored market first starts.
 */
export function isRestored(url: string): Promise<boolean> {
  return withEngine(url, async (engine) => ((await engine.read())?.base.index ?? 0) > 0);
}

/**
 * Whether the log has the entries that create the market, one for each batch of its items. Other hosts must wait for this
 * before they join. Otherwise one of them could be elected leader, find the log empty, and conclude that it was lost.
 */
export function isBootstrapped(url: string): Promise<boolean> {
  return withEngine(url, async (engine) => {
    const market = (await readMarketRecord(engine))?.file.market;
    const last = (await engine.read())?.last ?? 0;
    return market !== undefined && last >= Math.ceil((market.itemCount ?? 1) / itemsPerBootstrapCommand);
  });
}

/** Throws `CommandFailure` if the log at this address already belongs to a market. Call it before creating a market. */
export function requireUnusedLog(url: string): Promise<void> {
  return withEngine(url, async (engine) => {
    const found = await readMarketRecord(engine);
    // Hosts that still run register again after etcd or PostgreSQL has lost its data.
    if (found === undefined && (await engine.records(hostsPrefix)).size > 0)
      throw usageFailure(
        "Hosts are registered at the address of --log or --join, but no market is. Either the engine has lost a market's data there, or a host was started with this address by mistake.",
        "After such a mistake, give the new or restored market another name in its address.",
        restoreAdvice,
      );
    if (found === undefined) return;
    throw usageFailure(
      `The log at this address belongs to the market "${found.file.market.name}".`,
      "To run that market on this host too, use --join instead of --log, unless a restore has replaced it. For another market, and to restore a backup, add a new name to the address: etcd://HOST/NAME or postgres://HOST/DATABASE?name=NAME.",
      lostSecretAdvice,
    );
  });
}

/** Removes the records of a lost market's hosts, which keep a new one from being created. Running hosts register again. */
export const forgetHosts = (url: string): Promise<void> =>
  withEngine(url, async (engine) => {
    for (const key of (await engine.records(hostsPrefix)).keys()) await engine.removeRecord(key);
  });

/** Initialises the log of a new market in etcd or PostgreSQL. */
export async function beginLog(url: string, cluster: string): Promise<void> {
  // Startup has already checked that the log is unused, but another host may have created a market since then.
  await requireUnusedLog(url);
  await withEngine(url, (engine) => bootstrapLog(engine, cluster));
}

/** Stores the hash of the market's token for hosts that join later; `undefined` removes it. */
export function storeSharedTokenHash(url: string, tokenHash: string | undefined): Promise<void> {
  return withEngine(url, (engine) =>
    tokenHash === undefined
      ? engine.removeRecord(tokenHashRecordKey)
      : engine.putRecord(tokenHashRecordKey, tokenHash),
  );
}

export function readSharedTokenHash(url: string): Promise<string | undefined> {
  return withEngine(url, async (engine) =>
    (await engine.records(tokenHashRecordKey)).get(tokenHashRecordKey),
  );
}

/** Throws `CommandFailure` unless the market at this address has this name and secret, so that a typo stops no other shop. */
export function readReplaceableLog(
  url: string,
  { market, secret }: { readonly market: string; readonly secret: string },
): Promise<{ readonly cluster: string; readonly record: LogRecord }> {
  return withEngine(url, async (engine) => {
    const [found, record] = [await readMarketRecord(engine), await engine.read()];
    if (record && found?.secretHash === hashSecret(secret) && found.file.market.name === market)
      return { cluster: found.file.cluster, record };
    throw usageFailure(
      "The address of --replaces has no market that is related to the one to restore, or that market was never started.",
      "Give it the --join or --log of the old hosts. If that market never ran, or the engine has lost it, leave --replaces out.",
    );
  });
}

/**
 * Seals the log for good, in favor of the restored market with the id `successor`. Returns false if a leader has written
 * since the record `before`.
 */
export function sealLog(url: string, before: LogRecord, successor: string): Promise<boolean> {
  const record = { ...before, sequence: before.sequence + 1, leader: undefined, replacedBy: successor };
  // The read recognizes an earlier attempt whose reply was lost.
  return withEngine(
    url,
    async (engine) =>
      (await engine.write(record, undefined, before)) || (await engine.read())?.replacedBy === successor,
  );
}

/** Records that `cluster` replaces these markets, and all that they replaced. It has no effect until the log is `cluster`'s. */
export function recordReplaced(url: string, cluster: string, replaced: readonly string[]): Promise<void> {
  return withEngine(url, async (engine) => {
    for (const old of new Set(replaced))
      for (const id of [old, ...(await engine.records(replacesPrefix(old))).values()])
        await engine.putRecord(replacesPrefix(cluster) + id, id);
  });
}

/** Returns the market at this address if it has replaced the market `old`, and has the same secret. */
export function readReplacementOf(
  url: string,
  old: string,
  secret: string,
): Promise<ClusterFile | undefined> {
  return withEngine(url, async (engine) => {
    const found = await readMarketRecord(engine);
    if (found?.secretHash !== hashSecret(secret)) return undefined;
    const key = replacesPrefix(found.file.cluster) + old;
    return (await engine.records(key)).has(key) ? found.file : undefined;
  });
}

/**
 * Gives this address to a restored market whose log continues after `base`, in one compare-and-swap. Returns false if
 * anybody has written since the record `before`.
 */
export function replaceMarket(
  url: string,
  before: LogRecord | undefined,
  {
    file,
    secret,
    base,
    tokenHash,
  }: OpenedCluster & { readonly base: EntryId; readonly tokenHash: string | undefined },
): Promise<boolean> {
  const [{ cluster }, description] = [file, encodeMarketRecord(file, secret)];
  // With the incarnation 0, `bootstrapLog` would take this log for that of an interrupted creation.
  const record = { ...newLogRecord(cluster, base), incarnation: 1, sequence: (before?.sequence ?? 0) + 1 };
  return withEngine(url, async (engine) => {
    await engine.putRecord(successorKey(cluster), description);
    // The market must not be without a token, even after a crash right after the swap.
    if (tokenHash !== undefined) await engine.addRecord(tokenHashRecordKey, tokenHash);
    const outdated = [...(await engine.records(hostsPrefix)), ...(await engine.records(progressKeyPrefix))];
    // The read recognizes an earlier attempt whose reply was lost.
    const isSwapped =
      (await engine.write(record, undefined, before)) || (await engine.read())?.cluster === cluster;
    if (isSwapped) {
      if (tokenHash !== undefined) await engine.putRecord(tokenHashRecordKey, tokenHash);
      await engine.putRecord(marketRecordKey, description);
      for (const [key] of outdated) await engine.removeRecord(key);
    }
    await engine.removeRecord(successorKey(cluster));
    return isSwapped;
  });
}

/**
 * Records in etcd or PostgreSQL that the log there belongs to this market. Throws `CommandFailure` if it belongs to
 * another market. Does nothing if there is no log at all, because the replicas then refuse to use that server, and
 * print recovery advice.
 */
export function recordLogOwner(url: string, file: ClusterFile, secret: string): Promise<void> {
  return withEngine(url, async (engine) => {
    const log = await engine.read();
    if (log === undefined) return;
    // Add the record that describes the market if it is missing, as it is at the first start after a restore.
    if (!isOtherMarketsLog(log, file.cluster))
      await engine.addRecord(marketRecordKey, encodeMarketRecord(file, secret));
    const found = await readMarketRecord(engine);
    if (found?.file.cluster === file.cluster) return;
    throw usageFailure(
      `The log at this address belongs to another market${found === undefined ? "" : `, "${found.file.market.name}"`}.`,
      "Check the address and --data. If etcd or PostgreSQL has lost this market, restore it: see docs/operate/recovery.md.",
      "If the market there has replaced this one, as after a restore, use --join with an empty data directory.",
    );
  });
}

/**
 * Reads the cluster file of the market that a new host is joining. Throws `CommandFailure` if etcd or PostgreSQL has no
 * market at `url`, or if `secret` is wrong.
 */
export function readMarketToJoin(url: string, secret: string): Promise<ClusterFile> {
  return withEngine(url, async (engine) => {
    const found = await readMarketRecord(engine);
    if (found === undefined)
      throw usageFailure(
        "There is no market at this etcd or PostgreSQL address yet.",
        `Create it on the first host with ${quoteCommand("up", "--log URL")}, then join it on the others.`,
        restoreAdvice,
      );
    if (found.secretHash !== hashSecret(secret))
      throw usageFailure(
        `BAZAAR_SECRET is not the secret of the market "${found.file.market.name}".`,
        "Copy the correct value from the file `secret` in the data directory of any host that runs the market.",
        lostSecretAdvice,
      );
    return found.file;
  });
}
