/** Timing of the leases that let front-ends answer from their caches. Times are in milliseconds of monotonic clocks. */
export const leaseTimes = {
  /**
   * The maximum duration of a lease. It is counted from when the leader sent its latest heartbeat that a majority has
   * answered, and not from when the answers arrived.
   */
  leaseMs: 250,
  renewEveryMs: 50,
  /**
   * A safety factor for clocks that run at different *rates*. The leader treats a lease as live for this many times as
   * long as its holder may use it. A new leader likewise waits `leaseMs` times this factor.
   */
  driftMargin: 1.1,
} as const;
