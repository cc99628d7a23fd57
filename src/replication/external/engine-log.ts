/**
 * The replicated log on an external engine, which keeps the entries on a majority of its own machines. So several
 * machines can run one market, and none of them keeps a part of the log that the others need.
 *
 * The members share one record (engine.ts). The leader replaces it with every write. A member that sees no new record
 * for a second takes over by writing one of the next term. It relies on no clock but its own, and only to decide when to
 * try: which of two writers succeeds is decided by the engine.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { OperatingFailure } from "../../lib/failure.ts";
import type { Random } from "../../lib/random.ts";
import { type LogIndex, logIndex, type ReplicaId, type Term, term } from "../../lib/units.ts";
import { LostLog } from "../log/lost-log.ts";
import type { OperatedLog } from "../log/operated-log.ts";
import { PendingAppends } from "../log/pending-appends.ts";
import type { CommittedEntry, EntryId, Leadership, Leases, LogEntry } from "../log/port.ts";
import { checkHistory, isOtherMarketsLog } from "./check-history.ts";
import { EngineLeader } from "./engine-leader.ts";
import { EngineReader } from "./engine-reader.ts";
import { type ObservedEngine, observeEngine } from "./observed-engine.ts";
import type { Engine, LogRecord } from "./port/engine.ts";
import { engineLimits, engineTimes } from "./port/engine-times.ts";
import { RecordWriter } from "./record-writer.ts";
import { trimPoint } from "./trim-point.ts";

export interface EngineLogOptions {
  /** The engine's driver, which is closed together with the log. */
  readonly engine: Engine;
  /** The id of the market, which bootstrapped the log (bootstrap-log.ts). */
  readonly cluster: string;
  readonly id: ReplicaId;
  /** A number that is different at every start of this member. */
  readonly incarnation: number;
  /** All members, this one included. They count in no majority, because the engine keeps the log. */
  readonly members: readonly ReplicaId[];
  /** The last entry that the store includes durably. */
  readonly applied: EntryId;
  /** While the log is larger than this, entries are removed although a minority of the members still needs them. */
  readonly keptBytes: number;
  readonly random: Random;
  readonly onEvent: (event: EngineLogEvent) => void;
  /**
   * Whether this member is fit to lead. It is called many times a second. `last-resort` means that it should lead only
   * if no other member does.
   */
  readonly fitness: () => "fit" | "last-resort" | "unfit";
  /**
   * Called, after this log has been closed, if the engine has lost data or now holds a different log. Reopening the log
   * shows whether entries that the store has applied were lost.
   */
  readonly onWentBack: () => void;
}

type OpenedOptions = EngineLogOptions & { readonly engine: ObservedEngine };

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
const progressPrefix = "progress/";

export class EngineLog implements OperatedLog {
  readonly #options: OpenedOptions;
  readonly #writer: RecordWriter;
  readonly #pendingAppends = new PendingAppends();
  readonly #reader: EngineReader;
  readonly #ticker: NodeJS.Timeout;
  #endWatch: () => void;
  #leader: EngineLeader | undefined;
  #leadership: Leadership;
  #listener: (leadership: Leadership) => void = () => {};
  /** A random part of the time that this member waits before it takes over. */
  #patienceMs: number;
  #busy = false;
  #polledAt = performance.now();
  #trimmedAt = performance.now();
  /** When this member last resigned because another should lead. */
  #gaveWayAt = Number.NEGATIVE_INFINITY;
  /** The next leadership check. All barriers that are requested before it begins share it. */
  #nextCheck: Promise<boolean> | undefined;
  #check: Promise<unknown> = Promise.resolve();
  #published = logIndex(0);
  #members: readonly ReplicaId[];
  #readerHasRoom = true;
  #engineProblem: string | undefined;
  #closed = false;

  private constructor(options: OpenedOptions, newest: LogRecord) {
    this.#options = options;
    const { engine, applied, members, onEvent } = options;
    this.#members = members;
    this.#writer = new RecordWriter(engine, newest, {
      news: (record) => this.#news(record),
      reachable: (isReachable) => onEvent({ kind: isReachable ? "engine-found" : "engine-lost" }),
      wentBack: () => this.#wentBack(),
    });
    this.#reader = new EngineReader(engine, this.#writer, this.#pendingAppends, logIndex(applied.index + 1));
    this.#patienceMs = this.#randomPatience();
    this.#leadership = { term: term(0), leader: undefined, leading: false };
    this.#news(newest);
    this.#endWatch = this.#watch();
    this.#ticker = setInterval(() => this.#tick(), tickMs);
  }

  /** Waits until the engine answers. Throws `LostLog` unless it has this market's log, with the entry that the store applied last. */
  static async open(options: EngineLogOptions): Promise<EngineLog> {
    const { cluster, applied, onEvent } = options;
    const engine = observeEngine(options.engine, (reason) => onEvent({ kind: "engine-refuses", reason }));
    const began = performance.now();
    for (let isReported = false; ; ) {
      try {
        const newest = await checkHistory(engine, cluster, applied);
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
    return this.#leader?.last ?? this.#writer.newest.last;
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

  /** The engine's own machines keep the log, so this member cannot lose it. */
  readonly recovering = undefined;
  readonly inDoubt = false;
  readonly membersCommitted = true;
  readonly writePendingMs = 0;

  get hasRoom(): boolean {
    return this.#readerHasRoom;
  }

  get engineProblem(): string | undefined {
    return this.#engineProblem;
  }

  get members(): OperatedLog["members"] {
    return this.#members.map((id) => ({ id, role: "voter" }));
  }

  get stats(): OperatedLog["stats"] {
    return { bytes: this.#writer.keptBytes, writes: this.#writer.durations.counts() };
  }

  setMembers(members: readonly ReplicaId[]): void {
    this.#members = members;
  }

  /** Whether the store's disk has space. Without it, this member does not lead. */
  setReaderHasRoom(room: boolean): void {
    this.#readerHasRoom = room;
    if (!room && this.#leader !== undefined) void this.#resign(this.#leader);
  }

  readonly leases: Leases = {
    grant: (holder, fresh) => this.#leader?.grant(holder, fresh),
    acknowledge: (holder, through) => this.#leader?.acknowledge(holder, through),
    end: (holder) => this.#leader?.endLease(holder),
    // Leadership changes only when the leader stops, and then its connections to the holders are closed already.
    onRecall: () => {},
  };

  onLeadership(listener: (leadership: Leadership) => void): void {
    this.#listener = listener;
  }

  append(payload: Uint8Array, fence: Term, token: number): LogIndex {
    const leader = this.#leader;
    if (leader === undefined || leader.term !== fence || this.#closed) throw notLeaderFailure();
    if (this.#pendingAppends.bytes + payload.length > engineLimits.pendingBytes)
      throw new OperatingFailure(
        "unavailable",
        "Too many writes are waiting to be committed. Try again later.",
      );
    const index = leader.append(payload);
    this.#pendingAppends.add(index, { term: fence, token, bytes: payload.length });
    this.#reader.add({ index, term: fence, payload });
    return index;
  }

  /** Every member delivers only what its leader released. So it is enough to see that this member still leads. */
  async barrier(): Promise<LogIndex> {
    const leader = this.#leader;
    if (leader === undefined || this.#closed) throw notLeaderFailure();
    const answered = await this.#checkLeadership();
    if (this.#leader !== leader) throw notLeaderFailure();
    if (!answered)
      throw new OperatingFailure("unavailable", "The engine that keeps the log does not answer.");
    const { released } = this.#reader;
    return released > leader.inherited ? released : leader.inherited;
  }

  committed(after: LogIndex): AsyncIterable<readonly CommittedEntry[]> {
    return this.#reader.committed(after);
  }

  read(from: LogIndex, maxBytes: number): Promise<readonly LogEntry[] | undefined> {
    return this.#reader.read(from, maxBytes);
  }

  /**
   * Resolves when the log is known to have this entry, or is closed. Call it before using a state copied from another
   * replica, which may not have noticed yet that the engine has lost the entry.
   */
  async confirm(entry: EntryId): Promise<void> {
    const { engine, cluster } = this.#options;
    while (!this.#closed) {
      try {
        await checkHistory(engine, cluster, entry);
        return;
      } catch (error) {
        if (error instanceof LostLog) this.#wentBack();
        else await sleep(engineTimes.retryMs);
      }
    }
  }

  restore(index: LogIndex): Promise<void> {
    this.#reader.restored(index);
    return Promise.resolve();
  }

  /** Only records this member's progress. The leader removes old entries based on the progress of all members. */
  compact(through: LogIndex): void {
    if (this.#closed || through <= this.#published) return;
    this.#published = through;
    const key = `${progressPrefix}${this.#options.id}`;
    // If this fails, the log keeps entries longer than necessary, until the next compaction.
    this.#options.engine.putRecord(key, `${through}`).catch(() => undefined);
  }

  async close(): Promise<void> {
    if (this.#closed) return;
    this.#closed = true;
    clearInterval(this.#ticker);
    this.#endWatch();
    this.#reader.close();
    if (this.#leader !== undefined) await this.#resign(this.#leader);
    this.#writer.close();
    await this.#options.engine.close();
  }

  /** Handles an engine that has lost data: stops all work at once, and writes nothing more. */
  #wentBack(): void {
    this.#writer.close();
    if (this.#leader !== undefined) this.#stopLeading(this.#leader);
    void this.close();
    this.#options.onWentBack();
  }

  async #resign(leader: EngineLeader): Promise<void> {
    const resigned = leader.resign();
    this.#stopLeading(leader);
    await resigned;
  }

  /**
   * Reads the engine's record to check who leads, and resolves to whether the engine answered. The request is always
   * sent after the call: calls during a request share the next request.
   */
  #checkLeadership(): Promise<boolean> {
    this.#nextCheck ??= this.#check.then(() => {
      this.#nextCheck = undefined;
      const check = this.#readUntilAnswered();
      this.#check = check;
      return check;
    });
    return this.#nextCheck;
  }

  async #readUntilAnswered(): Promise<boolean> {
    const limitMs = performance.now() + engineTimes.unconfirmedMs;
    while (!(await this.#writer.refresh())) {
      if (this.#closed || performance.now() > limitMs) return false;
      await sleep(engineTimes.retryMs);
    }
    return true;
  }

  /** Only followers watch. A leader would get its own records back, and its next write tells if it still leads. */
  #watch(): () => void {
    return this.#options.engine.watch((record) => this.#writer.see(record));
  }

  /** Handles a record that another member has written. */
  #news(record: LogRecord): void {
    // Another member may have led on a rolled-back log before this member noticed the rollback.
    if (record.last < this.#reader.released || isOtherMarketsLog(record, this.#options.cluster)) {
      this.#wentBack();
      return;
    }
    this.#patienceMs = this.#randomPatience();
    if (this.#leader !== undefined) this.#stopLeading(this.#leader);
    // Entries that this member appended, but that are not in the log by now, will never be committed.
    this.#pendingAppends.forgetFrom(logIndex(record.last + 1));
    this.#reader.release(record.released);
    this.#announce();
  }

  #randomPatience(): number {
    return engineTimes.silenceMs + this.#options.random() * engineTimes.silenceSpreadMs;
  }

  #tick(): void {
    this.#engineProblem = this.#options.engine.problem();
    if (this.#busy || this.#closed) return;
    this.#writer.reportSilence();
    const { silentMs, newest } = this.#writer;
    const fitness = this.#options.fitness();
    const isSuited = this.#reader.keepsUp && fitness === "fit";
    if (this.#leader !== undefined) {
      if (
        fitness === "unfit" ||
        (!isSuited && performance.now() - this.#gaveWayAt > engineTimes.giveWayAgainMs)
      ) {
        this.#gaveWayAt = performance.now();
        void this.#resign(this.#leader);
      } else if (performance.now() - this.#trimmedAt >= engineTimes.trimMs)
        void this.#exclusively(() => this.#trim());
      return;
    }
    // A member that lags or is hard to reach lets others go first, and leads only if nobody does.
    const isReady = isSuited && this.#readerHasRoom;
    const patienceMs = this.#patienceMs + (isReady ? 0 : 2 * engineTimes.silenceMs);
    const isVacant = newest.leader === undefined;
    if (fitness !== "unfit" && silentMs >= (isVacant ? patienceMs - engineTimes.silenceMs : patienceMs))
      void this.#exclusively(() => this.#takeOver());
    else if (performance.now() - this.#polledAt >= engineTimes.pollMs && silentMs >= engineTimes.pollMs)
      void this.#exclusively(() => this.#poll());
  }

  async #exclusively(act: () => Promise<unknown>): Promise<void> {
    this.#busy = true;
    try {
      await act();
    } finally {
      this.#busy = false;
    }
  }

  async #poll(): Promise<void> {
    this.#polledAt = performance.now();
    await this.#writer.refresh();
  }

  async #takeOver(): Promise<void> {
    const before = this.#writer.newest;
    // Read the record first: this member may simply have missed a newer one.
    if (!(await this.#writer.refresh()) || this.#writer.newest !== before || this.#closed) return;
    const { cluster, id: leader, incarnation } = this.#options;
    const sentAt = performance.now();
    const record: LogRecord = {
      ...before,
      cluster,
      sequence: before.sequence + 1,
      term: term(before.term + 1 + Math.floor(this.#options.random() * termStepMax)),
      leader,
      incarnation,
      leasesEnded: false,
    };
    const isCutOff = (): boolean => this.#closed || performance.now() - sentAt > engineTimes.silenceMs;
    if (!(await this.#writer.write(record, undefined, isCutOff)) || this.#closed) return;
    this.#patienceMs = this.#randomPatience();
    this.#pendingAppends.forgetFrom(logIndex(record.last + 1));
    const own: EngineLeader = new EngineLeader(
      {
        writer: this.#writer,
        onReleased: (through) => this.#reader.release(through),
        onDeposed: () => this.#stopLeading(own),
      },
      record,
      sentAt,
      before.leasesEnded,
    );
    this.#leader = own;
    this.#endWatch();
    this.#announce();
  }

  #stopLeading(leader: EngineLeader): void {
    if (this.#leader !== leader) return;
    leader.end();
    this.#leader = undefined;
    if (!this.#closed) this.#endWatch = this.#watch();
    this.#reader.forgetOwn();
    this.#announce();
  }

  #currentLeadership(): Leadership {
    const { term: current, leader } = this.#writer.newest;
    const leading = this.#leader !== undefined;
    // After this member has lost the leadership, its own record may still be the newest.
    return { term: current, leader: leader === this.#options.id && !leading ? undefined : leader, leading };
  }

  #announce(): void {
    const before = this.#leadership;
    const now = this.#currentLeadership();
    if (before.term === now.term && before.leader === now.leader && before.leading === now.leading) return;
    this.#leadership = now;
    const role = now.leading ? "leader" : "follower";
    this.#options.onEvent({ kind: "role-changed", role, term: now.term, leader: now.leader });
    this.#listener(now);
  }

  /** Removes entries that the members no longer need. */
  async #trim(): Promise<void> {
    this.#trimmedAt = performance.now();
    const { engine, keptBytes, onEvent } = this.#options;
    const leader = this.#leader;
    const record = this.#writer.newest;
    if (leader === undefined) return;
    try {
      const known = await engine.records(progressPrefix);
      const progress = this.#members.map((id) => Number(known.get(`${progressPrefix}${id}`) ?? 0));
      const point = await trimPoint(engine, record, progress, keptBytes);
      if (point !== undefined && !(await leader.trim(point))) return;
      // This also removes what an earlier leader had no time to remove.
      const { index: through } = (point ?? record).base;
      if (point !== undefined) onEvent({ kind: "compacted", through });
      await engine.removeChunks(through);
    } catch {
      // `observeEngine` has reported the error, and trimming is retried soon.
    }
  }
}

/**
 * Terms advance by a random step. Otherwise a leader on an engine that was rolled back would repeat a term, and replicas
 * would take its entries for the lost ones.
 */
const termStepMax = 1_000_000;

function notLeaderFailure(): OperatingFailure {
  return new OperatingFailure("not-leader", "This replica is not the leader.");
}
