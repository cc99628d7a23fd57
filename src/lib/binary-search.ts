/**
 * The first integer in [from, to) for which `isLater` is true; `to` if there is none. `isLater` must also be true for
 * all integers after that one.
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
