/**
 * How long the market remembers an idempotency key with its stored reply, in ticks (seconds). Idle sessions are kept
 * for just as long. Replicas must agree on this value, so changing it needs a new rules version (rules.ts).
 */
export const keyLifetimeTicks = 30 * 24 * 60 * 60;
