/**
 * One order replica: a deterministic state machine (the market) over the replicated log, with its rows in a store.
 *
 * Every replica applies the same entries in log order. Only the leader also proposes entries and answers the commands
 * in them. It answers a command after applying it, so every answer is committed and durable on a majority.
 */

import type { Command } from "../../app/schema.ts";
import {
  commandsProposedWithTick,
  decodeCommand,
  encodeBatch,
  encodeCommand,
  encodeReply,
  requiredRules,
  schema,
} from "../../app/schema.ts";
import { assert } from "../../lib/assert.ts";
import { DecodeError } from "../../lib/bytes.ts";
import { ignoreOperatingFailure } from "../../lib/failure.ts";
import { formatHash } from "../../lib/hash128.ts";
import { listQueryTimeSlices } from "../../lib/pacing.ts";
import type { LogIndex, Position, ReplicaId, Term } from "../../lib/units.ts";
import { counters, isBootstrapped, type Market } from "../../market/state/market.ts";
import { hasBundlesOrLocations } from "../../market/stock/locations.ts";
import { surrendersSince } from "../../market/versions.ts";
import type { ProcessEvent } from "../../protocol/process.ts";
import { answerReads, refuseReads } from "../../protocol/reads/answer-reads.ts";
import { ListQueue } from "../../protocol/reads/list-queue.ts";
import type { ReadRequest } from "../../protocol/reads/read-request.ts";
import { traceId } from "../../protocol/request-events.ts";
import type { AccessSettingsNotice } from "../../protocol/service.ts";
import {
  type LeadershipNotice,
  latestProtocol,
  openAccessNotice,
  type Submission,
  serviceFrames,
} from "../../protocol/service.ts";
import { LostLog } from "../../replication/log/lost-log.ts";
import type { ReplicatedLog } from "../../replication/log/port.ts";
import type { Shipper } from "../../storage/archive/shipping/shipper.ts";
import type { Store } from "../../storage/store/port.ts";
import { computeWriteSet, itemsToAnnounce, OrderItemLookup, toInvalidationScope } from "./affected-items.ts";
import { AppliedProgress } from "./applied-progress.ts";
import { type AppliedEntry, Applier, type ApplierOwner } from "./applier.ts";
import { ApplyPacer } from "./apply-pace.ts";
import { BackgroundQueue } from "./background-queue.ts";
import { type BootstrapCommandSource, Bootstrapper } from "./bootstrapper.ts";
import { ChangeFeed } from "./change-feed.ts";
import { DryOrders } from "./dry-orders.ts";
import { EntryTracer, type EntryTracerOwner } from "./entry-tracer.ts";
import type { FrontendLink } from "./frontend-link.ts";
import { LeaderTerm } from "./leader-term.ts";
import { LeaseTable, type LeaseTableOwner } from "./lease-table.ts";
import { Proposals } from "./proposals.ts";
import { type ReplicaReadContext, runQuery } from "./replica-reads.ts";
import { isServable, RulesUpgrade } from "./rules-upgrade.ts";

/** The leader appends a tick command at this interval, by its monotonic clock. */
const tickMs = 1_000;

export interface ReplicaOptions {
  /** This replica's id, if commits wait for the followers. With a log on etcd or PostgreSQL, they do not. */
  readonly voterId?: ReplicaId | undefined;
  readonly log: ReplicatedLog;
  readonly store: Store;
  /**
   * The market's in-memory state. This object is always updated in place, even when a snapshot from another replica is
   * installed.
   */
  readonly market: Market;
  /** The index of the last log entry that is applied to `market` and `store`. */
  readonly applied: LogIndex;
  /**
   * Whether an unfinished copy of another replica's state was found at startup. The copy must be completed before any
   * entry is applied.
   */
  readonly copying: boolean;
  /**
   * Copies another replica's state, which must include the entry with index `atLeast`. When the promise resolves, the
   * store holds that state durably. When it rejects, for example because `signal` was aborted, all copying has stopped.
   */
  readonly copyState: ApplierOwner["copyState"];
  /** Returns the newest rules version supported by all other replicas and by the processes connected to them. */
  readonly rulesKnownByPeers: () => Promise<number>;
  /** The commands that create the market in an empty log. */
  readonly bootstrapCommands: BootstrapCommandSource;
  /** Overrides the limit on the work (estimated cost to apply) of one log entry, for tests. */
  readonly entryWork?: number | undefined;
  readonly wallClock: () => number;
  /** The highest position that the market has ever reached, as recorded outside the replicas and their log. */
  readonly highestPosition?: { get(): number; raise(position: number): void };
  /**
   * Called if the log has lost entries: it ends before the highest position that the market is known to have reached.
   * This replica then accepts no more commands, and must exit.
   */
  readonly onLostLog?: (found: LostLog) => void;
  /** Ships the log to the market's archive, if there is one. */
  readonly shipper?: Pick<Shipper, "add" | "compactable"> | undefined;
  readonly stopsBefore?: ApplierOwner["stopsBefore"];
  /** Receives the events of the requests that `bazaar watch --requests` traces. */
  readonly traceHost?: EntryTracerOwner["process"];
  readonly onFatal: (error: unknown) => void;
  readonly onApplied: (from: LogIndex, to: LogIndex) => void;
  readonly onEvent?: (
    event: Parameters<LeaseTableOwner["onEvent"]>[0] | Extract<ProcessEvent, { kind: "warning" }>,
  ) => void;
}

interface Announcement {
  readonly bootstrapped: boolean;
  readonly rules: number;
  readonly hasWork: boolean;
  readonly stalled: boolean;
  readonly gate: AccessSettingsNotice;
  readonly hasParts: boolean;
  readonly isIdle: boolean;
}

/** A leader counts as stalled once it has proposed this many `tick` commands without applying any log entry. */
const stalledAfterTicks = 3;

/** A market counts as idle once nothing has changed for this many ticks. */
const idleAfterTicks = 3;

/**
 * While the market is idle, the leader saves its log position to `highestPosition` only once in this many ticks,
 * because each save is a disk write.
 */
const idleTicksPerPositionRecord = 10;

/**
 * The token that marks a log entry for which no submitter awaits a reply, such as a bootstrap command. Such entries do
 * not go through `Proposals`.
 */
const noReplyToken = 0;

/** How many state hashes a replica keeps from its last ticks. */
const recentHashesMax = 16;

export class Replica {
  readonly leases: LeaseTable;
  readonly feed: ChangeFeed;
  readonly pace: ApplyPacer;
  readonly #options: ReplicaOptions;
  readonly #log: ReplicatedLog;
  readonly #market: Market;
  readonly #appliedProgress: AppliedProgress;
  readonly #proposals: Proposals;
  readonly #backgroundQueue: BackgroundQueue;
  readonly #orderItemLookup: OrderItemLookup;
  readonly #applier: Applier;
  readonly #readContext: ReplicaReadContext;
  readonly #frontendLinks = new Set<FrontendLink>();
  readonly #outdatedProcesses = new Set<string>();
  readonly #rulesUpgrade: RulesUpgrade;
  readonly #tracer: EntryTracer | undefined;
  readonly #tickTimer: NodeJS.Timeout;
  readonly #applierRun: Promise<void>;
  /**
   * Set while this replica is the leader of the current term. It stays set during a leadership transfer, when the
   * replica may not append.
   */
  #leaderTerm: LeaderTerm | undefined;
  /** Appends the commands that create the market, if it is not complete yet. Set only while this replica leads. */
  #bootstrapper: Bootstrapper | undefined;
  /** The kinds of command for which `#proposeWhileDue` is running. */
  readonly #kindsBeingProposed = new Set<Command["kind"]>();
  /** The term in which this replica was elected, while it is still applying the entries of earlier leaders. */
  #startingTerm: Term | undefined;
  /**
   * The facts about the market, such as its rules version, that were last announced to front-ends. Used to detect
   * changes.
   */
  #lastAnnouncement: Announcement;
  /** Ticks that this replica has proposed since it last applied an entry. */
  #unappliedTicks = 0;
  /** The number of ticks applied since the last client request or change to the market. */
  #idleTicks = 0;
  readonly #recentHashes: { readonly position: number; readonly hash: string }[] = [];
  #activePosition = 0;
  #isLogLost = false;
  #isClosed = false;
  #lastProposedTerm: number | undefined;

  constructor(options: ReplicaOptions) {
    const { log, market, store, wallClock } = options;
    this.#options = options;
    this.#log = log;
    this.#market = market;
    this.pace = new ApplyPacer(
      () => this.#leaderTerm !== undefined || this.#appliedProgress.isAwaited || this.feed.isAwaited,
      options.voterId,
    );
    this.#appliedProgress = new AppliedProgress(options.applied, market.position, () => this.pace.endPause());
    this.#lastAnnouncement = this.#currentAnnouncement();
    this.leases = new LeaseTable({
      leases: log.leases,
      barrier: () => log.barrier(),
      leaderTerm: () => (this.#appendableTerm() === undefined ? undefined : this.#leaderTerm),
      now: () => performance.now(),
      onEvent: (event) => options.onEvent?.(event),
    });
    this.feed = new ChangeFeed({
      market,
      applied: this.#appliedProgress,
      leases: this.leases,
      notice: () => this.#leadershipNotice(),
      leads: () => this.#leaderTerm !== undefined,
    });
    this.#proposals = new Proposals({
      market: this.#market,
      fence: () => this.#appendableTerm(),
      append: (payload, commands, fence, token) => this.#append(payload, commands, fence, token),
      wallClock,
      partsOfOrder: (command) => this.#orderItemLookup.itemsOfOrder(command)?.length,
      entryWork: options.entryWork,
    });
    this.#backgroundQueue = new BackgroundQueue({
      whenStoreHasRoom: () => store.waitForCapacity("background"),
      whenProposedIsApplied: () => this.#whenProposedIsApplied(),
    });
    this.#tracer =
      options.traceHost &&
      new EntryTracer({ process: options.traceHost, log, market, now: () => performance.now() });
    this.#orderItemLookup = new OrderItemLookup(store);
    this.#rulesUpgrade = new RulesUpgrade({
      market,
      knownLocally: () => this.knownRules,
      knownByPeers: options.rulesKnownByPeers,
      propose: (command) => this.#propose(command),
    });
    this.#readContext = {
      market,
      store,
      applied: this.#appliedProgress,
      readPoint: () => this.#catchUpWithBarrier(),
      lists: new ListQueue(listQueryTimeSlices.replica),
      dryOrders: new DryOrders(market, store),
    };
    this.#applier = new Applier({
      log,
      store,
      market,
      applied: this.#appliedProgress,
      pace: this.pace,
      copying: options.copying,
      copyState: options.copyState,
      take: (token) => this.#proposals.take(token),
      stopsBefore: options.stopsBefore,
      onEntry: (entry) => this.#onEntryApplied(entry),
      onCopied: () => this.#onStateCopied(),
      compactable: (flushed) => options.shipper?.compactable(flushed) ?? flushed,
      onBatch: options.onApplied,
    });
    this.#enableSurrendersIfAdopted();
    log.onLeadership(() => this.#onLeadershipChanged());
    this.#tickTimer = setInterval(() => this.#tick(), tickMs);
    this.#applierRun = this.#applier.run().catch(options.onFatal);
    this.#onLeadershipChanged();
  }

  get market(): Market {
    return this.#market;
  }

  /** Whether this replica is copying another replica's state. */
  get copying(): boolean {
    return this.#applier.copying;
  }

  /** The position of the last request, change to the market, or copied state since the start, or 0. */
  get activePosition(): number {
    return this.#activePosition;
  }

  /** The state hashes after the last entries with a tick. Every replica takes them at the same positions. */
  get recentHashes(): readonly { readonly position: number; readonly hash: string }[] {
    return [...this.#recentHashes];
  }

  get appliedIndex(): LogIndex {
    return this.#appliedProgress.index;
  }

  /** Statistics of this replica's proposals as leader. */
  get proposals(): Pick<Proposals, "waiting" | "durations"> {
    return this.#proposals;
  }

  /** Statistics of the queue of list queries. */
  get lists(): Pick<ListQueue, "samples"> {
    return this.#readContext.lists;
  }

  /** The newest rules version supported by this replica and by every process connected to it. */
  get knownRules(): number {
    return Math.min(this.feed.knownRules, ...Array.from(this.#frontendLinks, (link) => link.knownRules));
  }

  /**
   * Registers a front-end that has sent its hello. The front-end gets a leadership notice now, and another at every
   * change.
   */
  join(link: FrontendLink): void {
    this.#frontendLinks.add(link);
    link.send(serviceFrames.leadership, this.#leadershipNotice());
    this.leases.requestSurrender(link, this.#log.leadership.term);
  }

  /**
   * Whether this front-end is new enough for the replica to serve it. A front-end that is too old would let every
   * caller into a market that requires API keys.
   */
  serves(link: FrontendLink): boolean {
    return link.knownRules >= this.#lastAnnouncement.gate.rules;
  }

  /** Warns, once for each name, that a front-end or catalog was refused because of its version. */
  reportOutdated(name: string): void {
    if (this.#outdatedProcesses.has(name)) return;
    this.#outdatedProcesses.add(name);
    const message = `${name} is refused, because its version of Bazaar is too old to work with this one. Stop the whole market, and start it with this version.`;
    this.#options.onEvent?.({ kind: "warning", message });
  }

  leave(link: FrontendLink): void {
    this.#frontendLinks.delete(link);
    this.leases.leave(link);
  }

  /**
   * Queues a front-end's commands for the log. All are decoded before any is accepted, because every replica must be
   * able to apply whatever is in the log. Throws `DecodeError` if a command is malformed, which a correct front-end
   * never sends.
   */
  submit(link: FrontendLink, submissions: readonly Submission[]): void {
    const traced = link.traced.splice(0);
    if (!this.#acceptsSubmissions || !this.serves(link)) {
      for (const { correlationId } of submissions)
        link.fail(correlationId, this.serves(link) ? "not-leader" : "unavailable");
      return;
    }
    const commands = submissions.map(({ command }) => decodeSubmittedCommand(command));
    submissions.forEach(({ correlationId, command: bytes }, i) => {
      const command = commands[i] as Command;
      if (requiredRules(command) > this.#market.rules.version) {
        link.fail(correlationId, "unavailable");
        return;
      }
      for (const mark of traced)
        if (mark.correlationId === correlationId)
          this.#tracer?.follow(command, traceId(link.name, mark.request));
      this.#queueWhenReady(command, () => this.#proposals.add(command, bytes, { link, correlationId }));
    });
  }

  /** Calls `add` when a submitted command can be queued for the log. For an order, that is at once. */
  #queueWhenReady(command: Command, add: () => void): void {
    if (schema.kindOf(command).isBackground) return void this.#backgroundQueue.add(add);
    const needsItems = this.leases.held || this.#lastAnnouncement.hasParts;
    const loaded = needsItems ? this.#orderItemLookup.load(command) : undefined;
    if (loaded === undefined) add();
    else void loaded.then(add);
  }

  read(link: FrontendLink, requests: readonly ReadRequest[]): void {
    if (this.serves(link)) answerReads(this.#readContext, runQuery, link.requester, requests);
    else refuseReads(link.requester, requests);
  }

  wake(): void {
    this.#log.wake?.();
  }

  /**
   * Called when a read at a follower or a catalog is waiting for the log position `awaited`. The leader then tells the
   * followers as soon as that position is committed, instead of waiting for the next heartbeat.
   */
  announceCommitOf(awaited: Position): void {
    if (this.#leaderTerm === undefined || awaited > this.#leaderTerm.position) return;
    this.#appliedProgress
      .whenPosition(awaited)
      .then(() => this.#log.announceCommit?.(), ignoreOperatingFailure);
  }

  /**
   * Fast-forwards the market's time by `count` ticks, and resolves when they are applied. Only for test markets, whose
   * single replica always leads.
   */
  async skipTicks(count: number): Promise<void> {
    for (let i = 0; i < count; i++) this.#propose({ kind: "tick" });
    for (const command of commandsProposedWithTick(this.#market)) this.#propose(command);
    do {
      assert(
        this.#leaderTerm !== undefined && this.#appendableTerm() !== undefined,
        "only the leader can skip ticks",
      );
      for (const command of this.#dueCommands()) this.#propose(command);
      const last = this.#leaderTerm.position + this.#proposals.waiting;
      while (this.#market.position < last)
        await this.#appliedProgress.whenIndex((this.#appliedProgress.index + 1) as LogIndex);
    } while (this.#dueCommands().length > 0);
  }

  /** Returns the current state hash, and the recent hashes taken at fixed positions, for the replica's status. */
  hashes(): { readonly stateHash: string; readonly hashes: { position: number; hash: string }[] } {
    return {
      stateHash: formatHash(counters(this.#market).hash),
      hashes: this.#market.hashes.map(({ position: at, hash }) => ({ position: at, hash: formatHash(hash) })),
    };
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearInterval(this.#tickTimer);
    if (this.#leaderTerm !== undefined) this.#options.highestPosition?.raise(this.#market.position);
    this.#proposals.abandon();
    this.#applier.close();
    await this.#log.close();
    this.#appliedProgress.close();
    this.#readContext.lists.close();
    await this.#applierRun;
    await this.#options.store.close();
  }

  /**
   * The term in which this replica may append commands, or `undefined`. It must lead, must have applied all entries
   * of earlier leaders, and the market must have all of its initial items. A closed log may still say that it leads.
   */
  #appendableTerm(): Term | undefined {
    const { leading, term } = this.#log.leadership;
    const established = leading && this.#leaderTerm?.term === term && !this.#isLogLost && !this.#isClosed;
    return established && isBootstrapped(this.#market) ? term : undefined;
  }

  get #acceptsSubmissions(): boolean {
    return this.#appendableTerm() !== undefined && isServable(this.#market);
  }

  #leadershipNotice(): LeadershipNotice {
    const { term, leader } = this.#log.leadership;
    const { rules, earlierKeysUntil, ticks } = this.#market;
    const { hasWork, stalled, gate, hasParts, isIdle } = this.#currentAnnouncement();
    const earlierKeys = ticks <= earlierKeysUntil && earlierKeysUntil > 0;
    return {
      term,
      leader,
      leading: this.#acceptsSubmissions,
      rules: { version: rules.version, earlierKeys },
      protocol: latestProtocol,
      ...((hasWork || stalled) && { hasWork }),
      ...(stalled && { stalled }),
      ...(gate.changed > 0 && { hasWork, stalled, gate }),
      ...(hasParts && { hasWork, stalled, gate, hasParts }),
      ...(isIdle && { hasWork, stalled, gate, hasParts, isIdle }),
    };
  }

  #sendLeadershipNotice(): void {
    const notice = this.#leadershipNotice();
    for (const link of this.#frontendLinks) link.send(serviceFrames.leadership, notice);
    this.feed.announce(notice);
  }

  #onLeadershipChanged(): void {
    const { leading, term } = this.#log.leadership;
    if (this.#leaderTerm !== undefined && this.#leaderTerm.term !== term) {
      this.#leaderTerm = undefined;
      this.#bootstrapper = undefined;
      this.leases.dropAll();
      this.#tracer?.termEnded();
    }
    if (leading) this.#startTerm(term);
    else this.#proposals.abandon();
    this.#sendLeadershipNotice();
    for (const link of this.#frontendLinks) this.leases.requestSurrender(link, term);
  }

  /**
   * Starts this replica's term as leader, once it has applied everything that earlier leaders appended.
   *
   * This is also called after a failed leadership transfer, and then the running term simply continues. That is safe,
   * because no other replica can have appended in this term. So the log positions that this leader predicted for its
   * commands are still correct.
   */
  #startTerm(term: Term): void {
    if (this.#leaderTerm !== undefined) {
      this.#bootstrapper?.proceed();
      return;
    }
    if (this.#startingTerm === term) return;
    this.#startingTerm = term;
    const finished = (): void => {
      if (this.#startingTerm === term) this.#startingTerm = undefined;
    };
    this.#checkForLostEntries().then(
      () => {
        finished();
        if (this.#log.leadership.term !== term || this.#isLogLost) return;
        const leaderTerm = new LeaderTerm(term, this.#market.position);
        this.#leaderTerm = leaderTerm;
        this.pace.endPause();
        this.#bootstrapper = this.#createBootstrapper(leaderTerm);
        this.#bootstrapper.proceed();
        this.#rulesUpgrade.proposeOldestServed();
        this.#sendLeadershipNotice();
      },
      (error) => {
        // The check of the log failed, because this replica no longer leads or cannot reach a majority. If it still
        // leads, the next tick tries again.
        ignoreOperatingFailure(error);
        finished();
      },
    );
  }

  /**
   * Checks whether the log has lost entries. It confirms this replica's leadership with a majority, applies all
   * committed entries, and checks that the market has reached `highestPosition`. Rejects if the leadership is not
   * confirmed.
   *
   * `highestPosition` is read first, so an intact log must include it even if this replica is deposed during the check.
   */
  async #checkForLostEntries(): Promise<void> {
    const highest = this.#options.highestPosition?.get() ?? 0;
    await this.#catchUpWithBarrier();
    const { position } = this.#market;
    if (position >= highest || this.#isLogLost) return;
    this.#isLogLost = true;
    this.#proposals.abandon();
    this.#sendLeadershipNotice();
    const found = `The log ends at position ${position}, but the market had reached position ${highest}: the log was replaced by an older copy, or its last entries were lost.`;
    this.#options.onLostLog?.(new LostLog(found));
  }

  /**
   * Creates the bootstrapper for this term. It appends the commands that create the market, if the log lacks some or
   * all of them.
   */
  #createBootstrapper(leaderTerm: LeaderTerm): Bootstrapper {
    const { bootstrapCommands, wallClock, onFatal, onEvent } = this.#options;
    return new Bootstrapper({
      market: this.#market,
      commands: bootstrapCommands,
      leads: () => this.#leaderTerm === leaderTerm && this.#log.leadership.leading,
      append: (command) => {
        const payload = encodeBatch(wallClock(), [encodeCommand(command)]);
        this.#append(payload, [command], leaderTerm.term, noReplyToken);
      },
      onProblem: (message) => onEvent?.({ kind: "warning", message }),
      onFatal,
    });
  }

  /** Whether the replicated log may switch to its idle mode (quiesce), because nothing has changed for several ticks. */
  get #isIdle(): boolean {
    return this.#idleTicks >= idleAfterTicks && this.#log.quiesce !== undefined;
  }

  #tick(): void {
    const { leading, term } = this.#log.leadership;
    if (!leading) return;
    if (this.#appendableTerm() === undefined) {
      this.#startTerm(term);
      return;
    }
    const { highestPosition } = this.#options;
    if (!this.#isIdle || this.#idleTicks % idleTicksPerPositionRecord === 0)
      highestPosition?.raise(this.#market.position);
    // If another host has seen the market at a higher position than this leader's, the log may have lost entries, so
    // check for that. A check that cannot reach a majority is repeated at the next tick.
    if ((highestPosition?.get() ?? 0) > this.#market.position)
      this.#checkForLostEntries().catch(ignoreOperatingFailure);
    this.#rulesUpgrade.proposeOldestServed();
    // The previous leader may have appended a tick a moment ago. Another tick so soon would make holds expire early.
    if (performance.now() - (this.#leaderTerm?.startedMs ?? 0) < tickMs) return;
    this.#propose({ kind: "tick" });
    this.#unappliedTicks++;
    this.#announceIfChanged();
    for (const command of commandsProposedWithTick(this.#market)) this.#propose(command);
    for (const command of this.#dueCommands()) this.#proposeWhileDue(command).catch(ignoreOperatingFailure);
    void this.#rulesUpgrade.proposeIfSupported();
  }

  #dueCommands(): readonly Command[] {
    return schema.commands.flatMap(({ name, due }) =>
      due?.(this.#market) ? ({ kind: name } as Command) : [],
    );
  }

  /**
   * The leader splits long tasks, such as expiring many holds, into several commands. It proposes each only after the
   * previous one is applied, so that orders do not queue behind many. Each kind of command has its own loop, so an
   * import that waits for the store does not delay expiry.
   */
  async #proposeWhileDue(command: Command): Promise<void> {
    if (this.#kindsBeingProposed.has(command.kind)) return;
    this.#kindsBeingProposed.add(command.kind);
    const { due, isBackground } = schema.kindOf(command);
    try {
      while (this.#leaderTerm && this.#appendableTerm() !== undefined && due?.(this.#market)) {
        if (isBackground) await this.#backgroundQueue.add(() => this.#propose(command));
        else this.#propose(command);
        await this.#whenProposedIsApplied();
      }
    } finally {
      this.#kindsBeingProposed.delete(command.kind);
    }
  }

  /** Resolves when all commands that this leader has queued so far are applied, or at once if it no longer leads. */
  async #whenProposedIsApplied(): Promise<void> {
    if (this.#leaderTerm === undefined) return;
    await this.#appliedProgress.whenPosition(
      (this.#leaderTerm.position + this.#proposals.waiting) as Position,
    );
  }

  /** Proposes a command that comes from the leader itself, such as a tick, and not from a front-end. */
  #propose(command: Command): void {
    if (this.#appendableTerm() !== undefined) this.#proposals.add(command, encodeCommand(command), undefined);
  }

  /**
   * Appends a log entry, and tells the lease holders which cached items it invalidates. Every append must go through
   * this method, because it keeps track of the log positions that the appended commands will get.
   */
  #append(payload: Uint8Array, commands: readonly Command[], fence: Term, token: number): void {
    const leaderTerm = this.#leaderTerm;
    assert(
      leaderTerm?.term === fence,
      () => `cannot append in term ${fence}, in which this replica does not lead`,
    );
    const index = this.#log.append(payload, fence, token);
    const writeSet = computeWriteSet(
      this.#market,
      commands,
      leaderTerm.unapplied,
      this.#orderItemLookup.itemsOfOrder,
    );
    leaderTerm.appended(index, commands.length, writeSet);
    this.#lastProposedTerm = leaderTerm.term;
    this.#tracer?.appended(index, leaderTerm.position, commands);
    if (!this.leases.held) return;
    const toAnnounce = this.leases.hasAnnouncements ? itemsToAnnounce(writeSet) : undefined;
    this.leases.invalidate(index, leaderTerm.position, toInvalidationScope(writeSet), toAnnounce);
    if (this.#proposals.waiting === 0) this.leases.endAnnouncements();
  }

  async #catchUpWithBarrier(): Promise<void> {
    await this.#appliedProgress.whenIndex(await this.#log.barrier());
  }

  #onEntryApplied(entry: AppliedEntry): void {
    const { index, term, commands, replies, proposed, items, journal } = entry;
    this.#readContext.dryOrders.applied(commands);
    const hasRequests = !commands.every(isRoutineCommand);
    this.#options.shipper?.add(index, hasRequests);
    if (this.#leaderTerm?.term === term) this.#leaderTerm.applied(index, this.#market.position, items);
    if (term === this.#lastProposedTerm) this.#tracer?.reportRestocks(entry);
    if (proposed !== undefined) {
      this.#tracer?.applied(entry);
      for (let i = 0; i < replies.length; i++) {
        const submitter = proposed.submitters[i];
        const reply = replies[i];
        if (submitter !== undefined && reply !== undefined)
          submitter.link.reply(submitter.correlationId, encodeReply(reply));
      }
    }
    this.#unappliedTicks = 0;
    if (commands.some(isTick)) this.#recordRecentHash();
    if (hasRequests || items.length > 0 || journal.length > 0) {
      this.#idleTicks = 0;
      this.#activePosition = this.#market.position;
    } else if (commands.some(isTick)) this.#idleTicks++;
    if (proposed !== undefined && this.#isIdle) this.#log.quiesce?.();
    this.feed.publish(index, items);
    this.#bootstrapper?.proceed();
    if (!this.#lastAnnouncement.bootstrapped) this.#rulesUpgrade.proposeOldestServed();
    this.#announceIfChanged();
  }

  #recordRecentHash(): void {
    const { position, stateHash } = this.#market;
    this.#recentHashes.push({ position, hash: formatHash(stateHash.value()) });
    if (this.#recentHashes.length > recentHashesMax) this.#recentHashes.shift();
  }

  #onStateCopied(): void {
    this.#activePosition = this.#market.position;
    this.feed.restart();
    this.#announceIfChanged();
  }

  #currentAnnouncement(): Announcement {
    const { rules } = this.#market;
    const hasWork = schema.features.some(({ needsFrontends }) => needsFrontends?.(this.#market));
    const stalled = this.#unappliedTicks >= stalledAfterTicks;
    const gate = schema.gate?.state(this.#market) ?? openAccessNotice;
    return {
      bootstrapped: isBootstrapped(this.#market),
      rules: rules.version,
      hasWork,
      stalled,
      gate,
      hasParts: hasBundlesOrLocations(this.#market),
      isIdle: hasWork && this.#idleTicks >= idleAfterTicks,
    };
  }

  #announceIfChanged(): void {
    const before = this.#lastAnnouncement;
    const now = this.#currentAnnouncement();
    const isSame =
      before.bootstrapped === now.bootstrapped &&
      before.rules === now.rules &&
      before.hasWork === now.hasWork &&
      before.isIdle === now.isIdle &&
      before.hasParts === now.hasParts;
    if (isSame && before.stalled === now.stalled && before.gate.changed === now.gate.changed) return;
    this.#lastAnnouncement = now;
    this.#enableSurrendersIfAdopted();
    this.#sendLeadershipNotice();
  }

  /** An outdated replica cannot read rosters. Without them, it reaches the adoption of newer rules, and says why it stops. */
  #enableSurrendersIfAdopted(): void {
    if (this.#market.rules.version >= surrendersSince) this.#log.leases.surrenders?.enable();
  }
}

const isTick = ({ kind }: Command): boolean => kind === "tick";
const isRoutineCommand = (command: Command): boolean =>
  isTick(command) || schema.kindOf(command).isRoutine?.(command) === true;

function decodeSubmittedCommand(bytes: Uint8Array): Command {
  const command = decodeCommand(bytes);
  if (schema.kindOf(command).from === "leader")
    throw new DecodeError(
      `a front-end submitted the command ${command.kind}, which only the leader may issue`,
    );
  return command;
}
