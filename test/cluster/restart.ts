/**
 * Simulates the loss of a replica's log or state store in a crash, and rebuilds the replica's log view at its next
 * start.
 */

import type { Coverage } from "../../lab/sim/world/coverage.ts";
import { assert } from "../../src/lib/assert.ts";
import { logIndex } from "../../src/lib/units.ts";
import { LogView, type TermRun, zeroBase } from "../../src/replication/raft/log-view.ts";
import { bootstrapMembership, decodeMembership } from "../../src/replication/raft/membership.ts";
import type { MembershipRun } from "../../src/replication/raft/membership-history.ts";
import type { LogCluster } from "./cluster.ts";
import type { CrashRules, LogDisk } from "./disk.ts";
import type { SimStore } from "./store.ts";

export function loseData(
  disk: LogDisk,
  store: SimStore,
  what: CrashRules["loses"],
  coverage: Coverage,
): void {
  if (what === "nothing") return;
  // A state store with a half-copied snapshot is useless, so it is discarded even if only the log was lost.
  if (what !== "log" || store.copying) store.lose();
  if (what === "store") coverage.reached("only a store was lost");
  else disk.wipe(store.index > 0 ? store.lastApplied : zeroBase);
  if (what === "log") coverage.reached("a log was lost, but not its store");
  if (what === "everything") coverage.reached("everything was lost");
}

/**
 * At startup, resets the log to continue after the store's snapshot. That is needed after a crash between installing
 * the snapshot and resetting the log. The flag `disk.behind` distinguishes such a crash from a damaged log.
 */
export function alignLogWithSnapshot(disk: LogDisk, store: SimStore, { coverage }: LogCluster): void {
  if (store.copying || store.index <= disk.base.index) return;
  if (disk.termAt(store.index) === store.lastApplied.term) return;
  if (disk.behind) {
    disk.resetAfterSnapshot(store.lastApplied);
    coverage.reached("a start found a snapshot that the log did not continue");
  } else assert(disk.doubtful, "the store is not ahead of the log");
}

/** Builds the Raft core's view of the log from the disk, with a random number of the last entries cached in memory. */
export function buildLogView(
  disk: LogDisk,
  { schedule, tailBytes, broken, bootstrapIds: ids }: LogCluster,
): LogView {
  const { base, entries, lastIndex } = disk;
  const members =
    disk.members ?? (broken === "believes the bootstrap members" ? bootstrapMembership(ids) : undefined);
  const runs: TermRun[] = [];
  const memberships: MembershipRun[] = [];
  if (members !== undefined) memberships.push({ from: base.index, members });
  for (const { index, term, kind, payload } of entries) {
    if (runs.at(-1)?.term !== term) runs.push({ from: index, term });
    if (kind === "membership") memberships.push({ from: index, members: decodeMembership(payload) });
  }
  const tail = entries.slice(schedule.between(0, entries.length));
  return new LogView(base, runs, memberships, logIndex(lastIndex), tail, tailBytes);
}
