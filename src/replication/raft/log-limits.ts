/** Limits of the replicated log. */
export const logLimits = {
  /** The maximum payload of one entry. Each append creates one entry. */
  entryBytes: 8 * 1024 * 1024,
  /**
   * The maximum size of the proposals that are not committed yet. Beyond this the leader refuses new ones with a
   * definite failure.
   */
  uncommittedBytes: 64 * 1024 * 1024,
  /** The memory that an entry takes besides its payload, so that many small entries are bounded too. */
  entryOverheadBytes: 512,
  /** How many bytes of recent entries are kept in memory for followers. Older entries are read from disk. */
  tailBytes: 4 * 1024 * 1024,
  /** The maximum size of the entries that were sent to one follower and are not yet acknowledged. */
  inFlightBytes: 16 * 1024 * 1024,
  inFlightMessages: 256,
  appendBytes: 1024 * 1024,
} as const;
