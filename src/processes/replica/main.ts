/**
 * An order replica: opens its SQLite store and its embedded log, listens, and serves until it is stopped. Only this
 * file chooses the implementations of the store and the log. All others in this folder know only their interfaces.
 */

import { randomBytes } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { latestRules } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { formatHash } from "../../lib/hash128.ts";
import { marketNow, testClock } from "../../lib/market-clock.ts";
import type { Connection } from "../../lib/net/connection.ts";
import { type Acceptor, Listener } from "../../lib/net/listener.ts";
import { seededRandom } from "../../lib/random.ts";
import type { LogIndex } from "../../lib/units.ts";
import { bootstrapCommand } from "../../market/core/bootstrap.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import type { Crash } from "../../protocol/crash.ts";
import type { Hello } from "../../protocol/hello.ts";
import type {
  OrderConfig,
  ProcessHost,
  ProcessStatus,
  RunningProcess,
  StateDigest,
} from "../../protocol/process.ts";
import { LostLog } from "../../replication/log/lost-log.ts";
import { markDamaged, StoreDamage } from "../../storage/sqlite/file/damage.ts";
import { endRefilling, type LoadedStore, openSqliteStore } from "../../storage/sqlite/open-sqlite-store.ts";
import type { SqliteStore } from "../../storage/sqlite/sqlite-store.ts";
import { archivedBy, rulesKnownBy } from "../../storage/state-copy/copy-client.ts";
import { CopySource } from "../../storage/state-copy/copy-source.ts";
import { type CopiedState, copyState } from "../../storage/state-copy/copy-state.ts";
import type { Digest } from "../../storage/store/port.ts";
import { acceptorFor } from "./acceptor.ts";
import type { BootstrapCommands } from "./bootstrapper.ts";
import { commitEvents, diskSpaceEvents, storeRecovery } from "./events.ts";
import { openLog } from "./open-log.ts";
import { Replica } from "./replica.ts";
import { crashAdvice, damageAdvice, deploymentOf, isOnlyCopy, rescueAdvice } from "./rescue-advice.ts";
import { divergedAt, isConfirmed } from "./state-comparison.ts";
import { orderSamples, orderStatus } from "./status.ts";

const divergenceCheckMs = 5_000;
/** How long a replica that fails waits for its store, whose disk may be full. */
const lastFlushMs = 10_000;

/**
 * SQLite checkpoints its write-ahead log after this many pages (of `bytes` each): as many as fit into a segment of
 * the replicated log, within these bounds. A checkpoint of 16 MiB delayed the log's writes to the same disk by up to 90 ms.
 */
const checkpointPages = { least: 32, most: 512, bytes: 4_096 } as const;

/** Only a replica that has no peers and has lost its database needs this. It reads real files, which the simulator lacks. */
const loadLostDatabase = () => import("../../storage/backup/lost-database.ts");

/** Resolves once the replica listens and takes part in its group. */
export async function startOrder(config: OrderConfig, host: ProcessHost): Promise<RunningProcess> {
  const { cluster, name, directory } = config;
  let { orders } = config;
  const onFatal = (error: unknown): void => host.fatal(error);
  const random = seededRandom(randomBytes(6).readUIntLE(0, 6));
  const reportSpace = diskSpaceEvents(host);
  let noteStoreSpace = (room: boolean): void => reportSpace("store", room);
  const { store, stored, market, begunAnew } = await openStore(config, host, (full) => noteStoreSpace(!full));
  /** Other replicas must not lead on a log that lacks what this one has. */
  const lostLog = ({ message }: LostLog): OperatingFailure => {
    host.reached?.(market.position, true);
    return new OperatingFailure("wrong-data", rescueAdvice(message, config, market));
  };
  /** Flushes the store before exiting, because it may hold the only remaining copy of the newest orders. */
  const flushThen = (exit: () => void): void => {
    const flushed = store.flush().catch(() => undefined);
    void Promise.race([flushed, sleep(lastFlushMs)]).then(exit);
  };
  const opened = await openLog({
    config,
    stored,
    random,
    host,
    onRoom: (room) => reportSpace("log", room),
    onWentBack: () => {
      host.reached?.(market.position);
      flushThen(() =>
        host.fatal(new OperatingFailure("unavailable", "The log on the engine has less than before.")),
      );
    },
  }).catch((error: unknown) => {
    throw error instanceof LostLog ? lostLog(error) : error;
  });
  const { log } = opened;
  noteStoreSpace = (room) => {
    reportSpace("store", room);
    opened.setStoreHasRoom(room);
  };
  noteStoreSpace(!store.full);
  const reportCommit = commitEvents(
    host,
    () => market,
    () => replica.leases,
  );
  const refilled = begunAnew
    ? storeRecovery(host, log.lastIndex, () => finishRefilling(store, directory))
    : undefined;
  const copier: Hello = { cluster, role: "copier", name, id: config.id, incarnation: log.incarnation };
  const copy = async (atLeast: LogIndex, signal: AbortSignal): Promise<CopiedState> => {
    if (isOnlyCopy({ ...config, orders })) {
      const { lossAdvice, shortDatabase } = await loadLostDatabase();
      host.fail?.(lossAdvice([shortDatabase(directory, stored.index)], deploymentOf(config)));
    }
    try {
      const copied = await copyState({
        // Hosts may return with other addresses meanwhile.
        peers: () => orders.filter((order) => order.id !== config.id),
        hello: copier,
        store,
        atLeast,
        onEvent: (event) => host.emit(event),
        signal,
        random,
      });
      await opened.confirmCopied?.(copied);
      return copied;
    } catch (error) {
      // No peer's state is compatible with this store, so the store is wrong. The next start sets it aside.
      if (error instanceof OperatingFailure && error.code === "wrong-data") {
        markDamaged(directory, new StoreDamage(error.message, error));
        throw new OperatingFailure("storage", error.message, { cause: error });
      }
      throw error;
    }
  };
  let appliedIndex = (): LogIndex => stored.index;
  const archiver =
    config.archive &&
    (await import("../../storage/archive/shipping/start-archiver.ts")).startArchiver(
      config.archive,
      cluster,
      {
        name,
        writtenByLeader: () =>
          archivedBy(
            orders.find(({ id }) => id === log.leadership.leader),
            copier,
          ),
        log,
        keptBytes: config.keptLogBytes,
        applied: () => ({ index: appliedIndex(), stateHash: formatHash(market.stateHash.value()) }),
        warn: (message) => host.emit({ kind: "warning", message }),
      },
    );
  const stoppedAtCrash = Promise.withResolvers<Crash>();
  const replica = new Replica({
    log,
    store,
    market,
    applied: stored.index,
    copying: stored.copying,
    copyState: copy,
    rulesKnownElsewhere: () =>
      rulesKnownBy(
        orders.filter((order) => order.id !== config.id),
        copier,
      ),
    bootstrapCommands: await bootstrapCommandsOf(config),
    entryWork: config.entryWork,
    wallClock: marketNow,
    highestPosition: { get: () => host.highestPosition ?? 0, raise: (position) => host.reached?.(position) },
    onLostLog: (found) => {
      const failure = lostLog(found);
      flushThen(() => (host.fail === undefined ? host.fatal(failure) : host.fail(failure.message)));
    },
    stopsBefore: (index) => {
      if (index !== host.repeatedCrash?.entry) return false;
      stoppedAtCrash.resolve(host.repeatedCrash);
      return true;
    },
    shipper: archiver?.shipper,
    traceHost: host,
    onFatal,
    onApplied: (from, to) => {
      reportCommit(from, to);
      refilled?.applied(to);
    },
    onEvent: (event) => host.emit(event),
  });
  appliedIndex = () => replica.appliedIndex;
  testClock()?.attach((count) => replica.skipTicks(count));
  // An earlier run may have completed the rebuild and ended before it could record that.
  if (stored.index > 0 && !stored.copying) refilled?.applied(stored.index);
  const copySource = new CopySource({
    store,
    knownRules: () => replica.knownRules,
    archived: () => archiver?.shipper.written ?? [],
  });
  const self = present(
    orders.find((order) => order.id === config.id),
    "this replica's own address",
  );
  const accept = (connection: Connection): Acceptor =>
    acceptorFor(connection, {
      cluster,
      replica,
      acceptPeer: opened.acceptPeer,
      acceptCopier: (_hello, copier) => copySource.accept(copier),
    });
  const addresses = [self, ...(config.outside === undefined ? [] : [config.outside])];
  const listeners = await Promise.all(
    addresses.map((address) => Listener.open(address, accept, host.openFilesMax)),
  );
  host.onReplicas?.((replicas) => {
    orders = replicas;
    opened.setReplicas(replicas);
  });
  store.loadKeys();
  const endWatch = watchDivergence(name, directory, host, () => replica.market.hashes.at(-1)?.position ?? 0);
  const status = (): ProcessStatus => ({
    ...orderStatus(log, replica, refilled?.underWay === true),
    ...(archiver && { archive: archiver.status }),
  });
  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => {
    stopped ??= (async () => {
      endWatch();
      await Promise.all(listeners.map((listener) => listener.close()));
      await copySource.close();
      await archiver?.close();
      await replica.close();
    })();
    return stopped;
  };
  // A crash loses what the store and the archive have not written yet. This run's market is intact, so it completes both.
  stoppedAtCrash.promise
    .then(async ({ entry, error }) => {
      host.reached?.(market.position);
      await Promise.race([stop(), sleep(lastFlushMs)]);
      host.fail?.(crashAdvice(error, config, market, host.highestPosition ?? 0), entry);
    })
    .catch(onFatal);
  return {
    status() {
      // The caller may wait for the file to reach this position, but the store defers empty ticks. It reports its own failures.
      if (store.behind === 0) store.flush().catch(() => {});
      return status();
    },
    metrics: () => orderSamples(status(), log, replica, store),
    changeMembers: opened.changeMembers,
    leadOn: opened.leadOn,
    digest: async () => readable(await store.digest()),
    stop,
  };
}

/** The commands that create the market, which this replica appends if it becomes the first leader. */
async function bootstrapCommandsOf({
  founding,
  market,
  foundingItems,
}: OrderConfig): Promise<BootstrapCommands> {
  if (founding !== undefined) return (await import("./bootstrap-file.ts")).readBootstrapFile(founding);
  // The supervisor has validated it.
  const definition = market as MarketDefinition;
  return (there) => Promise.resolve(bootstrapCommand(latestRules, definition, there, foundingItems));
}

/**
 * Opens the store. `begunAnew`: a damaged database was quarantined, now or by an earlier run that did not complete the
 * rebuild.
 */
async function openStore(
  config: OrderConfig,
  host: ProcessHost,
  onFull: (full: boolean) => void,
): Promise<LoadedStore & { readonly begunAnew: boolean }> {
  const { directory } = config;
  const { least, most, bytes } = checkpointPages;
  const { setAside, ...loaded } = await openSqliteStore({
    dir: directory,
    identity: { cluster: config.cluster, replica: config.id },
    create: false,
    ...(isOnlyCopy(config) && {
      canRefill: async () => (await (await loadLostDatabase()).compactedThrough(directory)) === 0,
    }),
    onFatal: (error) => {
      // Other markets restart the replica at once, and that start deals with the damage.
      if (config.isStandalone && error instanceof StoreDamage) host.fatal(damageAdvice(error, config));
      else host.fatal(error);
    },
    onFull,
    checkpointPages: Math.min(most, Math.max(least, Math.floor(config.segmentBytes / bytes))),
  }).catch(async (error: unknown) => {
    if (!(error instanceof StoreDamage)) throw error;
    const { lossAdvice } = await loadLostDatabase();
    const advice = lossAdvice([{ directory, cause: error.message, isDamaged: true }], deploymentOf(config));
    throw new OperatingFailure("wrong-data", advice, { cause: error });
  });
  if (setAside !== undefined) {
    const { reason: found, file = "another file" } = setAside;
    const reason = `${found}. It was set aside as ${file}.`;
    host.emit({ kind: "recovery-started", what: "store", reason });
  }
  return { ...loaded, begunAnew: setAside !== undefined };
}

/** The store has applied every entry in memory: wait until they are on disk. False if that fails. */
async function finishRefilling(store: SqliteStore, directory: string): Promise<boolean> {
  try {
    await store.flush();
  } catch {
    // The store is being closed, or has failed, which `onFatal` reports. The next start continues the rebuild.
    return false;
  }
  endRefilling(directory);
  return true;
}

function readable(digest: Digest): StateDigest {
  return { ...digest, stored: formatHash(digest.stored), computed: formatHash(digest.computed) };
}

/**
 * Stops this replica when its state differs from that of the majority. All replicas apply the same commands, so its
 * database was altered or its machine is faulty, and any of its answers may be wrong. Its next start sets the database
 * aside for inspection, and rebuilds it from the log and the other replicas. Checks until the returned function is
 * called.
 */
function watchDivergence(
  name: string,
  directory: string,
  host: ProcessHost,
  lastPublished: () => number,
): () => void {
  let confirmed = 0;
  const check = async (): Promise<void> => {
    const published = lastPublished();
    if (published === confirmed) return;
    // If the supervisor does not respond, this process is about to end.
    const cluster = await host.cluster().catch(() => undefined);
    if (cluster !== undefined && isConfirmed(published, cluster)) confirmed = published;
    const position = cluster === undefined ? undefined : divergedAt(name, cluster);
    if (position === undefined) return;
    const message = `the state at position ${position} differs from that of the majority`;
    markDamaged(directory, new StoreDamage(message));
    host.fatal(new OperatingFailure("storage", `In ${directory}: ${message}.`));
  };
  const timer = setInterval(() => void check(), divergenceCheckMs);
  return () => clearInterval(timer);
}
