/** Limits of the replicated log. */
export const logLimits = {
  /** The maximum payload size of one entry. Each call of `append` creates one entry. */
  entryBytes: 8 * 1024 * 1024,
  /**
   * The maximum total size of appended but uncommitted entries. Beyond this, the leader refuses new entries with an
   * `unavailable` error.
   */
  uncommittedBytes: 64 * 1024 * 1024,
  /**
   * The estimated memory overhead of an entry besides its payload. Counting it makes memory limits apply to many tiny
   * entries too.
   */
  entryOverheadBytes: 512,
  /** How many bytes of recent entries are kept in memory for followers. Older entries are read from disk. */
  tailBytes: 4 * 1024 * 1024,
  /** The maximum size of the entries that were sent to one follower and are not yet acknowledged. */
  inFlightBytes: 16 * 1024 * 1024,
  inFlightMessages: 256,
  appendBytes: 1024 * 1024,
} as const;
