/** Times of the replicated log, in milliseconds of a monotonic clock. */
export const raftTimes = {
  /** How often the core gets a tick while it is busy (tick-rest.ts). Its timeouts are multiples of this. */
  tickMs: 10,
  heartbeatMs: 50,
  /** An idle group is silent for this long at most (quiescence.ts). The market's tick, once a second, comes sooner. */
  quiesceMs: 1_100,
  electionTimeoutMinMs: 300,
  /** A follower waits for min + a bias by rank + random(0…this) before it starts an election. */
  electionTimeoutSpreadMs: 150,
  /**
   * A disk is considered hung if writes are pending and none has completed for this long. A leader then transfers its
   * leadership.
   */
  diskHangsMs: 1_000,
  /**
   * A leader waits this long before it transfers leadership to a replica whose own disk hung recently. If all disks
   * are slow, leadership would otherwise move in circles, and each election causes more writes.
   */
  diskHangsLongMs: 3_000,
  /** After a disk hang, a replica is not made leader for this long. */
  diskSuspectMs: 15_000,
  /** When all replicas start together, the others wait at most this long for the preferred leader to campaign. */
  commonStartMs: 2_000,
  transferStableMs: 3_000,
  transferCooldownMs: 10_000,
} as const;
