/** How long a front-end retries before it tells the client that the outcome is unknown. Replicas drop older reads. */
export const orderTimes = {
  deadlineMs: 10_000,
  /** After this long without a known leader, new orders are refused at once. */
  leaderlessMs: 2_000,
  readDeadlineMs: 3_000,
} as const;
