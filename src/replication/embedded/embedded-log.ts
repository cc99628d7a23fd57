/**
 * Bazaar's built-in replicated log. It connects the Raft core (a pure state machine) to a write-ahead log, to the other
 * replicas, and to a clock.
 *
 * This class makes no protocol decisions. It turns events into inputs of the core, carries out the core's effects in
 * order, and delivers committed entries. Writing, sending and applying overlap: the leader sends an entry to its
 * followers while its own disk is still writing it, and the next entry can be prepared meanwhile.
 */
import { assert, present, unreachable } from "../../lib/assert.ts";
import { ignoreOperatingFailure, OperatingFailure, unavailableFailure } from "../../lib/failure.ts";
import type { Connection } from "../../lib/net/connection.ts";
import type { ConnectionHandler } from "../../lib/net/listener.ts";
import { RestingTimer } from "../../lib/net/resting-timer.ts";
import { type LogIndex, logIndex, type ReplicaId, type Term } from "../../lib/units.ts";
import { within } from "../../lib/waiting.ts";
import type { Hello } from "../../protocol/hello.ts";
import { PendingAppends } from "../log/pending-appends.ts";
import type { CommittedEntry, Leadership, Leases, LogEntry, ReplicatedLog } from "../log/port.ts";
import type { Effect, Input } from "../raft/effect.ts";
import { isHandingOver } from "../raft/leadership-transfer.ts";
import { awaitsSurrender } from "../raft/lease-roster.ts";
import { leaseTimes } from "../raft/lease-times.ts";
import { logLimits } from "../raft/log-limits.ts";
import { type LogBase, LogView } from "../raft/log-view.ts";
import { bootstrapMembership, type Membership } from "../raft/membership.ts";
import { type ChangeRefusal, findChangeRefusal } from "../raft/membership-changes.ts";
import type { Message } from "../raft/message.ts";
import { mayHaveLostEntries } from "../raft/quorum.ts";
import { createRaft, majorityHasDiskSpace, mayAppend, type Raft } from "../raft/raft.ts";
import { raftTimes } from "../raft/raft-times.ts";
import { step } from "../raft/step.ts";
import { allowedTickSleepMs } from "../raft/tick-rest.ts";
import { LogDirectory } from "../wal/log-directory.ts";
import { type WalStats, WriteAheadLog } from "../wal/write-ahead-log.ts";
import type { EmbeddedEvent, EmbeddedLogOptions, MemberChange } from "./embedded-log-options.ts";
import { formatAddress, Peers, peersToDial, type ReplicaAddress } from "./peers.ts";
import { RaftStorage } from "./raft-storage.ts";
import { CommittedEntryReader } from "./reader.ts";
import { SpareFollowers } from "./spare-followers.ts";
import { type StartedLog, startLog } from "./start.ts";

export class EmbeddedLog implements ReplicatedLog {
  readonly #options: EmbeddedLogOptions;
  readonly #wal: WriteAheadLog;
  readonly #raft: Raft;
  readonly #peers: Peers;
  readonly #spareFollowers = new SpareFollowers({
    progress: () => this.#raft.leaderState?.progress,
    send: (message) => this.#peers.send(message),
  });
  #knownReplicas: readonly ReplicaAddress[];
  readonly #tickTimer: RestingTimer;
  /** When the tick timer is next due, in milliseconds of the Raft core's clock. */
  #tickDueAt = 0;
  readonly #clockStartMs = performance.now();

  readonly #storage: RaftStorage;
  readonly #pendingAppends = new PendingAppends();
  readonly #reader: CommittedEntryReader;
  readonly #pendingBarriers = new Map<number, PromiseWithResolvers<LogIndex>>();
  #lastBarrierId = 0;
  /** The commit index in the latest message sent to each follower, keyed by replica id. */
  readonly #sentCommitIndexes = new Map<number, number>();

  #leadership: Leadership;
  #leadershipListener: (leadership: Leadership) => void = () => {};
  #leaseRecallListener: () => void = () => {};
  #entriesStoredListener: (member: ReplicaId, through: LogIndex) => void = () => {};
  #lastRoleEvent: Extract<EmbeddedEvent, { kind: "role-changed" }> | undefined;
  /**
   * The duration of the lease that the Raft core has just granted. The handler of the `lease-granted` effect sets it,
   * so that `leases.grant` can return it.
   */
  #grantedLeaseMs: number | undefined;
  #nextPersisted: PromiseWithResolvers<void> = Promise.withResolvers();
  readonly #whenClosed: PromiseWithResolvers<void> = Promise.withResolvers();
  /** Set once `handOver` waits for a successor. */
  #handedOver: PromiseWithResolvers<void> | undefined;
  #compacting = false;
  /** Whether the disk that holds this replica's store has free space. */
  #storeHasDiskSpace = true;
  /**
   * Set when the log's disk is full, and even the space reserved for emergencies cannot hold the leader's new entries.
   */
  #isDiskReserveExhausted = false;
  #closed = false;

  private constructor(
    options: EmbeddedLogOptions,
    directory: LogDirectory,
    { wal, recovered, incarnation }: StartedLog,
  ) {
    this.#options = options;
    this.#wal = wal;
    const { id, members, random } = options;
    const { base, terms, memberships, lastIndex, tail, hardState, recovering } = recovered;
    const log = new LogView(base, terms, memberships, lastIndex, tail, logLimits.tailBytes);
    const { leaseMs } = leaseTimes;
    const config = { id, knownReplicas: members.map((member) => member.id), incarnation, random, leaseMs };
    // The store may be ahead of the log, if a crash tore off the log's last entries. The leader will send them again.
    const commit = logIndex(Math.min(options.applied.index, lastIndex));
    const doubtful = recovered.cut !== undefined;
    const stateMachineReady = options.stateMachineReady && options.applied.index >= base.index;
    this.#storage = new RaftStorage(wal, hardState, directory, {
      random,
      incarnation,
      step: (input) => {
        this.#step(input);
        if (input.kind !== "persisted") return;
        if (this.#raft.role === "leader") this.#entriesStoredListener(id, this.#raft.durable);
        this.#nextPersisted.resolve();
        this.#nextPersisted = Promise.withResolvers();
      },
      onEvent: options.onEvent,
      onFatal: options.onFatal,
    });
    const restored = { hardState, log, commit, doubtful, recovering, stateMachineReady };
    this.#raft = createRaft({ ...config, isCommonStart: options.isCommonStart }, restored, this.#now());
    const reader = { raft: this.#raft, wal, pendingAppends: this.#pendingAppends, directory };
    this.#reader = new CommittedEntryReader(reader, logIndex(options.applied.index + 1));
    this.#leadership = this.#currentLeadership();
    const hello: Hello = { cluster: options.cluster, role: "order", name: options.name, id, incarnation };
    this.#knownReplicas = members;
    this.#peers = new Peers(hello, peersToDial(members, log.members ?? []), {
      message: (message) => this.#receive(message),
      connected: (peer) => options.onEvent({ kind: "peer-connected", peer }),
      lost: (peer) => options.onEvent({ kind: "peer-lost", peer }),
      gone: (peer) => this.#step({ kind: "peer-gone", peer }),
    });
    this.#tickTimer = new RestingTimer(raftTimes.tickMs, {
      tick: () => this.#tick(),
      restMs: () => {
        const restMs = allowedTickSleepMs(this.#raft);
        this.#tickDueAt = this.#raft.now + restMs;
        return restMs;
      },
    });
    if (recovered.cut !== undefined) options.onEvent({ kind: "tail-cut", bytes: recovered.cut.bytes });
  }

  /**
   * Opens the log. Throws `OperatingFailure("wrong-data")` if the directory belongs to another replica, or if the log
   * is lost and this replica has no peers. If it has peers, a lost or damaged log is quarantined and the replica
   * recovers from them.
   */
  static async open(options: EmbeddedLogOptions): Promise<EmbeddedLog> {
    const directory = new LogDirectory(options.directory);
    let log: EmbeddedLog | undefined;
    const started = await startLog({
      ...options,
      directory,
      hasNoPeers: options.members.length === 1,
      copying: !options.stateMachineReady,
      onRoom: (room) => {
        if (log !== undefined) log.#updateDiskSpace();
        options.onEvent({ kind: "room", room });
      },
    });
    log = new EmbeddedLog(options, directory, started);
    log.#updateDiskSpace();
    if (started.lost !== undefined) options.onEvent({ kind: "log-lost", ...started.lost });
    return log;
  }

  /**
   * Initializes an empty directory as the log of a new replica. A replica id must never be reused for a second
   * directory.
   *
   * With `bootstrapIds`, the replica is one of the first members of a new Raft group. Without them it joins an existing
   * group, and learns the members from its leader. `base` is the last entry that the first members' stores already
   * include; their logs continue after it.
   */
  static async format(
    directory: string,
    identity: { readonly cluster: string; readonly replica: ReplicaId },
    options: {
      readonly segmentBytes?: number;
      readonly bootstrapIds?: readonly ReplicaId[];
      readonly base?: LogBase;
    } = {},
  ): Promise<void> {
    const { bootstrapIds: ids, ...rest } = options;
    await WriteAheadLog.format(new LogDirectory(directory), identity, {
      ...rest,
      ...(ids !== undefined && { members: bootstrapMembership(ids) }),
    });
  }

  get leadership(): Leadership {
    return this.#leadership;
  }

  get commitIndex(): LogIndex {
    return this.#raft.commit;
  }

  get lastIndex(): LogIndex {
    return this.#raft.log.lastIndex;
  }

  get role(): Raft["role"] {
    // After `close` is called, report the role "follower" at once, without waiting for pending disk writes.
    return this.#closed ? "follower" : this.#raft.role;
  }

  /** A number that increases each time this replica's process starts. */
  get incarnation(): number {
    return this.#raft.config.incarnation;
  }

  /** If this replica is recovering from a lost log, a description of what it is waiting for. Otherwise `undefined`. */
  get recovering(): "every other member's answer" | "the log up to its barrier" | "its disk" | undefined {
    const { recovery } = this.#raft;
    if (recovery === undefined) return undefined;
    if (recovery.caughtUp) return "its disk";
    return recovery.barrier === undefined ? "every other member's answer" : "the log up to its barrier";
  }

  /**
   * Whether this replica may lack entries that it has acknowledged. This becomes true if a torn tail is cut off the log
   * at startup, and stays true until the replica has caught up with a leader.
   */
  get inDoubt(): boolean {
    return this.#raft.doubtful;
  }

  /** Whether there is disk space for entries, both for the log and for the store. */
  get hasRoom(): boolean {
    return this.#wal.hasRoom && this.#storeHasDiskSpace;
  }

  /**
   * How long writes have been pending without the disk completing any of them. The Raft core uses the same figure to
   * detect a hung disk.
   */
  get writePendingMs(): number {
    return this.#raft.disk.pendingMs;
  }

  /** Statistics on the write-ahead log's files and write latencies. */
  get stats(): WalStats {
    return this.#wal.stats;
  }

  /**
   * Tells the log whether the store's disk has free space. While that disk is full, this replica should not lead, and
   * accepts entries only until its reserved disk space is used up.
   */
  setReaderHasRoom(room: boolean): void {
    this.#storeHasDiskSpace = room;
    this.#updateDiskSpace();
  }

  /**
   * The newest membership of the Raft group in this replica's log, committed or not. `undefined` if the log contains
   * none.
   */
  get members(): Membership | undefined {
    return this.#raft.log.members;
  }

  /** Whether the membership that `members` returns is committed. */
  get membersCommitted(): boolean {
    return this.#raft.log.membersFrom <= this.#raft.commit;
  }

  /** Set the current addresses of all known replicas. */
  setAddresses(members: readonly ReplicaAddress[]): void {
    this.#knownReplicas = members;
    this.#updatePeers();
  }

  /** Begin a membership change. Returns the reason if it is refused. */
  changeMembers(change: MemberChange): ChangeRefusal | undefined {
    const { kind, id } = change;
    const whole = kind === "add" ? { kind, id, address: formatAddress(change) } : { kind, id };
    if (this.#closed) return "not-leading";
    const refusal = findChangeRefusal(this.#raft, whole);
    // Pass the change to the Raft core even if it is refused. A leader refuses to remove itself, but the request makes
    // it hand leadership to another replica.
    this.#step({ kind: "change-membership", change: whole });
    return refusal;
  }

  /**
   * A leader at rest hands leadership to a replica with a higher id. This suspends that preference for `forMs`
   * milliseconds. Returns whether this replica leads and has no transfer in progress.
   */
  postponeTransfer(forMs: number): boolean {
    if (this.#closed) return false;
    this.#step({ kind: "postpone-transfer", forMs });
    const { leaderState } = this.#raft;
    return leaderState !== undefined && leaderState.transfer === undefined;
  }

  /**
   * Prepares for a stop: this replica no longer wants to lead, and a leader transfers its leadership. Resolves when the
   * successor leads, when there is none, or after `raftTimes.handOverMs`.
   */
  async handOver(): Promise<void> {
    this.#step({ kind: "stopping" });
    if (this.#raft.leaderState?.transfer === undefined) return;
    this.#handedOver ??= Promise.withResolvers();
    await within(raftTimes.handOverMs, this.#handedOver.promise);
  }

  quiesce(): void {
    this.#step({ kind: "quiesce" });
  }

  wake(): void {
    this.#step({ kind: "wake" });
  }

  announceCommit(): void {
    const { commit, leaderState } = this.#raft;
    const followers = [...(leaderState?.progress.keys() ?? [])];
    // The barrier's result is not needed. Its only purpose here is to trigger a heartbeat, which carries the commit
    // index. Concurrent barriers share one heartbeat.
    if (followers.some((id) => this.#sentCommitIndexes.get(id) !== commit))
      this.barrier().catch(ignoreOperatingFailure);
  }

  get behind(): LogIndex | undefined {
    return this.#reader.behind;
  }

  readonly leases: Leases = {
    grant: (holder, fresh, frontend) => {
      this.#grantedLeaseMs = undefined;
      this.#step({ kind: "lease", holder, fresh, frontend });
      return this.#grantedLeaseMs;
    },
    acknowledge: (holder, through) => this.#step({ kind: "lease-acknowledged", holder, through }),
    end: (holder) => this.#step({ kind: "lease-ended", holder }),
    onRecall: (listener) => {
      this.#leaseRecallListener = listener;
    },
    surrenders: {
      enable: () => {
        if (!this.#raft.sendsRosters) this.#step({ kind: "send-rosters" });
      },
      isAwaited: (frontend) => awaitsSurrender(this.#raft, frontend),
      record: (frontend, term) => this.#step({ kind: "lease-surrendered", frontend, term }),
    },
  };

  onLeadership(listener: (leadership: Leadership) => void): void {
    this.#leadershipListener = listener;
  }

  onStored(listener: (member: ReplicaId, through: LogIndex) => void): void {
    this.#entriesStoredListener = listener;
  }

  /**
   * Accepts a connection from another replica. `hello` is the handshake frame in which that replica identified itself.
   */
  accept(hello: Hello, connection: Connection): ConnectionHandler {
    return this.#peers.accept(hello, connection);
  }

  append(payload: Uint8Array, fence: Term, token: number): LogIndex {
    assert(
      payload.length > 0 && payload.length <= logLimits.entryBytes,
      () => `a payload of ${payload.length} bytes is empty or too large`,
    );
    const raft = this.#raft;
    if (this.#closed || raft.term !== fence || !mayAppend(raft)) {
      throw notLeaderFailure();
    }
    // Also ask the Raft core. It learns of freed disk space slightly later than this class, and appends nothing until
    // then.
    if (!this.hasRoom || raft.diskSpace !== "available" || !majorityHasDiskSpace(raft))
      throw unavailableFailure("The leader's disk, or the disks of a majority of the replicas, are full.");
    if (this.#pendingAppends.bytes + payload.length > logLimits.uncommittedBytes) {
      throw unavailableFailure("Too many writes are waiting to be committed. Try again later.");
    }
    const index = logIndex(raft.log.lastIndex + 1);
    this.#pendingAppends.add(index, { term: raft.term, token, bytes: payload.length });
    this.#step({ kind: "propose", payload });
    assert(raft.log.lastIndex === index, "an entry that is given an index is appended");
    return index;
  }

  barrier(): Promise<LogIndex> {
    if (this.#closed) return Promise.reject(notLeaderFailure());
    const barrier = Promise.withResolvers<LogIndex>();
    const id = ++this.#lastBarrierId;
    this.#pendingBarriers.set(id, barrier);
    this.#step({ kind: "read", id });
    return barrier.promise;
  }

  committed(after: LogIndex): AsyncIterable<readonly CommittedEntry[]> {
    return this.#reader.committed(after);
  }

  read(from: LogIndex, maxBytes: number): Promise<readonly LogEntry[] | undefined> {
    return this.#reader.read(from, maxBytes);
  }

  async restore(index: LogIndex, term: Term): Promise<void> {
    await this.#reader.waitForBehindMarkWrite();
    this.#step({ kind: "restored", base: { index, term } });
    this.#reader.recordSnapshotInstalled(index);
    await Promise.race([this.#storage.resetCompleted, this.#whenClosed.promise]);
    // Do not resume applying entries until the log durably reaches the snapshot's index. Until then, a crash would
    // leave a store that is ahead of the log.
    while (this.#raft.durable < index && !this.#closed) await this.#nextPersisted.promise;
    await this.#reader.resumeAfterSnapshot();
  }

  compact(through: LogIndex): void {
    if (this.#compacting || this.#closed) return;
    this.#compacting = true;
    this.#wal
      .compact(through)
      .then((base) => {
        this.#compacting = false;
        // Do not tell the Raft core about this compaction if a snapshot has meanwhile reset the log to start after
        // `base`.
        if (base === undefined || this.#closed || this.#raft.log.termAt(base.index) === undefined) return;
        this.#step({ kind: "compacted", base });
        this.#options.onEvent({ kind: "compacted", through: base.index });
      })
      .catch(this.#options.onFatal);
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    this.#tickTimer.close();
    this.#spareFollowers.close();
    this.#peers.close();
    for (const barrier of this.#pendingBarriers.values()) barrier.reject(notLeaderFailure());
    this.#pendingBarriers.clear();
    this.#reader.close();
    this.#nextPersisted.resolve();
    this.#whenClosed.resolve();
    await this.#storage.close();
  }

  #now(): number {
    return performance.now() - this.#clockStartMs;
  }

  #tick(): void {
    const { keepsUp } = this.#reader;
    if (keepsUp !== this.#raft.stateMachineReady) this.#step({ kind: "state-machine", ready: keepsUp });
    this.#step({ kind: "tick" });
  }

  /**
   * Passes an input to the Raft core and carries out the resulting effects. The core is not re-entrant, so no effect
   * calls code that might call back into it.
   */
  #step(input: Input): void {
    if (this.#closed) return;
    let leadershipChanged = false;
    for (const effect of step(this.#raft, this.#now(), input)) {
      if (effect.kind === "leadership") leadershipChanged = true;
      else this.#performEffect(effect);
    }
    if (
      this.#tickTimer.isResting &&
      this.#raft.now + allowedTickSleepMs(this.#raft) + raftTimes.tickMs < this.#tickDueAt
    )
      this.#tickTimer.wake();
    if (leadershipChanged) this.#announceLeadership();
    if (this.#handedOver !== undefined && !isHandingOver(this.#raft)) this.#handedOver.resolve();
  }

  #performEffect(effect: Exclude<Effect, { kind: "leadership" }>): void {
    switch (effect.kind) {
      case "persist":
      case "fetch":
      case "recovered":
      case "doubt-cleared":
      case "stale-incarnation":
        return this.#storage.perform(effect);
      case "reset":
        this.#pendingAppends.forgetFrom(effect.base.index);
        return this.#storage.perform(effect);
      case "send":
        if ("commit" in effect.message) this.#sentCommitIndexes.set(effect.message.to, effect.message.commit);
        return this.#spareFollowers.send(effect.message);
      case "deliver":
        return this.#reader.wake();
      case "behind":
        this.#reader.markSnapshotNeeded(effect.through).catch(this.#options.onFatal);
        return;
      case "lease-granted":
        this.#grantedLeaseMs = effect.remainingMs;
        return;
      case "lease-refused":
        return;
      case "leases-recalled":
        return this.#leaseRecallListener();
      case "read-ready":
        for (const id of effect.ids) this.#takePendingBarrier(id).resolve(effect.index);
        return;
      case "read-refused":
        for (const id of effect.ids) this.#takePendingBarrier(id).reject(notLeaderFailure());
        return;
      case "truncated":
        this.#pendingAppends.forgetFrom(effect.from);
        return this.#options.onEvent({ kind: "suffix-truncated", from: effect.from, to: effect.to });
      case "membership":
        this.#updatePeers();
        return this.#options.onEvent({ kind: "members-changed", members: effect.members });
      case "event":
        return this.#options.onEvent(effect.event);
      default:
        unreachable(effect);
    }
  }

  #updatePeers(): void {
    this.#peers.update(peersToDial(this.#knownReplicas, this.#raft.log.members ?? []));
  }

  #updateDiskSpace(): void {
    if (this.#wal.hasRoom) this.#isDiskReserveExhausted = false;
    const diskSpace = this.hasRoom ? "available" : this.#isDiskReserveExhausted ? "full" : "reserve";
    if (diskSpace !== this.#raft.diskSpace) this.#step({ kind: "disk-space", diskSpace });
  }

  /**
   * Passes a peer's message to the Raft core. If the disk is full, entries are still accepted until the reserved space
   * is used up, because committing them may let the replicas free space.
   */
  #receive(message: Message): void {
    if (message.kind === "append" && !this.#wal.hasRoom && !this.#isDiskReserveExhausted) {
      let bytes = 0;
      for (const { payload } of message.entries) bytes += payload.length + logLimits.entryOverheadBytes;
      this.#isDiskReserveExhausted = bytes > 0 && !this.#wal.fitsInReserve(bytes);
      this.#updateDiskSpace();
    }
    this.#spareFollowers.onMessageReceived(message);
    this.#step({ kind: "message", message });
    const progress = this.#raft.leaderState?.progress.get(message.from);
    if (progress !== undefined) this.#entriesStoredListener(message.from, progress.match);
  }

  #takePendingBarrier(id: number): PromiseWithResolvers<LogIndex> {
    const barrier = present(this.#pendingBarriers.get(id), `barrier ${id}`);
    this.#pendingBarriers.delete(id);
    return barrier;
  }

  #currentLeadership(): Leadership {
    const raft = this.#raft;
    return { term: raft.term, leader: raft.leader, leading: mayAppend(raft) };
  }

  #announceLeadership(): void {
    const { role, term, leader } = this.#raft;
    const last = this.#lastRoleEvent;
    if (last?.role !== role || last.term !== term || last.leader !== leader) {
      this.#lastRoleEvent = { kind: "role-changed", role, term, leader };
      this.#options.onEvent(this.#lastRoleEvent);
      if (role === "leader" && mayHaveLostEntries(this.#raft.ballots, this.members ?? []))
        this.#options.onEvent({ kind: "elected-in-doubt" });
    }
    const before = this.#leadership;
    const now = this.#currentLeadership();
    if (before.term === now.term && before.leader === now.leader && before.leading === now.leading) return;
    this.#leadership = now;
    this.#leadershipListener(now);
  }
}

function notLeaderFailure(): OperatingFailure {
  return new OperatingFailure(
    "not-leader",
    "Only the leader can handle this request, and this replica is not currently the leader.",
  );
}
