/**
 * A simulated leader and catalogs for the property tests of `LeasedReads`, in memory and in virtual time. Messages wait
 * in one queue per direction until a test step delivers them.
 *
 * The leader follows the lease protocol. It sends a cache invalidation as soon as it appends a log entry. It commits
 * the entry when every lease holder has acknowledged the invalidation or lost its lease.
 */
import assert from "node:assert/strict";
import type { CacheableRead, ItemReadResult } from "../../../api/http/reads/item-read.ts";
import { itemId, logIndex, position, term } from "../../../lib/units.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { type Announcement, everySession, type InvalidationScope } from "../../../protocol/lease.ts";
import { leaseTimes } from "../../../replication/raft/lease-times.ts";
import { type CacheFill, LeasedReads } from "./leased-reads.ts";

export const itemIds = [1, 2, 3, 4];

interface Entry {
  readonly index: number;
  readonly at: number;
  readonly changed: readonly number[];
}

interface Holder {
  readonly session: number;
  acknowledged: number;
  untilMs: number;
}

/** A read, with the position of each item's last committed change at the time when the read began. */
export interface Read {
  readonly cacheable: CacheableRead;
  readonly sent: ReadonlyMap<number, number>;
  answered: "no" | "shown" | "failed" | "unleased";
}

export class LeaseWorld {
  readonly reads: LeasedReads<string, Read>;
  readonly answeredReads: Read[] = [];
  /**
   * The announcements that the front-end has sent. An announcement acknowledges an item's cache invalidation in advance. The simulated
   * leader ignores announcements. Each test decides which log entries they cover, and when they end.
   */
  readonly announcements: Announcement[] = [];
  acceptsAnnouncements = true;
  readonly #startedReads: Read[] = [];
  nowMs = 0;
  #term = 1;
  #link = 1;
  #lastSession = 0;
  #holder: Holder | undefined;
  /** The time by which the leases of all disconnected holders have expired. Nothing is committed before then. */
  #oldLeasesExpireAtMs = 0;
  #entries: Entry[] = [];
  #committedIndex = 0;
  #framesToHolder: (() => void)[] = [];
  #framesToLeader: (() => void)[] = [];
  #pendingFills: CacheFill[] = [];

  constructor(entries: number) {
    this.reads = new LeasedReads<string, Read>(
      { entries, urlsOf: (key) => [String(key)] },
      {
        sendRequest: (link, { request, session }) =>
          this.#sendToLeader(link, () => this.#handleLeaseRequest(request, session)),
        sendAcknowledgement: (link, { session, index }) =>
          this.#sendToLeader(link, () => {
            if (this.#holder?.session === session) this.#holder.acknowledged = index;
          }),
        sendEnd: (link, session) =>
          this.#sendToLeader(link, () => {
            if (session === everySession || this.#holder?.session === session) this.#holder = undefined;
          }),
        sendAnnouncement: (_, announcement) =>
          this.acceptsAnnouncements && this.announcements.push(announcement) > 0,
        request: (asking) => this.#pendingFills.push(asking),
        show: (read, content) => this.#checkAnswer(read, content),
        fail: (read) => this.#finishRead(read, "failed"),
        leaseLost: (read) => this.#finishRead(read, "unleased"),
        sessionEnded: () => {},
      },
    );
    this.reads.leaderChanged({ link: this.#link, term: this.#term });
  }

  get committedPosition(): number {
    return this.#entries[this.#committedIndex - 1]?.at ?? 0;
  }

  #sendToLeader(link: number, arrive: () => void): void {
    if (link === this.#link) this.#framesToLeader.push(arrive);
  }

  /**
   * Queues a frame from the leader to the lease holder. `deliver` receives the link that was current when the frame was
   * queued.
   */
  #sendToHolder(deliver: (link: number) => void): void {
    const link = this.#link;
    this.#framesToHolder.push(() => deliver(link));
  }

  #handleLeaseRequest(request: number, session: number): void {
    const agedMs = this.nowMs % leaseTimes.renewEveryMs;
    const remainingMs = leaseTimes.leaseMs - agedMs;
    if (this.#holder?.session !== session || this.#holder.untilMs <= this.nowMs) {
      if (this.#holder !== undefined)
        this.#oldLeasesExpireAtMs = Math.max(this.#oldLeasesExpireAtMs, this.#holder.untilMs);
      this.#holder = { session: ++this.#lastSession, acknowledged: this.#entries.length, untilMs: 0 };
    }
    const holder = this.#holder;
    holder.untilMs = this.nowMs + remainingMs * leaseTimes.driftMargin;
    const start = position(this.#entries.at(-1)?.at ?? 0);
    const grant = { request, term: term(this.#term), session: holder.session, remainingMs, start };
    this.#sendToHolder((link) => this.reads.granted(this.nowMs, link, grant));
  }

  append(scope: InvalidationScope, changed: readonly number[]): void {
    const index = this.#entries.length + 1;
    const at = (this.#entries.at(-1)?.at ?? 0) + 2;
    this.#entries.push({ index, at, changed });
    if (this.#holder === undefined) return;
    const invalidation = { index: logIndex(index), position: position(at), scope };
    this.#sendToHolder((link) => this.reads.invalidated(this.nowMs, link, invalidation));
  }

  /** Commits the next entry, unless a live lease has not acknowledged it yet. */
  commit(): void {
    const entry = this.#entries[this.#committedIndex];
    if (entry === undefined || this.nowMs < this.#oldLeasesExpireAtMs) return;
    const holder = this.#holder;
    if (holder !== undefined && holder.acknowledged < entry.index && this.nowMs < holder.untilMs) return;
    this.#committedIndex++;
    const rows = entry.changed.map((id) => this.rowAt(id, entry.at));
    if (holder !== undefined)
      this.#sendToHolder((link) => this.reads.changed(this.nowMs, link, position(entry.at), rows));
  }

  deliver(toHolder: boolean): void {
    (toHolder ? this.#framesToHolder : this.#framesToLeader).shift()?.();
  }

  advanceTime(ms: number): void {
    this.nowMs += ms;
  }

  tick(): void {
    this.reads.tick(this.nowMs);
  }

  /**
   * Reconnects the lease holder. If `anew` is set, a new leader is elected, which loses up to `lost` uncommitted
   * entries.
   */
  reconnect(anew: boolean, lost: number): void {
    this.#link++;
    this.#framesToHolder = [];
    this.#framesToLeader = [];
    if (this.#holder !== undefined)
      this.#oldLeasesExpireAtMs = Math.max(this.#oldLeasesExpireAtMs, this.#holder.untilMs);
    this.#holder = undefined;
    if (anew) {
      this.#term++;
      // A new leader numbers its lease sessions from the start again.
      this.#lastSession = 0;
      this.#entries = this.#entries.slice(0, Math.max(this.#committedIndex, this.#entries.length - lost));
      this.#oldLeasesExpireAtMs = Math.max(
        this.#oldLeasesExpireAtMs,
        this.nowMs + leaseTimes.leaseMs * leaseTimes.driftMargin,
      );
    }
    this.reads.leaderChanged({ link: this.#link, term: this.#term });
  }

  recall(): void {
    const session = this.#holder?.session;
    if (session !== undefined) this.#sendToHolder((link) => this.reads.recalled(this.nowMs, link, session));
  }

  read(cacheable: CacheableRead): Read | undefined {
    if (!this.reads.holds(this.nowMs)) return undefined;
    const sent = new Map(itemIds.map((id) => [id, this.#lastChangePosition(id, this.committedPosition)]));
    const read: Read = { cacheable, sent, answered: "no" };
    this.#startedReads.push(read);
    const slot = this.reads.read(cacheable, read, this.nowMs + 3_000, this.nowMs);
    if (slot !== undefined) {
      assert.ok(slot.content !== undefined);
      this.#checkAnswer(read, slot.content);
    }
    return read;
  }

  /**
   * Answers one pending cache fill from a simulated catalog, which lags by `behind` committed entries. Does nothing if
   * the catalog has not reached the required position. With `fails`, the fill fails instead.
   */
  answerFill(pick: number, behind: number, fails: boolean): void {
    const asking = this.#pendingFills[pick % Math.max(1, this.#pendingFills.length)];
    if (asking === undefined) return;
    const at = this.#entries[this.#committedIndex - 1 - behind]?.at ?? 0;
    if (!fails && at < asking.minPosition) return;
    this.#pendingFills = this.#pendingFills.filter((one) => one !== asking);
    const content = fails ? undefined : this.contentAt(asking.cacheable, at);
    this.reads.completeFill(this.nowMs, asking, content, 0);
  }

  /** The reads that are still waiting: they have not been answered, failed, or handed back because the lease ended. */
  get waitingReads(): readonly Read[] {
    return this.#startedReads.filter(({ answered }) => answered === "no");
  }

  get pendingFillCount(): number {
    return this.#pendingFills.length;
  }

  #lastChangePosition(id: number, at: number): number {
    return this.#entries.findLast((entry) => entry.at <= at && entry.changed.includes(id))?.at ?? 0;
  }

  rowAt(id: number, at: number): ItemRow {
    const changed = position(this.#lastChangePosition(id, at));
    const facts = { priceMinor: 1, quantity: 1, volume: 0, supplied: 1, changed };
    return { id: itemId(id), name: `Item${id}`, ...facts };
  }

  contentAt(cacheable: CacheableRead, at: number): ItemReadResult {
    const fits = (id: number): boolean => {
      if (cacheable.kind === "id") return id === cacheable.id;
      return cacheable.kind === "page" || `Item${id}` === cacheable.name;
    };
    const found = itemIds.filter(fits);
    return { position: position(at), rows: found.map((id) => this.rowAt(id, at)), more: false };
  }

  #checkAnswer(read: Read, { rows }: ItemReadResult): void {
    this.#finishRead(read, "shown");
    this.answeredReads.push(read);
    for (const { id, changed } of rows) {
      const sent = read.sent.get(id) ?? 0;
      assert.ok(changed >= sent, `item ${id} as of ${changed}, though ${sent} had been told`);
      assert.ok(changed <= this.committedPosition, `item ${id} as of ${changed}, which is not committed`);
    }
  }

  #finishRead(read: Read, how: Read["answered"]): void {
    assert.equal(read.answered, "no", "a read was answered twice");
    read.answered = how;
  }
}
