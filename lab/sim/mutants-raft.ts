/**
 * Deliberate bugs in Raft: in elections, replication, commitment, and the recovery of a replica that lost its disk. The
 * simulator must detect each of them.
 */
import type { MutantTable } from "./mutant.ts";

export const raftMutants: MutantTable = {
  "vote-before-sync": {
    rule: "a term and a vote are durable before any message about them is sent",
    file: "replication/raft/persistence.ts",
    from: "holdMessage(raft, message, raft.hardStateChanged ? raft.lastTicket + 1 : raft.hardStateTicket);",
    to: "send(raft, message);",
  },
  "acknowledged-before-sync": {
    rule: "entries are durable before they are acknowledged",
    file: "replication/raft/persistence.ts",
    from: "holdMessage(raft, message, changed ? raft.lastTicket + 1 : raft.lastTicket);",
    to: "send(raft, message);",
  },
  "leader-counts-unsynced": {
    rule: "a leader counts itself only after its own sync",
    file: "replication/raft/persistence.ts",
    from: "raft.pendingWrites.push({ ticket, lastIndex: log.lastIndex });",
    to: `raft.pendingWrites.push({ ticket, lastIndex: log.lastIndex });
  if (raft.leaderState !== undefined) raft.durable = log.lastIndex;`,
  },
  "completion-of-replaced-entries": {
    rule: "a completed write only covers entries that were not replaced meanwhile",
    file: "replication/raft/persistence.ts",
    from: "for (const write of raft.pendingWrites) if (write.lastIndex >= from) write.lastIndex = logIndex(from - 1);",
    to: "",
  },
  "vote-cleared-on-step-down": {
    rule: "a vote is forgotten only when the term rises",
    file: "replication/raft/election.ts",
    from: 'raft.leaderState = undefined;\n  raft.role = "follower";',
    to: 'raft.leaderState = undefined;\n  raft.votedFor = undefined;\n  raft.role = "follower";',
  },
  "second-vote-in-a-term": {
    rule: "one vote a term",
    file: "replication/raft/election.ts",
    from: "votedFor === undefined || votedFor === from",
    to: "true",
  },
  "vote-for-a-shorter-log": {
    rule: "a replica does not vote for a candidate with an older log",
    file: "replication/raft/election.ts",
    from: "if (log.isUpToDate(lastIndex, lastTerm)) return doubtful",
    to: "return doubtful",
  },
  "vote-of-an-older-term-counts": {
    rule: "votes of older terms are ignored",
    file: "replication/raft/election.ts",
    from: "if (raft.role !== asked || message.term !== expected) return;",
    to: "if (raft.role !== asked) return;",
  },
  "no-pre-vote": {
    rule: "a replica that cannot win an election does not increase the term",
    file: "replication/raft/election.ts",
    from: "!isDiskHung(raft)) startPreVote(raft);",
    to: "!isDiskHung(raft)) startElection(raft, false);",
  },
  "no-check-quorum": {
    rule: "a leader without answers from a majority steps down",
    file: "replication/raft/step.ts",
    from: "raft.now - majoritySilentSince(leaderState) >= raftTimes.electionTimeoutMinMs",
    to: "raft.now - majoritySilentSince(leaderState) >= Number.MAX_VALUE",
  },
  "hung-leader-leads-on": {
    rule: "a leader whose disk hangs transfers leadership to a replica whose disk works",
    file: "replication/raft/disk-health.ts",
    from: "disk.pendingMs += ranMs;",
    to: "",
  },
  "stale-append-truncates": {
    rule: "only a real conflict truncates a log",
    file: "replication/raft/replication.ts",
    from: "if (present === entry.term) continue;",
    to: "if (present === entry.term && entry.index <= raft.commit) continue;",
  },
  "commit-beyond-the-leaders": {
    rule: "a follower commits no further than its leader",
    file: "replication/raft/replication.ts",
    from: "commitTo(raft, message.commit < match ? message.commit : match);",
    to: "commitTo(raft, match);",
  },
  "commit-goes-back": {
    rule: "the commit index never falls",
    file: "replication/raft/commit.ts",
    from: "if (index > raft.commit) raft.commit = index;",
    to: "raft.commit = index;",
  },
  "older-terms-counted": {
    rule: "only entries of the leader's own term commit by counting (figure 8)",
    file: "replication/raft/commit.ts",
    from: "if (held <= raft.commit || raft.log.termAt(held) !== raft.term) return;",
    to: "if (held <= raft.commit) return;",
  },
  "reads-before-own-commit": {
    rule: "no read before an entry of the leader's own term is committed",
    file: "replication/raft/read-index.ts",
    from: "if (raft.commit < leaderState.termStartIndex) return;",
    to: "",
  },
  "read-bound-to-an-earlier-round": {
    rule: "a read is confirmed by a round that began after it",
    file: "replication/raft/read-index.ts",
    from: "index: raft.commit, round: leaderState.round + 1 };",
    to: "index: raft.commit, round: leaderState.round };",
  },
  "read-without-a-round": {
    rule: "a read is served only once a majority has confirmed the leader",
    file: "replication/raft/read-index.ts",
    from: "raft.leaderState.readsWaiting.push(id);",
    to: `if (raft.commit >= raft.leaderState.termStartIndex) {
      raft.effects.push({ kind: "read-ready", ids: [id], index: raft.commit });
      return;
    }
    raft.leaderState.readsWaiting.push(id);`,
  },
  "reads-served-at-step-down": {
    rule: "pending reads are refused when the leader steps down",
    file: "replication/raft/read-index.ts",
    from: 'if (ids.length > 0) raft.effects.push({ kind: "read-refused", ids });',
    to: 'if (ids.length > 0) raft.effects.push({ kind: "read-ready", ids, index: raft.commit });',
  },
  "replies-of-older-terms-count": {
    rule: "replies of older terms are ignored",
    file: "replication/raft/step.ts",
    from: "if (message.term < raft.term || raft.leaderState === undefined) return;",
    to: "if (raft.leaderState === undefined) return;",
  },
  "match-outlives-its-incarnation": {
    rule: "acknowledgements of an earlier incarnation do not count",
    file: "replication/raft/append-sender.ts",
    from: "progress.match = logIndex(0);",
    to: "",
  },
  "match-assumed": {
    rule: "a follower holds what it has acknowledged, not what it was sent",
    file: "replication/raft/progress.ts",
    from: "progress.inFlight.push({ last, bytes });",
    to: "progress.match = last;\n  progress.inFlight.push({ last, bytes });",
  },
  "barrier-without-a-round": {
    rule: "a recovery barrier needs answers from all other members",
    file: "replication/raft/recovery.ts",
    from: "if (round < barrier.round) return;",
    to: "",
  },
  "recovering-replica-votes": {
    rule: "a replica that may have lost its vote does not vote",
    file: "replication/raft/election.ts",
    from: 'if (recovery !== undefined) return "abstained";',
    to: "",
  },
  "recovering-replica-counts": {
    rule: "a replica that may have lost entries counts in no majority",
    file: "replication/raft/raft.ts",
    from: "countsTowardMajority(each) ? reachedBy(each) : 0",
    to: "reachedBy(each)",
  },
  "recovery-not-on-record": {
    rule: "a replica has recovered only when that is on its disk, because its next incarnation would otherwise deny later acknowledgements",
    file: "replication/raft/recovery.ts",
    from: "recovery.caughtUp = true;",
    to: "raft.recovery = undefined;",
  },
  "barrier-not-reached": {
    rule: "a replica has recovered only when its log contains everything up to its barrier",
    file: "replication/raft/recovery.ts",
    from: "if (raft.commit < index || raft.durable < index) return;",
    to: "",
  },
};
