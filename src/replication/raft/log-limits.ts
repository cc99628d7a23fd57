/** Limits of the replicated log. */
export const logLimits = {
  /** The payload of one entry. An entry is one append. */
  entryBytes: 8 * 1024 * 1024,
  /** Proposals that are not committed yet. Beyond this the leader refuses new ones with a definite failure. */
  uncommittedBytes: 64 * 1024 * 1024,
  /** The memory that an entry takes besides its payload, so that many small entries are bounded too. */
  entryOverheadBytes: 512,
  /** Recent entries kept in memory for followers. Older entries are read from disk. */
  tailBytes: 4 * 1024 * 1024,
  /** Entries sent to one follower and not yet acknowledged. */
  inFlightBytes: 16 * 1024 * 1024,
  inFlightMessages: 256,
  appendBytes: 1024 * 1024,
} as const;
