/**
 * A front-end's cached copy of the market's access settings and keys.
 *
 * The kind of access comes with every replica's leadership notice, so strangers never wait for a read. Keys are read
 * from the leader, and count only for `keysValidMs` from when that read was sent. The answer to a revocation is delayed
 * for longer than that, so by then no front-end accepts the key, even one that was paused or cut off.
 */

import { accessState } from "../../../features/access/feature.ts";
import {
  type AccessKind,
  type AccessRow,
  accessKinds,
  defaultAccess,
  figuresHiddenBit,
  type KeyRow,
} from "../../../features/access/tables.ts";
import type { Described } from "../../../lib/codec.ts";
import { accessSince } from "../../../market/versions.ts";
import { orderTimes } from "../../../protocol/request-deadlines.ts";
import { leaseTimes } from "../../../replication/raft/lease-times.ts";
import { tryReadRows } from "../../http/reads/decoding.ts";
import { hasRules } from "../../http/request/has-rules.ts";
import type { ReplicaClient } from "../../http/services/replica-client.ts";

const keysValidMs = 1_000;
/** Assumption: clock rates differ by at most 10 %. */
export const keysOutdatedMs = keysValidMs * leaseTimes.driftMargin;
/** Keys are read ahead of time if one is used when the copy is this old. A single request thus costs a single read. */
const renewAfterMs = 400;
const retryMs = 50;
/** How long a request waits for the copy to be refreshed. This is longer than a change of leader takes. */
const waitMs = 2_000;
const waitingMax = 20_000;

export interface CopyHost {
  readonly replicas: Pick<ReplicaClient, "ask" | "gate" | "rules" | "reached" | "leaderlessMs">;
  now(): number;
}

interface Waiter {
  readonly isMet: () => boolean;
  readonly then: (isMet: boolean) => void;
  readonly untilMs: number;
}

export class AccessCopy {
  readonly #host: CopyHost;
  /** The stored access settings. Their limits may be less recent than `kind`. */
  access: AccessRow = defaultAccess;
  hasSuspendedKeys = false;
  #keys: ReadonlyMap<number, KeyRow> = new Map();
  /** The send time and the log position of the read that produced this copy. */
  #readMs = Number.NEGATIVE_INFINITY;
  #position = 0;
  #usedMs = Number.NEGATIVE_INFINITY;
  #retryAtMs = 0;
  #isReading = false;
  #waiting: Waiter[] = [];
  /**
   * The access level that this host last saw. It is needed until a leader reports, because other replicas may lag far
   * behind.
   */
  remembered: number | undefined;
  /** The access level that `up --access` asked for. It is kept until the market has applied it. */
  requested: { readonly level: number; readonly run: number } | undefined;

  constructor(host: CopyHost) {
    this.#host = host;
  }

  /** Whether `kind` is reliable: a replica has reported it, or no report can be expected. */
  get isKnown(): boolean {
    const { replicas } = this.#host;
    if (replicas.rules !== undefined) return true;
    return (
      this.remembered !== undefined &&
      (replicas.reached.length > 0 || replicas.leaderlessMs >= orderTimes.leaderlessMs)
    );
  }

  /** The index of the stored kind in `accessKinds`. */
  get level(): number {
    const { gate, rules } = this.#host.replicas;
    const told =
      gate.changed > this.access.changed
        ? gate.level & ~figuresHiddenBit
        : accessKinds.indexOf(this.access.kind);
    return rules === undefined ? Math.max(told, this.remembered ?? 0) : told;
  }

  get kind(): AccessKind {
    // A later version may know stricter kinds.
    return accessKinds[Math.max(this.level, this.requested?.level ?? 0)] ?? "private";
  }

  get hidesFigures(): boolean {
    const { gate } = this.#host.replicas;
    return gate.changed > this.access.changed
      ? (gate.level & figuresHiddenBit) !== 0
      : this.access.hideSalesFigures === true;
  }

  /** Whether the market may have keys, according to the replicas' notices. */
  get mayHaveKeys(): boolean {
    return this.#host.replicas.gate.changed > 0 || this.#keys.size > 0;
  }

  key(id: number): KeyRow | undefined {
    return this.#keys.get(id);
  }

  /** Whether the copy can say if this key is valid, for a request that arrived at `sinceMs`. */
  knowsKey(id: number, sinceMs: number): boolean {
    const nowMs = this.#host.now();
    this.#usedMs = nowMs;
    const { gate, rules } = this.#host.replicas;
    // A market with older rules has no keys. While the rules are unknown, the key may exist.
    if (rules !== undefined && !hasRules(rules, accessSince)) return true;
    // A key may be newer than the copy, and than the last notice.
    const isNewEnough = id <= this.#position || this.#readMs >= sinceMs;
    return isNewEnough && nowMs < this.#readMs + keysValidMs && gate.changed <= this.access.changed;
  }

  /** Calls `then` when the condition is met, or when that has taken too long. */
  when(isMet: () => boolean, then: Waiter["then"]): void {
    if (this.#waiting.length >= waitingMax) return then(false);
    const nowMs = this.#host.now();
    this.#waiting.push({
      isMet,
      then,
      untilMs: nowMs + waitMs + (this.isKnown ? 0 : orderTimes.leaderlessMs),
    });
    return this.#read(nowMs);
  }

  tick(nowMs: number): void {
    const isInUse = nowMs < this.#usedMs + keysValidMs && this.#usedMs >= this.#readMs + renewAfterMs;
    const isOutdated = this.#host.replicas.gate.changed > this.access.changed;
    this.#notify(nowMs);
    if (isInUse || isOutdated || this.#waiting.length > 0) this.#read(nowMs);
  }

  #read(sentMs: number): void {
    const { replicas, now } = this.#host;
    if (this.#isReading || sentMs < this.#retryAtMs || !hasRules(replicas.rules, accessSince)) return;
    this.#isReading = true;
    replicas.ask({ kind: "access" }, { kind: "latest" }, "leader", sentMs + keysValidMs, (found) => {
      this.#isReading = false;
      const [state] = (found.kind === "rows" && tryReadRows(found.rows, accessState)) || [];
      if (found.kind === "rows" && state !== undefined) this.#store(state, found.position, sentMs);
      // Requests with made-up keys must not keep the leader busy.
      this.#retryAtMs = sentMs + retryMs;
      this.#notify(now());
    });
  }

  #store({ access, keys }: Described<typeof accessState>, position: number, sentMs: number): void {
    if (access.changed !== this.access.changed) this.#keys = new Map(keys.map((key) => [key.id, key]));
    this.hasSuspendedKeys = keys.some(({ status }) => status === "suspended");
    this.access = access;
    this.#position = position;
    this.#readMs = sentMs;
    if (this.requested !== undefined && access.runs.includes(this.requested.run)) this.requested = undefined;
  }

  #notify(nowMs: number): void {
    if (this.#waiting.length === 0) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const waiter of waiting) {
      if (waiter.isMet()) waiter.then(true);
      else if (nowMs >= waiter.untilMs) waiter.then(false);
      else this.#waiting.push(waiter);
    }
  }
}
