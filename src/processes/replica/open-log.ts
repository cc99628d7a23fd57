/**
 * Opens the log that the market was created with: the embedded one in the replica's directory, or one on an external
 * engine.
 */
import { DecodeError } from "../../lib/bytes.ts";
import type { ServiceAddress } from "../../lib/net/address.ts";
import type { Random } from "../../lib/random.ts";
import { replicaId } from "../../lib/units.ts";
import type { ChangeRefusal, MemberChange, OrderConfig, ProcessHost } from "../../protocol/process.ts";
import { EmbeddedLog } from "../../replication/embedded/embedded-log.ts";
import type { ReplicaAddress } from "../../replication/embedded/peers.ts";
import { EngineLog } from "../../replication/external/engine-log.ts";
import type { OperatedLog } from "../../replication/log/operated-log.ts";
import type { LoadedState } from "../../storage/store/port.ts";
import type { Accept } from "./acceptor.ts";
import { fromEmbeddedLogEvent, fromEngineLogEvent } from "./events.ts";
import { logDirectory } from "./format-replica.ts";

export interface OpenedLog {
  readonly log: OperatedLog;
  /** Takes over a connection from another replica's log. */
  readonly acceptPeer: Accept;
  setReplicas(orders: readonly ServiceAddress[]): void;
  /** Begins a membership change. Returns the reason if it cannot begin, and otherwise `undefined`. */
  changeMembers(change: MemberChange): ChangeRefusal | undefined;
  /** Postpones leadership transfers for `forMs`. See `RunningProcess`. */
  leadOn(forMs: number): boolean;
  /** Await this before a copied state is used; see `EngineLog.confirm`. */
  confirmCopied?(last: Pick<LoadedState, "index" | "term">): Promise<void>;
  /** Whether the store's disk has space. */
  setStoreHasRoom(room: boolean): void;
}

export interface OpenLogOptions {
  readonly config: OrderConfig;
  readonly stored: Pick<LoadedState, "index" | "term" | "copying">;
  readonly random: Random;
  readonly host: Pick<ProcessHost, "emit" | "fatal" | "fitness">;
  /** See `EngineLogOptions`. */
  readonly onWentBack: () => void;
  /** Called when the log's disk becomes full or has space again. */
  readonly onRoom: (room: boolean) => void;
}

export function openLog(options: OpenLogOptions): Promise<OpenedLog> {
  const { engine } = options.config;
  return engine === undefined ? openEmbedded(options) : openOnEngine(options, engine);
}

function memberAt({ id, host, port }: ServiceAddress): ReplicaAddress {
  return { id: replicaId(id), host, port };
}

async function openEmbedded({ config, stored, random, host, onRoom }: OpenLogOptions): Promise<OpenedLog> {
  const { cluster, name, directory, orders } = config;
  const log = await EmbeddedLog.open({
    cluster,
    name,
    id: replicaId(config.id),
    members: orders.map(memberAt),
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
    setReplicas: (replicas) => log.setAddresses(replicas.map(memberAt)),
    changeMembers: (change) =>
      log.changeMembers(
        change.kind === "add"
          ? { kind: "add", ...memberAt(change.replica) }
          : { kind: "remove", id: replicaId(change.id) },
      ),
    leadOn: (forMs) => log.postponeTransfer(forMs),
    setStoreHasRoom: (room) => log.setReaderHasRoom(room),
  };
}

async function openOnEngine(
  { config, stored, random, host, onWentBack }: OpenLogOptions,
  url: string,
): Promise<OpenedLog> {
  const idsOf = (orders: readonly ServiceAddress[]) => orders.map(({ id }) => replicaId(id));
  // Import the engine's client on demand: neither a market with an embedded log nor the simulator needs it.
  const { openEngine } = await import("../../replication/external/open-engine.ts");
  const log = await EngineLog.open({
    engine: openEngine(url),
    cluster: config.cluster,
    id: replicaId(config.id),
    // A random incarnation differs from those of earlier starts, even if the clock was set back.
    incarnation: Math.floor(random() * 2 ** 48),
    members: idsOf(config.orders),
    applied: { index: stored.index, term: stored.term },
    keptBytes: config.keptLogBytes,
    random,
    onEvent: (event) => host.emit(fromEngineLogEvent(event)),
    fitness: () => host.fitness ?? "fit",
    onWentBack,
  });
  return {
    log,
    acceptPeer: () => {
      throw new DecodeError(
        "the peer has an embedded log, but this replica keeps its log on an external engine",
      );
    },
    setReplicas: (replicas) => log.setMembers(idsOf(replicas)),
    // The engine keeps the log, so a replica is a member as soon as the others know its address.
    changeMembers: () => (log.leadership.leading ? undefined : "not-leading"),
    leadOn: () => log.leadership.leading,
    confirmCopied: (last) => log.confirm(last),
    setStoreHasRoom: (room) => log.setReaderHasRoom(room),
  };
}
