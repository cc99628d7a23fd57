/**
 * Intersects several descending lists of numbers. Each list skips down to the number that another list has reached
 * (a zigzag join). So the cost depends on the shortest list, however long the others are.
 */

/**
 * A descending list of numbers, represented as a function that iterates over the numbers below `before`. Each call has
 * a start-up cost, about as high as reading some dozens of numbers.
 */
export type DescendingList = (before: number) => Iterable<number>;

/** How many numbers a cursor skips one by one. After that, it seeks by reopening its list at the target number. */
const linearSkipsMax = 50;

class ListCursor {
  readonly #list: DescendingList;
  #numbers: Iterator<number>;
  #current = Number.POSITIVE_INFINITY;

  constructor(below: DescendingList, before: number) {
    this.#list = below;
    this.#numbers = below(before)[Symbol.iterator]();
  }

  /**
   * Advances to the first number in the list that is at most `most`, and returns it. Returns `undefined` if there is
   * none.
   */
  advanceTo(most: number): number | undefined {
    for (let passed = 0; this.#current > most; passed++) {
      if (passed === linearSkipsMax) this.#numbers = this.#list(most + 1)[Symbol.iterator]();
      const { done, value } = this.#numbers.next();
      if (done === true) return undefined;
      this.#current = value;
    }
    return this.#current;
  }
}

/**
 * One step of intersecting descending lists: the number that was just examined. All higher numbers are already done.
 */
export interface IntersectionStep {
  readonly number: number;
  /** Whether `number` is in all of the intersected lists. */
  readonly common: boolean;
}

/**
 * Intersects the descending `lists`, of which there must be at least one. The caller may stop at any step, and later
 * resume by passing the last number that it received as `before`.
 */
export function* intersectDescending(
  lists: readonly DescendingList[],
  before: number,
): Generator<IntersectionStep, void, undefined> {
  const cursors = lists.map((below) => new ListCursor(below, before));
  let candidate = before - 1;
  for (;;) {
    for (let agreeing = 0, next = 0; agreeing < cursors.length; next = (next + 1) % cursors.length) {
      const number = cursors[next]?.advanceTo(candidate);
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
