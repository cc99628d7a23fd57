/**
 * Timeouts, intervals and size limits of a log that is kept in etcd or PostgreSQL. Times are in milliseconds of a
 * monotonic clock.
 */
export const engineTimes = {
  /**
   * The leader rewrites the log's control record at least this often. This shows the other replicas that it is alive,
   * and extends leases.
   */
  heartbeatMs: 150,
  /**
   * The leader normally publishes its commit index (`released`) together with the next entries. If none arrive within
   * this time, it makes a separate write for that.
   */
  publishMs: 3,
  /** If the leader has not updated the log's control record for this long, another replica takes over. */
  silenceMs: 1_000,
  /**
   * Each replica adds a random delay of up to this length to `silenceMs`, so that they rarely try to take over at the
   * same time.
   */
  silenceSpreadMs: 400,
  /** How long the other replicas leave the leadership to the successor that a resigning leader has named. */
  successorMs: 20,
  /** How long a resigning leader waits for its leases to be given back. Its successor waits for the rest. */
  recallMs: 20,
  /** The longest time that a leader spends on resigning. */
  handOverMs: 500,
  /** A replica rereads the log's control record after this long without an update, because `watch` may miss updates. */
  pollMs: 250,
  /**
   * The leader refuses further appends and steps down if none of its writes to etcd or PostgreSQL has been confirmed
   * for this long.
   */
  unconfirmedMs: 2_000,
  /** etcd or PostgreSQL is reported as unreachable after this long without an answer. */
  lostMs: 3_000,
  /**
   * The longest lease that the leader may grant. It counts from the moment the leader *sent* its last successful write
   * to etcd or PostgreSQL.
   */
  leaseMs: 500,
  /** The pause before a failed request to etcd or PostgreSQL is retried. */
  retryMs: 50,
  /**
   * A leader that cannot keep up resigns, but at most once in this time. Otherwise, if all disks were slow, the
   * replicas would keep passing leadership around.
   */
  giveWayAgainMs: 15_000,
  /** How often the leader removes old entries. */
  trimMs: 5_000,
} as const;

export const engineLimits = {
  /** The maximum size of the payloads in one write. etcd accepts requests of at most 1.5 MiB. */
  chunkBytes: 1024 * 1024,
  chunkEntries: 1_000,
  /**
   * The maximum total size of the entries that the leader has appended but not yet delivered as committed. Beyond this,
   * the leader refuses new entries.
   */
  pendingBytes: 64 * 1024 * 1024,
  /** How many bytes of entries a replica reads in one request. */
  readBytes: 1024 * 1024,
} as const;
