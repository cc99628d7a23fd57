/**
 * Liveness: what must happen within a bounded time. After all faults have ended, the group must agree, repair
 * its losses, and be led by its highest id. If only lease holders fail, every entry must be committed once
 * their leases have expired.
 */
import { assert, present } from "../../src/lib/assert.ts";
import { leaseTimes } from "../../src/replication/raft/lease-times.ts";
import { mayAppend } from "../../src/replication/raft/raft.ts";
import { raftTimes } from "../../src/replication/raft/raft-times.ts";
import type { Clients } from "./clients.ts";
import type { LogCluster } from "./cluster.ts";
import type { SimReplica } from "./replica.ts";

/**
 * The time for a group to agree after the faults. Copying a snapshot may take 4 s of it, and begins again if the log was
 * compacted meanwhile.
 */
const agreementTimeoutMs = 24_000;
/** A replica whose disk hung until the end is not promoted, and does not become the leader, for this long. */
const suspectMs = raftTimes.diskSuspectMs;
const highestLeadsMs = 30_000 + suspectMs;
/** The time for a commit without faults, in addition to a lease. */
const commitMs = 400;
const leaseExpiryTimeoutMs = leaseTimes.leaseMs * leaseTimes.driftMargin + commitMs;

export function reachAgreement(cluster: LogCluster, clients: Clients): void {
  const { schedule, invariants } = cluster;
  const end = schedule.now + agreementTimeoutMs;
  runUntil(cluster, end, "one leader that may append", () => agreedLeader(cluster) !== undefined);
  clients.stop();
  // Messages from before the end of the faults may still depose a leader, and its proposal may be lost.
  let term = 0;
  let target = Number.POSITIVE_INFINITY;
  runUntil(cluster, end, "a new entry everywhere", () => {
    const leader = agreedLeader(cluster);
    if (leader !== undefined && leader.running.term !== term) {
      term = leader.running.term;
      clients.propose(leader);
      target = leader.running.log.lastIndex;
    }
    return (
      leader !== undefined && membersOf(cluster, leader).every(({ running }) => running.delivered >= target)
    );
  });
  runUntil(cluster, end, "everyone is whole", () => {
    const leader = agreedLeader(cluster);
    return leader !== undefined && membersOf(cluster, leader).every(isFullyRecovered);
  });
  runUntil(cluster, end + suspectMs, "every member is a voter", () => {
    const leader = agreedLeader(cluster);
    return leader?.running.log.members?.every(({ role }) => role === "voter") === true;
  });
  runUntil(cluster, schedule.now + highestLeadsMs, "the highest id leads, and all logs are equal", () => {
    const leader = agreedLeader(cluster);
    if (leader === undefined) return false;
    if (leader.running.term !== term) {
      term = leader.running.term;
      clients.propose(leader);
    }
    const members = membersOf(cluster, leader);
    const through = leader.running.log.lastIndex;
    return members.at(-1) === leader && members.every((replica) => hasAllEntries(replica, through));
  });
  const highest = present(agreedLeader(cluster), "a leader");
  checkCommitWithoutHolders(cluster, clients, highest);
  invariants.finally();
  clients.read(highest);
  runUntil(cluster, schedule.now + 500, "a read is served", () => !highest.isReading);
}

/**
 * The longest time without an answer while only disks of a minority hang: a leader detects its hung disk, waits because
 * the other disks hung recently, transfers in vain to a replica whose disk has begun to hang, tries again, and the new
 * leader waits for the leases to expire.
 */
const answersWithinMs =
  raftTimes.diskHangsLongMs + 1_000 + 2 * raftTimes.electionTimeoutMinMs + leaseTimes.leaseMs + 500;

/**
 * Throws if no client is answered for long. A leader answers only what it has delivered itself, so it is not enough that
 * it leads and others commit.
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
    assert(schedule.now - since < answersWithinMs, () => `no client was answered since ${since}`);
    schedule.after(10, watch);
  };
  schedule.after(2_000, watch);
}

/** Throws if an entry waits longer than a lease lasts while only lease holders fail. */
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

/** After all lease holders were killed or paused, commits must continue once their leases have expired. */
function checkCommitWithoutHolders(cluster: LogCluster, clients: Clients, leader: SimReplica): void {
  const { schedule, holders } = cluster;
  for (const { machine } of holders) {
    if (schedule.chance(0.5)) cluster.kill(machine);
    else machine.pause();
  }
  clients.propose(leader);
  runUntil(cluster, schedule.now + leaseExpiryTimeoutMs, "a commit outlives its leases", () =>
    membersOf(cluster, leader).every((replica) => hasAllEntries(replica, leader.running.log.lastIndex)),
  );
}

/**
 * The leader on which all its members agree. If several replicas believe they lead, the one with the newest
 * term.
 */
function agreedLeader(cluster: LogCluster): SimReplica | undefined {
  const leaders = cluster.replicas.filter((replica) => replica.leads && mayAppend(replica.running));
  const leader = leaders.toSorted((a, b) => a.running.term - b.running.term).at(-1);
  if (leader === undefined) return undefined;
  const { id, running } = leader;
  return membersOf(cluster, leader).every(
    (each) => each.machine.isRunning && each.running.leader === id && each.running.term === running.term,
  )
    ? leader
    : undefined;
}

/** Returns the members in ascending order of ids. */
function membersOf({ replicas }: LogCluster, leader: SimReplica): readonly SimReplica[] {
  const { members } = leader.running.log;
  return replicas.filter(({ id }) => members?.some((member) => member.id === id));
}

/** Whether the replica has repaired all losses. */
function isFullyRecovered({ running, store, disk }: SimReplica): boolean {
  const { doubtful, recovery, stateMachineReady } = running;
  if (running.log.members === undefined) return false;
  return !doubtful && recovery === undefined && stateMachineReady && !store.copying && !disk.behind;
}

function hasAllEntries({ running, disk }: SimReplica, through: number): boolean {
  return running.delivered === through && disk.lastIndex === through && disk.pending.length === 0;
}

function runUntil({ schedule }: LogCluster, end: number, what: string, condition: () => boolean): void {
  while (!condition()) {
    assert(schedule.now < end, () => `not reached in time: ${what}`);
    schedule.runNow(schedule.now + 10);
  }
}
