/**
 * Deliberate bugs in the code that keeps the log on an external engine, such as etcd. Only simulated runs with such an
 * engine can find them.
 */
import type { MutantTable } from "./mutant.ts";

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
};
