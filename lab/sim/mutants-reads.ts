/** Deliberate bugs in leases, the front-ends' cache and the change feed. The simulator must detect each of them. */
import { type MutantTable, requiring } from "./mutant.ts";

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
    from: "formerHolders: new Map(raft.leasesDrained ? [] : raft.possibleHolders),",
    to: "formerHolders: new Map(),",
  },
  ...requiring("needsFailovers", {
    "silent-holder-not-awaited": {
      rule: "a new leader waits for every holder, not only for the first that surrenders",
      file: "replication/raft/lease-roster.ts",
      from: "raft.leaderState?.formerHolders.delete(frontend);",
      to: "for (const holder of raft.leaderState?.formerHolders.keys() ?? []) if (holder !== unknownFrontend) raft.leaderState.formerHolders.delete(holder);",
    },
    "lease-accepted-after-surrender": {
      rule: "a holder that has surrendered refuses the leases of older terms for good",
      file: "processes/frontend/cache/lease.ts",
      from: "if (grant.term < this.#minTerm) return lapsed;",
      to: "",
    },
    "restarted-voter-reports-nobody": {
      rule: "a replica that has restarted reports unknown holders for the length of a lease",
      file: "replication/raft/raft.ts",
      from: "new Map([[unknownFrontend, now + longestLeaseMs(config.leaseMs)]])",
      to: "new Map()",
    },
    "rosters-of-votes-ignored": {
      rule: "a new leader waits for the holders that any of its voters reports",
      file: "replication/raft/election.ts",
      from: "if (!message.pre) rememberRoster(raft, message.roster);",
      to: "",
    },
    "lease-before-its-roster": {
      rule: "a lease rests only on a confirmed round that named its holder",
      file: "replication/raft/lease-roster.ts",
      from: "return !raft.sendsRosters || leaderState.confirmedRound >= sinceRound;",
      to: "return true;",
    },
    "old-frame-names-nobody": {
      rule: "an append or a vote without a roster stands for unknown holders",
      file: "replication/embedded/message-codec.ts",
      from: "constant(unknownRoster)",
      to: "constant([])",
    },
  }),
  "served-under-old-rules": {
    rule: "a market with old rules serves nothing until it has adopted newer ones",
    file: "processes/replica/rules-upgrade.ts",
    from: " && market.rules.version >= oldestServedRules",
    to: "",
  },
  "old-rules-wait-for-peers": {
    rule: "a dead replica does not keep a market with old rules closed",
    file: "processes/replica/rules-upgrade.ts",
    from: "if (market.rules.version < oldestServedRules)",
    to: "if (false)",
  },
  "rosters-before-their-rules": {
    rule: "rosters are sent only once the market has adopted the rules that bring them",
    file: "processes/replica/replica.ts",
    from: "if (this.#market.rules.version >= surrendersSince) ",
    to: "",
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
    from: "    this.#session++;\n    this.#slots.clear();\n    this.#slotsByUrl.clear();\n    this.#lru.clear();\n    this.#dependentSlotsByItem.clear();",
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
    from: 'return typeof key === "number" ? this.#minItemPosition(key) : this.#acknowledgedPosition;',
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
    from: "this.#emptySlot(dependent, dropped);",
    to: 'if (typeof dependent.key === "number") this.#emptySlot(dependent, dropped);',
  },
  ...requiring("needsOvertakenOrders", {
    "claimed-reply-sent": {
      rule: "a prepared reply is not sent while its item is claimed",
      file: "processes/frontend/reads/cached-replies.ts",
      from: " && !leased.isAnnounced(slot)",
      to: "",
    },
    "claimed-item-read-from-the-cache": {
      rule: "a read of a claimed item waits for the end of the claim",
      file: "processes/frontend/cache/leased-reads.ts",
      from: "if (slot !== undefined && !this.isAnnounced(slot)) {",
      to: "if (slot !== undefined) {",
    },
    "claimed-item-refilled": {
      rule: "a value that arrives while its item is claimed answers no read that began after the claim",
      file: "processes/frontend/cache/leased-reads.ts",
      from: "if (read.announcement === 0 || this.#isUnaffectedByAnnouncements(content))",
      to: "if (read.announcement >= 0)",
    },
    "claimed-page-read-from-the-cache": {
      rule: "a page is claimed with any item on it",
      file: "processes/frontend/cache/announcements.ts",
      from: "return items.some(",
      to: "return items.slice(0, 1).some(",
    },
    "uncached-read-ignores-claims": {
      rule: "a read of a list or an order waits for the claims that were open when it began",
      file: "processes/frontend/cache/leased-reads.ts",
      from: "this.#resumeAfterAnnouncement(nowMs, this.#announcements.newest, { resume, leaseLost });",
      to: "resume();",
    },
    "covered-beyond-the-claim": {
      rule: "an entry is covered only if all items of its write set are claimed",
      file: "processes/replica/lease-table.ts",
      from: "toAnnounce?.every(",
      to: "toAnnounce?.some(",
    },
    "covered-before-earlier-entries": {
      rule: "a covered entry is acknowledged only after all earlier ones",
      file: "processes/replica/lease-table.ts",
      from: "if (session.unacknowledged === undefined) acknowledging",
      to: "acknowledging",
    },
    "claim-ended-before-its-entry": {
      rule: "the end of a claim follows the invalidations that it covered",
      file: "processes/replica/lease-table.ts",
      from: "held.announcements.through = number;",
      to: "link.send(serviceFrames.announcementsEnd, { session, through: number });",
    },
  }),
  "barrier-of-a-read-ignored": {
    rule: "without a lease a read shows at least the state of the leader's barrier",
    file: "processes/frontend/reads/item-reads.ts",
    from: 'else this.#queryAndAnswer(read, freshnessAt(at), "catalog");',
    to: 'else this.#queryAndAnswer(read, { kind: "stale" }, "catalog");',
  },
  "late-lookup-from-any-replica": {
    rule: "a look-up of an order or a hold fails if no current replica answers in time",
    file: "api/http/reads/row-lookups.ts",
    from: `const untilMs = readDeadlineMs(lookup.http);
    const fail = (): void => failRead(lookup.http, lookup.consistency);`,
    to: `const untilMs = lookup.http.startedMs + 2_000;
    const fail = (): void =>
      this.#readAnyState(lookup, (found) =>
        found.row === undefined ? failRead(lookup.http, lookup.consistency) : lookup.answer(found),
      );`,
  },
  "barrier-not-applied": {
    rule: "a read is served only after the entries up to its barrier are applied",
    file: "processes/replica/replica.ts",
    from: "await this.#appliedProgress.whenIndex(await this.#log.barrier());",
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
