/**
 * Lets all other work go before the polls of waiting buyers. Polls are answered at the end of a turn of the event loop, and
 * only for a short time. The turns therefore stay short however many polls wait. That also keeps the kernel's accept queue
 * moving, from which Node takes one connection in each turn. A connection has at most one poll here, which bounds the queue.
 */
import type { RequestHead } from "./request-head.ts";

/** Polls get half as long as the rest of the turn took, within these bounds, so that a busy checkout cannot starve them. */
const sliceMs = { min: 0.25, max: 10 } as const;

/** Whether it is a request to a sale's queue, or the preflight of one. */
export const isPoll = ({ url }: RequestHead): boolean => url.endsWith("/queue") && url.includes("/sales/");

export class PollQueue {
  readonly #now: () => number;
  /** The oldest poll is the last of `#older`, or else the first of `#newer`. */
  #older: (() => void)[] = [];
  #newer: (() => void)[] = [];
  /** When the next slice was scheduled. Undefined: no poll waits. */
  #scheduledMs: number | undefined;

  constructor(now: () => number) {
    this.#now = now;
  }

  add(answer: () => void): void {
    this.#newer.push(answer);
    if (this.#scheduledMs === undefined) this.#schedule();
  }

  #schedule(): void {
    this.#scheduledMs = this.#now();
    setImmediate(this.#runSlice);
  }

  readonly #runSlice = (): void => {
    const nowMs = this.#now();
    const shareMs = (nowMs - (this.#scheduledMs ?? nowMs)) / 2;
    const untilMs = nowMs + Math.min(sliceMs.max, Math.max(sliceMs.min, shareMs));
    do {
      if (this.#older.length === 0) [this.#older, this.#newer] = [this.#newer.reverse(), this.#older];
      this.#older.pop()?.();
      if (this.#older.length + this.#newer.length === 0) {
        this.#scheduledMs = undefined;
        return;
      }
    } while (this.#now() < untilMs);
    this.#schedule();
  };
}
