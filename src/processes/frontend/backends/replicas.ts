/**
 * The front-end's connections to the order replicas and catalogs, one per process. This class tracks the leader, and
 * passes frames between the connections, the outbox (writes) and the read dispatcher (reads). Messages from the same
 * turn of the event loop are combined into one frame per replica. Frames about the cache lease go to the `LeaseHolder`.
 */

import { readItemRows } from "../../../api/http/reads/decoding.ts";
import { frontendTimes } from "../../../api/http/request/limits.ts";
import type {
  Admission,
  ListQuery,
  QueryCallback,
  Recipient,
  ReplicaClient,
  SubmissionCallback,
} from "../../../api/http/services/replica-client.ts";
import { latestRules } from "../../../app/schema.ts";
import { type ByteReader, DecodeError } from "../../../lib/bytes.ts";
import type { ServiceAddress } from "../../../lib/net/address.ts";
import type { OutgoingFrame } from "../../../lib/net/frame.ts";
import { RestingTimer } from "../../../lib/net/resting-timer.ts";
import type { Position } from "../../../lib/units.ts";
import type { ItemReference } from "../../../market/items/item-reference.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { oldestServedRules } from "../../../market/versions.ts";
import type { Hello } from "../../../protocol/hello.ts";
import type { AnnouncementsEnd, Invalidation, LeaseGrant } from "../../../protocol/lease.ts";
import { Links, type Peer } from "../../../protocol/links.ts";
import type { FrontendConfig, ProcessEvent } from "../../../protocol/process.ts";
import type { Freshness, Query, ReadRequest } from "../../../protocol/reads/read-request.ts";
import { readRequests } from "../../../protocol/reads/read-request.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import type { CommandObservers } from "../../../protocol/request-events.ts";
import type { AccessSettingsNotice } from "../../../protocol/service.ts";
import {
  type LeadershipNotice,
  newerAccessNotice,
  openAccessNotice,
  type ReadReply,
  type RulesNotice,
  serviceFrames,
} from "../../../protocol/service.ts";
import { DeadLinkDetector, silenceTimeouts } from "./dead-link-detector.ts";
import { Outbox, type PendingSubmission } from "./outbox.ts";
import { ReadDispatcher } from "./read-dispatcher.ts";
import { TracedSubmissions } from "./traced-submissions.ts";

interface Replica extends Peer {
  notice: LeadershipNotice | undefined;
}

function createReplicaPeer(address: ServiceAddress): Replica & { link: number } {
  return { address, link: 0, notice: undefined };
}

export interface KnownLeader {
  readonly link: number;
  readonly replica: number;
  readonly term: number;
}

const hasServedRules = ({ rules }: LeadershipNotice): boolean => (rules?.version ?? 1) >= oldestServedRules;

/** Whether the sender accepts submissions. A leader of the previous release says so under any rules. */
const isServingLeader = (notice: LeadershipNotice): boolean => notice.leading && hasServedRules(notice);

/** Returns the replica with the highest term among those that report being the leader. */
function chooseLeader(replicas: readonly Replica[]): KnownLeader | undefined {
  let leader: KnownLeader | undefined;
  for (const { link, address, notice } of replicas) {
    if (
      notice !== undefined &&
      isServingLeader(notice) &&
      (leader === undefined || notice.term > leader.term)
    )
      leader = { link, replica: address.id, term: notice.term };
  }
  return leader;
}

/**
 * The part of a front-end that holds the cache lease granted by the leader, and receives all frames about that lease.
 * Each `nowMs` is a fresh reading of the clock.
 */
export interface LeaseHolder {
  leaderChanged(leader: KnownLeader | undefined): void;
  granted(nowMs: number, link: number, grant: LeaseGrant): void;
  recalled(nowMs: number, link: number, session: number): void;
  /** Gives up any lease of a term before `term`, and refuses further ones. */
  surrender(nowMs: number, term: number): void;
  invalidated(nowMs: number, link: number, invalidation: Invalidation): void;
  /**
   * Called before writes to these items are sent on this link. Tries to announce the items, that is, to acknowledge their
   * cache invalidations in advance. Returns whether an announcement was sent.
   */
  announce(nowMs: number, link: number, items: readonly ItemReference[]): boolean;
  covered(nowMs: number, link: number, invalidation: Invalidation): void;
  announcementsEnded(nowMs: number, link: number, end: AnnouncementsEnd): void;
  changed(nowMs: number, link: number, at: Position, rows: readonly ItemRow[]): void;
  tick(nowMs: number): void;
}

export interface ReplicasOwner {
  /** Monotonic milliseconds. */
  now(): number;
  emit(event: ProcessEvent): void;
  readonly leaseHolder: LeaseHolder;
  readonly requestWatcher?: { readonly isActive: boolean };
  /** Called just before queued messages are sent: the last chance to add more. */
  beforeFlush(): void;
  /** Called on every tick of the shared timer, after deadlines were checked. */
  afterTick(nowMs: number): void;
  /**
   * The number of milliseconds by which the next timer tick may be delayed. Sending anything in the meantime ends the
   * delay.
   */
  restMs(nowMs: number): number;
}

export class Replicas implements ReplicaClient {
  readonly #owner: ReplicasOwner;
  readonly #replicaLinks: Links<Replica>;
  readonly #catalogLinks: Links<Peer>;
  readonly #outbox: Outbox<SubmissionCallback>;
  readonly #reads = new ReadDispatcher();
  readonly #tracedSubmissions = new TracedSubmissions();
  readonly #deadLinkDetector: DeadLinkDetector;
  readonly #timer: RestingTimer;
  #lastLinkNumber = 0;
  #leader: KnownLeader | undefined;
  /** The last time at which this front-end knew of a leader. */
  #lastLeaderMs: number;
  #flushScheduled = false;
  /**
   * The front-end tells the leader which log position its reads are waiting for. This records the highest position
   * reported, and when. Only a higher position causes a new report. The record expires, so that one read for a
   * far-future position cannot suppress all later reports.
   */
  #lastAwaitedReport = { position: 0, reportedMs: 0 };
  /**
   * The last time at which a request queued something for a replica or catalog. Used to detect that the front-end is
   * idle.
   */
  #lastUsedMs: number;
  /**
   * The last time that the replicas were known to be awake, because the leader sent a frame or this front-end sent them
   * `wake` frames.
   */
  #lastAwakeMs = 0;
  /**
   * The items affected by commands submitted since the last flush. The next flush announces them: it acknowledges their
   * cache invalidation in advance.
   */
  #itemsToAnnounce: ItemReference[] = [];
  #resendsReported = 0;
  #rulesNotice: RulesNotice | undefined;
  #hasBackgroundWork = false;
  #hasBundlesOrLocations = false;
  #accessNotice = openAccessNotice;
  /** Callbacks that wait until the version of the market's rules is known. */
  #rulesVersionWaiters: (() => void)[] = [];

  constructor(
    config: Pick<FrontendConfig, "orders" | "catalogs" | "cluster" | "name">,
    incarnation: number,
    host: ReplicasOwner,
  ) {
    this.#owner = host;
    this.#lastLeaderMs = host.now();
    this.#lastUsedMs = this.#lastLeaderMs;
    this.#outbox = new Outbox(this.#lastLeaderMs);
    const { cluster, name } = config;
    const hello: Hello = { cluster, role: "frontend", name, id: latestRules, incarnation };
    const nextLink = (): number => ++this.#lastLinkNumber;
    this.#replicaLinks = new Links<Replica>(config.orders.map(createReplicaPeer), hello, {
      nextLink,
      opened: ({ address }) => host.emit({ kind: "peer-connected", peer: address.name }),
      frame: (replica, kind, body) => this.#frameReceived(replica, kind, body),
      closed: (replica, link) => this.#linkClosed(replica, link),
    });
    const catalogs = config.catalogs.map((address) => ({ address, link: 0 }));
    this.#catalogLinks = new Links<Peer>(catalogs, hello, {
      nextLink,
      opened: ({ address }) => this.#catalogsChanged("peer-connected", address),
      frame: ({ link }, kind, body) => {
        if (kind !== serviceFrames.readReplies.kind)
          throw new DecodeError(`a catalog sent an unexpected frame of kind ${kind}`);
        this.#repliesReceived(host.now(), link, serviceFrames.readReplies.read(body));
      },
      closed: ({ address }) => this.#catalogsChanged("peer-lost", address),
    });
    this.#deadLinkDetector = new DeadLinkDetector(this.#lastLeaderMs, {
      // The probe's answer is ignored: any answer, even a refusal, shows that the link is alive.
      probe: (link) =>
        this.#reads.ask(
          { kind: "position" },
          { kind: "stale" },
          link,
          host.now() + silenceTimeouts.disconnectAfterMs,
          () => {},
        ),
      disconnect: (link) => this.#replicaLinks.reset(link),
    });
    this.#timer = new RestingTimer(frontendTimes.tickMs, {
      tick: () => this.#tick(),
      restMs: () =>
        this.#isBusy
          ? 0
          : Math.min(this.#isIdle ? frontendTimes.idleMs : frontendTimes.restMs, host.restMs(host.now())),
    });
  }

  get leader(): (KnownLeader & { readonly address: ServiceAddress }) | undefined {
    const leader = this.#leader;
    const replica = leader && this.#replicaLinks.peer(leader.link);
    return leader && replica && { ...leader, address: replica.address };
  }

  get isLeaderStalled(): boolean {
    return this.#replicaLinks.peer(this.#leader?.link ?? 0)?.notice?.stalled === true;
  }

  get reached(): readonly number[] {
    return this.#replicaLinks.peers.flatMap(({ address, notice }) =>
      notice === undefined ? [] : address.id,
    );
  }

  get leaderlessMs(): number {
    return this.#leader === undefined ? this.#owner.now() - this.#lastLeaderMs : 0;
  }

  get rules(): RulesNotice | undefined {
    return this.#rulesNotice;
  }

  get isMarketStarting(): boolean {
    if (this.#rulesNotice !== undefined) return false;
    const notices = this.#replicaLinks.peers.flatMap(({ notice }) => notice ?? []);
    return notices.length > 0 && !notices.some(hasServedRules);
  }

  get gate(): AccessSettingsNotice {
    return this.#accessNotice;
  }

  get hasParts(): boolean {
    return this.#hasBundlesOrLocations;
  }

  get hasWork(): boolean {
    return this.#hasBackgroundWork;
  }

  get isWorkIdle(): boolean {
    return this.#replicaLinks.peer(this.#leader?.link ?? 0)?.notice?.isIdle === true;
  }

  whenRulesKnown(then: () => void): void {
    if (this.#rulesNotice !== undefined || this.leaderlessMs >= requestTimeouts.leaderlessMs) then();
    else this.#rulesVersionWaiters.push(then);
  }

  #notifyRulesVersionWaiters(): void {
    const awaiting = this.#rulesVersionWaiters;
    if (awaiting.length === 0) return;
    this.#rulesVersionWaiters = [];
    for (const then of awaiting) this.whenRulesKnown(then);
  }

  get pendingOrders(): number {
    return this.#outbox.size;
  }

  get hasWatchedCommands(): boolean {
    return this.#tracedSubmissions.hasWatchedCommands;
  }

  get pendingReads(): number {
    return this.#reads.size;
  }

  get resends(): number {
    return this.#outbox.resends;
  }

  get connected(): number {
    return this.#replicaLinks.size;
  }

  get connectedCatalogs(): number {
    return this.#catalogLinks.size;
  }

  admission(nowMs: number, orders: number): Admission {
    return this.#outbox.admission(nowMs, orders);
  }

  /**
   * Submits a command to the leader. The caller must first ask `admission` whether there is room for it. `settled` is
   * called exactly once with the outcome, at the latest at the command's deadline.
   *
   * `toAnnounce` is an optional optimisation, and must list every item that the command changes. The front-end then
   * tells the leader that it has already invalidated those items in its cache, so the leader need not wait for that.
   * Retries of the command do not repeat this announcement.
   */
  submit(
    nowMs: number,
    command: Uint8Array,
    settled: SubmissionCallback,
    toAnnounce?: readonly ItemReference[],
    observers?: CommandObservers,
  ): void {
    if (toAnnounce !== undefined) this.#itemsToAnnounce.push(...toAnnounce);
    if (this.#leader === undefined) observers?.watched?.step({ kind: "leader-awaited" });
    this.#outbox.submit(
      nowMs,
      command,
      observers === undefined
        ? settled
        : this.#tracedSubmissions.add(observers, settled, toAnnounce !== undefined),
    );
    this.#scheduleFlush();
  }

  ask(
    query: Query,
    freshness: Freshness,
    recipient: Recipient,
    deadlineMs: number,
    onAnswer: QueryCallback,
  ): void {
    this.#reads.ask(query, freshness, recipient, deadlineMs, onAnswer);
    this.#scheduleFlush();
  }

  askList(query: ListQuery, freshness: Freshness, deadlineMs: number, onAnswer: QueryCallback): void {
    this.ask(query, freshness, "list", deadlineMs, onAnswer);
  }

  /**
   * Sends a frame about the lease to the replica on this link. Returns false, and sends nothing, if the link
   * is closed.
   */
  send<T>(link: number, frame: OutgoingFrame<T>, value: T): boolean {
    return this.#replicaLinks.send(link, frame, value);
  }

  /** Replaces the set of order replicas. Requests in flight to a removed replica are resent to others. */
  replicasChanged(orders: readonly ServiceAddress[]): void {
    this.#replicaLinks.update(orders, createReplicaPeer);
  }

  /**
   * Schedules a flush of the queued messages. The flush first calls the owner's `beforeFlush`. Several calls share one
   * flush.
   */
  requestFlush(): void {
    this.#scheduleFlush();
  }

  close(): void {
    this.#timer.close();
    this.#replicaLinks.close();
    this.#catalogLinks.close();
  }

  /**
   * Handles a frame from a replica. If the frame cannot be decoded, none of it is used, and the connection is closed.
   *
   * Only change-feed rows are decoded here. Other replies and rows are passed on as bytes to the code that requested
   * them. If they are damaged, that code sends its client an error instead of throwing.
   */
  #frameReceived(replica: Replica, kind: number, body: ByteReader): void {
    const nowMs = this.#owner.now();
    const { leaseHolder } = this.#owner;
    this.#deadLinkDetector.noteActivity(replica.link);
    if (replica.link === this.#leader?.link) this.#lastAwakeMs = nowMs;
    switch (kind) {
      case serviceFrames.outcomes.kind:
        for (const result of serviceFrames.outcomes.read(body)) {
          if (result.kind !== "reply")
            this.#tracedSubmissions.recordFailure(replica.link, result.code, result.correlationId);
          const settlement = this.#outbox.result(nowMs, replica.link, result);
          settlement?.pending.request(settlement, nowMs);
        }
        return;
      case serviceFrames.readReplies.kind:
        this.#repliesReceived(nowMs, replica.link, serviceFrames.readReplies.read(body));
        return;
      case serviceFrames.leadership.kind:
        replica.notice = serviceFrames.leadership.read(body);
        this.#rulesReceived(replica.notice);
        this.#leadershipChanged(nowMs);
        this.#notifyRulesVersionWaiters();
        return;
      case serviceFrames.leaseGrant.kind:
        leaseHolder.granted(nowMs, replica.link, serviceFrames.leaseGrant.read(body));
        return;
      case serviceFrames.leaseRecall.kind:
        leaseHolder.recalled(nowMs, replica.link, serviceFrames.leaseRecall.read(body).session);
        return;
      case serviceFrames.surrenderRequest.kind: {
        const request = serviceFrames.surrenderRequest.read(body);
        leaseHolder.surrender(this.#owner.now(), request.term);
        this.#replicaLinks.send(replica.link, serviceFrames.surrender, request);
        return;
      }
      case serviceFrames.invalidation.kind:
        leaseHolder.invalidated(nowMs, replica.link, serviceFrames.invalidation.read(body));
        return;
      case serviceFrames.coveredInvalidation.kind:
        leaseHolder.covered(nowMs, replica.link, serviceFrames.coveredInvalidation.read(body));
        return;
      case serviceFrames.announcementsEnd.kind:
        leaseHolder.announcementsEnded(nowMs, replica.link, serviceFrames.announcementsEnd.read(body));
        return;
      case serviceFrames.change.kind: {
        const { position, rows } = serviceFrames.change.read(body);
        leaseHolder.changed(nowMs, replica.link, position, readItemRows(rows));
        return;
      }
      default:
        throw new DecodeError(`an order replica sent an unexpected frame of kind ${kind}`);
    }
  }

  #catalogsChanged(kind: "peer-connected" | "peer-lost", { name }: ServiceAddress): void {
    this.#owner.emit({ kind, peer: name });
    const links = this.#catalogLinks.peers.map(({ link }) => link).filter((link) => link !== 0);
    this.#reads.catalogsChanged(links);
    this.#flush();
  }

  #repliesReceived(nowMs: number, link: number, replies: readonly ReadReply[]): void {
    if (this.#owner.requestWatcher?.isActive) {
      const from = (this.#catalogLinks.peer(link) ?? this.#replicaLinks.peer(link))?.address.name;
      for (const reply of replies) Object.assign(reply, { from });
    }
    for (const reply of replies) this.#reads.answer(nowMs, link, reply);
    if (this.#reads.hasOutgoing) this.#scheduleFlush();
  }

  #rulesReceived(notice: LeadershipNotice): void {
    const { rules, hasWork, gate, hasParts } = notice;
    this.#accessNotice = newerAccessNotice(this.#accessNotice, gate);
    if (isServingLeader(notice)) {
      this.#rulesNotice = rules;
      this.#hasBackgroundWork = hasWork === true;
      this.#hasBundlesOrLocations = hasParts === true;
    }
  }

  #linkClosed(replica: Replica, link: number): void {
    const nowMs = this.#owner.now();
    replica.notice = undefined;
    this.#deadLinkDetector.noteActivity(link);
    this.#tracedSubmissions.recordFailure(link, "connection-lost");
    this.#outbox.linkLost(nowMs, link);
    this.#owner.emit({ kind: "peer-lost", peer: replica.address.name });
    this.#leadershipChanged(nowMs);
  }

  #leadershipChanged(nowMs: number): void {
    const before = this.#leader;
    // Count a replica as responsive only once it has sent a message about who leads. An open connection proves nothing,
    // because the operating system also accepts connections for a paused process.
    const responsive = this.#replicaLinks.peers.filter(
      ({ link, notice }) => link !== 0 && notice !== undefined,
    );
    const leader = chooseLeader(responsive);
    if (before !== undefined) this.#lastLeaderMs = nowMs;
    this.#leader = leader;
    this.#outbox.leaderChanged(nowMs, leader);
    const links = responsive.map(({ link }) => link);
    this.#reads.linksChanged(links, leader?.link);
    this.#owner.leaseHolder.leaderChanged(leader);
    this.#timer.wake();
    if (leader?.replica !== before?.replica || leader?.term !== before?.term)
      this.#owner.emit({
        kind: "leader-seen",
        leader: leader?.replica ?? null,
        term: leader?.term ?? before?.term ?? 0,
      });
    this.#flush();
  }

  /** Whether the timer must keep ticking at its full rate, because no leader is known or requests are in flight. */
  get #isBusy(): boolean {
    return this.#leader === undefined || this.#outbox.size + this.#reads.size > 0;
  }

  /**
   * Whether the front-end has been unused for long enough to run its timer at the slowest rate. It is never idle if it
   * is connected to a replica on another machine, because such connections need constant monitoring
   * (dead-link-detector.ts).
   */
  get #isIdle(): boolean {
    const isUnused = this.#owner.now() - this.#lastUsedMs > 2 * frontendTimes.idleMs;
    const isWorking = this.#hasBackgroundWork && !this.isWorkIdle;
    return (
      isUnused && !isWorking && this.#replicaLinks.peers.every(({ address }) => address.key === undefined)
    );
  }

  /**
   * Tells idle replicas that requests are arriving again. This matters because idle followers take one extra second to
   * replace a hung leader.
   */
  #wakeReplicas(nowMs: number): void {
    this.#lastAwakeMs = nowMs;
    for (const { link, notice } of this.#replicaLinks.peers)
      if (notice !== undefined) this.#replicaLinks.send(link, serviceFrames.wake, {});
  }

  #tick(): void {
    const nowMs = this.#owner.now();
    if (this.#isBusy && nowMs - this.#lastAwakeMs >= frontendTimes.wakeMs) this.#wakeReplicas(nowMs);
    this.#owner.leaseHolder.tick(nowMs);
    this.#deadLinkDetector.tick(nowMs, this.#replicaLinks.peers);
    this.#notifyRulesVersionWaiters();
    for (const settlement of this.#outbox.tick(nowMs)) settlement.pending.request(settlement, nowMs);
    this.#reads.tick(nowMs);
    this.#flush();
    const resends = this.#outbox.resends;
    if (resends !== this.#resendsReported) {
      this.#owner.emit({ kind: "orders-resent", count: resends - this.#resendsReported });
      this.#resendsReported = resends;
    }
    this.#owner.afterTick(nowMs);
  }

  #scheduleFlush(): void {
    if (this.#flushScheduled) return;
    this.#flushScheduled = true;
    this.#lastUsedMs = this.#owner.now();
    this.#timer.wake();
    setImmediate(() => {
      this.#flushScheduled = false;
      this.#flush();
    });
  }

  #flush(): void {
    this.#owner.beforeFlush();
    const nowMs = this.#owner.now();
    if (this.#itemsToAnnounce.length > 0) this.#announceSubmittedItems(nowMs);
    if (this.#outbox.hasOutgoing) this.#outbox.flush(nowMs, this.#sendSubmissions);
    if (this.#reads.hasOutgoing) this.#reads.flush(nowMs, this.#sendReadRequests);
  }

  #announceSubmittedItems(nowMs: number): void {
    const items = this.#itemsToAnnounce;
    this.#itemsToAnnounce = [];
    const link = this.#leader?.link;
    const isAnnounced = link !== undefined && this.#owner.leaseHolder.announce(nowMs, link, items);
    this.#tracedSubmissions.recordAnnouncement(isAnnounced);
  }

  /**
   * Tells the leader the highest log position that these reads need, so that it announces that commit at once.
   * Otherwise followers, and the catalogs that follow them, would learn of it only with the next heartbeat.
   */
  #reportAwaitedPosition(leader: number, requests: readonly ReadRequest[]): void {
    const nowMs = this.#owner.now();
    const reported =
      nowMs - this.#lastAwaitedReport.reportedMs < frontendTimes.idleMs
        ? this.#lastAwaitedReport.position
        : 0;
    let position: Position | undefined;
    for (const { freshness } of requests)
      if (freshness.kind === "at-least" && freshness.position > (position ?? reported))
        position = freshness.position;
    if (position === undefined) return;
    this.#lastAwaitedReport = { position, reportedMs: nowMs };
    this.#replicaLinks.send(leader, serviceFrames.awaited, { position });
  }

  readonly #sendSubmissions = (
    link: number,
    submissions: readonly PendingSubmission<SubmissionCallback>[],
  ): boolean => {
    const leader = this.#tracedSubmissions.size > 0 ? this.#replicaLinks.peer(link) : undefined;
    if (leader !== undefined)
      for (const mark of this.#tracedSubmissions.recordSending(submissions, link, leader.address.name))
        this.#replicaLinks.send(link, serviceFrames.traced, mark);
    return this.#replicaLinks.send(link, serviceFrames.submissions, submissions);
  };

  readonly #sendReadRequests = (link: number, requests: readonly ReadRequest[]): boolean => {
    if (this.#leader !== undefined && link !== this.#leader.link)
      this.#reportAwaitedPosition(this.#leader.link, requests);
    const links = this.#replicaLinks.peer(link) === undefined ? this.#catalogLinks : this.#replicaLinks;
    return links.send(link, readRequests, requests);
  };
}
