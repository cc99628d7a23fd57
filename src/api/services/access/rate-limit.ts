/** Limits each client's requests per second, and allows a burst of one second's worth (GCRA, ITU-T I.371). */
import { type Problem, problem } from "../../http/request/problem.ts";

const windowMs = 1_000;
/**
 * The number of clients in each of the limiter's two generations. If more clients call within one
 * second than the limiter can track, some get a fresh allowance.
 */
const trackedClientsMax = 100_000;

export class RateLimiter {
  /** When each client's allowance is fully replenished: at most `windowMs` after its last request. */
  #replenishedAtMs = new Map<string, number>();
  #previousGeneration = new Map<string, number>();
  #nextCleanupAtMs = 0;

  /** Counts a request and returns true, or returns false if it exceeds the limit. A `perSecond` of 0 means no limit. */
  tryAdmit(client: string, perSecond: number, nowMs: number): boolean {
    if (perSecond === 0) return true;
    if (nowMs >= this.#nextCleanupAtMs || this.#replenishedAtMs.size >= trackedClientsMax) {
      this.#previousGeneration = this.#replenishedAtMs;
      this.#replenishedAtMs = new Map();
      this.#nextCleanupAtMs = nowMs + windowMs;
    }
    const replenishedAtMs = this.#replenishedAtMs.get(client) ?? this.#previousGeneration.get(client) ?? 0;
    const spentMs = Math.max(0, replenishedAtMs - nowMs) + windowMs / perSecond;
    // The tolerance allows for floating-point error in the sum.
    if (spentMs > windowMs + 1e-6) return false;
    this.#replenishedAtMs.set(client, nowMs + spentMs);
    return true;
  }
}

export interface Quota {
  readonly policy: string;
  readonly allowed: number;
  readonly available: number;
  /** Seconds until more of the quota is available. */
  readonly seconds: number;
  /** The length of the quota's time window, if it has one. */
  readonly windowSeconds?: number;
}

/** Builds the rate limit headers as the IETF's draft "RateLimit header fields for HTTP" defines them. */
export function quotaHeaders({
  policy,
  allowed,
  available,
  seconds,
  windowSeconds,
}: Quota): readonly string[] {
  const window = windowSeconds === undefined ? "" : `;w=${windowSeconds}`;
  return [
    ...["retry-after", String(seconds)],
    ...["ratelimit-policy", `"${policy}";q=${allowed}${window}`],
    ...["ratelimit", `"${policy}";r=${available};t=${seconds}`],
  ];
}

/** Builds the 429 error. `whose` is the text that follows "Too many requests" in its message. */
export function rateLimitProblem(policy: string, perSecond: number, whose: string): Problem {
  const message = `Too many requests ${whose}: the limit is ${perSecond} per second. Nothing happened; try again in a second.`;
  const headers = quotaHeaders({ policy, allowed: perSecond, available: 0, seconds: 1, windowSeconds: 1 });
  return { ...problem("too-many-requests", message), headers };
}
