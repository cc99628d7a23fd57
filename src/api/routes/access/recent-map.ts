/** A map of bounded size. It keeps what was set in its current generation and in the one before. */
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

  /** Begins a new generation. */
  age(): void {
    this.#earlier = this.#current;
    this.#current = new Map();
  }
}
