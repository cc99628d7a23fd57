/**
 * The set of all subset sums of some quantities. It is exact up to `sumsMax` distinct sums. Beyond that, every sum up
 * to the total counts as possible. This keeps the history checker sound: it may miss a violation, but never reports a
 * false one.
 */

/** The maximum number of distinct sums that are tracked. */
const sumsMax = 4_096;

export class PossibleSums {
  #total = 0;
  #sums: Set<number> | undefined = new Set([0]);

  get total(): number {
    return this.#total;
  }

  add(quantity: number): void {
    this.#total += quantity;
    if (this.#sums === undefined) return;
    if (this.#sums.size * 2 > sumsMax) {
      this.#sums = undefined;
      return;
    }
    for (const sum of [...this.#sums]) this.#sums.add(sum + quantity);
  }

  has(sum: number): boolean {
    if (!Number.isInteger(sum) || sum < 0 || sum > this.#total) return false;
    return this.#sums === undefined || this.#sums.has(sum);
  }
}
