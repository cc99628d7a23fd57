/**
 * Finds the primary among several PostgreSQL servers, and runs statements there. Connections are pooled. Only a few
 * requests are in flight at once, so the pool holds about four connections.
 */
import type { Transport } from "../port/engine.ts";
import { type PostgresOptions, PostgresSession } from "./postgres-session.ts";

export class PostgresClient {
  readonly #options: PostgresOptions;
  readonly #sessions = new Set<PostgresSession>();
  #idleSessions: PostgresSession[] = [];
  /** The index of the server that is tried first. */
  #preferredEndpointIndex = 0;
  #closed = false;

  constructor(options: PostgresOptions) {
    this.#options = options;
  }

  /** Runs `act` on a connection to the primary. If it throws, the statement may or may not have taken effect. */
  async withSession<T>(act: (session: PostgresSession) => Promise<T>): Promise<T> {
    const session = this.#takeIdleSession() ?? (await this.#connect());
    try {
      const result = await act(session);
      this.#idleSessions.push(session);
      return result;
    } catch (error) {
      this.#abandonServer(session);
      throw error;
    }
  }

  /** How the newest connection is protected, if there is one. */
  get transport(): Transport | undefined {
    return [...this.#sessions].at(-1)?.transport;
  }

  /** Logs in anew, because the server's rules may have changed since the pooled connections were opened. */
  async isPasswordUnused(): Promise<boolean> {
    const session = await this.#connect();
    session.close();
    this.#sessions.delete(session);
    return session.isPasswordUnused;
  }

  close(): void {
    this.#closed = true;
    for (const session of this.#sessions) session.close();
    this.#sessions.clear();
    this.#idleSessions = [];
  }

  #takeIdleSession(): PostgresSession | undefined {
    for (let session = this.#idleSessions.pop(); session !== undefined; session = this.#idleSessions.pop()) {
      if (session.isOpen) return session;
      this.#sessions.delete(session);
    }
    return undefined;
  }

  /**
   * Called after a failure: closes all pooled connections, and makes the next search for the primary begin with the
   * next server. This is needed because after a failover, the old primary may still accept connections and answer
   * reads; only its writes are never confirmed.
   */
  #abandonServer(session: PostgresSession): void {
    const { endpoints } = this.#options;
    this.#preferredEndpointIndex = (endpoints.indexOf(session.endpoint) + 1) % endpoints.length;
    for (const each of [session, ...this.#idleSessions]) {
      each.close();
      this.#sessions.delete(each);
    }
    this.#idleSessions = [];
  }

  async #connect(): Promise<PostgresSession> {
    const { endpoints } = this.#options;
    const failures: unknown[] = [];
    const first = this.#preferredEndpointIndex;
    for (const endpoint of [...endpoints.slice(first), ...endpoints.slice(0, first)]) {
      if (this.#closed) break;
      try {
        const session = await PostgresSession.connect(endpoint, this.#options);
        if (this.#closed) {
          session.close();
          break;
        }
        this.#sessions.add(session);
        this.#preferredEndpointIndex = endpoints.indexOf(endpoint);
        return session;
      } catch (error) {
        // List failures in the order of the hosts in the URL, so that the message is the same whichever server was
        // tried first.
        failures[endpoints.indexOf(endpoint)] = error;
      }
    }
    if (this.#closed) throw new Error("the connection to PostgreSQL was closed");
    throw new AggregateError(failures, failures.map((error) => (error as Error).message).join("; "));
  }
}
