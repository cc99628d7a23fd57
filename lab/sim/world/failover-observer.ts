/** Watches the Raft cores of one simulated run, and records which ways of changing the leader occur (coverage.ts). */
import type { FrontendId } from "../../../src/lib/units.ts";
import type { Input } from "../../../src/replication/raft/effect.ts";
import { leaseTimes } from "../../../src/replication/raft/lease-times.ts";
import { voterCount } from "../../../src/replication/raft/membership.ts";
import { unknownFrontend } from "../../../src/replication/raft/message.ts";
import type { Raft } from "../../../src/replication/raft/raft.ts";
import type { Schedule } from "../machines/schedule.ts";
import type { Coverage } from "./coverage.ts";

const nobody: readonly FrontendId[] = [];

function unexpired(holders: ReadonlyMap<FrontendId, number>, now: number): readonly FrontendId[] {
  return [...holders].flatMap(([frontend, until]) => (until > now ? frontend : []));
}

/** The holders for whose leases a new leader still waits. */
export function awaitedHolders({ leaderState, commit, now }: Raft): readonly FrontendId[] {
  if (leaderState === undefined || commit >= leaderState.termStartIndex) return nobody;
  return unexpired(leaderState.formerHolders, now);
}

/** Whether the replica's log has a change of the voters that it does not know to be committed. */
export function isChangingMembers({ log, commit }: Raft): boolean {
  if (log.membersFrom <= commit || commit < log.base.index) return false;
  const committed = log.membersAt(commit);
  return committed !== undefined && voterCount(committed) !== voterCount(log.members ?? []);
}

/** What a Raft core's state was after its previous step. */
interface Observation {
  leads: boolean;
  hasGivenWay: boolean;
  isHandingOver: boolean;
  awaited: readonly FrontendId[];
  /** The holders that a candidate knows of. */
  known: readonly FrontendId[];
}

const initialObservation: Observation = {
  leads: false,
  hasGivenWay: false,
  isHandingOver: false,
  awaited: nobody,
  known: nobody,
};

/** Returns a function to call after each step of a replica's Raft core. */
export function observeFailovers(schedule: Schedule, coverage: Coverage) {
  const observations = new WeakMap<Raft, Observation>();
  let lastElectionAt = Number.NEGATIVE_INFINITY;

  function onElected(raft: Raft, awaited: readonly FrontendId[], { known }: Observation): void {
    const { now } = schedule;
    if (now - lastElectionAt < leaseTimes.leaseMs)
      coverage.reached("two leaders were elected within the length of a lease");
    lastElectionAt = now;
    if (isChangingMembers(raft)) coverage.reached("a leader was elected during a change of members");
    if (awaited.some((holder) => holder !== unknownFrontend && !known.includes(holder)))
      coverage.reached("a winner learned of a holder from a vote");
  }

  function onWaitEnded({ leasesDrained }: Raft, input: Input, { awaited }: Observation): void {
    if (input.kind === "lease-surrendered") coverage.reached("a surrender ended a new leader's wait");
    else if (leasesDrained) return;
    else if (awaited.includes(unknownFrontend)) coverage.reached("a new leader waited for unknown holders");
    else coverage.reached("a new leader waited for a silent holder");
  }

  return (raft: Raft, input: Input): void => {
    const before = observations.get(raft) ?? { ...initialObservation };
    observations.set(raft, before);
    const leads = raft.role === "leader";
    const awaited = awaitedHolders(raft);
    if (leads && !before.leads) onElected(raft, awaited, before);
    if (leads && before.awaited.length > 0 && awaited.length === 0) onWaitEnded(raft, input, before);
    if (raft.hasGivenWay && !before.hasGivenWay) coverage.reached("a pre-candidate gave way");
    if (input.kind === "stopping") before.isHandingOver = raft.leaderState?.transfer !== undefined;
    if (before.isHandingOver && !leads && raft.leader !== undefined) {
      coverage.reached("a stopping leader handed over");
      before.isHandingOver = false;
    }
    before.leads = leads;
    before.hasGivenWay = raft.hasGivenWay;
    before.awaited = awaited;
    before.known = raft.role === "candidate" ? unexpired(raft.possibleHolders, raft.now) : nobody;
  };
}
