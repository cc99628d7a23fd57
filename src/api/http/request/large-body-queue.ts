/**
 * A queue that lets only one large request body be handled at a time. Parsing such a body blocks the thread for tens of
 * milliseconds, and its orders take memory until they are answered. The other bodies wait as raw bytes.
 */

const queueLimits = {
  /** Maximum number of bodies that are parsed but not yet answered. */
  active: 1,
  /** Maximum number of bodies that wait to be parsed. */
  waiting: 16,
} as const;

export interface LargeBody {
  readonly bytes: number;
  /** The monotonic time at which the request's headers had been read. */
  readonly startedMs: number;
  readonly read: () => Promise<void>;
}

export class LargeBodyQueue {
  #activeCount = 0;
  readonly #waiting: LargeBody[] = [];

  /** The bodies that are waiting to be parsed, oldest first. */
  get waiting(): readonly Omit<LargeBody, "read">[] {
    return this.#waiting;
  }

  /**
   * Queues a large request body, and calls `body.read` when its turn comes. The next body waits until the promise from
   * `read` has resolved. Returns false, and never calls `read`, if the queue is full.
   */
  enqueue(body: LargeBody): boolean {
    if (this.#waiting.length >= queueLimits.waiting) return false;
    this.#waiting.push(body);
    this.#startNextBody();
    return true;
  }

  #startNextBody(): void {
    if (this.#activeCount >= queueLimits.active) return;
    const body = this.#waiting.shift();
    if (body === undefined) return;
    this.#activeCount++;
    void this.#handleBody(body);
  }

  async #handleBody({ read }: LargeBody): Promise<void> {
    await read();
    this.#activeCount--;
    // Yield to the event loop, so that requests that arrived meanwhile are handled before the next large body.
    setImmediate(() => this.#startNextBody());
  }
}
