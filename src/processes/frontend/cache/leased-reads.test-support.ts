/**
 * A simulated leader and catalogs for the property tests of `LeasedReads`, in memory and in virtual time. Frames wait
 * in one queue per direction until a step delivers them. The leader follows the lease protocol: it invalidates an entry
 * as soon as it is appended, and commits it when every holder has acknowledged it or its lease has expired.
 */
import assert from "node:assert/strict";
import type { CacheableRead, ItemReadResult } from "../../../api/http/reads/item-read.ts";
import { itemId, logIndex, position, term } from "../../../lib/units.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import type { Claim, InvalidationScope } from "../../../protocol/lease.ts";
import { leaseTimes } from "../../../replication/raft/lease-times.ts";
import { type CacheFill, LeasedReads } from "./leased-reads.ts";

export const ids = [1, 2, 3, 4];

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
  readonly shown: Read[] = [];
  /**
   * The item claims that the front-end has sent. The simulated leader ignores them: each test decides which entries
   * they cover, and when they end.
   */
  readonly claims: Claim[] = [];
  takesClaims = true;
  readonly #begun: Read[] = [];
  nowMs = 0;
  #term = 1;
  #link = 1;
  #sessions = 0;
  #holder: Holder | undefined;
  /** The time by which the leases of all disconnected holders have expired. Nothing is committed before then. */
  #outlivedMs = 0;
  #entries: Entry[] = [];
  #committed = 0;
  #toHolder: (() => void)[] = [];
  #toLeader: (() => void)[] = [];
  #asked: CacheFill[] = [];

  constructor(entries: number) {
    this.reads = new LeasedReads<string, Read>(
      { entries, urlsOf: (key) => [String(key)] },
      {
        sendRequest: (link, { request, session }) =>
          this.#fromHolder(link, () => this.#requested(request, session)),
        sendAcknowledgement: (link, { session, index }) =>
          this.#fromHolder(link, () => {
            if (this.#holder?.session === session) this.#holder.acknowledged = index;
          }),
        sendEnd: (link, session) =>
          this.#fromHolder(link, () => {
            if (this.#holder?.session === session) this.#holder = undefined;
          }),
        sendClaim: (_, claim) => this.takesClaims && this.claims.push(claim) > 0,
        request: (asking) => this.#asked.push(asking),
        show: (read, content) => this.#show(read, content),
        fail: (read) => this.#end(read, "failed"),
        leaseLost: (read) => this.#end(read, "unleased"),
        sessionEnded: () => {},
      },
    );
    this.reads.leaderChanged({ link: this.#link, term: this.#term });
  }

  get committedAt(): number {
    return this.#entries[this.#committed - 1]?.at ?? 0;
  }

  #fromHolder(link: number, arrive: () => void): void {
    if (link === this.#link) this.#toLeader.push(arrive);
  }

  /**
   * Queues a frame from the leader to the lease holder. `deliver` receives the link that was current when the frame was
   * queued.
   */
  #tell(deliver: (link: number) => void): void {
    const link = this.#link;
    this.#toHolder.push(() => deliver(link));
  }

  #requested(request: number, session: number): void {
    const agedMs = this.nowMs % leaseTimes.renewEveryMs;
    const remainingMs = leaseTimes.leaseMs - agedMs;
    if (this.#holder?.session !== session || this.#holder.untilMs <= this.nowMs) {
      if (this.#holder !== undefined) this.#outlivedMs = Math.max(this.#outlivedMs, this.#holder.untilMs);
      this.#holder = { session: ++this.#sessions, acknowledged: this.#entries.length, untilMs: 0 };
    }
    const holder = this.#holder;
    holder.untilMs = this.nowMs + remainingMs * leaseTimes.driftMargin;
    const start = position(this.#entries.at(-1)?.at ?? 0);
    const grant = { request, term: term(this.#term), session: holder.session, remainingMs, start };
    this.#tell((link) => this.reads.granted(this.nowMs, link, grant));
  }

  append(scope: InvalidationScope, changed: readonly number[]): void {
    const index = this.#entries.length + 1;
    const at = (this.#entries.at(-1)?.at ?? 0) + 2;
    this.#entries.push({ index, at, changed });
    if (this.#holder === undefined) return;
    const invalidation = { index: logIndex(index), position: position(at), scope };
    this.#tell((link) => this.reads.invalidated(this.nowMs, link, invalidation));
  }

  /** Commits the next entry, unless a live lease has not acknowledged it yet. */
  commit(): void {
    const entry = this.#entries[this.#committed];
    if (entry === undefined || this.nowMs < this.#outlivedMs) return;
    const holder = this.#holder;
    if (holder !== undefined && holder.acknowledged < entry.index && this.nowMs < holder.untilMs) return;
    this.#committed++;
    const rows = entry.changed.map((id) => this.rowAt(id, entry.at));
    if (holder !== undefined)
      this.#tell((link) => this.reads.changed(this.nowMs, link, position(entry.at), rows));
  }

  deliver(toHolder: boolean): void {
    (toHolder ? this.#toHolder : this.#toLeader).shift()?.();
  }

  pass(ms: number): void {
    this.nowMs += ms;
  }

  tick(): void {
    this.reads.tick(this.nowMs);
  }

  /**
   * Reconnects the lease holder. If `anew` is set, a new leader is elected, which loses up to `lost` uncommitted
   * entries.
   */
  lead(anew: boolean, lost: number): void {
    this.#link++;
    this.#toHolder = [];
    this.#toLeader = [];
    if (this.#holder !== undefined) this.#outlivedMs = Math.max(this.#outlivedMs, this.#holder.untilMs);
    this.#holder = undefined;
    if (anew) {
      this.#term++;
      // A new leader numbers its lease sessions from the start again.
      this.#sessions = 0;
      this.#entries = this.#entries.slice(0, Math.max(this.#committed, this.#entries.length - lost));
      this.#outlivedMs = Math.max(this.#outlivedMs, this.nowMs + leaseTimes.leaseMs * leaseTimes.driftMargin);
    }
    this.reads.leaderChanged({ link: this.#link, term: this.#term });
  }

  recall(): void {
    const session = this.#holder?.session;
    if (session !== undefined) this.#tell((link) => this.reads.recalled(this.nowMs, link, session));
  }

  read(cacheable: CacheableRead): Read | undefined {
    if (!this.reads.holds(this.nowMs)) return undefined;
    const sent = new Map(ids.map((id) => [id, this.#changedAt(id, this.committedAt)]));
    const read: Read = { cacheable, sent, answered: "no" };
    this.#begun.push(read);
    const slot = this.reads.read(cacheable, read, this.nowMs + 3_000, this.nowMs);
    if (slot !== undefined) {
      assert.ok(slot.content !== undefined);
      this.#show(read, slot.content);
    }
    return read;
  }

  /**
   * Answers one pending cache fill from a catalog that lags by `behind` committed entries. Does nothing if that catalog
   * is below the fill's minimum position.
   */
  answer(pick: number, behind: number, fails: boolean): void {
    const asking = this.#asked[pick % Math.max(1, this.#asked.length)];
    if (asking === undefined) return;
    const at = this.#entries[this.#committed - 1 - behind]?.at ?? 0;
    if (!fails && at < asking.minPosition) return;
    this.#asked = this.#asked.filter((one) => one !== asking);
    const content = fails ? undefined : this.contentAt(asking.cacheable, at);
    this.reads.completeFill(this.nowMs, asking, content, "catalog");
  }

  /** The reads that are still waiting: they have not been answered, failed, or handed back because the lease ended. */
  get waiting(): readonly Read[] {
    return this.#begun.filter(({ answered }) => answered === "no");
  }

  get pending(): number {
    return this.#asked.length;
  }

  #changedAt(id: number, at: number): number {
    return this.#entries.findLast((entry) => entry.at <= at && entry.changed.includes(id))?.at ?? 0;
  }

  rowAt(id: number, at: number): ItemRow {
    const changed = position(this.#changedAt(id, at));
    const facts = { priceMinor: 1, quantity: 1, volume: 0, supplied: 1, changed };
    return { id: itemId(id), name: `Item${id}`, ...facts };
  }

  contentAt(cacheable: CacheableRead, at: number): ItemReadResult {
    const fits = (id: number): boolean => {
      if (cacheable.kind === "id") return id === cacheable.id;
      return cacheable.kind === "page" || `Item${id}` === cacheable.name;
    };
    const found = ids.filter(fits);
    return { position: position(at), rows: found.map((id) => this.rowAt(id, at)), more: false };
  }

  #show(read: Read, { rows }: ItemReadResult): void {
    this.#end(read, "shown");
    this.shown.push(read);
    for (const { id, changed } of rows) {
      const sent = read.sent.get(id) ?? 0;
      assert.ok(changed >= sent, `item ${id} as of ${changed}, though ${sent} had been told`);
      assert.ok(changed <= this.committedAt, `item ${id} as of ${changed}, which is not committed`);
    }
  }

  #end(read: Read, how: Read["answered"]): void {
    assert.equal(read.answered, "no", "a read was answered twice");
    read.answered = how;
  }
}
