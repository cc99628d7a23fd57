/** The loop of all simulated clients that run in real time: those of `shop`, `evaluate`, `torture` and `rehearse`. */
import { setMaxListeners } from "node:events";
import type { Pacer } from "./pacer.ts";

/** Runs clients side by side. The first error stops them all. */
export class ClientGroup {
  readonly errors: unknown[] = [];
  readonly running = new Set<Promise<void>>();
  readonly #stopping = new AbortController();
  /** Aborted once the group is stopped. */
  readonly signal = this.#stopping.signal;

  constructor() {
    // Every client that waits for its turn listens to this signal.
    setMaxListeners(0, this.signal);
  }

  /** Lets `task` run in the background. */
  start(task: Promise<unknown> | undefined): void {
    const settled: Promise<void> = Promise.resolve(task)
      .catch((error: unknown) => {
        this.errors.push(error);
        this.stop();
      })
      .then(() => void this.running.delete(settled));
    this.running.add(settled);
  }

  /** One client's loop: calls `step` at most `rounds` times, each in a slot of `pacer`, until the group is stopped. */
  async repeat(step: (round: number) => Promise<unknown>, pacer?: Pacer, rounds = Infinity): Promise<void> {
    for (let round = 0; round < rounds && !this.signal.aborted; round++) {
      if (pacer !== undefined) await pacer.waitForSlot(this.signal);
      if (!this.signal.aborted) await step(round);
    }
  }

  /** The clients begin no further step. */
  stop(): void {
    this.#stopping.abort();
  }

  throwIfFailed(): void {
    if (this.errors.length > 0) throw this.errors[0];
  }

  /** Waits for all tasks, even after one has failed, and then throws the first error. */
  async finish(): Promise<void> {
    while (this.running.size > 0) await Promise.all(this.running);
    this.throwIfFailed();
  }
}
