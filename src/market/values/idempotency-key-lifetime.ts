/**
 * How many ticks, which are seconds, the market remembers an idempotency key with its answer, and an idle session.
 * Replicas must agree on it, so another value needs a new version of the rules (rules.ts).
 */
export const keyLifetimeTicks = 30 * 24 * 60 * 60;
