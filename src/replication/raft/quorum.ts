/** Majority calculations. Raft's safety rests on this file, so it is kept small enough to check by eye. */
import type { ReplicaId } from "../../lib/units.ts";
import type { Membership } from "./membership.ts";
import type { Ballot } from "./message.ts";

export function majority(members: number): number {
  return Math.floor(members / 2) + 1;
}

/**
 * Returns the largest value (such as a log index) that a majority of the voters has reached. `reached` holds one value
 * for each voter.
 */
export function highestReachedByMajority(reached: readonly number[]): number {
  const sorted = [...reached].sort((a, b) => b - a);
  return sorted[majority(reached.length) - 1] ?? 0;
}

/** Whether the voters with torn or lost logs form a majority. If so, a committed entry may have existed only on them. */
export function mayHaveLostEntries(ballots: ReadonlyMap<ReplicaId, Ballot>, members: Membership): boolean {
  const cast = members.filter(({ role }) => role !== "learner").map(({ id }) => ballots.get(id));
  return (
    cast.filter((ballot) => ballot === "doubtful" || ballot === "abstained").length >= majority(cast.length)
  );
}

export type ElectionResult = "won" | "lost" | "open";

/**
 * Returns the result of an election so far. Only ballots of voters count.
 *
 * A vote is *doubtful* if a crash tore the end of the voter's log, because that voter may have lost an entry that it
 * had acknowledged. Doubtful votes count only if every voter either grants its vote or abstains. Every non-abstaining
 * voter that still has the lost entry has then voted for the winner, so the winner's log is at least as up to date. So
 * the entry is lost only if a majority of the disks fail: the disks of the abstaining voters, and of all other voters
 * that had the entry. (A torn end cannot lose a membership entry: the write-ahead log ensures that.)
 */
export function tallyElection(ballots: ReadonlyMap<ReplicaId, Ballot>, members: Membership): ElectionResult {
  const count = { granted: 0, doubtful: 0, refused: 0, abstained: 0 };
  let voters = 0;
  for (const { id, role } of members) {
    if (role === "learner") continue;
    voters++;
    const ballot = ballots.get(id);
    if (ballot !== undefined) count[ballot]++;
  }
  const enough = majority(voters);
  const votes = count.granted + count.doubtful;
  if (count.granted >= enough || (votes >= enough && votes + count.abstained === voters)) return "won";
  return count.refused > voters - enough ? "lost" : "open";
}
