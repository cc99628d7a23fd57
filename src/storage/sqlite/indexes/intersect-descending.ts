/**
 * Intersects several descending lists of numbers. Each list skips down to the number that another list has reached
 * (a zigzag join). So the cost depends on the shortest list, however long the others are.
 */

/**
 * The numbers below `before`, descending. Starting a new iteration costs as much as reading some dozens of numbers.
 */
export type NumbersBelow = (before: number) => Iterable<number>;

/** After this many skipped numbers, the list is restarted at the target instead. */
const skippedMax = 50;

class ListCursor {
  readonly #below: NumbersBelow;
  #numbers: Iterator<number>;
  #at = Number.POSITIVE_INFINITY;

  constructor(below: NumbersBelow, before: number) {
    this.#below = below;
    this.#numbers = below(before)[Symbol.iterator]();
  }

  /** The first number that is at most `most`; undefined if there is none. */
  downTo(most: number): number | undefined {
    for (let passed = 0; this.#at > most; passed++) {
      if (passed === skippedMax) this.#numbers = this.#below(most + 1)[Symbol.iterator]();
      const { done, value } = this.#numbers.next();
      if (done === true) return undefined;
      this.#at = value;
    }
    return this.#at;
  }
}

/** The progress of the search: all numbers above `number` are done. */
export interface Step {
  readonly number: number;
  /** Whether all lists contain the number. */
  readonly common: boolean;
}

/** `lists` must not be empty. The caller may stop at any step, and later resume below the last number it received. */
export function* intersectDescending(
  lists: readonly NumbersBelow[],
  before: number,
): Generator<Step, void, undefined> {
  const cursors = lists.map((below) => new ListCursor(below, before));
  let candidate = before - 1;
  for (;;) {
    for (let agreeing = 0, next = 0; agreeing < cursors.length; next = (next + 1) % cursors.length) {
      const number = cursors[next]?.downTo(candidate);
      if (number === undefined) return;
      if (number === candidate) {
        agreeing++;
        continue;
      }
      candidate = number;
      agreeing = 1;
      if (cursors.length > 1) yield { number, common: false };
    }
    yield { number: candidate, common: true };
    candidate--;
  }
}
