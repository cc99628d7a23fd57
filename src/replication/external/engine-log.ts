/**
 * The replicated log, kept in an external *engine* (etcd or PostgreSQL) that stores the entries on a majority of its
 * own servers. This lets several machines run one market, because none of them holds a part of the log that the others
 * need.
 *
 * The replicas share one *control record* on the engine (`LogRecord` in engine.ts), which the leader replaces with
 * every write. A replica takes over by writing a record with a higher term. It tries that when the leader has resigned,
 * when its connection to the leader closes, or when it has seen no new record for a second. The engine decides which of
 * two competing writes succeeds.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { OperatingFailure, unavailableFailure } from "../../lib/failure.ts";
import type { Random } from "../../lib/random.ts";
import { type LogIndex, logIndex, type ReplicaId, type Term, term } from "../../lib/units.ts";
import { within } from "../../lib/waiting.ts";
import { LostLog } from "../log/lost-log.ts";
import type { OperatedLog } from "../log/operated-log.ts";
import { PendingAppends } from "../log/pending-appends.ts";
import type { CommittedEntry, EntryId, Leadership, Leases, LogEntry } from "../log/port.ts";
import { EngineLeader } from "./engine-leader.ts";
import { EngineReader } from "./engine-reader.ts";
import { type ObservedEngine, observeEngine } from "./observed-engine.ts";
import { PeerHints } from "./peer-hints.ts";
import { type Engine, type LogRecord, progressKeyPrefix } from "./port/engine.ts";
import { engineLimits, engineTimes } from "./port/engine-times.ts";
import { RecordRoster } from "./record-roster.ts";
import { RecordWriter } from "./record-writer.ts";
import { findTrimPoint, measureUnarchivedRatio } from "./trim-point.ts";
import { isOtherMarketsLog, verifyLogHistory } from "./verify-log-history.ts";

export interface EngineLogOptions {
  /** The driver for etcd or PostgreSQL. Closing the log also closes the driver. */
  readonly engine: Engine;
  /** The id of the market that the log belongs to. It was written when the log was created (bootstrap-log.ts). */
  readonly cluster: string;
  readonly id: ReplicaId;
  /** A number that is different each time this replica's process starts. */
  readonly incarnation: number;
  /**
   * The ids of all order replicas, including this one. They do not vote or form majorities, because etcd or PostgreSQL
   * replicates the log.
   */
  readonly members: readonly ReplicaId[];
  /** The last entry that the store includes durably. */
  readonly applied: EntryId;
  /**
   * A size limit in bytes. While the log is larger, old entries are removed even if a minority of the replicas still
   * needs them.
   */
  readonly keptBytes: number;
  /** Returns the index up to which the archive can restore the market. Absent if there is no archive. */
  readonly restorableThrough?: () => number;
  readonly random: Random;
  readonly onEvent: (event: EngineLogEvent) => void;
  /**
   * Says whether this replica is fit to be leader. It is called many times a second. `last-resort` means that it should
   * lead only if no other replica does, and `claim` that it should take over even from a working leader.
   */
  readonly fitness: () => "claim" | "fit" | "last-resort" | "unfit";
  /**
   * Called if etcd or PostgreSQL has lost data or now holds a different log. This `EngineLog` is already closed by
   * then. Reopening it shows whether entries that the store has applied were lost.
   */
  readonly onWentBack: () => void;
}

type OptionsWithObservedEngine = EngineLogOptions & { readonly engine: ObservedEngine };

export type EngineLogEvent =
  | {
      readonly kind: "role-changed";
      readonly role: "leader" | "follower";
      readonly term: Term;
      readonly leader: ReplicaId | undefined;
    }
  | { readonly kind: "compacted"; readonly through: LogIndex }
  /** The engine became unreachable, or reachable again. Nothing is committed while it is unreachable. */
  | { readonly kind: "engine-lost" | "engine-found" }
  | { readonly kind: "engine-refuses"; readonly reason: string };

const tickMs = 50;

export class EngineLog implements OperatedLog {
  readonly #options: OptionsWithObservedEngine;
  readonly #writer: RecordWriter;
  readonly #pendingAppends = new PendingAppends();
  readonly #reader: EngineReader;
  readonly #tickTimer: NodeJS.Timeout;
  #endWatch: () => void;
  readonly #hints = new PeerHints();
  #leader: EngineLeader | undefined;
  /** The leader that is stepping down. It still learns of the leases that are given back. */
  #resigning: { readonly leader: EngineLeader; readonly done: Promise<void> } | undefined;
  /** Set once this replica is stopping. It then never takes over. */
  #handedOver: Promise<unknown> | undefined;
  #recallListener: () => void = () => {};
  #leadership: Leadership;
  #leadershipListener: (leadership: Leadership) => void = () => {};
  /**
   * How long the leader must be silent before this replica tries to take over. It is randomized, like Raft's election
   * timeout.
   */
  #takeOverTimeoutMs: number;
  /** The running poll, trim or attempt to take over. */
  #task: Promise<void> | undefined;
  #polledAt = performance.now();
  #trimmedAt = performance.now();
  /** When this replica last resigned as leader to let a fitter replica lead. */
  #lastResignedAt = Number.NEGATIVE_INFINITY;
  /**
   * The queued check of whether this replica still leads. All read barriers that are requested before the check starts
   * share it.
   */
  #nextLeadershipCheck: Promise<boolean> | undefined;
  #currentLeadershipCheck: Promise<unknown> = Promise.resolve();
  #publishedProgress = logIndex(0);
  #members: readonly ReplicaId[];
  #storeHasDiskSpace = true;
  #engineProblem: string | undefined;
  #unarchivedRatio: number | undefined;
  #closed = false;

  private constructor(options: OptionsWithObservedEngine, newest: LogRecord) {
    this.#options = options;
    const { engine, applied, members, onEvent } = options;
    this.#members = members;
    this.#writer = new RecordWriter(engine, newest, {
      news: (record) => {
        this.#onNewRecord(record);
        this.#considerTakeOver();
      },
      reachable: (isReachable) => onEvent({ kind: isReachable ? "engine-found" : "engine-lost" }),
      wentBack: () => this.#onEngineDataLoss(),
    });
    this.#reader = new EngineReader(engine, this.#writer, this.#pendingAppends, logIndex(applied.index + 1));
    this.#takeOverTimeoutMs = this.#randomTakeOverTimeoutMs();
    this.#leadership = { term: term(0), leader: undefined, leading: false };
    this.#onNewRecord(newest);
    this.#endWatch = this.#watchRecords();
    this.#tickTimer = setInterval(() => this.#tick(), tickMs);
    // An empty replica may have the id of one that lost its disk, whose published progress no longer holds.
    if (applied.index === 0) this.#publishProgress(applied.index);
  }

  /**
   * Opens the log, waiting until etcd or PostgreSQL answers. Throws `LostLog` if that database does not hold this
   * market's log, or lacks the last entry that this replica has applied.
   */
  static async open(options: EngineLogOptions): Promise<EngineLog> {
    const { cluster, applied, onEvent } = options;
    const engine = observeEngine(options.engine, (reason) => onEvent({ kind: "engine-refuses", reason }));
    const began = performance.now();
    for (let isReported = false; ;) {
      try {
        const newest = await verifyLogHistory(engine, cluster, applied);
        if (isReported) onEvent({ kind: "engine-found" });
        return new EngineLog({ ...options, engine }, newest);
      } catch (error) {
        if (error instanceof LostLog) throw error;
        if (!isReported && performance.now() - began > engineTimes.lostMs) {
          isReported = true;
          onEvent({ kind: "engine-lost" });
        }
        await sleep(engineTimes.retryMs);
      }
    }
  }

  get leadership(): Leadership {
    return this.#leadership;
  }

  get commitIndex(): LogIndex {
    return this.#reader.released;
  }

  get lastIndex(): LogIndex {
    return this.#leader?.lastIndex ?? this.#writer.newest.last;
  }

  get behind(): LogIndex | undefined {
    return this.#reader.behind;
  }

  get incarnation(): number {
    return this.#options.incarnation;
  }

  get role(): "leader" | "follower" {
    return this.#leader === undefined ? "follower" : "leader";
  }

  /**
   * These status fields never change for this kind of log. etcd or PostgreSQL keeps the entries, so this replica cannot
   * lose them or leave one half-written.
   */
  readonly recovering = undefined;
  readonly inDoubt = false;
  readonly membersCommitted = true;
  readonly writePendingMs = 0;

  get hasRoom(): boolean {
    return this.#storeHasDiskSpace;
  }

  get engineProblem(): string | undefined {
    return this.#engineProblem;
  }

  get unarchivedRatio(): number | undefined {
    return this.#leader && this.#unarchivedRatio;
  }

  get members(): OperatedLog["members"] {
    return this.#members.map((id) => ({ id, role: "voter" }));
  }

  get stats(): OperatedLog["stats"] {
    return { bytes: this.#writer.keptBytes, writes: this.#writer.writeDurations.counts() };
  }

  setMembers(members: readonly ReplicaId[]): void {
    this.#members = members;
  }

  /** Reports whether the store's disk has free space. A leader without free space resigns. */
  setReaderHasRoom(room: boolean): void {
    this.#storeHasDiskSpace = room;
    if (!room && this.#leader !== undefined) this.#resign(this.#leader);
  }

  /** Reports that another replica has answered on a connection, whose end `peerLost` will report. */
  peerConnected(peer: ReplicaId): void {
    this.#hints.connected(peer);
  }

  peerLost(peer: ReplicaId): void {
    this.#hints.lost(peer);
    this.#considerTakeOver();
  }

  readonly leases: Leases = {
    grant: (holder, fresh, frontend) => this.#leader?.grantLease(holder, fresh, frontend),
    acknowledge: (holder, through) => this.#leader?.acknowledge(holder, through),
    end: (holder) => (this.#leader ?? this.#resigning?.leader)?.endLease(holder),
    onRecall: (listener) => {
      this.#recallListener = listener;
    },
    surrenders: {
      // Every record has a roster, because a replica that does not know the field drops it.
      enable: () => {},
      isAwaited: (frontend) => this.#leader?.awaitsSurrender(frontend) === true,
      record: (frontend, term) => this.#leader?.recordSurrender(frontend, term),
    },
  };

  onLeadership(listener: (leadership: Leadership) => void): void {
    this.#leadershipListener = listener;
  }

  append(payload: Uint8Array, fence: Term, token: number): LogIndex {
    const leader = this.#leader;
    if (leader === undefined || leader.term !== fence || this.#closed) throw notLeaderFailure();
    if (this.#pendingAppends.bytes + payload.length > engineLimits.pendingBytes)
      throw unavailableFailure("Too many writes are waiting to be committed. Try again later.");
    const index = leader.append(payload);
    this.#pendingAppends.add(index, { term: fence, token, bytes: payload.length });
    this.#reader.cacheOwnEntry({ index, term: fence, payload });
    return index;
  }

  /**
   * Returns the index that a linearizable read must wait for: the commit index. Only the leader advances that index, so
   * this first confirms that this replica still leads.
   */
  async barrier(): Promise<LogIndex> {
    const leader = this.#leader;
    if (leader === undefined || this.#closed) throw notLeaderFailure();
    const { enrolled } = leader;
    const answered = await this.#checkLeadership();
    if (enrolled !== undefined) await enrolled;
    if (this.#leader !== leader) throw notLeaderFailure();
    if (!answered)
      throw unavailableFailure("The database that keeps the log (etcd or PostgreSQL) does not answer.");
    const { released } = this.#reader;
    return released > leader.inheritedIndex ? released : leader.inheritedIndex;
  }

  committed(after: LogIndex): AsyncIterable<readonly CommittedEntry[]> {
    return this.#reader.committed(after);
  }

  read(from: LogIndex, maxBytes: number): Promise<readonly LogEntry[] | undefined> {
    return this.#reader.read(from, maxBytes);
  }

  /**
   * Resolves when etcd or PostgreSQL is confirmed to have `entry`, or when this log is closed. Call it before using a
   * snapshot from another replica: etcd or PostgreSQL may have lost the snapshot's last entry without that replica
   * noticing.
   */
  async confirmEntryExists(entry: EntryId): Promise<void> {
    const { engine, cluster } = this.#options;
    while (!this.#closed) {
      try {
        await verifyLogHistory(engine, cluster, entry);
        return;
      } catch (error) {
        if (error instanceof LostLog) this.#onEngineDataLoss();
        else await sleep(engineTimes.retryMs);
      }
    }
  }

  restore(index: LogIndex): Promise<void> {
    this.#reader.recordSnapshotInstalled(index);
    return Promise.resolve();
  }

  /**
   * Removes nothing itself, but publishes that this replica no longer needs the entries up to `through`. The leader
   * removes old entries based on what all replicas have published.
   */
  compact(through: LogIndex): void {
    if (!this.#closed && through > this.#publishedProgress) this.#publishProgress(through);
  }

  #publishProgress(through: LogIndex): void {
    this.#publishedProgress = through;
    const key = `${progressKeyPrefix}${this.#options.id}`;
    // If this fails, the log keeps entries longer than necessary, until the next compaction.
    this.#options.engine.putRecord(key, `${through}`).catch(() => undefined);
  }

  /**
   * Prepares for a stop: this replica no longer wants to lead, and a leader resigns. Resolves when another replica can
   * take over, or after `engineTimes.handOverMs`.
   */
  async handOver(): Promise<void> {
    const resign = async (): Promise<void> => {
      if (this.#leader !== undefined) this.#resign(this.#leader);
      // An attempt to take over may be under way. If it succeeds, it resigns at once.
      else await this.#task;
      await this.#resigning?.done;
    };
    this.#handedOver ??= within(engineTimes.handOverMs, resign());
    await this.#handedOver;
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    clearInterval(this.#tickTimer);
    this.#endWatch();
    this.#reader.close();
    await this.handOver();
    this.#writer.close();
    await this.#options.engine.close();
  }

  /**
   * Called when etcd or PostgreSQL turns out to have lost data. Stops all work immediately, and writes nothing more.
   */
  #onEngineDataLoss(): void {
    this.#writer.close();
    if (this.#leader !== undefined) this.#stopLeading(this.#leader);
    void this.close();
    this.#options.onWentBack();
  }

  #resign(leader: EngineLeader): void {
    const done = leader.resign(this.#hints.successorOf(this.#options.id)).then(() => {
      this.#resigning = undefined;
    });
    this.#resigning = { leader, done };
    this.#recallListener();
    this.#stopLeading(leader);
  }

  /**
   * Reads the log's control record to check who leads, and resolves to whether etcd or PostgreSQL answered. To be
   * fresh, the read must be sent after this call. So calls made while a read is in flight share the next read.
   */
  #checkLeadership(): Promise<boolean> {
    this.#nextLeadershipCheck ??= this.#currentLeadershipCheck.then(() => {
      this.#nextLeadershipCheck = undefined;
      const check = this.#readUntilAnswered();
      this.#currentLeadershipCheck = check;
      return check;
    });
    return this.#nextLeadershipCheck;
  }

  async #readUntilAnswered(): Promise<boolean> {
    const limitMs = performance.now() + engineTimes.unconfirmedMs;
    while (!(await this.#writer.refresh())) {
      if (this.#closed || performance.now() > limitMs) return false;
      await sleep(engineTimes.retryMs);
    }
    return true;
  }

  /**
   * Subscribes to changes of the log's control record, and returns a function that unsubscribes. Only followers
   * subscribe. A leader would just get its own records back, and learns from its next write whether it still leads.
   */
  #watchRecords(): () => void {
    return this.#options.engine.watch((record) => this.#writer.observeRecord(record));
  }

  /** Handles a new version of the log's control record (term, leader, last index), written by another replica. */
  #onNewRecord(record: LogRecord): void {
    // Check whether etcd or PostgreSQL was rolled back to older data. A newer record does not rule that out, because
    // another replica may have become leader after the rollback and written it.
    const isForeign = isOtherMarketsLog(record, this.#options.cluster) || record.replacedBy !== undefined;
    if (record.last < this.#reader.released || isForeign) {
      this.#onEngineDataLoss();
      return;
    }
    this.#takeOverTimeoutMs = this.#randomTakeOverTimeoutMs();
    if (this.#leader !== undefined) this.#stopLeading(this.#leader);
    // Another replica is the leader. Any entries that this replica appended as leader, and that are not in the log by
    // now, will never be committed.
    this.#pendingAppends.forgetFrom(logIndex(record.last + 1));
    this.#reader.release(record.released);
    this.#announceLeadership();
  }

  #randomTakeOverTimeoutMs(): number {
    return engineTimes.silenceMs + this.#options.random() * engineTimes.silenceSpreadMs;
  }

  #tick(): void {
    this.#engineProblem = this.#options.engine.problem();
    this.#considerTakeOver();
    if (this.#task !== undefined || this.#closed) return;
    this.#writer.reportSilence();
    const now = performance.now();
    if (this.#leader === undefined) {
      if (now - this.#polledAt >= engineTimes.pollMs && this.#writer.silentMs >= engineTimes.pollMs)
        this.#runExclusively(() => this.#poll());
      return;
    }
    const givesWay = !this.#isSuited && now - this.#lastResignedAt > engineTimes.giveWayAgainMs;
    if (givesWay || this.#options.fitness() === "unfit") {
      this.#lastResignedAt = now;
      this.#resign(this.#leader);
    } else if (now - this.#trimmedAt >= engineTimes.trimMs) this.#runExclusively(() => this.#trimLog());
  }

  get #isSuited(): boolean {
    const fitness = this.#options.fitness();
    return this.#reader.keepsUp && (fitness === "fit" || fitness === "claim");
  }

  /** Whether this replica should try to replace the newest record that it has seen. */
  get #wantsToLead(): boolean {
    const fitness = this.#options.fitness();
    if (this.#leader || this.#resigning || this.#handedOver || this.#closed || fitness === "unfit")
      return false;
    const { silentMs, newest } = this.#writer;
    const isVacant = newest.leader === undefined;
    const patienceMs = this.#takeOverTimeoutMs - (isVacant ? engineTimes.silenceMs : 0);
    // A replica that lags or is hard to reach waits longer before taking over, so it leads only if no other replica
    // does.
    if (!this.#isSuited || !this.#storeHasDiskSpace)
      return silentMs >= patienceMs + 2 * engineTimes.silenceMs;
    if (fitness === "claim" || this.#hints.suspects(newest.leader) || silentMs >= patienceMs) return true;
    // The record of a resignation keeps the incarnation of the replica that has resigned.
    if (!isVacant || newest.incarnation === this.#options.incarnation) return false;
    return newest.successor === this.#options.id || silentMs >= engineTimes.successorMs;
  }

  #considerTakeOver(): void {
    if (this.#task === undefined && this.#wantsToLead) this.#runExclusively(() => this.#takeOver());
  }

  #runExclusively(act: () => Promise<unknown>): void {
    const before = this.#writer.newest;
    this.#task = act().then(() => {
      this.#task = undefined;
      // Without a new record, the next attempt waits for a tick. The engine may be refusing every request.
      if (this.#writer.newest !== before) this.#considerTakeOver();
    });
  }

  async #poll(): Promise<void> {
    this.#polledAt = performance.now();
    await this.#writer.refresh();
  }

  async #takeOver(): Promise<void> {
    // Re-read the control record first: the leader may be alive, and this replica may simply have missed its last
    // write.
    if (!(await this.#writer.refresh()) || !this.#wantsToLead) return;
    const { newest: before, newestSeenAt } = this.#writer;
    const { cluster, id: leader, incarnation } = this.#options;
    const ownTerm = term(before.term + 1 + Math.floor(this.#options.random() * termStepMax));
    const roster = new RecordRoster(ownTerm, before, newestSeenAt);
    const sentAt = performance.now();
    const record: LogRecord = {
      ...before,
      cluster,
      sequence: before.sequence + 1,
      term: ownTerm,
      leader,
      incarnation,
      leasesEnded: false,
      roster: roster.startRound(),
      successor: undefined,
    };
    this.#hints.spend(before.leader);
    const isCutOff = (): boolean => this.#closed || performance.now() - sentAt > engineTimes.silenceMs;
    if (!(await this.#writer.write(record, undefined, isCutOff))) return;
    this.#takeOverTimeoutMs = this.#randomTakeOverTimeoutMs();
    this.#pendingAppends.forgetFrom(logIndex(record.last + 1));
    const own: EngineLeader = new EngineLeader(
      {
        writer: this.#writer,
        onReleased: (through) => this.#reader.release(through),
        onDeposed: () => this.#stopLeading(own),
      },
      record,
      sentAt,
      roster,
    );
    if (this.#handedOver !== undefined) return this.#resign(own);
    this.#leader = own;
    this.#unarchivedRatio = undefined;
    this.#endWatch();
    this.#announceLeadership();
  }

  #stopLeading(leader: EngineLeader): void {
    if (this.#leader !== leader) return;
    leader.end();
    this.#leader = undefined;
    if (!this.#closed) this.#endWatch = this.#watchRecords();
    this.#reader.dropOwnEntries();
    this.#announceLeadership();
  }

  #currentLeadership(): Leadership {
    const { term: current, leader } = this.#writer.newest;
    const leading = this.#leader !== undefined;
    // After this replica has lost the leadership, the newest control record may still name it as leader. In that case,
    // report no leader.
    return { term: current, leader: leader === this.#options.id && !leading ? undefined : leader, leading };
  }

  #announceLeadership(): void {
    const before = this.#leadership;
    const now = this.#currentLeadership();
    if (before.term === now.term && before.leader === now.leader && before.leading === now.leading) return;
    this.#leadership = now;
    const role = now.leading ? "leader" : "follower";
    this.#options.onEvent({ kind: "role-changed", role, term: now.term, leader: now.leader });
    this.#leadershipListener(now);
  }

  /** Removes old log entries that neither the replicas nor the archive need. */
  async #trimLog(): Promise<void> {
    this.#trimmedAt = performance.now();
    const { engine, keptBytes, onEvent } = this.#options;
    const leader = this.#leader;
    const record = this.#writer.newest;
    if (leader === undefined) return;
    try {
      const known = await engine.records(progressKeyPrefix);
      const progress = this.#members.map((id) => Number(known.get(`${progressKeyPrefix}${id}`) ?? 0));
      const restorable = this.#options.restorableThrough?.();
      if (restorable !== undefined)
        this.#unarchivedRatio = await measureUnarchivedRatio(engine, record, keptBytes, restorable);
      const point = await findTrimPoint(engine, record, progress, keptBytes, restorable);
      if (point !== undefined && !(await leader.trim(point))) return;
      // Delete the stored entries before the log's first index, even if this call has not advanced that index. An
      // earlier leader may have advanced it, and then stopped before deleting the entries.
      const { index: through } = (point ?? record).base;
      if (point !== undefined) onEvent({ kind: "compacted", through });
      await engine.removeChunks(through);
    } catch {
      // `observeEngine` has reported the error, and trimming is retried soon.
    }
  }
}

/**
 * A new leader increases the term by a random step of up to this size. With steps of 1, a leader on a rolled-back etcd
 * or PostgreSQL would reuse a term, and replicas would mistake its entries for the lost ones.
 */
const termStepMax = 1_000_000;

function notLeaderFailure(): OperatingFailure {
  return new OperatingFailure("not-leader", "This replica is not the leader.");
}
