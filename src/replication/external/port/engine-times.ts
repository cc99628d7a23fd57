/** Times of the engine log, in milliseconds of a monotonic clock, and its limits. */
export const engineTimes = {
  /** The leader writes its record at least this often, so that other members see that it is alive, and to extend leases. */
  heartbeatMs: 150,
  /** How long the leader waits for new entries before it writes the record just to publish its `released` index. */
  publishMs: 3,
  /** Without a new record for this long, another member takes over. */
  silenceMs: 1_000,
  /** Each member adds a random delay of up to this length to `silenceMs`. */
  silenceSpreadMs: 400,
  /** Members poll the record after this long without an update, because `watch` may miss updates. */
  pollMs: 250,
  /** Without a confirmed write for this long, the leader refuses further appends and stops being the leader. */
  unconfirmedMs: 2_000,
  /** Without an answer for this long, the engine is reported as lost. */
  lostMs: 3_000,
  /** The longest lease, counted from when the leader *sent* a write that then succeeded. */
  leaseMs: 500,
  /** Pause before a request to the engine is repeated. */
  retryMs: 50,
  /**
   * A leader that cannot keep up resigns, but not again within this time: if all disks are slow, leadership would only move
   * in circles.
   */
  giveWayAgainMs: 15_000,
  /** How often the leader removes old entries. */
  trimMs: 5_000,
} as const;

export const engineLimits = {
  /** The maximum size of the payloads in one write. etcd accepts requests of at most 1.5 MiB. */
  chunkBytes: 1024 * 1024,
  chunkEntries: 1_000,
  /** The maximum size of the entries that are appended and not yet delivered. Beyond this the leader refuses new ones. */
  pendingBytes: 64 * 1024 * 1024,
  /** How many bytes of entries a member reads in one request. */
  readBytes: 1024 * 1024,
} as const;
