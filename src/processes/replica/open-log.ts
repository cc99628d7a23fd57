/**
 * Opens the kind of replicated log that the market was created with: the embedded Raft log in the replica's directory,
 * or a log in an external engine (etcd or PostgreSQL).
 */
import { DecodeError } from "../../lib/bytes.ts";
import type { ServiceAddress } from "../../lib/net/address.ts";
import type { Random } from "../../lib/random.ts";
import { replicaId } from "../../lib/units.ts";
import type { MemberChange, MemberChangeRefusal, OrderConfig, ProcessHost } from "../../protocol/process.ts";
import { EmbeddedLog } from "../../replication/embedded/embedded-log.ts";
import type { ReplicaAddress } from "../../replication/embedded/peers.ts";
import { EngineLog } from "../../replication/external/engine-log.ts";
import type { OperatedLog } from "../../replication/log/operated-log.ts";
import type { LoadedState } from "../../storage/store/port.ts";
import type { AcceptConnection } from "./acceptor.ts";
import { fromEmbeddedLogEvent, fromEngineLogEvent } from "./events.ts";
import { logDirectory } from "./format-replica.ts";
import { PeerWatch } from "./peer-watch.ts";

export interface OpenedLog {
  readonly log: OperatedLog;
  /** Takes over an incoming Raft connection from another replica. */
  readonly acceptPeer: AcceptConnection;
  setReplicas(orders: readonly ServiceAddress[]): void;
  /** Begins a membership change. Returns the reason if it cannot begin, and otherwise `undefined`. */
  changeMembers(change: MemberChange): MemberChangeRefusal | undefined;
  /** Postpones leadership transfers for `forMs`, so that this replica keeps leading. See `RunningProcess.leadOn`. */
  leadOn(forMs: number): boolean;
  /** See `RunningProcess.handOver`. */
  handOver(): Promise<void>;
  /**
   * The first step of every stop. A leader on etcd or PostgreSQL hands over even if its whole host stops, because other
   * hosts go on. It must do so while its front-ends are still connected.
   */
  beginStop?(): Promise<void>;
  /**
   * Checks that etcd or PostgreSQL still has the last entry of a state copied from a peer. Await this before using that
   * state; see `EngineLog.confirmEntryExists`.
   */
  confirmCopied?(last: Pick<LoadedState, "index" | "term">): Promise<void>;
  /** Tells the log whether the store's disk has free space. */
  setStoreHasRoom(room: boolean): void;
}

export interface OpenLogOptions {
  readonly config: OrderConfig;
  readonly stored: Pick<LoadedState, "index" | "term" | "copying">;
  readonly random: Random;
  readonly host: Pick<ProcessHost, "emit" | "fatal" | "fitness">;
  /** Called if etcd or PostgreSQL has lost entries, or now holds a different log. See `EngineLogOptions`. */
  readonly onWentBack: () => void;
  /** Returns the index up to which the archive can restore the market. Called only if there is an archive. */
  readonly restorableThrough: () => number;
  /** Called when the log's disk becomes full or has space again. */
  readonly onRoom: (room: boolean) => void;
}

export function openLog(options: OpenLogOptions): Promise<OpenedLog> {
  const { engine } = options.config;
  return engine === undefined ? openEmbeddedLog(options) : openEngineLog(options, engine);
}

function toReplicaAddress({ id, host, port }: ServiceAddress): ReplicaAddress {
  return { id: replicaId(id), host, port };
}

async function openEmbeddedLog({ config, stored, random, host, onRoom }: OpenLogOptions): Promise<OpenedLog> {
  const { cluster, name, directory, orders } = config;
  const log = await EmbeddedLog.open({
    cluster,
    name,
    id: replicaId(config.id),
    members: orders.map(toReplicaAddress),
    directory: logDirectory(directory),
    applied: { index: stored.index, term: stored.term },
    stateMachineReady: !stored.copying,
    keptBytes: config.keptLogBytes,
    segmentBytes: config.segmentBytes,
    isCommonStart: config.isCommonStart,
    random,
    onFatal: (error) => host.fatal(error),
    onEvent: (event) => {
      if (event.kind === "room") onRoom(event.room);
      else host.emit(fromEmbeddedLogEvent(event));
    },
  });
  return {
    log,
    acceptPeer: (hello, connection) => log.accept(hello, connection),
    setReplicas: (replicas) => log.setAddresses(replicas.map(toReplicaAddress)),
    changeMembers: (change) =>
      log.changeMembers(
        change.kind === "add"
          ? { kind: "add", ...toReplicaAddress(change.replica) }
          : { kind: "remove", id: replicaId(change.id) },
      ),
    leadOn: (forMs) => log.postponeTransfer(forMs),
    handOver: () => log.handOver(),
    setStoreHasRoom: (room) => log.setReaderHasRoom(room),
  };
}

async function openEngineLog(
  { config, stored, random, host, onWentBack, restorableThrough }: OpenLogOptions,
  url: string,
): Promise<OpenedLog> {
  const idsOf = (orders: readonly ServiceAddress[]) => orders.map(({ id }) => replicaId(id));
  // Import the client for etcd or PostgreSQL on demand: neither a market with an embedded log nor the simulator needs
  // it.
  const { openEngine } = await import("../../replication/external/open-engine.ts");
  const log = await EngineLog.open({
    engine: openEngine(url),
    cluster: config.cluster,
    id: replicaId(config.id),
    // Use a random number to identify this run of the process. Unlike a timestamp, it differs from earlier runs even if
    // the clock was set back.
    incarnation: Math.floor(random() * 2 ** 48),
    members: idsOf(config.orders),
    applied: { index: stored.index, term: stored.term },
    keptBytes: config.keptLogBytes,
    ...(config.archive !== undefined && { restorableThrough }),
    random,
    onEvent: (event) => host.emit(fromEngineLogEvent(event)),
    fitness: () => host.fitness ?? "fit",
    onWentBack,
  });
  const { cluster, name, id } = config;
  const hello = { cluster, role: "copier", name, id, incarnation: log.incarnation } as const;
  const peerWatch = new PeerWatch(hello, config.orders, log);
  return {
    log,
    acceptPeer: () => {
      throw new DecodeError(
        "the connecting replica uses the embedded log, but this replica keeps its log in etcd or PostgreSQL; all replicas must use the same --log setting",
      );
    },
    setReplicas: (replicas) => {
      log.setMembers(idsOf(replicas));
      peerWatch.setReplicas(replicas);
    },
    handOver: () => log.handOver(),
    beginStop: () => log.handOver().finally(() => peerWatch.close()),
    // With etcd or PostgreSQL there is nothing to change: a replica is a member as soon as the others know its address.
    // Only check that this replica leads.
    changeMembers: () => (log.leadership.leading ? undefined : "not-leading"),
    leadOn: () => log.leadership.leading,
    confirmCopied: (last) => log.confirmEntryExists(last),
    setStoreHasRoom: (room) => log.setReaderHasRoom(room),
  };
}
