/**
 * The state of one replica (Ongaro & Ousterhout, USENIX ATC 2014; chapter numbers beside the rules refer to Ongaro's
 * thesis). It is plain data. The rules are functions over it in the other files of this folder.
 *
 * Imports go in one direction: messages and the log (message.ts, log-view.ts), then this state, then the rules, then
 * `step`, the only entry point.
 */
import { assert } from "../../lib/assert.ts";
import type { Random } from "../../lib/random.ts";
import { type LogIndex, logIndex, type ReplicaId, type Term } from "../../lib/units.ts";
import type { Effect, HardState } from "./effect.ts";
import type { LogView } from "./log-view.ts";
import { isVoter, type Membership } from "./membership.ts";
import type { Ballot, DiskSpace, Envelope, Message } from "./message.ts";
import { countsTowardMajority, type Progress } from "./progress.ts";
import { largestOfMajority, majority } from "./quorum.ts";
import { raftTimes } from "./raft-times.ts";

export interface RaftConfig {
  readonly id: ReplicaId;
  /** The replicas to ask while the log does not contain the members. */
  readonly knownReplicas: readonly ReplicaId[];
  /** Counts this replica's starts. */
  readonly incarnation: number;
  readonly random: Random;
  /** The longest duration of a lease in milliseconds; 0 if there are no lease holders. */
  readonly leaseMs: number;
  /** Whether the other replicas are starting now too. */
  readonly isCommonStart?: boolean | undefined;
}

/**
 * A write that is not durable yet. Its completion makes the log durable up to `lastIndex`, which falls if entries of
 * the write are replaced.
 */
interface PendingWrite {
  readonly ticket: number;
  lastIndex: LogIndex;
}

/** A message that makes a promise, and the write that must be durable before it is sent. */
interface HeldMessage {
  readonly ticket: number;
  readonly message: Message;
}

/**
 * A leadership transfer (thesis 3.10). The leader first lets its leases expire, and goes on appending meanwhile. Then
 * it stops appending, brings the target up to date, and tells it to campaign.
 */
interface Transfer {
  readonly to: ReplicaId;
  stage: "draining" | "catching-up" | "timeout-now-sent";
  deadline: number;
}

/** A lease as its leader sees it. */
export interface Lease {
  /** When the lease has certainly expired. This is later than its holder believes. */
  expiresAt: number;
  acknowledged: LogIndex;
}

/** State that only a leader has. */
export interface LeaderState {
  readonly progress: Map<ReplicaId, Progress>;
  /**
   * Each round of appends has a number. A round that a majority confirmed proves that this replica was the leader
   * when the round was *sent*.
   */
  round: number;
  roundsSent: { readonly round: number; readonly at: number }[];
  confirmedRound: number;
  /** When the newest confirmed round was sent. */
  confirmedAt: number;
  /**
   * After this process was paused, the leader continues until `until` without a confirmed majority. `round`: the
   * newest confirmed round, if it was sent more than an election timeout before.
   */
  grace: { readonly round: number | undefined; readonly until: number };
  nextHeartbeatAt: number;
  /** Whether the driver has allowed this leader to quiesce, and when its last quiescence ends or ended. */
  mayQuiesce: boolean;
  quiescedUntil: number;
  /** Reads that wait for the current round, and reads that wait for the next one. */
  readsInRound: { readonly ids: number[]; readonly index: LogIndex; readonly round: number } | undefined;
  readsWaiting: number[];
  /** The index of the first entry of this term. */
  readonly termStartIndex: LogIndex;
  transfer: Transfer | undefined;
  nextTransferAt: number;
  /** The earliest time at which a leader that cannot serve may try another transfer. */
  nextForcedTransferAt: number;
  /** Live leases by holder; and when the leases of former leaders have expired (leases.ts). */
  readonly leases: Map<number, Lease>;
  formerLeasesExpireAt: number;
}

/** The state of a recovering replica. */
export interface Recovery {
  /**
   * The lowest index of any barrier that was granted, and the newest term in which one was. A single grant is
   * sufficient proof, regardless of earlier or later ones, because the replica promises nothing meanwhile. The lowest
   * index must be used, because entries of other leaders beyond it may no longer exist anywhere.
   */
  barrier: { readonly index: LogIndex; readonly term: Term } | undefined;
  nextRequestAt: number;
  /**
   * The replica has caught up and is recording that on disk. It must not be counted before that is durable, because
   * after a restart it would begin to recover again and deny what it had acknowledged.
   */
  caughtUp: boolean;
}

export interface DiskHealth {
  /** How long writes have been pending without any of them completing. */
  pendingMs: number;
  /** When a write was last handed to a disk that had none pending. */
  busySince: number;
  /** A disk that hung may hang again. Until this time the replica tells leaders that it should not lead. */
  suspectUntil: number;
}

export interface Raft {
  readonly config: RaftConfig;
  /** The driver's monotonic clock at the current step, in milliseconds. */
  now: number;
  /** The time of the last `tick`. */
  tickedAt: number;
  term: Term;
  votedFor: ReplicaId | undefined;
  role: "follower" | "pre-candidate" | "candidate" | "leader";
  leader: ReplicaId | undefined;
  /** The log, which also contains the members. */
  readonly log: LogView;
  /** The members as of the end of the last step, to detect changes. */
  members: Membership | undefined;
  /** The highest index known to be committed. Never falls. */
  commit: LogIndex;
  /** The highest index that is durable on this replica. */
  durable: LogIndex;
  /** The highest index that was delivered to the reader: the smaller of `commit` and `durable`, as of the last step. */
  delivered: LogIndex;

  /** When this replica last heard from the leader; `undefined` if there is none. */
  leaderContactAt: number | undefined;
  /** The newest round that this follower confirmed before its entries were durable. */
  confirmed: { readonly term: Term; readonly round: number };
  electionAt: number;
  /** Until then this replica does not campaign, because the preferred leader may still be starting. */
  yieldsUntil: number;
  ballots: Map<ReplicaId, Ballot>;
  /** Elections begun since the last known leader. */
  electionAttempts: number;
  /** The leader of the previous term has reported, in this election, that all leases have expired. */
  leasesDrained: boolean;
  leaderState: LeaderState | undefined;
  /** A torn tail was cut, so entries that this replica had acknowledged may be missing. See `tally`. */
  doubtful: boolean;
  /** Set while this replica recovers and is not counted in any majority (recovery.ts). */
  recovery: Recovery | undefined;
  /** Whether the state machine is complete, so that entries can be applied to it. */
  stateMachineReady: boolean;
  diskSpace: DiskSpace;
  /** The newest known incarnation of each peer. */
  readonly incarnations: Map<ReplicaId, number>;

  /** Persistence: what the current step changed, pending writes, and the messages that wait for them. */
  hardStateChanged: boolean;
  firstUnwritten: LogIndex;
  lastTicket: number;
  hardStateTicket: number;
  /** When the current term and vote were handed to the disk. */
  hardStateAt: number;
  persistedTicket: number;
  readonly pendingWrites: PendingWrite[];
  heldMessages: HeldMessage[];
  readonly disk: DiskHealth;

  effects: Effect[];
}

export interface InitialState {
  readonly hardState: HardState;
  readonly log: LogView;
  /** The last entry that the store has applied, which was therefore committed. Not used for a log whose torn tail was cut. */
  readonly commit: LogIndex;
  /** A torn tail was cut, now or at an earlier start, and the replica has not caught up since. */
  readonly doubtful: boolean;
  /** The disk was lost or damaged: it is unknown what this replica promised before. */
  readonly recovering: boolean;
  /** Whether the state machine contains everything up to `commit`. */
  readonly stateMachineReady: boolean;
}

const firstElectionStepMs = 50;

export function createRaft(config: RaftConfig, restored: InitialState, now: number): Raft {
  assert(config.incarnation > 0, "incarnations begin at 1; 0 means none");
  assert(restored.hardState.term >= restored.log.lastTerm, "a term is durable before its entries");
  // The cut tail may have held entries that the store had applied, and older entries that they had replaced
  // may be back in the log.
  const applied = restored.doubtful ? 0 : restored.commit;
  const commit = logIndex(Math.max(applied, restored.log.base.index));
  assert(commit <= restored.log.lastIndex, "the store is not ahead of the log");
  const rank = votersAbove(restored.log.members, config.id, undefined);
  return {
    config,
    now,
    tickedAt: now,
    term: restored.hardState.term,
    votedFor: restored.hardState.votedFor,
    role: "follower",
    leader: undefined,
    log: restored.log,
    members: restored.log.members,
    commit,
    durable: restored.log.lastIndex,
    delivered: commit,
    leaderContactAt: undefined,
    confirmed: { term: restored.hardState.term, round: 0 },
    // When a group starts, replicas campaign in turn, highest id first. So the preferred leader wins, and
    // votes are not split.
    electionAt: now + firstElectionStepMs * rank,
    yieldsUntil:
      config.isCommonStart && rank > 0 ? now + raftTimes.commonStartMs + firstElectionStepMs * rank : now,
    ballots: new Map(),
    electionAttempts: 0,
    leasesDrained: false,
    leaderState: undefined,
    doubtful: restored.doubtful,
    recovery: restored.recovering ? { barrier: undefined, nextRequestAt: now, caughtUp: false } : undefined,
    stateMachineReady: restored.stateMachineReady,
    diskSpace: "available",
    incarnations: new Map(),
    hardStateChanged: false,
    firstUnwritten: logIndex(restored.log.lastIndex + 1),
    lastTicket: 0,
    hardStateTicket: 0,
    hardStateAt: now,
    persistedTicket: 0,
    pendingWrites: [],
    heldMessages: [],
    disk: { pendingMs: 0, busySince: now, suspectUntil: now },
    effects: [],
  };
}

/** All other members; if the log does not contain the members, all other known replicas. */
export function peers({ config, log }: Raft): readonly ReplicaId[] {
  const ids = log.members?.map(({ id }) => id) ?? config.knownReplicas;
  return ids.filter((id) => id !== config.id);
}

/** The number of voters with a higher id, not counting the replica `without`: 0 for the highest, 1 for the next, and so on. */
export function votersAbove(
  members: Membership | undefined,
  id: ReplicaId,
  without: ReplicaId | undefined,
): number {
  return members?.filter((each) => each.role === "voter" && each.id > id && each.id !== without).length ?? 0;
}

/** Whether this replica may campaign: it is a voter by its own log, committed or not, and is not recovering. */
export function mayCampaign({ config, log, recovery }: Raft): boolean {
  return recovery === undefined && isVoter(log.members, config.id);
}

/**
 * Whether a proposal would be appended now, given disk space: this replica leads, and has not stopped appending for a
 * transfer.
 */
export function mayAppend({ leaderState }: Raft): boolean {
  return (
    leaderState !== undefined &&
    (leaderState.transfer === undefined || leaderState.transfer.stage === "draining")
  );
}

/** The time from which a leader counts the silence of its followers. */
export const silentSince = ({ confirmedAt, quiescedUntil }: LeaderState): number =>
  Math.max(confirmedAt, quiescedUntil);

/** Whether this replica could serve as leader: its state machine is complete, and there is disk space. */
export function canServe({ stateMachineReady, diskSpace }: Raft): boolean {
  return stateMachineReady && diskSpace === "available";
}

/**
 * Whether a majority has disk space. Otherwise a leader appends nothing, because the entry could not be committed.
 */
export function majorityHasDiskSpace({ diskSpace, leaderState }: Raft): boolean {
  let voters = 1;
  let withSpace = diskSpace === "available" ? 1 : 0;
  for (const progress of leaderState?.progress.values() ?? []) {
    if (!progress.voter) continue;
    voters++;
    if (progress.diskSpace === "available") withSpace++;
  }
  return withSpace >= majority(voters);
}

/** The largest value that a majority of the voters has reached. `own`: the leader's value. */
export function reachedByMajority(
  own: number,
  { progress }: LeaderState,
  reachedBy: (progress: Progress) => number,
): number {
  const reached = [own];
  for (const each of progress.values())
    if (each.voter) reached.push(countsTowardMajority(each) ? reachedBy(each) : 0);
  return largestOfMajority(reached);
}

/** The fields that all messages have. */
export function envelope({ config, term }: Raft, to: ReplicaId): Envelope {
  return { from: config.id, to, incarnation: config.incarnation, term };
}

/** Send a message that makes no promise. Messages that do are sent by persistence.ts. */
export function send(raft: Raft, message: Message): void {
  raft.effects.push({ kind: "send", message });
}
