/** Leases of front-ends that cache what they read, in milliseconds of monotonic clocks. */
export const leaseTimes = {
  /** The maximum duration of a lease, counted from when the leader *sent* the heartbeat that a majority confirmed. */
  leaseMs: 250,
  renewEveryMs: 50,
  /**
   * The factor by which a leader waits longer for a lease to expire than its holder may use it. It allows for clocks
   * that run at different *rates*. A new leader also waits for `leaseMs` times this factor.
   */
  driftMargin: 1.1,
} as const;
