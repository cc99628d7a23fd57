/**
 * Decides how many requests a webhook's receiver gets. A status does not say whether the receiver is down, or refuses one
 * change. So a circuit breaker opens after several failures in a row, and then lets single probes pass until one succeeds.
 * First attempts have a breaker of their own, so that retries of refused changes do not open it for other sequences.
 */
import type { Random } from "../../../lib/random.ts";
import { webhookLimits } from "./limits.ts";
import type { AttemptResult } from "./receiver.ts";
import { retryPauseMs } from "./retry-pause.ts";

export type AttemptKind = "first" | "retry";

interface Breaker {
  /** Failed attempts since the last success. */
  failures: number;
  openedMs: number;
  probeMs: number;
  inFlight: number;
}

const closedBreaker = (): Breaker => ({ failures: 0, openedMs: 0, probeMs: 0, inFlight: 0 });

export class Throttle {
  readonly #concurrency: number;
  readonly #random: Random;
  readonly #breakers: Readonly<Record<AttemptKind, Breaker>> = {
    first: closedBreaker(),
    retry: closedBreaker(),
  };
  readonly #probes = { first: 0, retry: 0 };
  /** The kinds in the order in which they get free connections. The one that has started last comes last. */
  turns: readonly AttemptKind[] = ["retry", "first"];
  /** The requests that may be in flight. After an overload, it begins at one, and rises by one with each success. */
  #limit: number;
  /** An overloaded receiver gets no request before this time. */
  #pausedUntilMs = 0;

  constructor(concurrency: number, random: Random) {
    this.#concurrency = concurrency;
    this.#random = random;
    this.#limit = concurrency;
  }

  /**
   * Whether the next attempt should take the newest change. Every second probe does, so that neither a run of bad orders
   * nor a stream of them keeps a good one waiting.
   */
  prefersNewest(kind: AttemptKind): boolean {
    return this.#isProbing(kind) && this.#probes[kind] % 2 === 0;
  }

  #isProbing(kind: AttemptKind): boolean {
    return this.#breakers[kind].failures >= webhookLimits.failuresInARow;
  }

  /** The earliest time for the next attempt of this kind. Infinity means that another attempt must end first. */
  earliestMs(kind: AttemptKind): number {
    const { first, retry } = this.#breakers;
    const own = this.#breakers[kind];
    // Retries that time out must not take all connections.
    const share = kind === "retry" ? Math.ceil(this.#limit / 2) : this.#limit;
    if (first.inFlight + retry.inFlight >= this.#limit || own.inFlight >= (this.#isProbing(kind) ? 1 : share))
      return Number.POSITIVE_INFINITY;
    return Math.max(this.#pausedUntilMs, this.#isProbing(kind) ? own.probeMs : 0);
  }

  begin(kind: AttemptKind): void {
    this.#breakers[kind].inFlight++;
    this.#probes[kind] = this.#isProbing(kind) ? this.#probes[kind] + 1 : 0;
    this.turns = kind === "retry" ? ["first", "retry"] : ["retry", "first"];
  }

  /** `result` is undefined if no request was sent. */
  end(kind: AttemptKind, result: AttemptResult | undefined, nowMs: number): void {
    const { first, retry } = this.#breakers;
    this.#breakers[kind].inFlight--;
    if (result?.kind === "delivered") {
      [first.failures, retry.failures] = [0, 0];
      if (nowMs >= this.#pausedUntilMs) this.#limit = Math.min(this.#limit + 1, this.#concurrency);
    }
    if (result?.kind !== "failed") return;
    if (kind === "first" && !this.#isProbing("retry")) this.#countFailure(retry, nowMs);
    this.#countFailure(this.#breakers[kind], nowMs);
    // A receiver may answer one change with 429 for ever, so a retry delays only itself.
    if (!result.isOverloaded || kind === "retry") return;
    this.#limit = 1;
    const pauseMs = Math.max(result.retryAfterMs, webhookLimits.firstPauseMs);
    this.#pausedUntilMs = Math.max(this.#pausedUntilMs, nowMs + pauseMs);
  }

  /** Closes the breakers. With `endsPause`, an overloaded receiver is also tried again at once. */
  reset(endsPause: boolean): void {
    for (const breaker of Object.values(this.#breakers)) breaker.failures = 0;
    if (endsPause) this.#pausedUntilMs = 0;
  }

  #countFailure(breaker: Breaker, nowMs: number): void {
    if (++breaker.failures <= webhookLimits.failuresInARow) breaker.openedMs = nowMs;
    const openMs = Math.min(nowMs - breaker.openedMs, webhookLimits.longestProbePauseMs);
    breaker.probeMs = nowMs + retryPauseMs(openMs, this.#random);
  }
}
