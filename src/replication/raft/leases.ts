/**
 * Leases for clients outside the group that cache what they read (Gray & Cheriton, SOSP 1989), based on Raft's
 * heartbeat rounds.
 *
 * A lease holder acts like one more voter: a leader commits nothing that a live lease has not acknowledged. Three
 * rules make this safe. None of them relies on followers refusing to vote.
 *
 * 1. A lease ends `leaseMs` after the leader *sent* a round that a majority confirmed in its term. Whoever wins a
 *    later election needs the vote of a member of that majority, and that member votes after it confirmed. So the
 *    lease ends at most `leaseMs` after any later leader has won.
 * 2. A new leader commits nothing until every front-end that may hold such a lease has surrendered it, or until that
 *    time has passed, plus a margin for clocks that run at different rates. lease-roster.ts finds these front-ends.
 * 3. A new leader need not wait if the leader of the term just before voted for it and reported that its leases had
 *    expired. A leader that has voted in a later term grants no more leases, however late its vote arrives. So a
 *    leader drains its leases before it transfers leadership. No other message could carry this report: a TimeoutNow,
 *    for example, can arrive long after the leader has given up the transfer.
 */
import { assert } from "../../lib/assert.ts";
import { type FrontendId, type LogIndex, logIndex, type Term } from "../../lib/units.ts";
import { enroll } from "./lease-roster.ts";
import { leaseTimes } from "./lease-times.ts";
import type { LeaderState, Raft } from "./raft.ts";

/** Whether a lease that a former leader granted may still be valid. */
function awaitsFormerLeases({ now }: Raft, { formerHolders }: LeaderState): boolean {
  for (const until of formerHolders.values()) if (until > now) return true;
  return false;
}

/**
 * The highest index that the cache leases allow the leader to commit now. Every holder of a live lease must acknowledge
 * an entry before it is committed.
 */
export function leaseCommitLimit(raft: Raft, leaderState: LeaderState): LogIndex {
  if (awaitsFormerLeases(raft, leaderState)) return raft.commit;
  let limit: number = raft.log.lastIndex;
  for (const { expiresAt, acknowledged } of leaderState.leases.values()) {
    if (expiresAt <= raft.now || acknowledged >= limit) continue;
    // Membership entries need no acknowledgement. They do not affect caches, so lease holders are not told about them.
    const through = raft.log.skipMemberships(acknowledged > raft.commit ? acknowledged : raft.commit);
    if (through < limit) limit = through;
  }
  return logIndex(limit);
}

/** Whether all leases that this leader or any leader before it granted have expired or were given up. */
export function allLeasesEnded(raft: Raft, leaderState: LeaderState): boolean {
  if (awaitsFormerLeases(raft, leaderState)) return false;
  for (const lease of leaderState.leases.values()) if (lease.expiresAt > raft.now) return false;
  return true;
}

/**
 * Whether this replica's vote may tell the candidate that all leases have expired. `candidacy` is the candidate's term.
 * Only the leader of the term just before it can know that.
 */
export function hasDrainedLeases(raft: Raft, candidacy: Term): boolean {
  const { leaderState } = raft;
  return leaderState !== undefined && raft.term + 1 === candidacy && allLeasesEnded(raft, leaderState);
}

/**
 * A new lease is refused unless it would last longer than this. Leases count from the last confirmed heartbeat, which
 * may be old if the followers are slow. A lease that ends before it can be renewed would make its holder drop its cache
 * again and again.
 */
const newLeaseMsMin = 2 * leaseTimes.renewEveryMs;

/**
 * Grants a new lease (`fresh`), or renews one. A new lease needs a `holder` number that was never used before. Its
 * holder need not acknowledge the entries that are already in the log.
 */
export function grantLease(raft: Raft, holder: number, fresh: boolean, frontend: FrontendId): void {
  const { leaderState } = raft;
  const held = leaderState?.leases.get(holder);
  assert(!fresh || held === undefined, () => `holder number ${holder} was used before`);
  const isOnRoster = leaderState !== undefined && enroll(raft, leaderState, frontend);
  const remainingMs = isOnRoster ? grantableLeaseMs(raft, leaderState) : 0;
  const live = fresh || (held !== undefined && held.expiresAt > raft.now);
  if (leaderState === undefined || !live || remainingMs <= (fresh ? newLeaseMsMin : 0)) {
    raft.effects.push({ kind: "lease-refused", holder });
    return;
  }
  const expiresAt = raft.now + remainingMs * leaseTimes.driftMargin;
  if (held !== undefined) held.expiresAt = Math.max(held.expiresAt, expiresAt);
  else {
    removeExpiredLeases(raft, leaderState);
    leaderState.leases.set(holder, { expiresAt, acknowledged: raft.log.lastIndex });
  }
  raft.effects.push({ kind: "lease-granted", holder, remainingMs });
}

/** Remove expired leases. They have no effect, but would accumulate. */
function removeExpiredLeases({ now }: Raft, { leases }: LeaderState): void {
  for (const [holder, { expiresAt }] of leases) if (expiresAt <= now) leases.delete(holder);
}

/** The duration, in milliseconds, of a lease that is granted now. Zero or less if none may be granted. */
function grantableLeaseMs({ config, commit, now }: Raft, leaderState: LeaderState): number {
  // Grant no lease before a majority has confirmed a heartbeat, before all entries of former leaders are committed, or
  // during a leadership transfer.
  if (
    leaderState.confirmedRound === 0 ||
    commit < leaderState.termStartIndex ||
    leaderState.transfer !== undefined
  )
    return 0;
  return leaderState.confirmedAt + config.leaseMs - now;
}

export function acknowledgeLease(raft: Raft, holder: number, through: LogIndex): void {
  const lease = raft.leaderState?.leases.get(holder);
  if (lease !== undefined && through > lease.acknowledged) lease.acknowledged = through;
}

/** Removes a lease that its holder has given up. */
export function releaseLease(raft: Raft, holder: number): void {
  raft.leaderState?.leases.delete(holder);
}
