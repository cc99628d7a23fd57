/** The limits of live stock in one front-end. */
export const liveLimits = {
  /** Maximum share of the front-end's connections for live streams; more get 503. The rest is reserved for orders. */
  connectionShare: 3 / 4,
  /** Maximum number of distinct items and products being watched. A request for another gets 503. */
  streams: 2_000,
  /** Changes within this time are joined into one event. */
  updateMs: 250,
  /** Maximum number of items read per second for updates. If more need reading, updates become less frequent. */
  itemsPerSecond: 20_000,
  /** Streams that are read at once. The others wait, so that replicas have room for other reads. */
  concurrentReads: 32,
  /** A stream is stale if a leader or a read does not answer within this, which outlasts a change of leader. */
  staleAfterMs: 2_000,
  /** The front-end writes to pages for `sliceMs`, and then leaves `pauseMs` to other requests. */
  sliceMs: 2,
  pauseMs: 2,
  /** A page is sent an SSE comment after this much silence, long before a proxy or the front-end considers it idle. */
  heartbeatMs: 15_000,
  /** How often all pages are checked for their access, for silence, and for unread events. */
  checkMs: 1_000,
  /** Each browser is told a random delay in this range for reconnecting, so that not all come at once. */
  reconnectMs: { least: 1_000, most: 5_000 },
} as const;
