/** Computes how long to wait before retrying a failed webhook delivery. */
import type { Random } from "../../../lib/random.ts";
import { webhookLimits } from "./limits.ts";

/**
 * Returns the pause before a webhook delivery is retried. The pause equals the time for which the delivery has been
 * failing, so it roughly doubles each time. It does not depend on a count of attempts, because another front-end may
 * take over and would not know the count. Jitter keeps webhooks with the same receiver from retrying together.
 */
export function retryPauseMs(failingMs: number, random: Random): number {
  const { firstPauseMs, longestPauseMs } = webhookLimits;
  const pauseMs = Math.min(Math.max(failingMs, firstPauseMs), longestPauseMs);
  return pauseMs * (0.75 + random() / 2);
}

/**
 * Converts a `Retry-After` header (seconds or a date) to milliseconds from now. Returns 0 if it is absent or invalid.
 */
export function parseRetryAfterMs(header: string | undefined, wallClockMs: number): number {
  if (header === undefined) return 0;
  const ms = /^\d+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - wallClockMs;
  return ms > 0 ? Math.min(ms, webhookLimits.longestPauseMs) : 0;
}
