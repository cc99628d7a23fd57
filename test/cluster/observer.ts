/**
 * Watches a replica's Raft core from outside, and records which rare situations a simulated run has reached
 * (coverage.ts).
 */

import type { Coverage } from "../../lab/sim/world/coverage.ts";
import type { ReplicaId } from "../../src/lib/units.ts";
import { isDiskHung } from "../../src/replication/raft/disk-health.ts";
import type { Effect, Input } from "../../src/replication/raft/effect.ts";
import {
  isVoter,
  type Membership,
  type MembershipChange,
  voterCount,
} from "../../src/replication/raft/membership.ts";
import { findChangeRefusal } from "../../src/replication/raft/membership-changes.ts";
import type { Message } from "../../src/replication/raft/message.ts";
import { countsTowardMajority } from "../../src/replication/raft/progress.ts";
import type { LeaderState, Raft } from "../../src/replication/raft/raft.ts";
import type { LogDisk } from "./disk.ts";
import type { SimStore } from "./store.ts";
import { isVote } from "./term-promises.ts";

export class CoverageObserver {
  readonly #coverage: Coverage;
  #termBeforeStep = 0;
  #wasLeader = false;
  #wasDoubtful = false;
  /** The term of the last election that this replica started because of a leadership transfer. */
  #transferTerm = 0;
  #commitBeforeStep = 0;
  #formerLeasesExpireAt = 0;
  /**
   * Whether, at the previous step, an entry was stored on a majority but not yet committed, because a lease holder had
   * not acknowledged its invalidation.
   */
  #commitWaitedForLease = false;
  #hasRecovered = true;
  #membersBeforeStep: Membership | undefined;
  #membersFromBeforeStep = 0;

  constructor(coverage: Coverage) {
    this.#coverage = coverage;
  }

  onReplicaStarted(disk: LogDisk, store: SimStore): void {
    if (store.copying) this.#coverage.reached("copying a snapshot began again after a crash");
    if (disk.recovering && !this.#hasRecovered) this.#coverage.reached("a recovery began again");
    this.#hasRecovered = !disk.recovering;
  }

  /** Called before the Raft core handles an input. Saves the state that `after` compares with, and records coverage. */
  before(raft: Raft, input: Input): void {
    const coverage = this.#coverage;
    this.#commitBeforeStep = raft.commit;
    this.#formerLeasesExpireAt = Math.max(0, ...(raft.leaderState?.formerHolders.values() ?? []));
    this.#termBeforeStep = raft.term;
    this.#wasLeader = raft.role === "leader";
    this.#wasDoubtful = raft.doubtful;
    this.#membersBeforeStep = raft.log.members;
    this.#membersFromBeforeStep = raft.log.membersFrom;
    if (input.kind === "change-membership") this.#observeChangeRequest(raft, input.change);
    if (input.kind === "tick") {
      if (raft.role === "candidate" && raft.now >= raft.electionAt)
        coverage.reached("an election without a winner");
      const transfer = raft.leaderState?.transfer;
      if (raft.leaderState !== undefined && transfer === undefined && isDiskHung(raft))
        coverage.reached("a leader with a hung disk continued to lead");
      if (transfer !== undefined && raft.now >= transfer.deadline) coverage.reached("transfer aborted");
      for (const progress of raft.leaderState?.progress.values() ?? []) {
        if (progress.inFlight.length > 0 && progress.inFlightBytes >= 16 * 1024 * 1024) {
          coverage.reached("a follower's window was full");
        }
      }
      return;
    }
    if (input.kind === "peer-gone") coverage.reached("peer gone");
    if (
      input.kind === "read" &&
      raft.leaderState !== undefined &&
      raft.commit < raft.leaderState.termStartIndex
    ) {
      coverage.reached("a read waited for the first commit of the term");
    }
    if (input.kind !== "message") return;
    const { message } = input;
    const known = raft.incarnations.get(message.from) ?? 0;
    if (message.incarnation < known) coverage.reached("a message of an older incarnation arrived");
    if (message.incarnation > known && known > 0 && raft.leaderState !== undefined) {
      coverage.reached("a follower restarted under its leader");
    }
    const { leaderState, log } = raft;
    // A membership entry at the start of the term only repeats the members, so it is not a change in progress.
    const changing =
      leaderState !== undefined && log.membersFrom > Math.max(raft.commit, leaderState.termStartIndex);
    if (message.kind === "recover-request" && changing) coverage.reached("a barrier waited for a change");
    if (message.kind !== "vote-reply") return;
    if (message.pre && message.ballot === "refused") coverage.reached("pre-vote refused");
    if (!message.pre && message.ballot === "doubtful") coverage.reached("a doubtful vote was cast");
  }

  /**
   * Called after the Raft core has handled an input. Records, for the simulation's coverage report, which situations
   * this step reached.
   */
  after(raft: Raft, input: Input, effects: readonly Effect[]): void {
    const coverage = this.#coverage;
    if (input.kind === "message" && input.message.kind === "timeout-now" && raft.term > this.#termBeforeStep)
      this.#transferTerm = raft.term;
    const leads = raft.role === "leader";
    if (raft.leaderState !== undefined && raft.config.leaseMs > 0)
      this.#observeLeases(raft, raft.leaderState, input);
    if (leads && !this.#wasLeader) {
      coverage.reached("elected");
      if ([...raft.ballots.values()].includes("abstained"))
        coverage.reached("elected although a voter abstained");
      if (raft.leasesDrained) coverage.reached("a new leader need not wait for drained leases");
      if (this.#transferTerm === raft.term) coverage.reached("transfer completed");
    }
    const { members, membersFrom } = raft.log;
    if (
      leads &&
      this.#wasLeader &&
      members === this.#membersBeforeStep &&
      membersFrom > this.#membersFromBeforeStep
    )
      coverage.reached("a leader repeated the members");
    if (this.#wasLeader && !leads && raft.term > this.#termBeforeStep)
      coverage.reached("a stale leader deposed");
    if (leads && raft.commit > raft.durable)
      coverage.reached("the commit index was ahead of the leader's disk");
    if (this.#wasDoubtful && !raft.doubtful) coverage.reached("a doubtful replica caught up");
    if (raft.role === "candidate" && input.kind === "message" && input.message.kind === "vote-reply") {
      const voters = (raft.log.members ?? []).filter(({ role }) => role === "voter");
      const granted = voters.filter(({ id }) => isVote(raft.ballots.get(id)));
      if (granted.length > voters.length / 2) coverage.reached("a doubtful vote was not enough");
    }
    if (input.kind === "restored" && !effects.some(({ kind }) => kind === "reset"))
      coverage.reached("a snapshot was installed that the log already covered");
    for (const effect of effects) {
      if (effect.kind === "fetch") coverage.reached("entries fetched from disk");
      if (effect.kind === "membership") this.#observeMembershipChange(raft, effect.members, effects);
      if (effect.kind === "read-ready") coverage.reached("read served");
      if (effect.kind === "read-refused") coverage.reached("read refused");
      if (effect.kind === "truncated") coverage.reached("suffix truncated");
      if (effect.kind === "lease-granted" && input.kind === "lease" && !input.fresh)
        coverage.reached("a lease was renewed");
      if (effect.kind === "lease-refused") coverage.reached("a lease was refused");
      if (effect.kind === "behind") coverage.reached("a follower needed a snapshot");
      if (effect.kind === "reset") coverage.reached("a log was reset to continue after a snapshot");
      if (effect.kind === "recovered") {
        this.#hasRecovered = true;
        coverage.reached("a recovery finished");
      }
      if (effect.kind === "send" && effect.message.kind === "recover-grant")
        coverage.reached("a barrier was granted");
      if (effect.kind === "send" && effect.message.kind === "timeout-now" && !raft.stateMachineReady)
        coverage.reached("a leader without a complete state transferred leadership");
      if (effect.kind === "send" && effect.message.kind === "timeout-now" && isDiskHung(raft))
        coverage.reached("a leader with a hung disk transferred leadership");
      if (effect.kind !== "event") continue;
      if (effect.event.kind === "transfer-started") coverage.reached("transfer started");
      if (effect.event.kind === "quorum-lost") coverage.reached("quorum lost");
    }
  }

  /**
   * If a requested membership change is about to be refused, records the reason in the simulation's coverage report.
   */
  #observeChangeRequest(raft: Raft, change: MembershipChange): void {
    const seen = {
      "too-early": "a change was requested too early",
      "no-majority": "a change would have left no majority",
      "not-ready": "a learner was not ready",
      leads: "a leader that was to be removed transferred leadership",
      "not-leading": undefined,
      pointless: undefined,
    } as const;
    const refusal = findChangeRefusal(raft, change);
    const situation = refusal === undefined ? undefined : seen[refusal];
    if (situation !== undefined) this.#coverage.reached(situation);
  }

  #observeMembershipChange(raft: Raft, members: Membership | undefined, effects: readonly Effect[]): void {
    const coverage = this.#coverage;
    const before = this.#membersBeforeStep;
    if (members === undefined) coverage.reached("a replica did not know the members");
    if (members === undefined || before === undefined) return;
    if (effects.some(({ kind }) => kind === "truncated"))
      coverage.reached("a change was undone by truncation");
    if (raft.role !== "leader") return;
    const voters = voterCount(members) - voterCount(before);
    if (voters < 0) coverage.reached("a voter was removed");
    else if (voters > 0) coverage.reached("a learner was promoted");
    else if (members.length > before.length) coverage.reached("a learner was added");
  }

  onMessageSent(raft: Raft, message: Message, removed: ReadonlySet<ReplicaId>): void {
    const { id } = raft.config;
    if (message.kind === "vote-request" && removed.has(id))
      this.#coverage.reached("a removed member asked for votes");
    if (
      message.kind === "vote-reply" &&
      isVote(message.ballot) &&
      !message.pre &&
      !isVoter(raft.log.members, id)
    )
      this.#coverage.reached("a voter did not know that it is one");
  }

  #observeLeases(raft: Raft, leaderState: LeaderState, input: Input): void {
    const coverage = this.#coverage;
    const waits = raft.now < Math.max(...leaderState.formerHolders.values());
    if (input.kind === "message" && this.#formerLeasesExpireAt > raft.now && !waits)
      coverage.reached("a late vote reported drained leases");
    if (raft.commit > this.#commitBeforeStep && this.#commitWaitedForLease && input.kind === "tick")
      coverage.reached("a commit waited until a lease expired");
    this.#commitWaitedForLease = false;
    if (raft.commit === raft.log.lastIndex || !isStoredOnMajority(raft, leaderState, raft.commit + 1)) return;
    if (waits) {
      coverage.reached("a new leader waited for former leases");
      return;
    }
    for (const lease of leaderState.leases.values()) {
      if (lease.acknowledged > raft.commit || lease.expiresAt <= raft.now) continue;
      this.#commitWaitedForLease = true;
      coverage.reached("a commit waited for an acknowledgement");
      return;
    }
  }
}

function isStoredOnMajority(raft: Raft, leaderState: LeaderState, index: number): boolean {
  let holding = raft.durable >= index ? 1 : 0;
  for (const progress of leaderState.progress.values())
    if (countsTowardMajority(progress) && progress.match >= index) holding++;
  return holding > voterCount(raft.log.members ?? []) / 2;
}
