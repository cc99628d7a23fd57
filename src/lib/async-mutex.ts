/** An asynchronous mutex: lets callers work one after another, in the order in which they asked. */
export class AsyncMutex {
  #lastTurn: Promise<void> = Promise.resolve();

  /** Waits until all earlier turns have ended. Resolves to a function that the caller must call to end its own turn. */
  async next(): Promise<() => void> {
    const before = this.#lastTurn;
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#lastTurn = promise;
    await before;
    return resolve;
  }
}
