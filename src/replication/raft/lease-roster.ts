/**
 * Tells a new leader which front-ends may still hold a lease of a former leader, so that it waits only for those, and
 * only until they have surrendered (leases.ts, rule 2). Chubby's sessions acknowledge a failover in a similar way.
 *
 * 1. Every append carries the *roster* of its heartbeat round: the front-ends that have recently asked for a lease. A
 *    lease is based only on a round whose roster named its holder.
 * 2. A replica remembers each front-end of a roster for as long as such a lease can last, and reports these front-ends
 *    with its vote. The majority that confirmed the round shares a replica with the majority that elects a later
 *    leader. So the winner learns of every front-end whose lease may still be valid. The appends that commit a change
 *    of members carry rosters too, so this also holds for a new majority.
 * 3. `unknownFrontend` stands for every front-end, and never surrenders. A replica remembers it after its start,
 *    because it has forgotten the earlier rosters, and after every message that has no roster.
 *
 * A follower that has fallen silent gets messages without a roster, because it may have restarted with an older
 * program.
 */
import type { FrontendId, Term } from "../../lib/units.ts";
import { longestLeaseMs } from "./lease-times.ts";
import { type Roster, unknownFrontend, unknownRoster } from "./message.ts";
import type { LeaderState, Raft } from "./raft.ts";

/** What these rules need of a leader's state. The log in an external engine uses them too (record-roster.ts). */
export type RosterRounds = Pick<
  LeaderState,
  "round" | "confirmedRound" | "roster" | "enrolled" | "formerHolders"
>;

export interface RosterKeeper extends Pick<Raft, "now" | "term" | "sendsRosters" | "possibleHolders"> {
  readonly config: { readonly leaseMs: number };
  readonly leaderState: RosterRounds | undefined;
}

/** When every lease that is based on a past round will have expired. */
const longestLeaseEnd = ({ now, config }: RosterKeeper): number => now + longestLeaseMs(config.leaseMs);

export function rememberRoster(raft: RosterKeeper, roster: Roster): void {
  const { possibleHolders, now } = raft;
  for (const [frontend, until] of possibleHolders) if (until <= now) possibleHolders.delete(frontend);
  for (const frontend of roster) possibleHolders.set(frontend, longestLeaseEnd(raft));
}

/** The front-ends that this replica reports with its vote. */
export function rosterForVote({ sendsRosters, possibleHolders, now }: RosterKeeper): Roster {
  if (!sendsRosters) return unknownRoster;
  return [...possibleHolders].flatMap(([frontend, until]) => (until > now ? frontend : []));
}

/**
 * Names the front-end in the rosters of the next rounds, for as long as a lease can last. Returns whether the newest
 * confirmed round covers it.
 */
export function enroll(raft: RosterKeeper, leaderState: RosterRounds, frontend: FrontendId): boolean {
  const sinceRound = leaderState.enrolled.get(frontend)?.sinceRound ?? leaderState.round + 1;
  leaderState.enrolled.set(frontend, { sinceRound, until: longestLeaseEnd(raft) });
  return !raft.sendsRosters || leaderState.confirmedRound >= sinceRound;
}

/** Fixes the roster of the round that begins. The leader remembers it too, because it counts itself in the majority. */
export function startRoster(raft: RosterKeeper, leaderState: RosterRounds): void {
  const { enrolled } = leaderState;
  for (const [frontend, { until }] of enrolled) if (until <= raft.now) enrolled.delete(frontend);
  leaderState.roster = raft.sendsRosters ? [...enrolled.keys()] : unknownRoster;
  rememberRoster(raft, leaderState.roster);
}

/** Whether this replica leads, and cannot commit because this front-end may hold a lease of a former leader. */
export function awaitsSurrender({ leaderState, now }: RosterKeeper, frontend: FrontendId): boolean {
  return (leaderState?.formerHolders.get(frontend) ?? now) > now;
}

/** Records that the front-end has no lease of a term before `term`, and will not accept one. */
export function recordSurrender(raft: RosterKeeper, frontend: FrontendId, term: Term): void {
  if (term === raft.term && frontend !== unknownFrontend) raft.leaderState?.formerHolders.delete(frontend);
}
