/**
 * Estimates the processing cost (work) of requests, in units of about a microsecond on an ordinary machine. A process
 * limits the work that it does per turn of its event loop, so that an order replica can answer its peers in time and a
 * front-end can renew its lease.
 */

/**
 * How much computation to do per turn of the event loop, in units of about a microsecond. A command that costs this
 * much gets its own log entry.
 */
export const workPerTurn = 5_000;

/**
 * Adds up the estimated processing cost of the steps done in the current turn of the event loop, and says when to
 * yield.
 */
export class TurnWorkBudget {
  #workDone = 0;

  /**
   * Call this after each step of a long task: `if (turn.shouldYieldAfter(work)) await setImmediate();`. It returns true
   * once half of `workPerTurn` is used, because the next step alone may take a whole turn of the event loop.
   */
  shouldYieldAfter(work: number): boolean {
    this.#workDone += work;
    if (this.#workDone < workPerTurn / 2) return false;
    this.#workDone = 0;
    return true;
  }
}

/**
 * Splits `values` into slices that cost at most `workMax` each, in order. A value that costs more gets its own slice.
 */
export function* slicesOfWork<T>(
  values: readonly T[],
  workOf: (value: T) => number,
  workMax: number,
): Generator<readonly T[], void> {
  let [start, work] = [0, 0];
  for (const [i, value] of values.entries()) {
    work += workOf(value);
    if (work <= workMax || i === start) continue;
    yield values.slice(start, i);
    [start, work] = [i, workOf(value)];
  }
  yield values.slice(start);
}

/** The fixed processing cost of a command, in units of about a microsecond. Its order lines cost extra. */
const baseWork = 4;

/** The estimated processing cost of a command that changes the stock of at most one item. */
export const singleItemWork = baseWork + 1;
/**
 * The assumed processing cost of a command that changes all lines of an order or hold. The real number of lines is not
 * known in advance.
 */
export const unknownLinesWork = baseWork + 20;

/** The extra processing cost for each component or additional location that an order line takes units from. */
export const workPerExtraStockSource = 2;

/** Searching this many of an item's locations costs one unit of work (about a microsecond). */
export const locationsPerWorkUnit = 10;

export function orderWork(order: {
  readonly lines: readonly unknown[];
  readonly adjustments?: readonly unknown[];
  readonly metadata?: readonly unknown[];
}): number {
  return baseWork + order.lines.length + (order.adjustments?.length ?? 0) + (order.metadata?.length ?? 0);
}
