/**
 * A map of bounded size that forgets old entries. It has two generations; when the current one is full, the older is
 * dropped.
 */
export class RecentMap<Value> {
  readonly #generationSizeMax: number;
  #currentGeneration = new Map<string, Value>();
  #previousGeneration = new Map<string, Value>();

  constructor(generationMax: number) {
    this.#generationSizeMax = generationMax;
  }

  get(key: string): Value | undefined {
    return this.#currentGeneration.get(key) ?? this.#previousGeneration.get(key);
  }

  set(key: string, value: Value): void {
    if (this.#currentGeneration.size >= this.#generationSizeMax) this.startNewGeneration();
    this.#currentGeneration.set(key, value);
  }

  /** Drops the older generation of entries, and begins a new one. */
  startNewGeneration(): void {
    this.#previousGeneration = this.#currentGeneration;
    this.#currentGeneration = new Map();
  }
}
