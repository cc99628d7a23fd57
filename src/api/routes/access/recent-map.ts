/**
 * A map of bounded size that forgets old entries. It has two generations; when the current one is full, the older is
 * dropped.
 */
export class RecentMap<Value> {
  readonly #generationMax: number;
  #current = new Map<string, Value>();
  #earlier = new Map<string, Value>();

  constructor(generationMax: number) {
    this.#generationMax = generationMax;
  }

  get(key: string): Value | undefined {
    return this.#current.get(key) ?? this.#earlier.get(key);
  }

  set(key: string, value: Value): void {
    if (this.#current.size >= this.#generationMax) this.age();
    this.#current.set(key, value);
  }

  /** Drops the older generation of entries, and begins a new one. */
  age(): void {
    this.#earlier = this.#current;
    this.#current = new Map();
  }
}
