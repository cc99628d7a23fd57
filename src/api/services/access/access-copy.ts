/**
 * A front-end's cached copy of the market's access settings and API keys.
 *
 * Every replica's leadership notice includes the kind of access (open, shop or private), so requests without
 * credentials never wait for a read. API keys are read from the leader, and the copy is trusted only for `keysValidMs`
 * after that read was sent. The reply to a revocation is delayed for longer than that, so by then no front-end accepts
 * the revoked key, even a front-end that was paused or cut off.
 */

import { accessState } from "../../../features/access/feature.ts";
import { type AccessRow, figuresHiddenBit, type KeyRow } from "../../../features/access/tables.ts";
import type { CodecValue } from "../../../lib/codec.ts";
import { type AccessKind, accessKinds } from "../../../market/definition/definition.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { leaseTimes } from "../../../replication/raft/lease-times.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";
import type { ReplicaClient } from "../../http/services/replica-client.ts";

const keysValidMs = 1_000;
/**
 * The longest time that any front-end may keep using its cached API keys. It allows for clock rates that differ by up
 * to 10 %.
 */
export const keyCacheExpiryMs = keysValidMs * leaseTimes.driftMargin;
/**
 * When an API key is used and the cached keys are at least this old, the front-end refreshes them ahead of their
 * expiry. There is no periodic refresh, so a single request causes at most one read from the leader.
 */
const refreshKeysAfterMs = 400;
const retryMs = 50;
/**
 * How long a request may wait for the cached API keys to be refreshed. This is longer than a change of leader takes.
 */
const refreshWaitMsMax = 2_000;
const waitingRequestsMax = 20_000;

export interface AccessCopyOwner {
  readonly replicas: Pick<ReplicaClient, "ask" | "gate" | "rules" | "reached" | "leaderlessMs">;
  now(): number;
}

interface Waiter {
  readonly isMet: () => boolean;
  readonly then: (isMet: boolean) => void;
  readonly untilMs: number;
}

export class AccessCopy {
  readonly #owner: AccessCopyOwner;
  /**
   * The access settings as last read from the leader. The getter `kind` may be more recent than `access.kind`, because
   * it also uses updates that the replicas push.
   */
  access: AccessRow;
  hasSuspendedKeys = false;
  #keys: ReadonlyMap<number, KeyRow> = new Map();
  /** When the last successful read of the API keys was sent, and the log position at which the leader answered it. */
  #readSentAtMs = Number.NEGATIVE_INFINITY;
  #position = 0;
  #keyLastUsedAtMs = Number.NEGATIVE_INFINITY;
  #retryAtMs = 0;
  #isReading = false;
  #waiters: Waiter[] = [];
  /**
   * The access level (an index in `accessKinds`) that this host saved last. The front-end enforces at least this level
   * until a leader reports the current one, because other replicas may lag far behind.
   */
  savedLevel: number | undefined;
  /** The access level that the operator requested with `bazaar up --access`. Cleared once the market has applied it. */
  requestedAccess: { readonly level: number; readonly run: number } | undefined;

  constructor(owner: AccessCopyOwner, initialAccess: AccessRow) {
    this.#owner = owner;
    this.access = initialAccess;
  }

  /**
   * Whether the access mode in `kind` is reliable. It is reliable once the front-end has heard from a leader. Until
   * then, `savedLevel` is trusted if any replica has been reached, or if the wait for a leader has timed out.
   */
  get isKnown(): boolean {
    const { replicas } = this.#owner;
    if (replicas.rules !== undefined) return true;
    return (
      this.savedLevel !== undefined &&
      (replicas.reached.length > 0 || replicas.leaderlessMs >= requestTimeouts.leaderlessMs)
    );
  }

  /** How strictly the market restricts access, as an index in `accessKinds`. A higher level is stricter. */
  get level(): number {
    const { gate, rules } = this.#owner.replicas;
    const told =
      gate.changed > this.access.changed
        ? gate.level & ~figuresHiddenBit
        : accessKinds.indexOf(this.access.kind);
    return rules === undefined ? Math.max(told, this.savedLevel ?? 0) : told;
  }

  get kind(): AccessKind {
    // An unknown level comes from a newer version of Bazaar, so it is treated as the strictest known kind.
    return accessKinds[Math.max(this.level, this.requestedAccess?.level ?? 0)] ?? "private";
  }

  get hidesFigures(): boolean {
    const { gate } = this.#owner.replicas;
    return gate.changed > this.access.changed
      ? (gate.level & figuresHiddenBit) !== 0
      : this.access.hideSalesFigures === true;
  }

  /**
   * Whether the market may have API keys. This is false only if no replica has reported any change of access settings
   * or keys, and no key is cached.
   */
  get mayHaveKeys(): boolean {
    return this.#owner.replicas.gate.changed > 0 || this.#keys.size > 0;
  }

  key(id: number): KeyRow | undefined {
    return this.#keys.get(id);
  }

  /** Whether the cached API keys are recent enough to check key `id`, for a request that arrived at `sinceMs`. */
  canCheckKey(id: number, sinceMs: number): boolean {
    const nowMs = this.#owner.now();
    this.#keyLastUsedAtMs = nowMs;
    const { gate } = this.#owner.replicas;
    // Key `id` may have been created after the cache was filled. A key's id is the log position of its creation. So the
    // cache must have reached that position, or have been refreshed since the request arrived.
    const isNewEnough = id <= this.#position || this.#readSentAtMs >= sinceMs;
    return isNewEnough && nowMs < this.#readSentAtMs + keysValidMs && gate.changed <= this.access.changed;
  }

  /**
   * Refreshes the copy until `isMet` returns true, and calls `then(true)`. Calls `then(false)` on timeout or overload.
   */
  refreshUntil(isMet: () => boolean, then: Waiter["then"]): void {
    if (this.#waiters.length >= waitingRequestsMax) return then(false);
    const nowMs = this.#owner.now();
    this.#waiters.push({
      isMet,
      then,
      untilMs: nowMs + refreshWaitMsMax + (this.isKnown ? 0 : requestTimeouts.leaderlessMs),
    });
    return this.#readFromLeader(nowMs);
  }

  tick(nowMs: number): void {
    const isInUse =
      nowMs < this.#keyLastUsedAtMs + keysValidMs &&
      this.#keyLastUsedAtMs >= this.#readSentAtMs + refreshKeysAfterMs;
    const isOutdated = this.#owner.replicas.gate.changed > this.access.changed;
    this.#notifyWaiters(nowMs);
    if (isInUse || isOutdated || this.#waiters.length > 0) this.#readFromLeader(nowMs);
  }

  #readFromLeader(sentMs: number): void {
    const { replicas, now } = this.#owner;
    if (this.#isReading || sentMs < this.#retryAtMs || replicas.rules === undefined) return;
    this.#isReading = true;
    replicas.ask({ kind: "access" }, { kind: "latest" }, "leader", sentMs + keysValidMs, (found) => {
      this.#isReading = false;
      const [state] = (found.kind === "rows" && tryReadRows(found.rows, accessState)) || [];
      if (found.kind === "rows" && state !== undefined) this.#storeReadResult(state, found.position, sentMs);
      // Pause between reads, so that requests with made-up API keys cannot keep the leader busy.
      this.#retryAtMs = sentMs + retryMs;
      this.#notifyWaiters(now());
    });
  }

  #storeReadResult({ access, keys }: CodecValue<typeof accessState>, position: number, sentMs: number): void {
    if (access.changed !== this.access.changed) this.#keys = new Map(keys.map((key) => [key.id, key]));
    this.hasSuspendedKeys = keys.some(({ status }) => status === "suspended");
    this.access = access;
    this.#position = position;
    this.#readSentAtMs = sentMs;
    if (this.requestedAccess !== undefined && access.runs.includes(this.requestedAccess.run))
      this.requestedAccess = undefined;
  }

  #notifyWaiters(nowMs: number): void {
    if (this.#waiters.length === 0) return;
    const waiting = this.#waiters;
    this.#waiters = [];
    for (const waiter of waiting) {
      if (waiter.isMet()) waiter.then(true);
      else if (nowMs >= waiter.untilMs) waiter.then(false);
      else this.#waiters.push(waiter);
    }
  }
}
