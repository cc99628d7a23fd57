/** Limits on deliveries to webhooks. */
export const webhookLimits = {
  /** How often the front-end looks for webhooks to deliver to, and reports what it has delivered. */
  roundMs: 1_000,
  /**
   * Each webhook is claimed by one front-end, which makes its deliveries. This is how often that front-end renews its
   * claim if it has no progress to report. A claim expires after 15 seconds.
   */
  renewMs: 5_000,
  /** How long a delivery waits before reading changes again, after a read found none. */
  idleMs: 500,
  /** How many changes are read in one page. */
  page: 100,
  /** With concurrency, a page has this many changes for each request in flight, so that a slow read still feeds them all. */
  pagePerRequest: 5,
  longestPage: 1_000,
  /** A longer change is not kept in memory while it waits, but is read again. */
  keptCharacters: 8_192,
  /** A removal stops counting its undelivered changes here, so that it is answered soon. */
  countedChanges: 10_000,
  /**
   * A delivery attempt fails if the reply is not complete within this time. Standard Webhooks recommends 15 to 30 s.
   */
  requestMs: 20_000,
  /**
   * If a host has several IP addresses, how long to try one before the next. Node's default of 250 ms is too short for
   * distant hosts.
   */
  addressMs: 5_000,
  /** Maximum number of bytes read from a receiver's reply. Only the status matters. */
  replyBytes: 64 * 1024,
  /** The pause between retries starts at `firstPauseMs`, and grows up to `longestPauseMs`. */
  firstPauseMs: 500,
  longestPauseMs: 60 * 60 * 1_000,
  /** After this many failures in a row, the receiver gets single requests, with pauses up to `longestProbePauseMs`. */
  failuresInARow: 5,
  longestProbePauseMs: 30_000,
  /** How many changes are searched for the oldest one that a webhook wants, to say how far it is behind. */
  searchedChanges: 1_000,
} as const;
