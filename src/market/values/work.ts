/**
 * Estimates how much work a request causes, for components that read, apply, store or render it. One unit is about
 * a microsecond on an ordinary machine. A process does a limited amount of work per turn of its event loop, so that
 * an order replica can answer its peers in time and a front-end can renew its lease.
 */

/** The work limit per event-loop turn, which is a few milliseconds. A command with this much work gets its own log entry. */
export const workPerTurn = 5_000;

/** Adds up the work done in the current turn of the event loop, and says when to yield. */
export class EventLoopTurn {
  #workDone = 0;

  /**
   * Call this after each piece of work: `if (turn.shouldYieldAfter(work)) await setImmediate();` It returns true once
   * half of `workPerTurn` is used, because the next piece may take a whole turn.
   */
  shouldYieldAfter(work: number): boolean {
    this.#workDone += work;
    if (this.#workDone < workPerTurn / 2) return false;
    this.#workDone = 0;
    return true;
  }
}

/** The fixed cost of a command, excluding its lines. */
const baseWork = 4;

/** The cost of a command that changes the stock of at most one item. */
export const smallWork = baseWork + 1;
/** The assumed cost of a command that changes all lines of an order or hold, whose number is not known in advance. */
export const unknownLinesWork = baseWork + 20;

/** The additional work for each component or extra location that an order line takes units from. */
export const workPerPart = 2;

/** Finding and changing an item's units takes one unit of work for this many of its locations. */
export const locationsPerWorkUnit = 10;

export function orderWork(order: {
  readonly lines: readonly unknown[];
  readonly adjustments?: readonly unknown[];
  readonly metadata?: readonly unknown[];
}): number {
  return baseWork + order.lines.length + (order.adjustments?.length ?? 0) + (order.metadata?.length ?? 0);
}
