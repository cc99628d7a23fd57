/** Calls a PyRO object by its registered name, over a small pool of connections. */
import { DecodeError } from "../../src/lib/bytes.ts";
import type { Address } from "../../src/lib/net/address.ts";
import { NoAnswer, UnreadableAnswer } from "../protocol/messages.ts";
import { PyroConnection } from "./connection.ts";
import { nameServerId, type PyroCall, type PyroResult } from "./payload.ts";
import { decodeUri, replaceWildcardHost } from "./uri.ts";

/**
 * A Python daemon needs a thread for each open connection, and four proxies must fit into 40 threads. Health checks
 * have their own connection, so that a busy object does not look dead. Further calls wait until their time is over.
 */
const connectionsMax = { calls: 8, checks: 1 } as const;
const idleConnectionMs = 1_000;

type Limiter = (signal: AbortSignal, task: () => Promise<PyroResult>) => Promise<PyroResult>;

/** Runs at most `runningMax` tasks at once, in order of arrival. An aborted task leaves the queue. */
function createLimiter(runningMax: number): Limiter {
  const waiting = new Set<() => void>();
  let running = 0;
  const startNext = (): void => {
    const [start] = running < runningMax ? waiting : [];
    if (start === undefined) return;
    waiting.delete(start);
    running++;
    start();
  };
  return async (signal, task) => {
    await new Promise<void>((resolve, reject) => {
      signal.addEventListener("abort", () => waiting.delete(resolve) && reject(signal.reason));
      waiting.add(resolve);
      startNext();
    });
    try {
      signal.throwIfAborted();
      return await task();
    } finally {
      running--;
      startNext();
    }
  };
}

export class PyroProxy {
  readonly #nameServer: Address;
  readonly #name: string;
  readonly #limitCalls = createLimiter(connectionsMax.calls);
  readonly #limitChecks = createLimiter(connectionsMax.checks);
  readonly #pending = new Set<AbortController>();
  /** Idle connections with the timers that close them. The most recently used one is last. */
  readonly #idle = new Map<PyroConnection, NodeJS.Timeout>();
  #isClosed = false;

  constructor(nameServer: Address, name: string) {
    this.#nameServer = nameServer;
    this.#name = name;
  }

  /**
   * Sends a call at most once. Without a call, it checks on a new connection that the object is alive, as `_pyroBind()`
   * does. Rejects with `NoAnswer` if the look-up or the connection fails, or if `late` resolves first.
   */
  async call(call: PyroCall | undefined, late: Promise<void>): Promise<PyroResult> {
    if (this.#isClosed) throw new NoAnswer("the proxy is closed");
    const controller = new AbortController();
    const { signal } = controller;
    this.#pending.add(controller);
    void late.then(() => this.#pending.has(controller) && controller.abort(new NoAnswer("the time is over")));
    try {
      if (call === undefined) return await this.#limitChecks(signal, () => this.#check(signal));
      return await this.#limitCalls(signal, () => this.#send(call, signal));
    } finally {
      this.#pending.delete(controller);
    }
  }

  /** Closes all connections. Pending and later calls reject with `NoAnswer`. */
  close(): void {
    this.#isClosed = true;
    for (const controller of this.#pending) controller.abort(new NoAnswer("the proxy is closed"));
    for (const connection of this.#idle.keys()) this.#takeIdle(connection).close();
  }

  async #check(signal: AbortSignal): Promise<PyroResult> {
    (await this.#connect(signal)).close();
    return { value: null, headers: {} };
  }

  async #send(call: PyroCall, signal: AbortSignal): Promise<PyroResult> {
    // Taking the newest lets the others expire, and keeps consecutive calls on one instance of a Python class.
    const newest = [...this.#idle.keys()].findLast(({ isOpen }) => isOpen);
    const connection = newest ? this.#takeIdle(newest) : await this.#connect(signal);
    try {
      const result = await connection.call(call, signal);
      // Pyro5 closes the connection after it has reported some of its own errors.
      if ("exception" in result && result.exception.startsWith("Pyro5.")) connection.close();
      return result;
    } finally {
      if (this.#isClosed || !connection.isOpen) connection.close();
      else
        this.#idle.set(
          connection,
          setTimeout(() => this.#takeIdle(connection).close(), idleConnectionMs),
        );
    }
  }

  #takeIdle(connection: PyroConnection): PyroConnection {
    clearTimeout(this.#idle.get(connection));
    this.#idle.delete(connection);
    return connection;
  }

  /** Looks the name up for every new connection, because a restarted daemon has another port and object id. */
  async #connect(signal: AbortSignal): Promise<PyroConnection> {
    const nameServer = await PyroConnection.open(this.#nameServer, nameServerId, signal);
    const found = await nameServer.call(
      { method: "lookup", args: [this.#name], kwargs: {}, headers: {} },
      signal,
    );
    nameServer.close();
    if ("exception" in found)
      throw new UnreadableAnswer(`the name server raised ${found.exception}: ${found.message}`);
    try {
      const { objectId, address } = decodeUri(found.value);
      return await PyroConnection.open(replaceWildcardHost(address, this.#nameServer.host), objectId, signal);
    } catch (error) {
      if (!(error instanceof DecodeError)) throw error;
      throw new UnreadableAnswer(`the name server's entry for ${this.#name} is unusable: ${error.message}`);
    }
  }
}
