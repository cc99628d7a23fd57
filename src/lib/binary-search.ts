/**
 * Binary search: returns the first integer in [from, to) for which `isLater` is true, or `to` if there is none. Once
 * `isLater` is true for an integer, it must be true for all greater ones.
 */
export function firstIndexWhere(from: number, to: number, isLater: (index: number) => boolean): number {
  let [low, high] = [from, to];
  while (low < high) {
    const middle = Math.floor((low + high) / 2);
    if (isLater(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}
