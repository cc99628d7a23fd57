/**
 * Translates the events of an order replica's log, store and leases into the process events that `bazaar watch` shows.
 */
import { unreachable } from "../../lib/assert.ts";
import type { LogIndex } from "../../lib/units.ts";
import type { Market } from "../../market/state/market.ts";
import { orderCount } from "../../market/state/order-numbers.ts";
import type { ProcessEvent, ProcessHost } from "../../protocol/process.ts";
import type { EmbeddedEvent } from "../../replication/embedded/embedded-log-options.ts";
import type { EngineLogEvent } from "../../replication/external/engine-log.ts";
import type { LeaseTable } from "./lease-table.ts";
import { groupMembers } from "./status.ts";

/**
 * The minimum interval between two `entries-committed` events. They are emitted only while somebody runs `bazaar
 * watch`.
 */
const commitEventEveryMs = 100;

/**
 * Converts an event of the embedded Raft log to a process event. Events about disk space (`room`) are excluded.
 * `createDiskSpaceReporter` handles them, together with those of the store.
 */
export function fromEmbeddedLogEvent(event: Exclude<EmbeddedEvent, { readonly kind: "room" }>): ProcessEvent {
  switch (event.kind) {
    case "peer-connected":
    case "peer-lost":
      return { kind: event.kind, peer: `order-${event.peer}` };
    case "role-changed": {
      const { role, term, leader } = event;
      return { kind: "state-changed", state: role, term, leader: leader ?? null };
    }
    case "transfer-started":
      return { kind: "leadership-transferred", to: event.to };
    case "quorum-lost":
      return {
        kind: "warning",
        message: `steps down as leader of term ${event.term}: no majority answers`,
      };
    case "elected-in-doubt":
      return {
        kind: "warning",
        message:
          "The last record of the log was incomplete or damaged, and too few replicas have an intact log to check it against. If a " +
          "crash interrupted that write, it was never acknowledged. Otherwise the last acknowledged changes may be lost. " +
          "Compare the newest orders with your payments, and check the disk.",
      };
    case "disk-hangs":
      return {
        kind: "warning",
        message: "its disk does not respond, so it gives up leadership if another replica can lead",
      };
    case "disk-answers":
      return {
        kind: "warning",
        message: `its disk responds again after ${(event.afterMs / 1_000).toFixed(1)} s`,
      };
    case "log-lost": {
      const { reason, setAside } = event;
      const quarantineNote =
        setAside === undefined ? "" : ` Its remaining files were quarantined in ${setAside}.`;
      return { kind: "recovery-started", what: "log", reason: `${reason}${quarantineNote}` };
    }
    case "recovered":
      return { kind: "recovery-finished", what: "log" };
    case "members-changed":
      return { kind: "members-changed", members: groupMembers(event.members) };
    case "compacted":
      return { kind: "log-compacted", through: event.through };
    default:
      return event;
  }
}

/** Converts an event of a log that is kept in etcd or PostgreSQL to a process event. */
export function fromEngineLogEvent(event: EngineLogEvent): ProcessEvent {
  switch (event.kind) {
    case "role-changed": {
      const { role, term, leader } = event;
      return { kind: "state-changed", state: role, term, leader: leader ?? null };
    }
    case "compacted":
      return { kind: "log-compacted", through: event.through };
    case "engine-lost":
      return {
        kind: "warning",
        message: "the engine that keeps the log does not answer: orders wait, or are refused",
      };
    case "engine-refuses":
      return { kind: "warning", message: `the engine that keeps the log: ${event.reason}` };
    case "engine-found":
      return { kind: "warning", message: "the engine that keeps the log answers again" };
    default:
      return unreachable(event);
  }
}

/**
 * Returns a callback through which the log and the store report whether they have disk space. It emits `disk-full` when
 * either lacks space, and `disk-freed` when both have space again.
 */
export function createDiskSpaceReporter(host: ProcessHost): (part: "log" | "store", room: boolean) => void {
  const partsWithoutSpace = new Set<string>();
  return (part, room) => {
    const wasFull = partsWithoutSpace.size > 0;
    if (room) partsWithoutSpace.delete(part);
    else partsWithoutSpace.add(part);
    const isFull = partsWithoutSpace.size > 0;
    if (isFull !== wasFull) host.emit({ kind: isFull ? "disk-full" : "disk-freed" });
  };
}

/**
 * Returns a function that emits events about commits and cache invalidations. Call it for each range of entries that
 * was applied. One event covers many entries, because a busy log commits thousands a second.
 */
export function createCommitReporter(
  host: ProcessHost,
  market: () => Market,
  leases: () => Pick<LeaseTable, "invalidations" | "holders">,
): (from: LogIndex, to: LogIndex) => void {
  let from: LogIndex | undefined;
  let reportedAt = 0;
  let invalidationsReported = 0;
  return (first, last) => {
    const { invalidations, holders } = leases();
    if (!host.watched) {
      invalidationsReported = invalidations;
      return;
    }
    from ??= first;
    const now = performance.now();
    if (now - reportedAt < commitEventEveryMs) return;
    const [position, orders] = [market().position, orderCount(market())];
    host.emit({ kind: "entries-committed", from, to: last, position, orders });
    from = undefined;
    reportedAt = now;
    const entries = invalidations - invalidationsReported;
    if (entries > 0) host.emit({ kind: "items-invalidated", entries, holders });
    invalidationsReported = invalidations;
  };
}

/** Tracks the rebuilding of a replica's store from its log. */
export interface StoreRecovery {
  readonly isInProgress: boolean;
  /** Call this when the replica has applied the entries up to `index`. */
  applied(index: LogIndex): void;
}

/**
 * Emits `recovery-finished` once a store that is being rebuilt includes the entries up to `through`, the last log index
 * when the rebuild began. `finish` durably marks the rebuild as complete. It resolves to false if this process ends
 * first; the next start then continues the rebuild.
 */
export function trackStoreRecovery(
  host: ProcessHost,
  through: LogIndex,
  finish: () => Promise<boolean>,
): StoreRecovery {
  let isInProgress = true;
  let finishing = false;
  const end = async (): Promise<void> => {
    if (!(await finish())) return;
    isInProgress = false;
    host.emit({ kind: "recovery-finished", what: "store" });
  };
  return {
    get isInProgress() {
      return isInProgress;
    },
    applied: (index) => {
      if (finishing || index < through) return;
      finishing = true;
      void end();
    },
  };
}
