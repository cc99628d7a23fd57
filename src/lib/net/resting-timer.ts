/**
 * A periodic timer that ticks less often while its owner has nothing to do. Waking a sleeping process costs far more
 * than running an idle tick. Such wake-ups use most of the CPU time of a market that gets no requests.
 */

export interface RestingTimerOwner {
  tick(): void;
  /** Called after each tick. Returns how long the timer may sleep unless `wake` is called; 0 if the owner is busy. */
  restMs(): number;
}

/** Node timers may fire up to this many milliseconds early, measured by the monotonic clock. */
const earlyFiringMs = 1;

export class RestingTimer {
  readonly #busyIntervalMs: number;
  readonly #owner: RestingTimerOwner;
  #timer: NodeJS.Timeout;
  #isResting = false;
  #closed = false;

  /** `everyMs` is the interval between ticks while the owner is busy. */
  constructor(everyMs: number, owner: RestingTimerOwner) {
    this.#busyIntervalMs = everyMs;
    this.#owner = owner;
    this.#timer = setTimeout(this.#tick, everyMs);
  }

  get isResting(): boolean {
    return this.#isResting;
  }

  /** Ends an idle sleep: the next tick comes within `everyMs`. Further calls do not postpone it. */
  wake(): void {
    if (!this.#isResting) return;
    this.#isResting = false;
    clearTimeout(this.#timer);
    this.#timer = setTimeout(this.#tick, this.#busyIntervalMs);
  }

  close(): void {
    this.#closed = true;
    this.#isResting = false;
    clearTimeout(this.#timer);
  }

  readonly #tick = (): void => {
    this.#isResting = false;
    this.#owner.tick();
    if (this.#closed) return;
    const restMs = Math.ceil(this.#owner.restMs()) + earlyFiringMs;
    this.#isResting = restMs > this.#busyIntervalMs;
    this.#timer = setTimeout(this.#tick, Math.max(restMs, this.#busyIntervalMs));
  };
}
