/**
 * Deliberate bugs in the code that keeps the log on an external engine, such as etcd. Only simulated runs with such an
 * engine can find them.
 */
import { type MutantTable, requiring } from "./mutant.ts";

/** The traps of a failover (record-roster.ts, and docs/internals/failover.md). */
const failoverMutants = requiring("needsFailovers", {
  "hint-ends-leases": {
    rule: "a closed connection ends no lease of the leader",
    file: "replication/external/engine-log.ts",
    from: "new RecordRoster(ownTerm, before, newestSeenAt)",
    to: "new RecordRoster(ownTerm, before, this.#hints.suspects(before.leader) ? -1e9 : newestSeenAt)",
  },
  "closed-link-ends-lease": {
    rule: "a holder whose connection has closed still has its lease",
    file: "processes/replica/lease-table.ts",
    from: "this.#sessions.delete(link);",
    to: "this.#sessions.delete(link); this.#owner.leases.end(held.number);",
  },
  "lease-before-its-record": {
    rule: "a lease rests only on a record that names its holder",
    file: "replication/external/engine-leader.ts",
    from: "      this.#scheduleWrite();\n      return undefined;",
    to: "      this.#scheduleWrite();",
  },
  "lease-from-an-unconfirmed-record": {
    rule: "a record that is still being written covers no new holder",
    file: "replication/external/record-roster.ts",
    from: "this.#rounds.round++;",
    to: "this.#rounds.confirmedRound = ++this.#rounds.round;",
  },
  "roster-copied-from-the-last-record": {
    rule: "a write that counts as a round carries that round's roster",
    file: "replication/external/engine-leader.ts",
    from: "{ ...changes, roster: this.#roster.startRound() }",
    to: "(this.#roster.startRound(), changes)",
  },
  "lease-from-a-late-answer": {
    rule: "a lease lasts from when the write that confirms it was sent",
    file: "replication/external/engine-leader.ts",
    from: "this.#lastConfirmedWriteSentAt = sentAt;\n      this.#durableIndex",
    to: "this.#lastConfirmedWriteSentAt = performance.now();\n      this.#durableIndex",
  },
  "take-over-names-nobody": {
    rule: "a leader's first record names the former holders",
    file: "replication/external/engine-log.ts",
    from: "roster: roster.startRound(),",
    to: "roster: (roster.startRound(), []),",
  },
  "former-holders-named-once": {
    rule: "a leader's later records name the former holders too",
    file: "replication/external/record-roster.ts",
    from: "return this.withFormerHolders(this.#rounds.roster);",
    to: "return this.#rounds.round === 1 ? this.withFormerHolders([]) : this.#rounds.roster;",
  },
  "missing-roster-names-nobody": {
    rule: "a record without a roster stands for unknown holders",
    file: "replication/external/record-roster.ts",
    from: "replaced.roster ?? unknownRoster",
    to: "replaced.roster ?? []",
  },
  "wait-from-an-earlier-record": {
    rule: "the wait for leases counts from the receipt of the record that was replaced",
    file: "replication/external/engine-log.ts",
    from: "if (!(await this.#writer.refresh()) || !this.#wantsToLead) return;\n    const { newest: before, newestSeenAt } = this.#writer;",
    to: "const { newestSeenAt } = this.#writer;\n    if (!(await this.#writer.refresh()) || !this.#wantsToLead) return;\n    const before = this.#writer.newest;",
  },
  "surrender-of-another-term": {
    rule: "a surrender counts only in the term for which it was given",
    file: "replication/external/record-roster.ts",
    from: "recordSurrender(this.#keeper, frontend, term);",
    to: "recordSurrender(this.#keeper, frontend, this.#keeper.term);",
  },
  "surrender-of-another-holder": {
    rule: "a surrender counts only for the front-end that gave it",
    file: "replication/external/record-roster.ts",
    from: "recordSurrender(this.#keeper, frontend, term);",
    to: "for (const holder of this.#rounds.formerHolders.keys()) recordSurrender(this.#keeper, holder, term);",
  },
  "surrender-lapses-at-once": {
    rule: "a surrender binds its front-end while a deposed leader can grant leases",
    file: "processes/frontend/cache/lease.ts",
    from: "const surrenderMs = 5_000;",
    to: "const surrenderMs = 0;",
  },
  "vacant-record-without-live-holders": {
    rule: "a resigning leader names the holders that have ignored the recall",
    file: "replication/external/engine-leader.ts",
    from: "withFormerHolders(this.#leases.holders(performance.now()))",
    to: "withFormerHolders([])",
  },
  "vacant-record-without-former-holders": {
    rule: "a resigning leader names the holders of former leaders",
    file: "replication/external/engine-leader.ts",
    from: "this.#roster.withFormerHolders(this.#leases.holders(performance.now()))",
    to: "this.#leases.holders(performance.now())",
  },
  "leases-ended-by-resigning": {
    rule: "a record says that the leases have ended only if its roster is empty",
    file: "replication/external/engine-leader.ts",
    from: "leasesEnded: roster.length === 0",
    to: "leasesEnded: true",
  },
  "leases-ended-inherited": {
    rule: "only a vacant record says that the leases have ended",
    file: "replication/external/engine-log.ts",
    from: "leasesEnded: false,",
    to: "",
  },
});

export const engineMutants: MutantTable = {
  "fence-not-checked": {
    rule: "a leader that was replaced writes nothing",
    file: "replication/external/record-writer.ts",
    from: "a.sequence === b.sequence && a.term === b.term",
    to: "a.sequence === b.sequence || a.term === b.term",
  },
  "released-before-leases-end": {
    rule: "an entry is released when no former lease can be alive",
    file: "replication/external/engine-leader.ts",
    from: "const isWaiting = now < this.#roster.formerLeasesEndAt;",
    to: "const isWaiting = false;",
  },
  "released-without-acknowledgement": {
    rule: "an entry is released when every live lease has acknowledged it",
    file: "replication/external/engine-leader.ts",
    from: "this.#leases.acknowledgedThrough(this.#durableIndex, now);",
    to: "this.#durableIndex;",
  },
  // This bug treats an unanswered write as successful. Treating it as failed is not listed as a bug, because that
  // violates no guarantee: the leader merely steps down.
  "unknown-write-taken-for-a-success": {
    rule: "a write without an answer may not have happened",
    file: "replication/external/record-writer.ts",
    from: "const stored = written === true ?",
    to: "const stored = written !== false ?",
  },
  "older-log-accepted": {
    rule: "no replica leads on a log that lacks what the market had reached",
    file: "processes/replica/replica.ts",
    from: "if (position >= highest || this.#isLogLost) return;",
    to: "if (position >= 0) return;",
  },
  "copied-state-not-confirmed": {
    rule: "a copied state is used only if the engine still has its last entry",
    file: "processes/replica/main.ts",
    from: "await openedLog.confirmCopied?.(copied);",
    to: "",
  },
  "lost-log-not-noticed": {
    rule: "a replica stops when the engine has less than before",
    file: "replication/external/record-writer.ts",
    from: "if (record && (record.sequence > before.sequence || isSameWrite(record, before))) return record;",
    to: "if (record === undefined || record.sequence >= 0) return record;",
  },
  "trimmed-ahead-of-the-archive": {
    rule: "the engine keeps every entry that the archive cannot restore",
    file: "replication/external/trim-point.ts",
    from: "Math.min(slowest, archiveAllows)",
    to: "slowest",
    needsArchive: true,
  },
  "trimmed-without-a-full-copy": {
    rule: "archived entries count as restorable only after a full copy",
    file: "storage/archive/shipping/archiver.ts",
    from: "isVerified && this.#maintenance.survey?.isRestorable ?",
    to: "isVerified ?",
    needsArchive: true,
  },
  "barrier-without-a-check": {
    rule: "a read is answered by a leader that has confirmed its leadership since",
    file: "replication/external/engine-log.ts",
    from: "const answered = await this.#checkLeadership();",
    to: "const answered = true;",
  },
  ...failoverMutants,
};
