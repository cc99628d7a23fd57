/** Appends to a list that keeps only its newest `max` elements. */
export function keepNewest<T>(list: T[], element: T, max: number): void {
  if (list.push(element) > max) list.shift();
}
