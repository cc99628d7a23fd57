/**
 * An order replica: opens its store and its log, listens, and serves until it is stopped. Only the startup code chooses
 * the implementations of the store and the log. The rest of this folder knows only their interfaces.
 */

import { randomBytes } from "node:crypto";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { latestRules } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { OperatingFailure, unavailableFailure } from "../../lib/failure.ts";
import { formatHash } from "../../lib/hash128.ts";
import { marketNow, testClock } from "../../lib/market-clock.ts";
import type { ServiceAddress } from "../../lib/net/address.ts";
import type { Connection } from "../../lib/net/connection.ts";
import { type ConnectionHandler, Listener } from "../../lib/net/listener.ts";
import { type Random, seededRandom } from "../../lib/random.ts";
import { type LogIndex, replicaId } from "../../lib/units.ts";
import { bootstrapCommand } from "../../market/core/bootstrap.ts";
import type { MarketDefinition } from "../../market/definition/definition.ts";
import { seedCustomerHashes } from "../../market/tables/packed-rows.ts";
import type { Crash } from "../../protocol/crash.ts";
import { LogRefusal } from "../../protocol/failure-facts.ts";
import type { Hello } from "../../protocol/hello.ts";
import type {
  OrderConfig,
  ProcessHost,
  ProcessStatus,
  RunningProcess,
  StateDigest,
} from "../../protocol/process.ts";
import { LostLog, ReplacedLog } from "../../replication/log/lost-log.ts";
import type { RunningArchiver } from "../../storage/archive/shipping/start-archiver.ts";
import { CopyMark } from "../../storage/sqlite/file/copy-mark.ts";
import { markDamaged, StoreDamage } from "../../storage/sqlite/file/damage.ts";
import { endRefilling, type LoadedStore, openSqliteStore } from "../../storage/sqlite/open-sqlite-store.ts";
import type { SqliteStore } from "../../storage/sqlite/sqlite-store.ts";
import { queryArchivedSegments, queryLowestRulesVersion } from "../../storage/state-copy/copy-client.ts";
import { CopySource } from "../../storage/state-copy/copy-source.ts";
import { type CopiedState, copyState } from "../../storage/state-copy/copy-state.ts";
import type { Digest } from "../../storage/store/port.ts";
import { createAcceptor } from "./acceptor.ts";
import type { BootstrapCommandSource } from "./bootstrapper.ts";
import {
  createCommitReporter,
  createDiskSpaceReporter,
  type StoreRecovery,
  trackStoreRecovery,
} from "./events.ts";
import { Healer, healerPollMs } from "./healer.ts";
import {
  crashAdvice,
  damagedDatabaseAdvice,
  describeDeployment,
  isOnlyCopy,
  lostLogAdvice,
} from "./lost-log-advice.ts";
import { type OpenedLog, openLog } from "./open-log.ts";
import { Replica } from "./replica.ts";
import { Scrubber } from "./scrubber.ts";
import { replicaMetricSamples, replicaStatus } from "./status.ts";

/** How long a failing replica waits for its store to flush. The disk may be full. */
const finalFlushTimeoutMs = 10_000;

/**
 * Bounds on the number of pages between two checkpoints of SQLite's write-ahead log. Within these bounds, the interval
 * matches the size of one segment of the replicated log. `bytes` is the page size. The maximum is low because a
 * checkpoint of 16 MiB delayed the replicated log's writes to the same disk by up to 90 ms.
 */
const checkpointPages = { min: 32, max: 512, bytes: 4_096 } as const;

/**
 * Imports the module with the advice for a lost database. The import is lazy because that module reads real files,
 * which the simulator lacks. Only a replica that has no peers and has lost its database needs it.
 */
const importLostDatabaseModule = () => import("../../storage/backup/lost-database.ts");

interface ReplicaStorage extends LoadedStore {
  readonly openedLog: OpenedLog;
  /** Tracks the rebuild of the store after a damaged database was quarantined. Undefined if there is no rebuild. */
  readonly recovery: StoreRecovery | undefined;
  /** Ends the process because the log lacks entries that this replica has applied. */
  readonly onLostLog: (lost: LostLog) => void;
}

/** The values that the steps of a replica's startup share. */
interface ReplicaContext extends ReplicaStorage {
  readonly config: OrderConfig;
  readonly host: ProcessHost;
  readonly random: Random;
  readonly copyMark: CopyMark;
  /**
   * The hello frame with which this replica connects to a peer to request its state, rules version or archive progress.
   */
  readonly copierHello: Hello;
  /** The current addresses of all replicas, including this one. */
  members: readonly ServiceAddress[];
}

const peerAddresses = ({ members, config }: ReplicaContext): readonly ServiceAddress[] =>
  members.filter(({ id }) => id !== config.id);

/** Starts an order replica. Resolves once it listens and takes part in replication. */
export async function startOrderReplica(config: OrderConfig, host: ProcessHost): Promise<RunningProcess> {
  const { cluster, name, id } = config;
  const seed = randomBytes(6).readUIntLE(0, 6);
  const random = seededRandom(seed);
  seedCustomerHashes(seed);
  let archiver: RunningArchiver | undefined;
  const storage = await openStorage(config, host, random, () => archiver);
  const { store, stored, openedLog } = storage;
  const copierHello: Hello = { cluster, role: "copier", name, id, incarnation: openedLog.log.incarnation };
  const copyMark = new CopyMark(config.directory, storage.market.position);
  const context: ReplicaContext = {
    ...storage,
    config,
    host,
    random,
    copyMark,
    copierHello,
    members: config.orders,
  };

  let appliedIndex = (): LogIndex => stored.index;
  archiver = await startArchiving(context, () => appliedIndex());
  // The end of the rebuild requests a full copy too, but the rebuild may stall, and a peer can supply one now.
  if (storage.recovery !== undefined && !isOnlyCopy(config)) void archiver?.requestCopy();
  const repeatedCrash = Promise.withResolvers<Crash>();
  const replica = createReplica(
    context,
    await loadBootstrapCommands(config),
    archiver,
    repeatedCrash.resolve,
  );
  appliedIndex = () => replica.appliedIndex;

  const copySource = new CopySource({
    store,
    knownRules: () => replica.knownRules,
    archived: () => archiver?.shipper.written ?? [],
  });
  const listeners = await openListeners(context, replica, copySource);
  host.onReplicas?.((members) => {
    context.members = members;
    openedLog.setReplicas(members);
  });
  store.loadKeys();
  store.prepareLists(storage.market.nextOrder);
  const scrubber = createScrubber(context);
  const healer = createHealer(context, replica, scrubber);
  const healerTimer = setInterval(() => void healer.poll(), healerPollMs);

  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => {
    stopped ??= (async () => {
      await openedLog.beginStop?.();
      clearInterval(healerTimer);
      healer.close();
      await Promise.all(listeners.map((listener) => listener.close()));
      await copySource.close();
      await archiver?.close();
      await replica.close();
    })();
    return stopped;
  };
  repeatedCrash.promise
    .then((crash) => stopBeforeCrashingEntry(context, crash, stop))
    .catch((error: unknown) => host.fatal(error));
  return { ...supervisorHandlers(context, replica, archiver, scrubber, healer), stop };
}

/** Opens the store and the log. Rejects with `OperatingFailure` if either is unusable. */
async function openStorage(
  config: OrderConfig,
  host: ProcessHost,
  random: Random,
  archiver: () => RunningArchiver | undefined,
): Promise<ReplicaStorage> {
  const reportSpace = createDiskSpaceReporter(host);
  let onStoreSpace = (hasRoom: boolean): void => reportSpace("store", hasRoom);
  const { needsRebuild, ...loaded } = await openStore(config, host, (isFull) => onStoreSpace(!isFull));
  const { store, stored, market } = loaded;
  const reportLostLog = (lost: LostLog): LogRefusal => {
    const problem = lost.message;
    if (lost instanceof ReplacedLog) return new LogRefusal(problem, { kind: "replaced", problem });
    // Report the position of this replica's database to the supervisor. This prevents a replica with a shorter log from
    // leading.
    host.reached?.(market.position, true);
    return new LogRefusal(lostLogAdvice(problem, config, market), { kind: "lost", problem });
  };
  /** Flushes the store before exiting, because it may hold the only remaining copy of the newest orders. */
  const flushThen = (exit: () => void): void => {
    const flushed = store.flush().catch(() => undefined);
    void Promise.race([flushed, sleep(finalFlushTimeoutMs)]).then(exit);
  };
  const openedLog = await openLog({
    config,
    stored,
    random,
    host,
    restorableThrough: () => archiver()?.restorableThrough ?? 0,
    onRoom: (room) => reportSpace("log", room),
    onWentBack: () => {
      host.reached?.(market.position);
      flushThen(() =>
        host.fatal(
          unavailableFailure(
            `The market's log in etcd or PostgreSQL has lost data, or was replaced by another log. This replica restarts, and checks whether orders are missing from the log. Run ${quoteCommand("status")} to see the result.`,
          ),
        ),
      );
    },
  }).catch((error: unknown) => {
    throw error instanceof LostLog ? reportLostLog(error) : error;
  });
  onStoreSpace = (hasRoom) => {
    reportSpace("store", hasRoom);
    openedLog.setStoreHasRoom(hasRoom);
  };
  onStoreSpace(!store.full);
  return {
    ...loaded,
    openedLog,
    recovery: needsRebuild
      ? trackStoreRecovery(host, openedLog.log.lastIndex, () =>
          finishRebuild(store, config.directory, archiver()),
        )
      : undefined,
    onLostLog: (lost) => {
      const failure = reportLostLog(lost);
      flushThen(() =>
        host.fail === undefined ? host.fatal(failure) : host.fail(failure.message, failure.facts),
      );
    },
  };
}

/**
 * Opens the store. `needsRebuild` is true if a damaged database was quarantined (moved aside), either now, or by an
 * earlier run that did not finish rebuilding it.
 */
async function openStore(
  config: OrderConfig,
  host: ProcessHost,
  onFull: (full: boolean) => void,
): Promise<LoadedStore & { readonly needsRebuild: boolean }> {
  const { directory } = config;
  const { min, max, bytes } = checkpointPages;
  const { setAside, ...loaded } = await openSqliteStore({
    dir: directory,
    identity: { cluster: config.cluster, replica: config.id },
    create: false,
    rebuildLock: join(directory, "..", "rebuild-lock"),
    ...(isOnlyCopy(config) && {
      canRefill: async () =>
        (await (await importLostDatabaseModule()).readLastCompactedIndex(directory)) === 0,
    }),
    onFatal: (error) => {
      // In a standalone market, no supervisor restarts the replica, so tell the operator what to do. In other markets
      // the supervisor restarts it at once, and the new process deals with the damaged database.
      if (config.isStandalone && error instanceof StoreDamage)
        host.fatal(damagedDatabaseAdvice(error, config));
      else host.fatal(error);
    },
    onFull,
    warn: (message) => host.emit({ kind: "warning", message }),
    checkpointPages: Math.min(max, Math.max(min, Math.floor(config.segmentBytes / bytes))),
  }).catch(async (error: unknown) => {
    if (!(error instanceof StoreDamage)) throw error;
    const { formatRecoveryAdvice } = await importLostDatabaseModule();
    const advice = formatRecoveryAdvice(
      [{ directory, cause: error.message, isDamaged: true }],
      describeDeployment(config),
    );
    throw new OperatingFailure("wrong-data", advice, { cause: error });
  });
  if (setAside !== undefined) {
    const { reason: found, file = "another file" } = setAside;
    const reason = `${found}. It was quarantined as ${file}.`;
    host.emit({ kind: "recovery-started", what: "store", reason });
  }
  return { ...loaded, needsRebuild: setAside !== undefined };
}

/** Flushes the rebuilt store to disk, and records that the rebuild is complete. Resolves to false if the flush fails. */
async function finishRebuild(
  store: SqliteStore,
  directory: string,
  archiver: RunningArchiver | undefined,
): Promise<boolean> {
  try {
    await store.flush();
  } catch {
    // The error can be ignored: either the store is being closed, or it reports its failure through `onFatal`. The next
    // start continues the rebuild.
    return false;
  }
  // The damaged database may have given the archive wrong state hashes or a wrong full copy, at which a restore stops.
  // A newer full copy gets past them.
  await archiver?.requestCopy();
  endRefilling(directory);
  return true;
}

/** Starts shipping the log to the archive, if the market has one. */
async function startArchiving(
  context: ReplicaContext,
  appliedIndex: () => LogIndex,
): Promise<RunningArchiver | undefined> {
  const { config, host, market, copierHello } = context;
  if (config.archive === undefined) return undefined;
  const { log } = context.openedLog;
  const { startArchiver } = await import("../../storage/archive/shipping/start-archiver.ts");
  return startArchiver(config.archive, config.cluster, {
    name: config.name,
    writtenByLeader: () =>
      queryArchivedSegments(
        context.members.find(({ id }) => id === log.leadership.leader),
        copierHello,
      ),
    log,
    keptBytes: config.keptLogBytes,
    applied: () => ({ index: appliedIndex(), stateHash: formatHash(market.stateHash.value()) }),
    warn: (message) => host.emit({ kind: "warning", message }),
  });
}

/**
 * Creates the `Replica`. When it reaches an entry at which earlier runs have crashed, it calls `onRepeatedCrash`
 * instead of applying that entry.
 */
function createReplica(
  context: ReplicaContext,
  bootstrapCommands: BootstrapCommandSource,
  archiver: RunningArchiver | undefined,
  onRepeatedCrash: (crash: Crash) => void,
): Replica {
  const { config, host, store, stored, market, recovery } = context;
  const reportCommit = createCommitReporter(
    host,
    () => market,
    () => replica.leases,
  );
  const replica = new Replica({
    voterId: config.engine === undefined ? replicaId(config.id) : undefined,
    log: context.openedLog.log,
    store,
    market,
    applied: stored.index,
    copying: stored.copying,
    copyState: (atLeast, signal) => copyStateFromPeer(context, atLeast, signal),
    rulesKnownByPeers: () => queryLowestRulesVersion(peerAddresses(context), context.copierHello),
    bootstrapCommands,
    entryWork: config.entryWork,
    wallClock: marketNow,
    highestPosition: { get: () => host.highestPosition ?? 0, raise: (position) => host.reached?.(position) },
    onLostLog: context.onLostLog,
    stopsBefore: (index) => {
      if (index !== host.repeatedCrash?.entry) return false;
      onRepeatedCrash(host.repeatedCrash);
      return true;
    },
    shipper: archiver?.shipper,
    traceHost: host,
    onFatal: (error) => host.fatal(error),
    onApplied: (from, to) => {
      reportCommit(from, to);
      recovery?.applied(to);
    },
    onEvent: (event) => host.emit(event),
  });
  testClock()?.attach((count) => replica.skipTicks(count));
  // Report the stored index to the rebuild tracker now, because an earlier run may have finished rebuilding the store,
  // but exited before recording that.
  if (stored.index > 0 && !stored.copying) recovery?.applied(stored.index);
  return replica;
}

/** Copies a peer's state into the store. The copied state includes at least the entry with index `atLeast`. */
async function copyStateFromPeer(
  context: ReplicaContext,
  atLeast: LogIndex,
  signal: AbortSignal,
): Promise<CopiedState> {
  const { config, host, store, stored, openedLog, random, copyMark } = context;
  const { directory } = config;
  if (isOnlyCopy({ ...config, orders: context.members })) {
    const { formatRecoveryAdvice, outdatedDatabaseLoss } = await importLostDatabaseModule();
    host.fail?.(
      formatRecoveryAdvice([outdatedDatabaseLoss(directory, stored.index)], describeDeployment(config)),
    );
  }
  await copyMark.begin(signal);
  try {
    const copied = await copyState({
      // Look up the peers for each attempt, because a host may restart with another address during the copy.
      peers: () => peerAddresses(context),
      hello: context.copierHello,
      store,
      atLeast,
      onEvent: (event) => host.emit(event),
      signal,
      random,
    });
    copyMark.finish(copied.state.counters.position);
    await openedLog.confirmCopied?.(copied);
    store.prepareLists(copied.state.counters.nextOrder);
    return copied;
  } catch (error) {
    // If the state of every peer conflicts with this replica's store, then this store must be the faulty one. Mark it
    // as damaged, so that the next start quarantines it.
    if (error instanceof OperatingFailure && error.code === "wrong-data") {
      markDamaged(directory, new StoreDamage(error.message, error));
      throw new OperatingFailure("storage", error.message, { cause: error });
    }
    throw error;
  }
}

/** Listens on this replica's own address, and on its address for other hosts if it has one. */
function openListeners(
  { config, host, openedLog }: ReplicaContext,
  replica: Replica,
  copySource: CopySource,
): Promise<readonly Listener[]> {
  const { cluster, orders } = config;
  const self = present(
    orders.find((order) => order.id === config.id),
    "this replica's own address",
  );
  const accept = (connection: Connection): ConnectionHandler =>
    createAcceptor(connection, {
      cluster,
      replica,
      acceptPeer: openedLog.acceptPeer,
      acceptCopier: (_hello, copier) => copySource.accept(copier),
    });
  const addresses = [self, ...(config.outside === undefined ? [] : [config.outside])];
  return Promise.all(addresses.map((address) => Listener.open(address, accept, host.openFilesMax)));
}

/**
 * Stops the replica cleanly before an entry that has crashed earlier runs, and reports that crash. Crashing again would
 * lose whatever the store and the archive have not written yet. The market in memory is still intact, so `stop` can
 * complete those writes.
 */
async function stopBeforeCrashingEntry(
  { config, host, market }: ReplicaContext,
  { entry, error }: Crash,
  stop: () => Promise<void>,
): Promise<void> {
  host.reached?.(market.position);
  await Promise.race([stop(), sleep(finalFlushTimeoutMs)]);
  host.fail?.(crashAdvice(error, config, market, host.highestPosition ?? 0), { entry });
}

/** Returns the functions that answer the supervisor's requests. */
function supervisorHandlers(
  { store, openedLog, recovery }: ReplicaContext,
  replica: Replica,
  archiver: RunningArchiver | undefined,
  scrubber: Scrubber,
  healer: Healer,
): Omit<RunningProcess, "stop"> {
  const { log } = openedLog;
  const status = (): ProcessStatus => ({
    ...replicaStatus(log, replica, recovery?.isInProgress === true),
    scrub: healer.status,
    ...(archiver && { archive: archiver.status }),
  });
  return {
    status() {
      // Flush now, because the caller may wait until the database file reaches the reported position. Otherwise the
      // store would put off writing clock ticks that change nothing. A failed flush is ignored here, because the store
      // reports it.
      if (store.behind === 0) store.flush().catch(() => {});
      return status();
    },
    metrics: () => replicaMetricSamples(status(), log, replica, store),
    changeMembers: openedLog.changeMembers,
    leadOn: openedLog.leadOn,
    handOver: openedLog.handOver,
    digest: async () => formatDigest(await scrubber.check(false)),
  };
}

/**
 * Returns a function that produces the commands which create a new market. This replica appends those commands if it
 * becomes the first leader.
 */
async function loadBootstrapCommands({
  founding,
  market,
  foundingItems,
}: OrderConfig): Promise<BootstrapCommandSource> {
  if (founding !== undefined)
    return (await import("./bootstrap-file.ts")).createBootstrapFileReader(founding);
  // The cast is safe, because the supervisor has validated the market definition.
  const definition = market as MarketDefinition;
  return (existingItems) =>
    Promise.resolve(bootstrapCommand(latestRules, definition, existingItems, foundingItems));
}

function formatDigest(digest: Digest): StateDigest {
  return { ...digest, stored: formatHash(digest.stored), computed: formatHash(digest.computed) };
}

/** Creates the scrubber of this replica's database. */
function createScrubber({ host, store, isUnverified, market, recovery }: ReplicaContext): Scrubber {
  // The start has verified neither a rebuilt database nor one without a seal.
  const isUrgent = recovery !== undefined || isUnverified;
  return new Scrubber(
    {
      digest: (isPaced) => store.digest(isPaced),
      stopPacedCheck: () => store.stopPacedScrub(),
      position: () => market.position,
      now: () => performance.now(),
      warn: (message) => host.emit({ kind: "warning", message }),
    },
    isUrgent,
  );
}

function createHealer(context: ReplicaContext, replica: Replica, scrubber: Scrubber): Healer {
  const { config, host, market, recovery } = context;
  return new Healer({
    name: config.name,
    scrubber,
    copyMark: context.copyMark,
    wasRebuilt: recovery !== undefined,
    state: () => ({
      position: market.position,
      activePosition: replica.activePosition,
      replicaCount: context.members.length,
      mayScrub: !config.skipsScrubs && !replica.copying && !recovery?.isInProgress,
    }),
    cluster: () => host.cluster(),
    warn: (message) => host.emit({ kind: "warning", message }),
    rebuild(reason) {
      markDamaged(config.directory, new StoreDamage(reason));
      host.fatal(new OperatingFailure("storage", `In ${config.directory}: ${reason}.`));
    },
  });
}
