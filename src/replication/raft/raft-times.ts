/** Timeouts and intervals of the Raft protocol, in milliseconds of a monotonic clock. */
export const raftTimes = {
  /**
   * The interval at which the Raft core's timer fires while the group is busy. It fires less often when the group is
   * idle (tick-rest.ts). All timeouts are multiples of this interval.
   */
  tickMs: 10,
  heartbeatMs: 50,
  /**
   * The longest time for which an idle Raft group suspends its heartbeats (quiescence.ts). Normally the suspension ends
   * sooner, because the market appends a tick command once a second.
   */
  quiesceMs: 1_100,
  electionTimeoutMinMs: 300,
  /**
   * Scales the variable part of a follower's election timeout. The timeout is `electionTimeoutMinMs`, plus half of this
   * value for each voter with a higher id, plus a random time of up to half of this value.
   */
  electionTimeoutSpreadMs: 150,
  /**
   * A disk is considered hung if writes are pending and none has completed for this long. A leader then transfers its
   * leadership.
   */
  diskHangsMs: 1_000,
  /**
   * Replaces `diskHangsMs` if the disks of all possible successors have hung recently too: the leader then transfers
   * leadership only after its own disk has hung for this long. Otherwise replicas with slow disks would keep passing
   * leadership around, and each election causes more writes.
   */
  diskHangsLongMs: 3_000,
  /** After a disk hang, a replica is not made leader for this long. */
  diskSuspectMs: 15_000,
  /** When all replicas start together, the others wait at most this long for the preferred leader to campaign. */
  commonStartMs: 2_000,
  transferStableMs: 3_000,
  transferCooldownMs: 10_000,
  /** How long a leader that is told to stop waits at most for its successor. */
  handOverMs: 1_000,
} as const;
