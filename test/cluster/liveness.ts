/**
 * Liveness checks: what must happen within a bounded time. After all faults have ended, the replicas must agree, repair
 * their lost data, and make the replica with the highest id their leader. If only lease holders fail, every entry must
 * be committed once their leases have expired.
 */
import { assert, present } from "../../src/lib/assert.ts";
import { leaseTimes } from "../../src/replication/raft/lease-times.ts";
import { mayAppend } from "../../src/replication/raft/raft.ts";
import { raftTimes } from "../../src/replication/raft/raft-times.ts";
import type { Clients } from "./clients.ts";
import type { LogCluster } from "./cluster.ts";
import type { SimReplica } from "./replica.ts";

/**
 * How long the replicas may take to agree after the faults end. It is generous because copying a snapshot may take 4 s,
 * and starts over if the log was compacted meanwhile.
 */
const agreementTimeoutMs = 24_000;
/** After its disk hangs, a replica must wait this long before it can become a voter or the leader. */
const diskSuspectMs = raftTimes.diskSuspectMs;
const highestIdLeadsTimeoutMs = 30_000 + diskSuspectMs;
/** The time allowed for committing an entry when there are no faults. Any wait for a lease to expire is added to it. */
const commitTimeoutMs = 400;
const leaseExpiryTimeoutMs = leaseTimes.leaseMs * leaseTimes.driftMargin + commitTimeoutMs;

export function reachAgreement(cluster: LogCluster, clients: Clients): void {
  const { schedule, invariants } = cluster;
  const end = schedule.now + agreementTimeoutMs;
  runUntil(cluster, end, "one leader that may append", () => findAgreedLeader(cluster) !== undefined);
  clients.stop();
  // Propose an entry again in each new term. A delayed message may still depose the leader, and that leader's proposal
  // may then be lost.
  let term = 0;
  let target = Number.POSITIVE_INFINITY;
  runUntil(cluster, end, "a new entry everywhere", () => {
    const leader = findAgreedLeader(cluster);
    if (leader !== undefined && leader.running.term !== term) {
      term = leader.running.term;
      clients.propose(leader);
      target = leader.running.log.lastIndex;
    }
    return (
      leader !== undefined &&
      membersKnownToLeader(cluster, leader).every(({ running }) => running.delivered >= target)
    );
  });
  runUntil(cluster, end, "everyone is whole", () => {
    const leader = findAgreedLeader(cluster);
    return leader !== undefined && membersKnownToLeader(cluster, leader).every(isFullyRecovered);
  });
  runUntil(cluster, end + diskSuspectMs, "every member is a voter", () => {
    const leader = findAgreedLeader(cluster);
    return leader?.running.log.members?.every(({ role }) => role === "voter") === true;
  });
  runUntil(
    cluster,
    schedule.now + highestIdLeadsTimeoutMs,
    "the highest id leads, and all logs are equal",
    () => {
      const leader = findAgreedLeader(cluster);
      if (leader === undefined) return false;
      if (leader.running.term !== term) {
        term = leader.running.term;
        clients.propose(leader);
      }
      const members = membersKnownToLeader(cluster, leader);
      const through = leader.running.log.lastIndex;
      return members.at(-1) === leader && members.every((replica) => hasAllEntries(replica, through));
    },
  );
  const highest = present(findAgreedLeader(cluster), "a leader");
  checkCommitWithoutHolders(cluster, clients, highest);
  invariants.checkFinalState();
  clients.read(highest);
  runUntil(cluster, schedule.now + 500, "a read is served", () => !highest.isReading);
}

/**
 * The longest acceptable time without an answer to clients while a minority of the disks hang. It allows for this worst
 * case:
 * 1. The leader detects that its disk hangs, but waits, because the other disks also hung recently.
 * 2. It tries to transfer leadership to a replica whose disk has just begun to hang, and must try again.
 * 3. The new leader waits for the old leases to expire.
 */
const answerTimeoutMs =
  raftTimes.diskHangsLongMs + 1_000 + 2 * raftTimes.electionTimeoutMinMs + leaseTimes.leaseMs + 500;

/**
 * Throws if clients go unanswered for too long. Only a leader answers clients, so progress counts only when a leader
 * hands a new entry to its state machine.
 */
export function watchAnswers({ schedule, replicas }: LogCluster, clients: Clients): void {
  let answered = 0;
  let since = schedule.now;
  const watch = (): void => {
    if (clients.haveStopped) return;
    const delivered = Math.max(
      0,
      ...replicas.map((replica) => (replica.leads ? replica.running.delivered : 0)),
    );
    if (delivered > answered) since = schedule.now;
    answered = Math.max(answered, delivered);
    assert(schedule.now - since < answerTimeoutMs, () => `no client was answered since ${since}`);
    schedule.after(10, watch);
  };
  schedule.after(2_000, watch);
}

/**
 * Throws if a log entry stays uncommitted for longer than a cache lease lasts. Use this check only in runs where lease
 * holders fail but replicas do not.
 */
export function watchCommits(cluster: LogCluster, clients: Clients): void {
  const { schedule, replicas } = cluster;
  let waiting: { readonly leader: SimReplica; readonly index: number; readonly since: number } | undefined;
  const watch = () => {
    if (clients.haveStopped) return;
    const leader = replicas.find(({ leads }) => leads);
    if (waiting !== undefined && (leader !== waiting.leader || leader.running.commit >= waiting.index))
      waiting = undefined;
    if (waiting !== undefined) {
      const { index, since } = waiting;
      assert(schedule.now - since < leaseExpiryTimeoutMs, () => `entry ${index} has waited since ${since}`);
    } else if (leader !== undefined && leader.running.commit < leader.running.log.lastIndex) {
      waiting = { leader, index: leader.running.log.lastIndex, since: schedule.now };
    }
    schedule.after(10, watch);
  };
  watch();
}

/** Kills or pauses all lease holders, and checks that commits resume once their leases have expired. */
function checkCommitWithoutHolders(cluster: LogCluster, clients: Clients, leader: SimReplica): void {
  const { schedule, holders } = cluster;
  for (const { machine } of holders) {
    if (schedule.chance(0.5)) cluster.kill(machine);
    else machine.pause();
  }
  clients.propose(leader);
  runUntil(cluster, schedule.now + leaseExpiryTimeoutMs, "a commit outlives its leases", () =>
    membersKnownToLeader(cluster, leader).every((replica) =>
      hasAllEntries(replica, leader.running.log.lastIndex),
    ),
  );
}

/**
 * Returns the leader, if all members of its group recognise it, and otherwise `undefined`. If several replicas believe
 * they lead, only the one with the highest term is considered.
 */
function findAgreedLeader(cluster: LogCluster): SimReplica | undefined {
  const leaders = cluster.replicas.filter((replica) => replica.leads && mayAppend(replica.running));
  const leader = leaders.toSorted((a, b) => a.running.term - b.running.term).at(-1);
  if (leader === undefined) return undefined;
  const { id, running } = leader;
  return membersKnownToLeader(cluster, leader).every(
    (each) => each.machine.isRunning && each.running.leader === id && each.running.term === running.term,
  )
    ? leader
    : undefined;
}

/** Returns the replicas that are members according to the leader, in ascending order of id. */
function membersKnownToLeader({ replicas }: LogCluster, leader: SimReplica): readonly SimReplica[] {
  const { members } = leader.running.log;
  return replicas.filter(({ id }) => members?.some((member) => member.id === id));
}

/** Whether the replica has repaired all data loss: it knows the members, and its log and state store are complete. */
function isFullyRecovered({ running, store, disk }: SimReplica): boolean {
  const { doubtful, recovery, stateMachineReady } = running;
  if (running.log.members === undefined) return false;
  return !doubtful && recovery === undefined && stateMachineReady && !store.copying && !disk.behind;
}

function hasAllEntries({ running, disk }: SimReplica, through: number): boolean {
  return running.delivered === through && disk.lastIndex === through && disk.pendingWrites.length === 0;
}

function runUntil({ schedule }: LogCluster, end: number, what: string, condition: () => boolean): void {
  while (!condition()) {
    assert(schedule.now < end, () => `not reached in time: ${what}`);
    schedule.runNow(schedule.now + 10);
  }
}
