/**
 * For how many ticks (seconds) the market keeps an idempotency key with its stored reply, and an idle session. Replicas
 * must agree on this value, so changing it needs a new version of the rules (rules.ts).
 */
export const keyLifetimeTicks = 30 * 24 * 60 * 60;
