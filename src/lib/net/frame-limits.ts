/** Limits on the frames between the processes of a cluster. */
export const wireLimits = {
  frameBytes: 16 * 1024 * 1024,
  /**
   * The most bytes that may be queued for sending on one connection. Beyond this, `Connection.send` refuses further
   * frames.
   */
  queuedBytes: 64 * 1024 * 1024,
  /** TCP keep-alive: the idle time before the first probe, and the interval between probes. */
  keepAliveMs: 1_000,
} as const;
