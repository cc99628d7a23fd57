/** A forward-only cursor that consumes a sorted list a few elements at a time. */
export class Cursor<T> {
  readonly #list: readonly T[];
  #next = 0;

  constructor(list: readonly T[]) {
    this.#list = list;
  }

  /** Consumes and returns the next elements for which `holds` is true. */
  takeWhile(holds: (element: T) => boolean): readonly T[] {
    const from = this.#next;
    while (this.#next < this.#list.length && holds(this.#list[this.#next] as T)) this.#next++;
    return this.#next === from ? [] : this.#list.slice(from, this.#next);
  }
}
