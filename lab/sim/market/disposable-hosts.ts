/**
 * The fault in which all hosts die and lose their disks at once, in simulated runs with an engine and an archive. Empty
 * replicas come back under their old ids or under new ones, and the ordinary checkers judge the history.
 *
 * This file also stands in for the supervisors of `--auto-restore`, and checks at every trim that engine and archive
 * together are still the whole market.
 */
import type { LogRecord } from "../../../src/replication/external/port/engine.ts";
import type { Nemesis } from "../faults/nemesis.ts";
import { engineLogBytes, watchTrims } from "../modules/engine.ts";
import { createArchive } from "./archive.ts";
import type { SimCluster } from "./cluster.ts";
import type { OrderReplica } from "./order-replica.ts";

/** Whether this seed's run has an archive, if it has an engine. Any two consecutive seeds try both cases. */
export const hasArchive = (seed: number): boolean => seed % 2 === 0;

/** The `--log-keep` of a run with an archive. In a quarter of them, an outage of the archive can exceed it. */
export const keptLogBytesWithArchive = (seed: number): number => (seed % 8 === 0 ? 16 * 1024 : 2 ** 28);

const situations = [
  "all hosts lost their disks",
  "all hosts lost their disks again before they had recovered",
  "new hosts replaced all others",
  "a replica was restored from the archive",
  "the log was trimmed beyond the archive, because it exceeded its bound",
] as const;

const supervisorPollMs = 500;
/** A supervisor restores a replica that has waited this long for a peer's state. */
const restoreAfterMs = 3_000;

export function watchDisposableHosts(
  cluster: SimCluster,
  nemesis: Nemesis,
  seed: number,
  hasFaults: boolean,
) {
  const { schedule } = cluster;
  const archive = createArchive(cluster, hasFaults);
  const keptBytes = keptLogBytesWithArchive(seed);
  const reached = cluster.coverage.declare(situations);
  /** The log's base after the last trim that was allowed to pass the archive. */
  let trimmedBeyondBound = 0;
  let isSupervising = true;
  watchTrims(checkTrim);
  supervise(new Map());

  function checkTrim({ base, bytes, baseBytes }: LogRecord): void {
    const { restorableIndex } = archive;
    if (base.index <= restorableIndex) return;
    if (bytes - baseBytes > keptBytes) {
      trimmedBeyondBound = base.index;
      reached("the log was trimmed beyond the archive, because it exceeded its bound");
      return;
    }
    const message = `the log was trimmed through entry ${base.index}, but the archive restores only ${restorableIndex}`;
    schedule.fail(new Error(message));
  }

  /** Whether the guarantee's bound is kept, also by a trim that is still on its way to the engine. */
  function isLossSurvivable(): boolean {
    return trimmedBeyondBound <= archive.restorableIndex && engineLogBytes() <= keptBytes;
  }

  function loseAllHosts(): void {
    const lost = [...cluster.replicas];
    schedule.trace(() => "== all hosts lose their disks");
    reached("all hosts lost their disks");
    if (lost.every(({ disk }) => disk.store.rows.flushed === 0))
      reached("all hosts lost their disks again before they had recovered");
    for (const machine of cluster.machines) {
      if (schedule.chance(0.5)) cluster.losePower(machine);
      else cluster.kill(machine);
      nemesis.restartAfter(machine, nemesis.drawDurationMs(300, 3_000));
    }
    for (const { disk } of lost) disk.loseEverything();
    cluster.forgetHighestPosition();
    if (schedule.chance(0.6)) return;
    reached("new hosts replaced all others");
    for (const replica of lost) cluster.addReplica(() => cluster.removeReplica(replica));
  }

  /** `waitedMs` says how long each replica has been waiting for a state. */
  function supervise(waitedMs: ReadonlyMap<OrderReplica, number>): void {
    schedule.after(supervisorPollMs, () => {
      if (!isSupervising) return;
      const waiting = new Map<OrderReplica, number>();
      for (const replica of cluster.replicas) {
        if (replica.process.running?.status().awaits !== "state") continue;
        const ms = (waitedMs.get(replica) ?? 0) + supervisorPollMs;
        if (ms >= restoreAfterMs && canRestore()) restore(replica);
        else waiting.set(replica, ms);
      }
      supervise(waiting);
    });
  }

  /** Whether the archive has a state, and the log has not left it behind by exceeding its bound. */
  function canRestore(): boolean {
    const { isReachable, restorableIndex } = archive;
    return isReachable && restorableIndex >= Math.max(1, trimmedBeyondBound);
  }

  function restore({ machine, disk }: OrderReplica): void {
    cluster.kill(machine);
    archive.restore().then(
      (rows) => {
        schedule.trace(() => `${machine.name} is restored from the archive, through entry ${rows.flushed}`);
        reached("a replica was restored from the archive");
        disk.loseEverything();
        disk.store.rows = rows;
        nemesis.restartAfter(machine, schedule.random() * 1_000);
      },
      (error: unknown) => schedule.fail(error),
    );
  }

  return {
    /** Loses all hosts within the next `ms`, and then again at random, until the nemesis ends. */
    startFaults(ms: number): void {
      const loseAfter = (delayMs: number): void =>
        nemesis.later(delayMs, () => {
          if (!isLossSurvivable()) return loseAfter(supervisorPollMs);
          loseAllHosts();
          loseAfter(schedule.random() * schedule.pick([2 * restoreAfterMs, ms, ms]));
        });
      // Not too early: until the first trim, the engine alone is the whole market.
      loseAfter(ms * (0.4 + 0.6 * schedule.random()));
    },

    endFaults(): void {
      archive.hasOutages = false;
    },

    /** Ends the restores from the archive. */
    stopSupervising(): void {
      isSupervising = false;
    },
  };
}
