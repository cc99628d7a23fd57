/** Limits on deliveries to webhooks. */
export const webhookLimits = {
  /** How often the front-end looks for webhooks to deliver to, and reports what it has delivered. */
  roundMs: 1_000,
  /** How often the front-end renews its claims if there is nothing else to report. The market ends them after 15 seconds. */
  renewMs: 5_000,
  /** Delay before the next look for changes if there were none. */
  idleMs: 500,
  /** Changes that are read at once. */
  page: 100,
  /** An attempt fails if there is no complete reply within this. Standard Webhooks recommends 15 to 30 s. */
  requestMs: 20_000,
  /** If a name has several addresses, the next one is tried after this. Node's 250 ms are too short for distant ones. */
  addressMs: 5_000,
  /** Maximum number of bytes read from a receiver's reply. Only the status matters. */
  replyBytes: 64 * 1024,
  /** The pauses between attempts grow from the first to the longest. */
  firstPauseMs: 500,
  longestPauseMs: 60 * 60 * 1_000,
} as const;
