/** Deliberate bugs in leases, the front-ends' cache and the change feed. The simulator must detect each of them. */
import type { MutantTable } from "./mutant.ts";

export const readMutants: MutantTable = {
  "commit-not-gated": {
    rule: "an entry is committed only after all holders of live leases have acknowledged it",
    file: "replication/raft/commit.ts",
    from: "const index = limit < held ? limit : held;",
    to: "const index = held;",
  },
  "new-leader-does-not-wait": {
    rule: "a new leader commits nothing until the leases of former leaders have expired",
    file: "replication/raft/election.ts",
    from: "formerLeasesExpireAt: raft.now + (raft.leasesDrained ? 0 : formerLeaseWaitMs(raft)),",
    to: "formerLeasesExpireAt: raft.now,",
  },
  "transfer-without-draining": {
    rule: "leadership is transferred only after all leases have expired",
    file: "replication/raft/leases.ts",
    from: "for (const lease of leaderState.leases.values()) if (lease.expiresAt > raft.now) return false;",
    to: "",
  },
  "grant-from-its-answer": {
    rule: "a lease lasts from when the round that confirms it was sent",
    file: "replication/raft/leases.ts",
    from: "return leaderState.confirmedAt + config.leaseMs - now;",
    to: "return config.leaseMs;",
  },
  "lease-counted-from-the-grant": {
    rule: "a holder counts its lease from when it sent its request",
    file: "processes/frontend/cache/lease.ts",
    from: "const untilMs = sent.sentMs + grant.remainingMs;",
    to: "const untilMs = nowMs + grant.remainingMs;",
  },
  "clock-not-read-again": {
    rule: "a cache hit checks the lease after the request was parsed",
    file: "processes/frontend/reads/cached-replies.ts",
    from: "if (!leased.use(startedMs)) return undefined;",
    to: "",
  },
  "cache-kept-across-sessions": {
    rule: "the cache is dropped when a lease session ends",
    file: "processes/frontend/cache/reply-cache.ts",
    from: `    this.#session++;
    this.#slots.clear();
    this.#slotsByUrl.clear();
    this.#lru.clear();
    this.#dependents.clear();`,
    to: "    this.#session++;",
  },
  "older-fill-kept": {
    rule: "a fill that began before an invalidation does not overwrite it",
    file: "processes/frontend/cache/reply-cache.ts",
    from: '"number" ? this.#minItemPosition(key) : this.#minListPosition',
    to: '"number" ? positionZero : this.#minListPosition',
  },
  "miss-without-a-floor": {
    rule: "a miss asks for what is at least as new as the item's last invalidation",
    file: "processes/frontend/cache/reply-cache.ts",
    from: 'return typeof key === "number" ? this.#minItemPosition(key) : this.#acknowledged;',
    to: "return positionZero;",
  },
  "acknowledged-before-dropped": {
    rule: "an invalidation is acknowledged when it is carried out",
    file: "processes/frontend/cache/leased-reads.ts",
    from: "this.cache.invalidate(position, scope);",
    to: "setTimeout(() => this.cache.invalidate(position, scope), 20);",
  },
  "pages-survive-invalidation": {
    rule: "a page is dropped with any item on it",
    file: "processes/frontend/cache/reply-cache.ts",
    from: "this.#empty(dependent, dropped);",
    to: 'if (typeof dependent.key === "number") this.#empty(dependent, dropped);',
  },
  "claimed-reply-sent": {
    rule: "a prepared reply is not sent while its item is claimed",
    file: "processes/frontend/reads/cached-replies.ts",
    from: " && !leased.isClaimed(slot)",
    to: "",
    needsOvertakenOrders: true,
  },
  "claimed-item-read-from-the-cache": {
    rule: "a read of a claimed item waits for the end of the claim",
    file: "processes/frontend/cache/leased-reads.ts",
    from: "if (slot !== undefined && !this.isClaimed(slot)) {",
    to: "if (slot !== undefined) {",
    needsOvertakenOrders: true,
  },
  "claimed-item-refilled": {
    rule: "a value that arrives while its item is claimed answers no read that began after the claim",
    file: "processes/frontend/cache/leased-reads.ts",
    from: "if (read.claim === 0 || this.#isUnaffectedByClaims(content))",
    to: "if (read.claim >= 0)",
    needsOvertakenOrders: true,
  },
  "claimed-page-read-from-the-cache": {
    rule: "a page is claimed with any item on it",
    file: "processes/frontend/cache/claims.ts",
    from: "return items.some(",
    to: "return items.slice(0, 1).some(",
    needsOvertakenOrders: true,
  },
  "uncached-read-ignores-claims": {
    rule: "a read of a list or an order waits for the claims that were open when it began",
    file: "processes/frontend/cache/leased-reads.ts",
    from: "this.#afterClaim(nowMs, this.#claims.newest, { resume, leaseLost });",
    to: "resume();",
    needsOvertakenOrders: true,
  },
  "covered-beyond-the-claim": {
    rule: "an entry is covered only if all items of its write set are claimed",
    file: "processes/replica/lease-table.ts",
    from: "toClaim?.every(",
    to: "toClaim?.some(",
    needsOvertakenOrders: true,
  },
  "covered-before-earlier-entries": {
    rule: "a covered entry is acknowledged only after all earlier ones",
    file: "processes/replica/lease-table.ts",
    from: "if (session.unacknowledged === undefined) acknowledging",
    to: "acknowledging",
    needsOvertakenOrders: true,
  },
  "claim-ended-before-its-entry": {
    rule: "the end of a claim follows the invalidations that it covered",
    file: "processes/replica/lease-table.ts",
    from: "held.claims.through = number;",
    to: "link.send(serviceFrames.claimsEnd, { session, through: number });",
    needsOvertakenOrders: true,
  },
  "barrier-of-a-read-ignored": {
    rule: "without a lease a read shows at least the state of the leader's barrier",
    file: "processes/frontend/reads/item-reads.ts",
    from: 'else this.#ask(read, freshnessAt(at), "catalog", { orderMs: nowMs - askedMs });',
    to: 'else this.#ask(read, { kind: "stale" }, "catalog", { orderMs: nowMs - askedMs });',
  },
  "barrier-not-applied": {
    rule: "a read is served only after the entries up to its barrier are applied",
    file: "processes/replica/replica.ts",
    from: "await this.#applied.whenIndex(await this.#log.barrier());",
    to: "await this.#log.barrier();",
  },
  "answered-below-the-position": {
    rule: "a catalog answers at or beyond the position that is asked for",
    file: "protocol/reads/answer-reads.ts",
    from: "if (freshness.position <= host.applied.position) answerNow(request);",
    to: "if (freshness.position >= 0) answerNow(request);",
  },
  "feed-behind-taken-over": {
    rule: "a catalog never serves an older state than before",
    file: "processes/catalog/feed-follower.ts",
    from: "if (served !== undefined && received.position < served.position) return noAction;",
    to: "",
  },
  "change-lacks-a-row": {
    rule: "a change message contains all rows that its entry changed",
    file: "processes/replica/change-feed.ts",
    from: "encodeRows(items, itemsTable.row.write, changeBytesMax);",
    to: "encodeRows(items.slice(0, 2), itemsTable.row.write, changeBytesMax);",
  },
  "list-of-an-earlier-position": {
    rule: "a list reports the position at which its rows were read",
    file: "protocol/reads/answer-reads.ts",
    from: "task: found,\n      position: () => host.applied.position",
    to: "task: found, position: () => position",
  },
};
