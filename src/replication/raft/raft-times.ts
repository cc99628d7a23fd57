/** Timeouts and intervals of the Raft protocol, in milliseconds of a monotonic clock. */
export const raftTimes = {
  /**
   * The interval between ticks of the Raft core while it is busy. When idle, it ticks less often (tick-rest.ts). The
   * timeouts are multiples of this.
   */
  tickMs: 10,
  heartbeatMs: 50,
  /**
   * The longest time for which an idle group suspends its heartbeats (quiescence.ts). Normally the market's next tick
   * command, appended once a second, ends the suspension first.
   */
  quiesceMs: 1_100,
  electionTimeoutMinMs: 300,
  /**
   * The scale of the variable part of the election timeout. To `electionTimeoutMinMs`, a follower adds half of this for
   * each voter with a higher id, and a random time of up to half of this.
   */
  electionTimeoutSpreadMs: 150,
  /**
   * A disk is considered hung if writes are pending and none has completed for this long. A leader then transfers its
   * leadership.
   */
  diskHangsMs: 1_000,
  /**
   * If all possible successors have had a hung disk recently too, a leader transfers leadership only after its own disk
   * has hung for this long. Otherwise, if all disks were slow, the replicas would keep passing leadership around, and
   * each election causes more writes.
   */
  diskHangsLongMs: 3_000,
  /** After a disk hang, a replica is not made leader for this long. */
  diskSuspectMs: 15_000,
  /** When all replicas start together, the others wait at most this long for the preferred leader to campaign. */
  commonStartMs: 2_000,
  transferStableMs: 3_000,
  transferCooldownMs: 10_000,
} as const;
