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
  /** The replicas to contact as long as this replica's log contains no membership entry. */
  readonly knownReplicas: readonly ReplicaId[];
  /** A number that increases each time this replica's process starts. */
  readonly incarnation: number;
  readonly random: Random;
  /** The longest duration of a lease in milliseconds; 0 if there are no lease holders. */
  readonly leaseMs: number;
  /** Whether the other replicas are starting now too. */
  readonly isCommonStart?: boolean | undefined;
}

/**
 * A disk write that has not completed yet. Its completion makes the log durable up to `lastIndex`, which is lowered if
 * entries of the write are truncated meanwhile.
 */
interface PendingWrite {
  readonly ticket: number;
  lastIndex: LogIndex;
}

/**
 * A message (such as a vote or an acknowledgement) that may be sent only after the disk write numbered `ticket` is
 * durable.
 */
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
  /**
   * When the lease has certainly expired. To allow for clock drift, this is later than the expiry that its holder uses.
   */
  expiresAt: number;
  acknowledged: LogIndex;
}

/** State that only a leader has. */
export interface LeaderState {
  readonly progress: Map<ReplicaId, Progress>;
  /**
   * The number of the current heartbeat round. A round that a majority has answered proves that this replica was the
   * leader when the round was *sent*.
   */
  round: number;
  roundsSent: { readonly round: number; readonly at: number }[];
  confirmedRound: number;
  /** When the newest heartbeat round that a majority has answered was sent. */
  confirmedAt: number;
  /**
   * A grace period after this process was paused: the leader does not step down for lack of a majority before `until`.
   * `round` is the newest confirmed heartbeat round, if it was sent more than an election timeout earlier.
   */
  grace: { readonly round: number | undefined; readonly until: number };
  nextHeartbeatAt: number;
  /**
   * Whether the leader may suspend its heartbeats when the group becomes idle. The next field is when the latest
   * suspension ends or ended.
   */
  mayQuiesce: boolean;
  quiescedUntil: number;
  /**
   * The linearizable reads that wait for a majority to answer the current heartbeat round. Reads that arrive meanwhile
   * go to `readsWaiting`, for the next round.
   */
  readsInRound: { readonly ids: number[]; readonly index: LogIndex; readonly round: number } | undefined;
  readsWaiting: number[];
  /** The index of the first entry of this term. */
  readonly termStartIndex: LogIndex;
  transfer: Transfer | undefined;
  nextTransferAt: number;
  /**
   * The earliest time at which a leader that is unfit to lead (for example because its disk is full) may try another
   * transfer.
   */
  nextForcedTransferAt: number;
  /**
   * The live leases, keyed by holder number. The next field is when all leases of former leaders will have expired
   * (leases.ts).
   */
  readonly leases: Map<number, Lease>;
  formerLeasesExpireAt: number;
}

/** The state of a replica that is recovering from a lost log (recovery.ts). */
export interface Recovery {
  /**
   * The index up to which this replica must copy the log before it has recovered, and the newest term in which a leader
   * granted such an index. If several were granted, the lowest index is kept. Any single grant is sufficient, because
   * the replica neither votes nor counts meanwhile. A higher index might never be reached, because another leader's
   * entries may no longer exist anywhere.
   */
  barrier: { readonly index: LogIndex; readonly term: Term } | undefined;
  nextRequestAt: number;
  /**
   * The replica has caught up, and is recording that on disk. Until that is durable, it must not count towards
   * majorities: after a restart it would begin to recover again, and disown what it had acknowledged.
   */
  caughtUp: boolean;
}

export interface DiskHealth {
  /** How long writes have been pending without any of them completing. */
  pendingMs: number;
  /** When the disk last went from having no pending writes to having one. */
  busySince: number;
  /**
   * Until this time, the replica tells leaders not to transfer leadership to it, because its disk hung recently and may
   * hang again.
   */
  suspectUntil: number;
}

export interface Raft {
  readonly config: RaftConfig;
  /** The current time in milliseconds, from the monotonic clock that the caller passed to `step`. */
  now: number;
  /** The time of the last `tick`. */
  tickedAt: number;
  term: Term;
  votedFor: ReplicaId | undefined;
  role: "follower" | "pre-candidate" | "candidate" | "leader";
  leader: ReplicaId | undefined;
  /** The log, which also contains the members. */
  readonly log: LogView;
  /** The membership at the end of the previous step, kept to detect changes. */
  members: Membership | undefined;
  /** The highest index known to be committed. Never falls. */
  commit: LogIndex;
  /** The highest index that is durable on this replica. */
  durable: LogIndex;
  /**
   * The highest index that was handed to the state machine: the smaller of `commit` and `durable`, as of the last step.
   */
  delivered: LogIndex;

  /** When this replica last heard from the leader; `undefined` if there is none. */
  leaderContactAt: number | undefined;
  /**
   * The newest heartbeat round that this follower has answered early, with a `received` message, before the round's
   * entries were durable.
   */
  confirmed: { readonly term: Term; readonly round: number };
  electionAt: number;
  /**
   * Until this time, the replica does not campaign, because the preferred leader (the highest id) may still be
   * starting.
   */
  yieldsUntil: number;
  ballots: Map<ReplicaId, Ballot>;
  /** How many elections this replica has started since it last knew a leader. */
  electionAttempts: number;
  /** The leader of the previous term has reported, in this election, that all leases have expired. */
  leasesDrained: boolean;
  leaderState: LeaderState | undefined;
  /**
   * True if a torn end of the log was cut off, so entries that this replica had acknowledged may be missing. Its votes
   * then count for less (see `tally`).
   */
  doubtful: boolean;
  /** Set while this replica recovers from a lost log, and does not count towards any majority (recovery.ts). */
  recovery: Recovery | undefined;
  /** Whether the state machine is complete, so that entries can be applied to it. */
  stateMachineReady: boolean;
  diskSpace: DiskSpace;
  /** The newest known incarnation of each peer. */
  readonly incarnations: Map<ReplicaId, number>;

  /**
   * Whether the term or vote has changed in the current step, and must be written. The following fields track pending
   * disk writes, and the messages that wait for them.
   */
  hardStateChanged: boolean;
  firstUnwritten: LogIndex;
  lastTicket: number;
  hardStateTicket: number;
  /** When the write of the current term and vote was started. */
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
  /**
   * The index of the last entry that the store has applied, which was therefore committed. Ignored if `doubtful` is
   * set.
   */
  readonly commit: LogIndex;
  /**
   * True if a torn end of the log was cut off, at this start or an earlier one, and the replica has not caught up
   * since.
   */
  readonly doubtful: boolean;
  /** True if the log was lost or damaged, so the replica's earlier votes and acknowledgements are unknown. */
  readonly recovering: boolean;
  /** Whether the state machine contains everything up to `commit`. */
  readonly stateMachineReady: boolean;
}

const firstElectionStaggerMs = 50;

export function createRaft(config: RaftConfig, restored: InitialState, now: number): Raft {
  assert(config.incarnation > 0, "incarnations begin at 1; 0 means none");
  assert(restored.hardState.term >= restored.log.lastTerm, "a term is durable before its entries");
  // After a torn end was cut off, do not trust the store's applied index. The lost part may have held applied entries,
  // and older, uncommitted entries that they had overwritten may be back in the log.
  const applied = restored.doubtful ? 0 : restored.commit;
  const commit = logIndex(Math.max(applied, restored.log.base.index));
  assert(commit <= restored.log.lastIndex, "the store is not ahead of the log");
  const rank = countVotersWithHigherId(restored.log.members, config.id, undefined);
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
    electionAt: now + firstElectionStaggerMs * rank,
    yieldsUntil:
      config.isCommonStart && rank > 0 ? now + raftTimes.commonStartMs + firstElectionStaggerMs * rank : now,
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

/** The ids of all other members. If the log contains no membership, the ids of all other known replicas. */
export function peerIds({ config, log }: Raft): readonly ReplicaId[] {
  const ids = log.members?.map(({ id }) => id) ?? config.knownReplicas;
  return ids.filter((id) => id !== config.id);
}

/** The number of voters with a higher id, not counting the replica `without`: 0 for the highest, 1 for the next, and so on. */
export function countVotersWithHigherId(
  members: Membership | undefined,
  id: ReplicaId,
  without: ReplicaId | undefined,
): number {
  return members?.filter((each) => each.role === "voter" && each.id > id && each.id !== without).length ?? 0;
}

/**
 * Whether this replica may campaign: the newest membership in its log (committed or not) lists it as a voter, and it is
 * not recovering from a lost log.
 */
export function mayCampaign({ config, log, recovery }: Raft): boolean {
  return recovery === undefined && isVoter(log.members, config.id);
}

/**
 * Whether this replica leads, and has not stopped appending for a leadership transfer. Disk space is not checked here.
 */
export function mayAppend({ leaderState }: Raft): boolean {
  return (
    leaderState !== undefined &&
    (leaderState.transfer === undefined || leaderState.transfer.stage === "draining")
  );
}

/**
 * The time since which the leader has not heard from a majority, not counting a period in which it had suspended its
 * heartbeats.
 */
export const majoritySilentSince = ({ confirmedAt, quiescedUntil }: LeaderState): number =>
  Math.max(confirmedAt, quiescedUntil);

/** Whether this replica could serve clients as leader: its state machine is complete, and its disk has free space. */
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

/**
 * Returns the largest value (such as a log index) that a majority of the voters has reached. `own` is the leader's
 * value, and `reachedBy` gives each follower's.
 */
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

/** Builds the header fields of a message to the replica `to`. */
export function envelope({ config, term }: Raft, to: ReplicaId): Envelope {
  return { from: config.id, to, incarnation: config.incarnation, term };
}

/**
 * Sends a message immediately. Votes and acknowledgements must wait for the disk, and are sent through persistence.ts
 * instead.
 */
export function send(raft: Raft, message: Message): void {
  raft.effects.push({ kind: "send", message });
}
