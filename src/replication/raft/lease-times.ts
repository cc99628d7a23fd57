/** Timing of the leases that let front-ends answer from their caches. Times are in milliseconds of monotonic clocks. */
export const leaseTimes = {
  /**
   * The maximum duration of a lease. A lease is based on the latest heartbeat that a majority has answered. It starts
   * when that heartbeat was sent, not when the answers arrived.
   */
  leaseMs: 250,
  renewEveryMs: 50,
  /**
   * A safety factor for clocks that run at different *rates*. The leader multiplies a lease's duration by this factor
   * to decide when the lease has expired.
   */
  driftMargin: 1.1,
} as const;

/** How long a replica must wait until a lease of `leaseMs` has certainly expired, even if its holder's clock is slow. */
export const longestLeaseMs = (leaseMs: number): number => leaseMs * leaseTimes.driftMargin;
