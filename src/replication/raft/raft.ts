/**
 * The Raft state of one replica, as plain data. The other files of this folder implement Raft's rules as functions over
 * this state. See Ongaro & Ousterhout, USENIX ATC 2014. Chapter numbers in comments refer to Ongaro's thesis.
 *
 * Each of these layers imports only earlier ones: messages and the log (message.ts, log-view.ts), this state, the
 * rules, and `step`, which is the only entry point.
 */
import { assert } from "../../lib/assert.ts";
import type { Random } from "../../lib/random.ts";
import { type FrontendId, type LogIndex, logIndex, type ReplicaId, type Term } from "../../lib/units.ts";
import type { Effect, HardState } from "./effect.ts";
import { longestLeaseMs } from "./lease-times.ts";
import type { LogView } from "./log-view.ts";
import { isVoter, type Membership } from "./membership.ts";
import {
  type Ballot,
  type DiskSpace,
  type Envelope,
  type Message,
  type Roster,
  unknownFrontend,
} from "./message.ts";
import { countsTowardMajority, type Progress } from "./progress.ts";
import { highestReachedByMajority, majority } from "./quorum.ts";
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
 * A disk write that has not completed yet. When it completes, the log is durable up to `lastIndex`. If the log is
 * truncated during the write, `lastIndex` is lowered to match.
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

/** The leader's record of a cache lease that it has granted. */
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
  /** The send time of the newest heartbeat round that a majority has answered. */
  confirmedAt: number;
  /**
   * After this process was paused, the leader gives the followers until the time `until` to answer, before it steps
   * down for lack of a majority.
   *
   * If the majority was already silent for an election timeout, `round` records the last confirmed heartbeat round. No
   * further grace period is then given until a newer round is confirmed.
   */
  grace: { readonly round: number | undefined; readonly until: number };
  nextHeartbeatAt: number;
  /** Whether the leader may suspend its heartbeats when the group becomes idle. */
  mayQuiesce: boolean;
  /** When the latest suspension of heartbeats ends or ended. */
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
  /** Measures the load: each proposed entry moves this time further into the future (leadership-transfer.ts). */
  busyUntil: number;
  /**
   * The earliest time at which a leader that is unfit to lead, for example because its disk is full, may try again to
   * transfer leadership.
   */
  nextForcedTransferAt: number;
  /** The live leases, keyed by holder number. */
  readonly leases: Map<number, Lease>;
  /**
   * The front-ends that may hold a lease of a former leader and have not surrendered it, each with the time by which
   * that lease expires.
   */
  readonly formerHolders: Map<FrontendId, number>;
  /** The front-ends that have asked for a lease. Each is on the roster from round `sinceRound` until the time `until`. */
  readonly enrolled: Map<FrontendId, { readonly sinceRound: number; readonly until: number }>;
  /** The roster of the current heartbeat round (lease-roster.ts). */
  roster: Roster;
}

/** The state of a replica that is recovering from a lost log (recovery.ts). */
export interface Recovery {
  /**
   * The index that this replica must catch up to, as granted by a leader. If there were several grants, this holds
   * their lowest `index` and their newest `term`.
   *
   * Any one grant is sufficient, because the replica neither votes nor counts towards majorities meanwhile. The lowest
   * index is kept because a higher one may never be reached: a former leader's entries may no longer exist anywhere.
   */
  barrier: { readonly index: LogIndex; readonly term: Term } | undefined;
  nextRequestAt: number;
  /**
   * The replica has caught up after losing its log, and is recording that on disk. It must not count towards majorities
   * until that record is durable. Otherwise a restart would begin the recovery again, and the acknowledgements given
   * meanwhile would be void.
   */
  caughtUp: boolean;
}

export interface DiskHealth {
  /** For how long the disk has had pending writes without completing any of them. */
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
  /** When `step` last received a `tick`, the periodic timer input. */
  tickedAt: number;
  term: Term;
  votedFor: ReplicaId | undefined;
  role: "follower" | "pre-candidate" | "candidate" | "leader";
  leader: ReplicaId | undefined;
  /** The log. The group's membership is read from it too. */
  readonly log: LogView;
  /** The membership at the end of the previous step, kept to detect changes. */
  members: Membership | undefined;
  /** The highest index known to be committed. Never falls. */
  commit: LogIndex;
  /** The highest index that is durable on this replica. */
  durable: LogIndex;
  /**
   * The highest log index that was handed to the state machine. Each call of `step` advances it to the smaller of
   * `commit` and `durable`.
   */
  delivered: LogIndex;

  /** When this replica last heard from the leader; `undefined` if there is none. */
  leaderContactAt: number | undefined;
  /**
   * A follower may answer a heartbeat with a `received` message before the entries sent with it are durable. This is
   * the newest heartbeat round that it has answered in that way.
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
  /** Whether this replica has given up a pre-vote for a better candidate since it last had a leader or a new term. */
  hasGivenWay: boolean;
  /** The front-ends of recent rosters, each with the time until which it may hold a lease (lease-roster.ts). */
  readonly possibleHolders: Map<FrontendId, number>;
  /** Whether all replicas understand rosters. Until then, this replica's messages name only `unknownFrontend`. */
  sendsRosters: boolean;
  leaderState: LeaderState | undefined;
  /**
   * True if a partly written (torn) end of the log was cut off, so entries that this replica had acknowledged may be
   * missing. Its vote then counts only if the election is unanimous, apart from abstentions (see `tallyElection`).
   */
  doubtful: boolean;
  /** Set while this replica recovers from a lost log, and does not count towards any majority (recovery.ts). */
  recovery: Recovery | undefined;
  /**
   * Whether entries can be applied to the state machine. It is false while the state machine is incomplete, as during a
   * copy from another replica.
   */
  stateMachineReady: boolean;
  diskSpace: DiskSpace;
  /** Whether this replica's process is about to stop, so that it should not lead. */
  isStopping: boolean;
  /** The newest known incarnation of each peer. */
  readonly incarnations: Map<ReplicaId, number>;

  /** Whether the term or vote has changed in the current step, and must be written to disk. */
  hardStateChanged: boolean;
  firstUnwritten: LogIndex;
  /** Disk writes are numbered with *tickets*. This is the number of the newest write that was started. */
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
   * The index of the last entry that the store has applied, which was therefore committed. It is ignored if the end of
   * the log was torn (`doubtful`).
   */
  readonly commit: LogIndex;
  /**
   * True if a torn end of the log was cut off, at this start or an earlier one, and the replica has not caught up
   * since.
   */
  readonly doubtful: boolean;
  /** True if the log was lost or damaged, so the replica's earlier votes and acknowledgements are unknown. */
  readonly recovering: boolean;
  /** Whether the state machine has applied all log entries up to the index `commit`. */
  readonly stateMachineReady: boolean;
}

const firstElectionStaggerMs = 50;

export function createRaft(config: RaftConfig, restored: InitialState, now: number): Raft {
  assert(config.incarnation > 0, "incarnations begin at 1; 0 means none");
  assert(restored.hardState.term >= restored.log.lastTerm, "a term is durable before its entries");
  // If a partly written (torn) end of the log was cut off, do not treat the store's applied index as committed. The
  // lost part may have overwritten older, uncommitted entries, which would now be back at the applied indexes.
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
    hasGivenWay: false,
    possibleHolders: new Map([[unknownFrontend, now + longestLeaseMs(config.leaseMs)]]),
    sendsRosters: false,
    leaderState: undefined,
    doubtful: restored.doubtful,
    recovery: restored.recovering ? { barrier: undefined, nextRequestAt: now, caughtUp: false } : undefined,
    stateMachineReady: restored.stateMachineReady,
    diskSpace: "available",
    isStopping: false,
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

/** Counts the voters whose id is higher than `id`, excluding the replica `without`. */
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
 * Returns when the leader last heard from a majority. If the leader has since suspended its heartbeats because it was
 * idle, returns the end of that suspension instead.
 */
export const majoritySilentSince = ({ confirmedAt, quiescedUntil }: LeaderState): number =>
  Math.max(confirmedAt, quiescedUntil);

/**
 * Whether this replica could serve clients as leader: its state machine is complete, its disk has free space, and it is
 * not about to stop.
 */
export function canServe({ stateMachineReady, diskSpace, isStopping }: Raft): boolean {
  return stateMachineReady && diskSpace === "available" && !isStopping;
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
  return highestReachedByMajority(reached);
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
