/**
 * Raft's invariants, checked after every step of every simulated replica. The checker sees all replicas, all disks and
 * the whole past, so it knows more than any replica does. It shares no code with the Raft core.
 */
import { assert as check, present } from "../../src/lib/assert.ts";
import type { LogIndex, ReplicaId } from "../../src/lib/units.ts";
import type { Effect, Input } from "../../src/replication/raft/effect.ts";
import { decodeMembership, isVoter, type Membership } from "../../src/replication/raft/membership.ts";
import type { Entry, Message } from "../../src/replication/raft/message.ts";
import type { Raft } from "../../src/replication/raft/raft.ts";
import { raftTimes } from "../../src/replication/raft/raft-times.ts";
import { RecoveryBarrierChecker } from "./barriers.ts";
import { CommittedMembers, voterIds } from "./committed-members.ts";
import type { SimLeaseHolder } from "./lease-holder.ts";
import type { SimReplica } from "./replica.ts";
import { TermPromises } from "./term-promises.ts";

/** Payloads are passed by reference, so two entries are equal if their payloads are the same object. */
function samePayload(a: Entry, b: Entry): boolean {
  if (a.kind !== b.kind) return false;
  return a.payload === b.payload || (a.payload.length === 0 && b.payload.length === 0);
}

/**
 * Whether receiving this message counts as hearing from a voter, for the leader's check that it still reaches a
 * majority (CheckQuorum).
 */
function countsInQuorum(message: Message): boolean {
  if (message.kind === "recover-request") return false;
  return !("readiness" in message) || (message.readiness !== "recovering" && message.knowsMembers);
}

/** Grows whenever a leader learns that a follower has more entries, or has answered a later heartbeat round. */
function confirmedByFollowers({ leaderState }: Raft): number {
  let sum = 0;
  for (const { match, round } of leaderState?.progress.values() ?? []) sum += match + round;
  return sum;
}

interface StateBeforeStep {
  readonly raft: Raft;
  readonly term: number;
  readonly commit: number;
  readonly delivered: number;
  readonly members: Membership | undefined;
  readonly wasLeader: boolean;
  readonly confirmed: number;
  readonly tickedAt: number;
}

export class Invariants {
  readonly #replicas: readonly SimReplica[];
  readonly #holders: readonly SimLeaseHolder[];
  /** Every entry ever written, with the term of the entry before it, keyed by `${index}:${term}`. */
  readonly #entriesByIndexAndTerm = new Map<string, { readonly entry: Entry; readonly prevTerm: number }>();
  /** When each replica first ticked after its latest pause. */
  readonly #resumedAtByReplica = new Map<ReplicaId, number>();
  /** The leader of each term. */
  readonly #leaderByTerm = new Map<number, ReplicaId>();
  /**
   * All entries that any replica has seen committed, and all that any replica has delivered to its state machine.
   * Element `i` describes log index `i + 1`.
   */
  readonly #committedEntries: { readonly term: number; readonly inTerm: number }[] = [];
  readonly #deliveredEntries: Entry[] = [];

  /** When each leader last heard from each follower. */
  readonly #lastHeardAtByLeader = new Map<ReplicaId, Map<ReplicaId, number>>();

  /** For each replica: when its view of the membership last changed, and what that view was before. */
  readonly #lastMembershipChange = new Map<
    ReplicaId,
    { readonly at: number; readonly before: Membership | undefined }
  >();

  readonly termPromises = new TermPromises();

  readonly #recoveryBarrierChecker: RecoveryBarrierChecker;

  readonly #committedMembers: CommittedMembers;

  constructor(replicas: readonly SimReplica[], holders: readonly SimLeaseHolder[], members: Membership) {
    this.#committedMembers = new CommittedMembers(members);
    this.#replicas = replicas;
    this.#recoveryBarrierChecker = new RecoveryBarrierChecker(replicas);
    this.#holders = holders;
  }

  /** The members of the newest committed membership entry. */
  get members(): Membership {
    return this.#committedMembers.members;
  }

  /** Members whose removal is committed. */
  get removedIds(): ReadonlySet<ReplicaId> {
    return this.#committedMembers.removedIds;
  }

  /**
   * The highest log index that any replica has delivered to its state machine. A read that begins now must see that
   * entry.
   */
  get deliveredMax(): number {
    return this.#deliveredEntries.length;
  }

  get committedMax(): number {
    return this.#committedEntries.length;
  }

  /** Called when a replica starts. Checks that the entry at its restored commit index was really committed. */
  checkRestart(raft: Raft): void {
    // A restarted process has a new clock, so its old timestamps are invalid.
    this.#resumedAtByReplica.delete(raft.config.id);
    this.#lastMembershipChange.delete(raft.config.id);
    this.#recoveryBarrierChecker.onReplicaStarted(raft);
    if (raft.recovery !== undefined) this.termPromises.onLogLost(raft.config.id);
    if (raft.commit === 0) return;
    const term = raft.log.termAt(raft.commit);
    check(
      this.#committedEntries[raft.commit - 1]?.term === term,
      () => `starts with commit index ${raft.commit}, where another entry was committed`,
    );
  }

  captureBeforeStep(raft: Raft): StateBeforeStep {
    const { term, commit, delivered, log } = raft;
    return {
      raft,
      term,
      commit,
      delivered,
      members: log.members,
      wasLeader: raft.role === "leader",
      confirmed: confirmedByFollowers(raft),
      tickedAt: raft.tickedAt,
    };
  }

  checkAfterStep(
    replica: SimReplica,
    before: StateBeforeStep,
    input: Input,
    effects: readonly Effect[],
  ): void {
    const { raft } = before;
    if (raft.log.members !== before.members)
      this.#lastMembershipChange.set(raft.config.id, { at: raft.now, before: before.members });
    if (raft.role === "leader") this.#checkQuorum(raft, before, input);
    check(raft.term >= before.term, () => `term fell from ${before.term} to ${raft.term}`);
    check(raft.commit >= before.commit, () => `commit fell from ${before.commit} to ${raft.commit}`);
    check(raft.delivered >= before.delivered, () => "the delivered index fell");
    check(raft.commit <= raft.log.lastIndex, () => "the commit index is after the last entry");
    this.#checkDurable(replica, raft);
    for (const effect of effects)
      if (effect.kind === "persist") this.#checkLogMatching(replica, effect.entries);
    if (raft.role === "leader" && !before.wasLeader) this.#checkElected(raft);
    if (raft.leaderState !== undefined) this.#checkMatchIndexes(raft);
    if (input.kind === "message" && input.message.term < raft.term)
      check(confirmedByFollowers(raft) <= before.confirmed, () => "a leader counts a reply of an older term");
    if (raft.commit > before.commit) this.#checkCommit(raft, before.commit, input);
    for (const effect of effects) if (effect.kind === "deliver") this.#checkDelivery(replica, before, effect);
  }

  /**
   * Checks that a replica really has the entries that it considers durable. They must be on its disk, or in its state
   * store if its log is being reset.
   */
  #checkDurable({ disk, store }: SimReplica, raft: Raft): void {
    const { durable, log } = raft;
    if (
      durable <= log.base.index &&
      (durable <= store.index || disk.pendingWrites.some(({ kind }) => kind === "reset"))
    )
      return;
    check(durable <= disk.lastIndex, () => `believes that ${durable} is durable`);
    if (durable <= disk.base.index) return;
    check(
      log.termAt(durable) === disk.termAt(durable),
      () => `believes that ${durable} is durable, but the disk has another term there`,
    );
  }

  /**
   * Checks on each tick that a leader steps down when it has not heard from a majority for an election timeout. A
   * leader that has just resumed from a pause gets one more heartbeat interval to do so.
   */
  #checkQuorum(raft: Raft, before: StateBeforeStep, input: Input): void {
    const { id } = raft.config;
    const members = present(raft.log.members, "a leader knows the members");
    let heard = this.#lastHeardAtByLeader.get(id);
    if (heard === undefined || !before.wasLeader) {
      heard = new Map(members.map((member) => [member.id, raft.now]));
      this.#lastHeardAtByLeader.set(id, heard);
    }
    heard.set(id, raft.now);
    if (input.kind === "message" && countsInQuorum(input.message)) heard.set(input.message.from, raft.now);
    if (input.kind !== "tick") return;
    if (raft.now - before.tickedAt > raftTimes.heartbeatMs) this.#resumedAtByReplica.set(id, raft.now);
    if (raft.now - (this.#resumedAtByReplica.get(id) ?? Number.NEGATIVE_INFINITY) < raftTimes.heartbeatMs)
      return;
    const isRecent = (at: number | undefined) =>
      at !== undefined && raft.now - at < raftTimes.electionTimeoutMinMs;
    // Just after a membership change, recent contact with a majority of the old membership is still enough.
    const change = this.#lastMembershipChange.get(id);
    const groups = [members, ...(isRecent(change?.at) ? [change?.before ?? []] : [])].map(voterIds);
    const hears = groups.some(
      (voters) => voters.filter((voter) => isRecent(heard.get(voter))).length > voters.length / 2,
    );
    check(hears, () => `${id} leads, but hears no majority of ${groups.join(" or ")}`);
  }

  /** Checks a newly elected leader against Raft's election safety and leader completeness properties. */
  #checkElected(raft: Raft): void {
    const { id } = raft.config;
    const other = this.#leaderByTerm.get(raft.term);
    check(other === undefined || other === id, () => `${other} and ${id} both led term ${raft.term}`);
    check(other === undefined, () => `${id} was elected twice in term ${raft.term}`);
    check(isVoter(raft.log.members, id), () => `${id} was elected, but is not a voter`);
    this.termPromises.checkElected(id, raft.term, voterIds(raft.log.members ?? []));
    this.#committedMembers.onLeaderElected(raft);
    this.#leaderByTerm.set(raft.term, id);
    const { base } = raft.log;
    for (const [i, { term, inTerm }] of this.#committedEntries.entries()) {
      // Leader completeness applies only to entries committed in earlier terms. A delayed candidate may win an old term
      // and lack later commits. That is harmless, because no majority accepts its appends.
      if (inTerm >= raft.term || i + 1 < base.index) continue;
      const own = raft.log.termAt((i + 1) as LogIndex);
      check(
        own === term,
        () => `leader ${id} of term ${raft.term} lacks committed entry ${i + 1} of term ${term}`,
      );
    }
  }

  /**
   * Checks the leader's match index for each follower: that entry must be on the follower's disk, unless a crash has
   * destroyed it since.
   */
  #checkMatchIndexes(raft: Raft): void {
    for (const [peer, { match, readiness }] of raft.leaderState?.progress ?? []) {
      // A recovering follower is not counted in any majority.
      if (readiness === "recovering") continue;
      const replica = this.#replicas[peer - 1];
      // A follower that has seen a newer term may legitimately have replaced the entry.
      if (replica === undefined || replica.disk.newestTerm > raft.term) continue;
      // Skip entries that the leader has compacted: they are committed, so every later leader has them.
      if (match < raft.log.base.index) continue;
      const term = raft.log.termAt(match) ?? -1;
      const known = replica.machine.isRunning && raft.incarnations.get(peer) === replica.incarnation;
      const holds = this.#hasEntry(replica, match, term) || (!known && replica.disk.hasLost(match, term));
      check(holds, () => `leader ${raft.config.id} believes that ${peer} holds ${match}`);
    }
  }

  /** Whether the replica's disk has the entry, or had it before compaction. */
  #hasEntry({ disk }: SimReplica, index: number, term: number): boolean {
    if (index === 0) return true;
    if (index < disk.base.index) return this.#committedEntries[index - 1]?.term === term;
    return disk.termAt(index) === term;
  }

  /** Whether the replica acknowledged the entry in any of its incarnations. */
  #hasAcknowledged(replica: SimReplica, index: number, term: number): boolean {
    const { disk } = replica;
    return disk.hasLost(index, term) || (!disk.recovering && this.#hasEntry(replica, index, term));
  }

  /**
   * A replica marks its log as "doubtful" after a torn last write. This is called when it clears that mark, and checks
   * that it has regained every committed entry that the torn write lost.
   */
  checkDoubtCleared(replica: SimReplica): void {
    for (const { index, term } of replica.disk.truncatedEntries) {
      if (this.#committedEntries[index - 1]?.term !== term) continue;
      check(
        this.#hasEntry(replica, index, term),
        () => `${replica.id} is no longer doubtful, but lacks its lost entry ${index}`,
      );
    }
  }

  /**
   * Called when a replica has recovered from the loss of its log. Checks that it has regained every committed entry
   * that it had acknowledged.
   */
  checkRecovered(replica: SimReplica): void {
    this.termPromises.checkRecovered(replica);
    for (const { index, term } of replica.disk.wipedLog?.entries ?? []) {
      if (this.#committedEntries[index - 1]?.term !== term) continue;
      check(
        this.#hasEntry(replica, index, term),
        () => `${replica.id} recovered without its lost entry ${index}`,
      );
    }
  }

  /**
   * Checks that a lease holder's cache is up to date: the holder must have acknowledged the newest command that any
   * replica has delivered.
   */
  checkHolderIsFresh(holder: SimLeaseHolder): void {
    const { acknowledgedIndex: floor, machine } = holder;
    const delivered = this.#lastCommandIndex(this.deliveredMax);
    check(floor >= delivered, () => `${machine.name} answers at ${floor}, delivered was ${delivered}`);
  }

  /** Checks, when a leader commits entries, that every holder of a valid lease has acknowledged them. */
  #checkLeases(raft: Raft): void {
    for (const holder of this.#holders) {
      if (!holder.wouldAnswer) continue;
      const { acknowledgedIndex: floor, machine } = holder;
      const commit = this.#lastCommandIndex(raft.commit);
      check(floor >= commit, () => `committed ${commit}, ${machine.name} has acknowledged ${floor}`);
    }
  }

  /**
   * Returns the index of the last entry at or before `index` that is not a membership entry. `index` must be committed.
   */
  #lastCommandIndex(index: number): number {
    let last = index;
    while (
      this.#entriesByIndexAndTerm.get(`${last}:${this.#committedEntries[last - 1]?.term}`)?.entry.kind ===
      "membership"
    )
      last--;
    return last;
  }

  /**
   * Checks Raft's log matching property by induction: an index and a term determine one entry, and the term of the
   * entry before it.
   */
  #checkLogMatching(replica: SimReplica, entries: readonly Entry[]): void {
    const raft = replica.running;
    for (const entry of entries) {
      const key = `${entry.index}:${entry.term}`;
      const prevTerm = raft.log.termAt((entry.index - 1) as LogIndex) ?? -1;
      const known = this.#entriesByIndexAndTerm.get(key);
      if (known === undefined) this.#entriesByIndexAndTerm.set(key, { entry, prevTerm });
      else {
        check(samePayload(known.entry, entry), () => `two different entries ${key}`);
        check(
          known.prevTerm === prevTerm,
          () => `entry ${key} follows an entry of term ${known.prevTerm} and one of term ${prevTerm}`,
        );
      }
    }
  }

  /**
   * Checks that all replicas agree on the committed entries, and that a leader commits only entries that are durable on
   * a majority.
   */
  #checkCommit(raft: Raft, from: number, input: Input): void {
    for (let index = from + 1; index <= raft.commit; index++) {
      const known = this.#committedEntries[index - 1];
      // Skip an entry that this replica has only as part of a snapshot, because its term is not in the log.
      if (index < raft.log.base.index && known !== undefined) continue;
      const term = raft.log.termAt(index as LogIndex) ?? -1;
      if (known !== undefined) {
        check(known.term === term, () => `committed ${index} of term ${known.term} and of ${term}`);
        continue;
      }
      check(this.#committedEntries.length === index - 1, () => `committed ${index} with a gap before it`);
      this.#committedEntries.push({ term, inTerm: raft.term });
      const entry = this.#entriesByIndexAndTerm.get(`${index}:${term}`)?.entry;
      if (entry?.kind === "membership")
        this.#committedMembers.onMembershipCommitted(decodeMembership(entry.payload));
    }
    if (raft.role !== "leader" || input.kind === "restored") return;
    this.#checkLeases(raft);
    const term = raft.log.termAt(raft.commit);
    const voters = this.#replicas.filter(({ id }) => isVoter(raft.log.members, id));
    const holding = voters.filter((replica) => this.#hasAcknowledged(replica, raft.commit, term ?? -1));
    check(
      holding.length > voters.length / 2,
      () => `committed ${raft.commit}, durable on ${holding.length} of ${voters.length}`,
    );
    check(term === raft.term, () => `committed ${raft.commit} of term ${term} by counting in ${raft.term}`);
  }

  /**
   * Checks Raft's state machine safety: all replicas deliver the same entry at each index, and only once it is on their
   * own disk.
   */
  #checkDelivery(
    replica: SimReplica,
    before: StateBeforeStep,
    effect: Effect & { readonly kind: "deliver" },
  ): void {
    check(
      effect.through <= replica.disk.lastIndex,
      () => `delivered ${effect.through} before it was durable`,
    );
    for (let index = before.delivered + 1; index <= effect.through; index++) {
      const entry = replica.disk.entry(index);
      const known = this.#deliveredEntries[index - 1];
      if (known === undefined) this.#deliveredEntries.push(entry);
      else {
        check(
          known.term === entry.term && samePayload(known, entry),
          () => `delivered two entries at ${index}`,
        );
      }
    }
    check(this.#deliveredEntries.length >= effect.through, () => "delivered with a gap");
    for (const holder of this.#holders) if (holder.wouldAnswer) this.checkHolderIsFresh(holder);
  }

  checkSentMessage(replica: SimReplica, message: Message): void {
    if (message.kind === "append")
      check(
        this.#leaderByTerm.get(message.term) === message.from,
        () => "an append from a replica that does not lead",
      );
    else if (message.kind === "accepted") this.#checkAccepted(replica, message);
    else if (message.kind === "recover-grant")
      this.#recoveryBarrierChecker.onRecoveryGranted(replica.running, message);
    else this.termPromises.checkSentVote(replica, message);
  }

  /** Checks that a follower acknowledges entries only after they are durable on its disk. */
  #checkAccepted(replica: SimReplica, message: Message & { readonly kind: "accepted" }): void {
    const { disk, running } = replica;
    const what = () => `${message.kind} in term ${message.term} left before it was durable`;
    check(disk.hardState.term >= message.term, what);
    // An acknowledgement is a promise not to act in an earlier term, unless the replica is still recovering from the
    // loss of its log.
    if (message.readiness !== "recovering") this.termPromises.recordPromise(replica.id, message.term);
    // Nothing to check for compacted entries: they were durable before they were compacted.
    if (message.match < running.log.base.index && message.match <= disk.lastIndex) return;
    const own = running.log.termAt(message.match);
    check(own !== undefined && this.#hasEntry(replica, message.match, own), what);
  }

  /** Checks at the end of a run that every member's log contains all delivered entries, and that all logs are equal. */
  checkFinalState(): void {
    const members = this.#replicas.filter(({ id }) => this.members.some((member) => member.id === id));
    for (const replica of members) {
      for (const [i, entry] of this.#deliveredEntries.entries()) {
        if (i < replica.disk.base.index) continue;
        const own = replica.disk.entry(i + 1);
        check(
          own !== undefined && own.term === entry.term && samePayload(own, entry),
          () => `${replica.id} lacks entry ${i + 1}, which was delivered`,
        );
      }
      const first = members[0];
      check(
        first !== undefined && first.disk.lastIndex === replica.disk.lastIndex,
        () => "logs differ in length",
      );
    }
  }
}
