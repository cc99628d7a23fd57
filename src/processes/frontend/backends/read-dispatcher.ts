/**
 * Tracks the reads that a front-end has sent to replicas and catalogs. Each read has a *route*: the groups of processes
 * that may answer it, in order of preference. A read changes nothing, so it is safe to try the next process on the
 * route when a process refuses the read, stays silent or disconnects. A read that is still unanswered at its deadline
 * fails. Like the outbox, this class has no socket, timer or clock.
 *
 * A list query is too expensive to run twice, so it stays with a process that is merely busy. A *probe* distinguishes a
 * busy process from a stopped one: it asks for the process's position, which costs nothing to answer. One probe is sent
 * just before the list query, and another whenever the query has waited for `slowAfterMs`. When a probe fails, the
 * query goes to the next process.
 *
 * A tick visits only the reads that are due, however many reads wait for their deadline, for a retry, or for a leader.
 */

import { queryLimits } from "../../../api/http/request/limits.ts";
import type { QueryCallback, ReadResult, Recipient } from "../../../api/http/services/replica-client.ts";
import type { Freshness, Query, ReadRequest } from "../../../protocol/reads/read-request.ts";
import type { ReadReply } from "../../../protocol/service.ts";
import { CorrelationTable } from "./correlation-table.ts";
import { noTimer, type TimerEntry, TimerWheel } from "./timer-wheel.ts";

/** A group of processes, such as all catalogs, that take turns to receive reads (round robin). */
interface LinkGroup {
  links: readonly number[];
  nextIndex: number;
}

interface PendingRead extends ReadRequest, TimerEntry<PendingRead> {
  readonly recipient: Recipient;
  readonly deadlineMs: number;
  readonly onAnswer: QueryCallback;
  /** See `QueryCallback`. */
  catalogUntilMs: number;
  /**
   * The link on which the current attempt was sent. Undefined while the read is queued, or waits for a connection or a
   * retry.
   */
  link: number | undefined;
  /** The links that this read has already tried. When it has tried all of them, it starts over after `retryMs`. */
  tried: readonly number[];
  /** How many more times the read may switch links without waiting for `retryMs`. */
  switchesLeft: number;
  /**
   * If an overloaded process has refused this list query, this is that process's group, such as the followers. The
   * query is then retried only within that group.
   */
  overloadedGroup: LinkGroup | undefined;
}

/**
 * Sends read requests on a link in one frame. Returns false, and sends nothing, if the link is closed or its send
 * buffer is full.
 */
export type SendReadRequests = (link: number, requests: readonly ReadRequest[]) => boolean;

function allowedLinkSwitches(recipient: Recipient, freshness: Freshness): number {
  if (recipient === "list") return Number.POSITIVE_INFINITY;
  if (recipient === "catalog") return queryLimits.catalogSwitches;
  if (recipient !== "replica") return 0;
  // A read that requires a minimum log position may switch to another replica once. This wastes no work, because the
  // first replica is only waiting to reach that position.
  return freshness.kind === "stale" ? queryLimits.staleSwitches : 1;
}

const noLinks: readonly number[] = [];

/**
 * Special values in `#avoidedUntil` that never expire. `avoidedAsSilent` marks a link that left a read unanswered, and
 * `avoidedAsStopped` a link that failed a probe.
 */
const avoidedAsSilent = Number.MAX_SAFE_INTEGER;
const avoidedAsStopped = Number.POSITIVE_INFINITY;

export class ReadDispatcher {
  readonly #pending = new CorrelationTable<PendingRead>();
  /** Schedules each pending read for its next action: a retry, a check for slowness, or its deadline. */
  readonly #timers = new TimerWheel<PendingRead>();
  #outgoing: PendingRead[] = [];
  readonly #replicas: LinkGroup = { links: noLinks, nextIndex: 0 };
  readonly #followers: LinkGroup = { links: noLinks, nextIndex: 0 };
  readonly #leader: LinkGroup = { links: noLinks, nextIndex: 0 };
  readonly #catalogs: LinkGroup = { links: noLinks, nextIndex: 0 };
  /**
   * The links to avoid except as a last resort, each with the time until which to avoid it. Any answer on a link
   * removes it from this map.
   */
  readonly #avoidedUntil = new Map<number, number>();

  get size(): number {
    return this.#pending.size;
  }

  get hasOutgoing(): boolean {
    return this.#outgoing.length > 0;
  }

  /**
   * Queues a read. `onAnswer` is called exactly once: with rows, or with a failure by the deadline. The call is
   * asynchronous, except that the read fails at once if too many reads are in flight.
   */
  ask(
    query: Query,
    freshness: Freshness,
    recipient: Recipient,
    deadlineMs: number,
    onAnswer: QueryCallback,
  ): void {
    if (this.#pending.size >= queryLimits.pending) onAnswer({ kind: "failed", code: "unavailable" }, 0);
    else this.#outgoing.push(this.#add(query, freshness, recipient, deadlineMs, onAnswer));
  }

  #add(
    query: Query,
    freshness: Freshness,
    recipient: Recipient,
    deadlineMs: number,
    onAnswer: QueryCallback,
  ): PendingRead {
    const read: PendingRead = {
      correlationId: this.#pending.next,
      freshness,
      query,
      recipient,
      deadlineMs,
      onAnswer,
      catalogUntilMs: 0,
      link: undefined,
      tried: noLinks,
      switchesLeft: allowedLinkSwitches(recipient, freshness),
      overloadedGroup: undefined,
      ...noTimer,
    };
    this.#pending.add(read.correlationId, read);
    this.#timers.set(read, deadlineMs);
    return read;
  }

  /**
   * Adds a probe that checks whether the process on `link` still responds while it works on a list query. The probe
   * requires the same freshness as the query, so a process that does not reach the required position counts as stopped.
   */
  #addProbe(nowMs: number, list: PendingRead, link: number): PendingRead {
    return this.#add(
      { kind: "position" },
      list.freshness,
      link,
      nowMs + queryLimits.slowAfterMs,
      ({ kind }) => {
        if (kind === "rows" || list.link !== link) return;
        this.#avoidedUntil.set(link, avoidedAsStopped);
        this.#tryNextLink(list, link);
      },
    );
  }

  /**
   * Updates the open links to replicas, and the leader's link. Reads whose link is closed, or whose leader
   * was deposed, are sent again.
   */
  linksChanged(links: readonly number[], leader: number | undefined): void {
    this.#replicas.links = links;
    this.#followers.links = links.filter((link) => link !== leader);
    this.#leader.links = leader === undefined ? noLinks : [leader];
    this.#rerouteReads();
  }

  /** Updates the open links to catalogs. Reads whose link is closed are sent again. */
  catalogsChanged(catalogs: readonly number[]): void {
    this.#catalogs.links = catalogs;
    this.#rerouteReads();
  }

  #rerouteReads(): void {
    const open = [...this.#replicas.links, ...this.#catalogs.links];
    this.#outgoing = [];
    const unreachableReads: PendingRead[] = [];
    for (const link of this.#avoidedUntil.keys()) if (!open.includes(link)) this.#avoidedUntil.delete(link);
    for (const read of this.#pending.values()) {
      const { link, recipient } = read;
      if (link !== undefined && (recipient === "leader" ? this.#leader.links : open).includes(link)) continue;
      if (typeof recipient === "number" && !open.includes(recipient)) unreachableReads.push(read);
      else this.#sendAgain(read);
    }
    // Fail these reads only after the loop above, because their callbacks may start new reads at once.
    for (const read of unreachableReads) this.#fail(read);
  }

  /**
   * Sends the queued reads in one frame per link, or in several if there are many reads. A read keeps waiting if no
   * suitable process is connected.
   */
  flush(nowMs: number, send: SendReadRequests): void {
    const outgoing = this.#outgoing;
    if (outgoing.length === 0) return;
    this.#outgoing = [];
    const frames = new Map<number, PendingRead[]>();
    for (const read of outgoing) {
      if (this.#pending.get(read.correlationId) !== read || read.link !== undefined) continue;
      const link = this.#chooseLink(nowMs, read);
      if (link === undefined) {
        if (read.overloadedGroup !== undefined) this.#fail(read);
        else if (read.tried.length > 0) this.#retryLater(nowMs, read);
        continue;
      }
      read.link = link;
      read.catalogUntilMs = this.#catalogs.links.includes(link)
        ? Number.POSITIVE_INFINITY
        : Math.min(read.catalogUntilMs, nowMs);
      if (read.switchesLeft > 0) this.#schedule(read, nowMs + queryLimits.slowAfterMs);
      const frame = frames.getOrInsert(link, []);
      // Send a cheap probe query just before each list query, to tell an overloaded process from a stopped one. An
      // overloaded process answers the probe but refuses the list query.
      if (read.recipient === "list") frame.push(Object.assign(this.#addProbe(nowMs, read, link), { link }));
      if (frame.push(read) >= queryLimits.requestsPerFrame) {
        frames.delete(link);
        this.#sendFrame(nowMs, link, frame, send);
      }
    }
    for (const [link, frame] of frames) this.#sendFrame(nowMs, link, frame, send);
  }

  #sendFrame(nowMs: number, link: number, frame: readonly PendingRead[], send: SendReadRequests): void {
    if (send(link, frame)) return;
    for (const read of frame) {
      if (typeof read.recipient === "number") this.#fail(read);
      else if (read.link === link) this.#retryLater(nowMs, read);
    }
  }

  #routeGroups({
    recipient,
    query,
    freshness,
    switchesLeft,
    overloadedGroup,
  }: PendingRead): readonly LinkGroup[] {
    if (recipient === "leader") return [this.#leader];
    if (recipient === "catalog") return [this.#catalogs, this.#replicas];
    if (recipient === "replica") {
      // A replica that has not reached the read's minimum position may be partitioned, or still be copying the state.
      // So the second attempt prefers the leader, which is never behind another replica.
      const hasSwitched = freshness.kind === "at-least" && switchesLeft === 0;
      return hasSwitched ? [this.#leader, this.#replicas] : [this.#replicas];
    }
    if (overloadedGroup !== undefined) return [overloadedGroup];
    const isItemList = query.kind === "items" || query.kind === "ranked-items";
    return isItemList ? [this.#catalogs, this.#followers, this.#leader] : [this.#followers, this.#leader];
  }

  /**
   * Chooses a link that this read has not tried yet. Takes the most preferred link that is not being avoided
   * (`#avoidedUntil`). If all are being avoided, takes the one whose entry expires first.
   */
  #chooseLink(nowMs: number, read: PendingRead): number | undefined {
    const { recipient, tried, overloadedGroup } = read;
    if (typeof recipient === "number") return recipient;
    let best: { readonly link: number; readonly untilMs: number } | undefined;
    for (const group of this.#routeGroups(read)) {
      const { links, nextIndex } = group;
      for (let at = nextIndex; at < nextIndex + links.length; at++) {
        const link = links[at % links.length] as number;
        if (tried.includes(link)) continue;
        const untilMs = this.#avoidedUntil.get(link) ?? nowMs;
        // A list query skips a process only if it has stopped, not if it is merely slow. Otherwise, when the followers
        // are busy, all list queries would go to the leader.
        if (recipient === "list" ? untilMs !== avoidedAsStopped : untilMs <= nowMs) {
          group.nextIndex = (at + 1) % links.length;
          return link;
        }
        if (best === undefined || untilMs < best.untilMs) best = { link, untilMs };
      }
      group.nextIndex++;
    }
    return overloadedGroup === undefined ? best?.link : undefined;
  }

  /** Handles a reply that has arrived on this link. */
  answer(nowMs: number, link: number, answer: ReadReply): void {
    this.#avoidedUntil.delete(link);
    const read = this.#pending.get(answer.correlationId);
    if (read === undefined) return;
    // Rows are accepted from any link. A failure counts only if it belongs to the read's current attempt.
    if (answer.kind === "rows") {
      if (this.#catalogs.links.includes(link)) read.catalogUntilMs = Number.POSITIVE_INFINITY;
      this.#complete(read, answer);
    } else if (read.link === link) this.#handleRefusal(nowMs, read, link);
  }

  #handleRefusal(nowMs: number, read: PendingRead, link: number): void {
    const { recipient } = read;
    if (typeof recipient === "number") return this.#fail(read);
    if (recipient === "list")
      read.overloadedGroup ??= this.#routeGroups(read).find(({ links }) => links.includes(link));
    else if (recipient !== "leader") this.#avoidedUntil.set(link, nowMs + queryLimits.avoidMs);
    return read.switchesLeft > 0 ? this.#tryNextLink(read, link) : this.#retryLater(nowMs, read);
  }

  tick(nowMs: number): void {
    for (const read of this.#timers.takeDue(nowMs)) {
      if (read.deadlineMs <= nowMs) this.#fail(read);
      else if (read.link === undefined) this.#sendAgain(read);
      else this.#handleSlowRead(nowMs, read, read.link);
    }
  }

  /**
   * Handles a read that has gone unanswered for `slowAfterMs`. A list query keeps waiting, and a probe checks that its
   * process is still alive. Any other read is sent to another process if there is one, so that a stopped or lagging
   * process does not delay it.
   */
  #handleSlowRead(nowMs: number, read: PendingRead, link: number): void {
    if (read.recipient === "list") {
      this.#outgoing.push(this.#addProbe(nowMs, read, link));
      this.#schedule(read, nowMs + queryLimits.slowAfterMs);
      return;
    }
    if (this.#avoidedUntil.get(link) !== avoidedAsStopped) this.#avoidedUntil.set(link, avoidedAsSilent);
    const isOther = (other: number): boolean => other !== link && !read.tried.includes(other);
    if (this.#routeGroups(read).some(({ links }) => links.some(isOther))) this.#tryNextLink(read, link);
    else this.#timers.set(read, read.deadlineMs);
  }

  #tryNextLink(read: PendingRead, from: number): void {
    read.tried = [...read.tried, from];
    read.switchesLeft--;
    this.#sendAgain(read);
  }

  #sendAgain(read: PendingRead): void {
    read.link = undefined;
    this.#timers.set(read, read.deadlineMs);
    this.#outgoing.push(read);
  }

  #retryLater(nowMs: number, read: PendingRead): void {
    read.link = undefined;
    read.tried = noLinks;
    this.#schedule(read, nowMs + queryLimits.retryMs);
  }

  #schedule(read: PendingRead, atMs: number): void {
    this.#timers.set(read, Math.min(atMs, read.deadlineMs));
  }

  #fail(read: PendingRead): void {
    this.#complete(read, { kind: "failed", code: "unavailable" });
  }

  #complete(read: PendingRead, found: ReadResult): void {
    read.link = undefined;
    this.#pending.delete(read.correlationId);
    this.#timers.clear(read);
    read.onAnswer(found, read.catalogUntilMs);
  }
}
