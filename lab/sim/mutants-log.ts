/**
 * Deliberate bugs in the write-ahead log, in a replica's startup, in log compaction, and in copying state between
 * replicas. The simulator must detect each of them.
 */
import type { MutantTable } from "./mutant.ts";

export const logMutants: MutantTable = {
  "no-sync": {
    rule: "a write is durable when it is reported",
    file: "replication/wal/group-writer.ts",
    from: "await file.writeThrough(",
    to: "await file.pwrite(",
  },
  "failed-sync-retried": {
    rule: "a sync that fails is fatal",
    file: "replication/wal/group-writer.ts",
    from: "await file.writeThrough(bytes, isFirst ? 0 : place.offset);",
    to: "await file.writeThrough(bytes, isFirst ? 0 : place.offset).catch(() => file.fdatasync());",
  },
  "checksum-ignored": {
    rule: "a record with a wrong checksum is not read",
    file: "replication/wal/scan.ts",
    from: "if (sum !== view.getUint32(at + groupFieldOffsets.chain, true)) break;",
    to: "",
  },
  "torn-tail-forgotten": {
    rule: "the votes of a replica that cut a torn tail are doubtful",
    file: "replication/embedded/embedded-log.ts",
    from: "const doubtful = recovered.cut !== undefined;",
    to: "const doubtful = false;",
  },
  "doubtful-votes-count": {
    rule: "a doubtful vote counts only where every member grants",
    file: "replication/raft/quorum.ts",
    from: "if (count.granted >= enough ||",
    to: "if (votes >= enough ||",
  },
  "no-vote-is-waited-for": {
    rule: "no election waits for the vote of a replica that lost its disk",
    file: "replication/raft/quorum.ts",
    from: "votes + count.abstained === voters",
    to: "votes === voters",
  },
  "damage-cut-as-torn": {
    rule: "damage before the end is no torn tail: the replica recovers",
    file: "replication/wal/recover.ts",
    from: "if (rest.laterGroup !== undefined) throw new WalDamaged(name, offset, found);",
    to: "if (rest.laterGroup !== undefined) return undefined;",
  },
  "lost-log-counts": {
    rule: "a replica whose log was lost neither votes nor counts until it has recovered",
    file: "replication/raft/raft.ts",
    from: "recovery: restored.recovering ? { barrier: undefined, nextRequestAt: now, caughtUp: false } : undefined,",
    to: "recovery: undefined,",
  },
  "incarnation-not-counted": {
    rule: "every start uses a new incarnation",
    file: "replication/wal/incarnation.ts",
    from: "await writeRecord(directory, incarnationFileName, { incarnation: last + 1 });\n  return last + 1;",
    to: "return Math.max(1, last);",
  },
  "compacted-beyond-the-store": {
    rule: "the log keeps all entries that are not durable in the store",
    file: "processes/replica/applier.ts",
    from: "log.compact(this.#owner.compactable(store.flushed));",
    to: "log.compact(this.#owner.applied.index);",
  },
  "index-behind-the-rows": {
    rule: "the store's rows and its index are one transaction",
    file: "storage/store/memory-store.ts",
    from: "return { index: this.#index, term: this.#term, state: this.#currentState(), copying: this.#copying };",
    to: "return { index: logIndex(Math.max(0, this.#index - 1)), term: this.#term, state: this.#currentState(), copying: this.#copying };",
  },
  "state-under-another-index": {
    rule: "a copied state keeps its index",
    file: "storage/state-copy/copy-state.ts",
    from: "return { index: first.index, term: first.term, state };",
    to: "return { index: logIndex(first.index + 1), term: first.term, state };",
  },
  "older-state-copied": {
    rule: "no state is installed that is older than what the log lacks",
    file: "storage/state-copy/copy-state.ts",
    from: "const atLeast = logIndex(Math.max(this.#options.atLeast, store.flushed));",
    to: "const atLeast = logIndex(0);",
  },
  "answers-of-sessions-not-restored": {
    rule: "a snapshot has the table of answered requests",
    file: "market/state/market.ts",
    from: "for (const answer of state.sessionAnswers) restoreSessionReply(market, answer);",
    to: "",
  },
};
