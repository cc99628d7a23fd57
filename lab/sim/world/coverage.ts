/**
 * Coverage counters, known as "sometimes assertions". They count the injected faults and the interesting states, each
 * of which a large set of simulated runs must reach at least once. Without them, the simulator could pass merely
 * because a fault had no effect, or some code was never exercised.
 */
import type { ProcessEvent } from "../../../src/protocol/process.ts";

export const situations = {
  /** The faults that must occur in the simulations of every system (common-faults.ts). */
  faults: [
    "a process was killed",
    "all processes were killed at once",
    "a process was paused",
    "the network was split",
    "a machine was cut off",
    "a way was cut in one direction",
    "a connection was slow",
    "messages were lost and sent again",
    "messages of the log were dropped, doubled or overtaken",
    "a disk hung",
    "a minority's disks hung, and nothing else happened",
    "a disk was slow",
  ],
  /** The ways of changing the leader that every system with Raft must reach (failover-faults.ts, failover-observer.ts). */
  failovers: [
    "the connections of a living leader were reset",
    "a holder surrendered, and then reached only the former leader",
    "the followers that knew the holders restarted before an election",
    "two leaders were elected within the length of a lease",
    "a leader was elected during a change of members",
    "a winner learned of a holder from a vote",
    "a surrender ended a new leader's wait",
    "a new leader waited for a silent holder",
    "a new leader waited for unknown holders",
    "a pre-candidate gave way",
    "a stopping leader handed over",
  ],
  /** The ways of changing the leader that runs on an engine must reach (engine-failover-faults.ts, engine-observer.ts). */
  engineFailovers: [
    "a hint replaced a dead leader",
    "a false hint deposed a living leader",
    "a leader resigned after all leases had ended",
    "a leader resigned, and named the remaining holders",
    "the named successor took over",
    "the leader's host was killed",
    "the leader's host was stopped",
    "two replicas tried to replace the same record",
    "two leaders were elected within the length of a lease",
    "a deposed leader's entries reached the engine late",
    "a replica replaced a record that its watch had missed",
    "a front-end answered under a deposed leader's lease",
    "a surrender ended a new leader's wait",
    "a surrender was delayed until a later term of its recipient",
    "a holder surrendered, and then reached only the former leader",
    "a current replica took over from one of version 1.0",
    "a replica of version 1.0 took over from a current one",
  ],
  /**
   * The situations that simulations of a whole market must reach: faults beyond the common ones, their consequences,
   * and what clients saw. Each feature declares further situations of its own.
   */
  market: [
    "a machine lost its power",
    "all order machines lost their power at once",
    "a process was stopped in order and started again",
    "a machine that was slow to reach was cut off",
    "a sync failed",
    "all syncs failed, and then all power",
    "a disk was full",
    "a bit was flipped in a log",
    "a log was cut short",
    "a log was lost",
    "a database was damaged",
    "a disk was emptied",
    "a wall clock jumped",
    "a leader or its front-end slept while others went on",
    "some fell behind, and one of those that had not was to forget",
    "a database was lost while another replica was behind",
    "a front-end did not hear for long what became of its orders",
    "a front-end and the leader died during a batch",
    "a replica was added to the group",
    "a replica was removed from the group",
    "a market with old rules opened without one replica",
    "a market adopted newer rules amid faults",
    "a leader was elected",
    "a leader was elected among mixed versions",
    "two leaders at once, of different terms",
    "a suffix of a log was truncated",
    "a torn tail was cut",
    "leadership was transferred",
    "a leader lost its majority",
    "a log was begun anew",
    "a log had recovered",
    "a replica had lost count of its incarnations",
    "a database was begun anew",
    "a database was whole again",
    "a state was copied",
    "a log was compacted",
    "a disk was noticed to hang",
    "a disk was noticed to be full",
    "a disk was noticed to have room again",
    "a lease was granted",
    "a lease was ended",
    "a lease lapsed, and a cache was dropped",
    "a catalog followed a replica",
    "orders were sent again by a front-end",
    "a process ended because of its disk",
    "a read was a hit",
    "a read was a miss",
    "a read went past the cache",
    "a read was not answered",
    "a courier carried news",
    "news of an order overtook its result",
    "an order was sent again under its key",
    "an order was not answered",
    "an order's outcome was unknown",
    "an order was refused for want of a leader",
    "an order was refused by the market",
    "an answer was replayed",
    "an order without a key was answered",
    "an order was asked for again after its answer",
    "a key was used for another order, and refused",
    "an order that certainly had not happened was let be",
    "a stock was above the market's maximum",
    "an order was shown as cancelled",
    "a reader asked for at least what was known",
    "a last known value was shown",
    "items were searched",
  ],
  /** The situations that must be reached when only the replicated log is simulated (test/cluster). */
  log: [
    "elected",
    "elected although a voter abstained",
    "an election without a winner",
    "pre-vote refused",
    "suffix truncated",
    "a write completed after its entries were replaced",
    "entries fetched from disk",
    "a follower's window was full",
    "transfer started",
    "transfer completed",
    "transfer aborted",
    "a doubtful vote was cast",
    "a doubtful vote was not enough",
    "acknowledged entries lost with a cut tail",
    "a doubtful replica caught up",
    "quorum lost",
    "a stale leader deposed",
    "read served",
    "read refused",
    "a read waited for the first commit of the term",
    "a follower restarted under its leader",
    "a message of an older incarnation arrived",
    "peer gone",
    "a leader with a hung disk transferred leadership",
    "a leader with a hung disk continued to lead",
    "the commit index was ahead of the leader's disk",
    "a session began",
    "a lease was renewed",
    "a lease was refused",
    "a lease expired at its holder while entries waited for it",
    "a commit waited for an acknowledgement",
    "a commit waited until a lease expired",
    "a new leader waited for former leases",
    "a new leader need not wait for drained leases",
    "a late vote reported drained leases",
    "a session was recalled",
    "a holder refused a lease of a term that it had surrendered",
    "a leader was paused between granting and sending a lease",
    "a log was compacted",
    "a follower needed a snapshot",
    "a snapshot was installed that the log already covered",
    "a log was reset to continue after a snapshot",
    "a start found a snapshot that the log did not continue",
    "copying a snapshot failed",
    "copying a snapshot began again after a crash",
    "only a store was lost",
    "a leader without a complete state transferred leadership",
    "a log was lost, but not its store",
    "everything was lost",
    "a barrier was granted",
    "several recovered at once",
    "a recovery finished",
    "a recovery began again",
    "a doubtful and a recovering replica at once",
    "a learner was added",
    "a learner was promoted",
    "a voter was removed",
    "a leader that was to be removed transferred leadership",
    "a change was undone by truncation",
    "a change was requested too early",
    "a change would have left no majority",
    "a learner was not ready",
    "a removed member asked for votes",
    "a voter did not know that it is one",
    "a replica did not know the members",
    "a leader repeated the members",
    "a barrier waited for a change",
  ],
} as const;

export type Situation = (typeof situations)[keyof typeof situations][number];

/**
 * Maps a process's event to the noteworthy situation that it indicates, if any. The simulator counts these situations
 * to measure its coverage.
 */
export function situationForEvent(event: ProcessEvent): Situation | undefined {
  switch (event.kind) {
    case "state-changed":
      return event.state === "leader" ? "a leader was elected" : undefined;
    case "warning":
      if (event.message.startsWith("its disk does not respond")) return "a disk was noticed to hang";
      return event.message.startsWith("steps down as leader") ? "a leader lost its majority" : undefined;
    case "recovery-started":
      return event.what === "log" ? "a log was begun anew" : "a database was begun anew";
    case "recovery-finished":
      return event.what === "log" ? "a log had recovered" : "a database was whole again";
    default:
      return situationsByEventKind[event.kind];
  }
}

const situationsByEventKind: Partial<Record<ProcessEvent["kind"], Situation>> = {
  "suffix-truncated": "a suffix of a log was truncated",
  "tail-cut": "a torn tail was cut",
  "leadership-transferred": "leadership was transferred",
  "snapshot-installed": "a state was copied",
  "log-compacted": "a log was compacted",
  "disk-full": "a disk was noticed to be full",
  "disk-freed": "a disk was noticed to have room again",
  "lease-granted": "a lease was granted",
  "lease-ended": "a lease was ended",
  "lease-lapsed": "a lease lapsed, and a cache was dropped",
  "feed-following": "a catalog followed a replica",
  "orders-resent": "orders were sent again by a front-end",
};

export class Coverage {
  readonly counts: Map<string, number>;

  /**
   * Starts a coverage counter at zero for each noteworthy situation that the simulations of `system` are expected to
   * reach.
   */
  constructor(system: "market" | "log") {
    const names: readonly Situation[] = [
      ...situations.faults,
      ...situations.failovers,
      ...situations[system],
    ];
    this.counts = new Map(names.map((name) => [name, 0]));
  }

  reached(name: Situation): void {
    this.#count(name, 1);
  }

  /** Registers further situations that must be reached, and returns a function that counts an occurrence of one. */
  declare<Name extends string>(names: readonly Name[]): (name: Name) => void {
    for (const name of names) this.#count(name, 0);
    return (name) => this.#count(name, 1);
  }

  #count(name: string, times: number): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + times);
  }

  get unreachedSituations(): readonly string[] {
    return [...this.counts].filter(([, times]) => times === 0).map(([name]) => name);
  }

  add(counts: Iterable<readonly [string, number]>): void {
    for (const [name, times] of counts) this.#count(name, times);
  }
}
