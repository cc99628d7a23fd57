/** Limits on the frames between the processes of a cluster. */
export const wireLimits = {
  frameBytes: 16 * 1024 * 1024,
  /** Bytes queued for one connection. Beyond this the sender is told to pause. */
  queuedBytes: 64 * 1024 * 1024,
  /** TCP keep-alive: the idle time before the first probe, and the interval between probes. */
  keepAliveMs: 1_000,
} as const;
