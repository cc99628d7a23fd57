/** How long to wait before a change is sent again. */
import type { Random } from "../../../lib/random.ts";
import { webhookLimits } from "./limits.ts";

/**
 * A pause is as long as the change has been failing already, so pauses about double. This needs no count of attempts, which a
 * front-end that takes over would not know. Jitter keeps webhooks with the same receiver apart.
 */
export function retryPauseMs(failingMs: number, random: Random): number {
  const { firstPauseMs, longestPauseMs } = webhookLimits;
  const pauseMs = Math.min(Math.max(failingMs, firstPauseMs), longestPauseMs);
  return pauseMs * (0.75 + random() / 2);
}

/** Milliseconds that the header `Retry-After` asks for, as seconds or as a date. 0 if it is absent or makes no sense. */
export function retryAfterMs(header: string | undefined, wallClockMs: number): number {
  if (header === undefined) return 0;
  const ms = /^\d+$/.test(header) ? Number(header) * 1_000 : Date.parse(header) - wallClockMs;
  return ms > 0 ? Math.min(ms, webhookLimits.longestPauseMs) : 0;
}
