/** The limits on the live stock streams (`GET /live`) of one front-end. */
export const liveLimits = {
  /** Maximum share of the front-end's connections for live streams; more get 503. The rest is reserved for orders. */
  connectionShare: 3 / 4,
  /** Maximum number of distinct items and products being watched. A request for another gets 503. */
  streams: 2_000,
  /** Stock changes within this interval are combined into one event. */
  updateMs: 250,
  /** Maximum number of items read per second for updates. If more need reading, updates become less frequent. */
  itemsPerSecond: 20_000,
  /**
   * Maximum number of streams whose stock is read at once. The others wait, so that replicas can also serve other
   * reads.
   */
  concurrentReads: 32,
  /**
   * A stream is marked stale if a request to the leader or a stock read takes longer than this. A change of leader
   * takes less time.
   */
  staleAfterMs: 2_000,
  /**
   * The front-end writes events to browsers for at most `sliceMs` at a time, and then serves other requests for
   * `pauseMs`.
   */
  sliceMs: 2,
  pauseMs: 2,
  /**
   * A connection that has been silent for this long is sent an SSE comment as a heartbeat. This is well below the idle
   * timeouts of proxies and of the front-end.
   */
  heartbeatMs: 15_000,
  /**
   * How often every connection is checked: whether it is still permitted, needs a heartbeat, or has stopped reading.
   */
  checkMs: 1_000,
  /**
   * Each browser is told to wait a random time in this range before reconnecting, so that they do not all return at
   * once.
   */
  reconnectMs: { least: 1_000, most: 5_000 },
} as const;
