/** Advances the commit index and delivers committed entries. */
import { assert } from "../../lib/assert.ts";
import { type LogIndex, logIndex } from "../../lib/units.ts";
import { leaseCommitLimit } from "./leases.ts";
import { type Raft, reachedByMajority } from "./raft.ts";
import { startReads } from "./read-index.ts";

/** Raise the commit index to `index`. It never falls. */
export function commitTo(raft: Raft, index: LogIndex): void {
  assert(
    index <= raft.log.lastIndex,
    () => `commit index ${index} is after the last entry ${raft.log.lastIndex}`,
  );
  if (index > raft.commit) raft.commit = index;
}

/**
 * Advances a leader's commit index to the largest index that is durable on a majority and is of the leader's own term.
 * Entries of older terms are committed only together with such an entry (§5.4.2, figure 8). Does nothing unless this
 * replica leads.
 *
 * The leader counts itself only up to what its own disk holds. Learners, recovering followers and followers that do not
 * know the members are not counted. In addition, every holder of a valid cache lease must have acknowledged the index.
 */
export function advanceCommit(raft: Raft): void {
  const { leaderState } = raft;
  if (leaderState === undefined) return;
  const held = logIndex(reachedByMajority(raft.durable, leaderState, ({ match }) => match));
  if (held <= raft.commit || raft.log.termAt(held) !== raft.term) return;
  const limit = leaseCommitLimit(raft, leaderState);
  const index = limit < held ? limit : held;
  if (index <= raft.commit) return;
  const first = raft.commit < leaderState.termStartIndex;
  commitTo(raft, index);
  if (first) startReads(raft);
}

/**
 * Emits a `deliver` effect for the entries that are both committed and on this replica's own disk. So neither the store
 * nor a reply to a client is ever ahead of the local log. Called at the end of each step.
 */
export function deliverCommittedEntries(raft: Raft): void {
  const through = raft.commit < raft.durable ? raft.commit : raft.durable;
  if (through <= raft.delivered) return;
  raft.delivered = through;
  raft.effects.push({ kind: "deliver", through });
}
