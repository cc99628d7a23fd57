/**
 * Requests that wait for the response of another process, each with a timeout. A request and its response have the
 * same `ticket`.
 */

const pendingRequestsMax = 1_000;

export class PendingRequests<T> {
  readonly #pending = new Map<number, (answer: T | undefined) => void>();
  #next = 1;
  #shared: Promise<T | undefined> | undefined;

  /**
   * `ask` sends the request. Resolves to the response, or to `undefined` after `timeoutMs`, or at once if `pendingRequestsMax`
   * requests are open.
   */
  open(timeoutMs: number, ask: (ticket: number) => void): Promise<T | undefined> {
    if (this.#pending.size >= pendingRequestsMax) return Promise.resolve(undefined);
    const ticket = this.#next++;
    const { promise, resolve } = Promise.withResolvers<T | undefined>();
    const timer = setTimeout(() => this.settle(ticket, undefined), timeoutMs);
    this.#pending.set(ticket, (answer) => {
      clearTimeout(timer);
      resolve(answer);
    });
    ask(ticket);
    return promise;
  }

  /** A variant of `open` for expensive requests: callers share the response of a request that is already pending. */
  openShared(timeoutMs: number, ask: (ticket: number) => void): Promise<T | undefined> {
    this.#shared ??= this.open(timeoutMs, ask).finally(() => {
      this.#shared = undefined;
    });
    return this.#shared;
  }

  /** A response has arrived. It is ignored if its request has timed out. */
  settle(ticket: number, answer: T | undefined): void {
    const resolve = this.#pending.get(ticket);
    this.#pending.delete(ticket);
    resolve?.(answer);
  }

  /** The other process has exited: resolve all requests to `undefined`. */
  abandonAll(): void {
    for (const ticket of [...this.#pending.keys()]) this.settle(ticket, undefined);
  }
}
