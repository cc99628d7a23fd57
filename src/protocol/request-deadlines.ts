/** The time limits for requests from front-ends to replicas and catalogs. */
export const requestTimeouts = {
  /** How long a front-end retries a command before it reports a failure or an unknown outcome to the client. */
  deadlineMs: 10_000,
  /** After this long without a known leader, new orders are refused at once. */
  leaderlessMs: 2_000,
  /** How long a front-end waits for the answer to a read. Replicas and catalogs drop older reads. */
  readDeadlineMs: 3_000,
} as const;
