/**
 * Tracks requests that are waiting for a response from another process, each with a timeout. Each request gets a number
 * (its `ticket`), which the response repeats.
 */

const pendingRequestsMax = 1_000;

export class PendingRequests<T> {
  readonly #pending = new Map<number, (answer: T | undefined) => void>();
  #nextTicket = 1;
  #sharedResponse: Promise<T | undefined> | undefined;

  /**
   * Registers a request, and calls `ask` to send it. Resolves to the response, or to `undefined` after `timeoutMs`. If
   * `pendingRequestsMax` requests are already pending, it sends nothing and resolves to `undefined` at once.
   */
  open(timeoutMs: number, ask: (ticket: number) => void): Promise<T | undefined> {
    if (this.#pending.size >= pendingRequestsMax) return Promise.resolve(undefined);
    const ticket = this.#nextTicket++;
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
    this.#sharedResponse ??= this.open(timeoutMs, ask).finally(() => {
      this.#sharedResponse = undefined;
    });
    return this.#sharedResponse;
  }

  /** Resolves the request with this ticket number. Does nothing if that request has already timed out. */
  settle(ticket: number, answer: T | undefined): void {
    const resolve = this.#pending.get(ticket);
    this.#pending.delete(ticket);
    resolve?.(answer);
  }

  /** Resolves all pending requests to `undefined`. Call this when the other process has exited. */
  abandonAll(): void {
    for (const ticket of [...this.#pending.keys()]) this.settle(ticket, undefined);
  }
}
