/**
 * One connection to a PostgreSQL server that accepts writes. It runs one statement at a time.
 *
 * PostgreSQL commits a transaction on the primary first, and then waits for the synchronous standbys.
 * `statement_timeout` does not limit that wait, so this client enforces its own timeout. Cancelling the wait does not
 * undo the commit: PostgreSQL then reports success with a warning, although a failover may lose the transaction.
 */
import { connect } from "node:net";
import type { Client } from "pg";
import type { Transport } from "../port/engine.ts";
import { type ConnectOptions, connectPostgres, type PostgresConnection } from "./postgres-connect.ts";
import { type PostgresEndpoint, PostgresError, toPostgresError } from "./postgres-error.ts";

export interface PostgresOptions extends ConnectOptions {
  readonly endpoints: readonly PostgresEndpoint[];
  /** Set if the storage below PostgreSQL replicates every commit, or the operator accepts a single server. */
  readonly isStandbyOptional: boolean;
}

/**
 * Include this in the FROM clause of every statement that must be durable. It makes the commit wait for the standbys.
 * It also enables warnings, because PostgreSQL reports a cancelled wait for a standby only as a warning.
 *
 * These settings last only for the transaction, so they work behind a connection pooler. They override those of the
 * server, database, role and URL.
 */
export const synchronousCommitSql = `pg_catalog.set_config('synchronous_commit', 'on', true) AS synchronous,
  pg_catalog.set_config('client_min_messages', 'warning', true) AS warned`;

/**
 * Selects the list of synchronous standbys. It must be checked repeatedly, because failover managers clear it when no
 * standby is left, and commits are then no longer replicated.
 */
export const standbyNamesSql = "pg_catalog.current_setting('synchronous_standby_names') AS standbys";

/**
 * The SQLSTATE of a serialization failure, after which a statement is retried. It occurs on write conflicts if the
 * role's isolation level is stricter than READ COMMITTED.
 */
const serializationFailureCode = "40001";
const attemptsMax = 5;

const minServerVersion = 120_000;

/** Reads and sets all relevant server settings in one round trip. `set_config` returns the new value. */
const serverSettingsSql = `
  SELECT pg_is_in_recovery() OR current_setting('transaction_read_only')::boolean AS read_only,
    current_setting('server_version_num')::integer AS version,
    current_setting('max_wal_senders')::integer > 0 AND current_setting('synchronous_standby_names') <> '' AS replicated,
    set_config('synchronous_commit', 'on', false) = 'on' AS synchronous,
    set_config('statement_timeout', $1, false), set_config('lock_timeout', $2, false)`;

interface ServerSettings {
  readonly read_only: boolean;
  readonly version: number;
  readonly replicated: boolean;
  readonly synchronous: boolean;
}

/** Returns why Bazaar must not use this server, or `undefined` if the server is suitable. */
function serverProblem(found: ServerSettings, isStandbyOptional: boolean): string | undefined {
  if (found.version < minServerVersion) return "is older than version 12";
  if (found.read_only)
    return "is a standby, or accepts no writes for another reason, such as default_transaction_read_only";
  if (isStandbyOptional) return undefined;
  if (!found.synchronous) return 'does not allow the setting synchronous_commit = "on"';
  return found.replicated ? undefined : noStandbyProblem;
}

/** A server without synchronous standbys is refused, because a failover would lose confirmed orders. */
const noStandbyProblem =
  "has no synchronous standby, so a failover would lose orders: set synchronous_standby_names, or add replication=external to the address if the storage below PostgreSQL replicates every commit, or replication=none if it is a single server";

export class PostgresSession {
  readonly endpoint: PostgresEndpoint;
  readonly isPasswordUnused: boolean;
  readonly #client: Client;
  readonly #timeoutMs: number;
  /** PostgreSQL's last warning during the current statement. */
  #lastWarning: string | undefined;
  #isOpen = true;
  /** Resolves when the server has received the request to cancel a statement, or cannot be reached. */
  #cancelling: Promise<void> | undefined;

  private constructor(
    { client, isPasswordUnused }: PostgresConnection,
    endpoint: PostgresEndpoint,
    timeoutMs: number,
  ) {
    this.#client = client;
    this.endpoint = endpoint;
    this.isPasswordUnused = isPasswordUnused;
    this.#timeoutMs = timeoutMs;
    client.on("notice", ({ code, message }) => {
      // Recognize warnings by their SQLSTATE class, 01, because the server may translate texts and severities.
      if (code?.startsWith("01")) this.#lastWarning = message;
    });
    // The server may end an idle session, for example after idle_session_timeout. Mark it as closed, so that
    // `PostgresClient` replaces it.
    for (const event of ["error", "end"])
      client.on(event as "end", () => {
        this.#isOpen = false;
      });
  }

  /** Connects and checks the server's settings. Throws `PostgresError` if the server cannot be used. */
  static async connect(endpoint: PostgresEndpoint, options: PostgresOptions): Promise<PostgresSession> {
    const { timeoutMs, isStandbyOptional } = options;
    const session = new PostgresSession(await connectPostgres(endpoint, options), endpoint, timeoutMs);
    try {
      // Set statement_timeout and lock_timeout, so that a statement whose client has died does not keep waiting for a
      // lock. (Only a write that waits for a standby holds a lock for long.) lock_timeout must be the shorter one to
      // have any effect.
      const [found] = await session.run<ServerSettings>(serverSettingsSql, [
        `${timeoutMs}`,
        `${Math.ceil(timeoutMs / 2)}`,
      ]);
      const reason = found && serverProblem(found, isStandbyOptional);
      if (reason !== undefined) throw new PostgresError(endpoint, reason);
      return session;
    } catch (error) {
      session.close();
      throw error;
    }
  }

  get transport(): Transport {
    // `pg` keeps the TLS options of the attempt that succeeded, although its types declare a boolean.
    const tls = this.#client.ssl as false | { readonly rejectUnauthorized?: boolean };
    if (tls === false) return "plain";
    return tls.rejectUnauthorized === false ? "unverified" : "verified";
  }

  get isOpen(): boolean {
    return this.#isOpen;
  }

  /**
   * Runs one statement, or several without parameters, in its own transaction. Resolves when the synchronous standbys
   * have confirmed it. If it rejects, the caller must close the session.
   */
  async run<Row>(text: string, values: readonly unknown[] = []): Promise<readonly Row[]> {
    this.#lastWarning = undefined;
    const late = Promise.withResolvers<never>();
    using _timer = setTimeout(() => late.reject(this.#cancelTimedOutStatement()), this.#timeoutMs);
    try {
      const rows = await Promise.race([this.#query<Row>(text, values), late.promise]);
      if (this.#lastWarning === undefined) return rows;
      throw new PostgresError(
        this.endpoint,
        `returned a warning, so the write may not be durable: ${this.#lastWarning}`,
      );
    } catch (error) {
      throw toPostgresError(this.endpoint, error);
    }
  }

  /**
   * Throws `PostgresError` if the server has no synchronous standby. `found` is a result row that includes the column
   * from `standbyNamesSql`.
   */
  requireStandbys(found: unknown): void {
    if (!(found as { readonly standbys?: string } | undefined)?.standbys)
      throw new PostgresError(this.endpoint, noStandbyProblem);
  }

  close(): void {
    this.#isOpen = false;
    // Disconnect only after a pending cancellation is done: a connection pooler forwards a cancel request only while
    // the statement's client is connected.
    Promise.resolve(this.#cancelling)
      .then(() => this.#client.end())
      .catch(() => undefined);
  }

  async #query<Row>(text: string, values: readonly unknown[]): Promise<readonly Row[]> {
    for (let left = attemptsMax; ; left--) {
      try {
        return (await this.#client.query({ text, values: [...values] })).rows;
      } catch (error) {
        if (left === 1 || (error as { readonly code?: string }).code !== serializationFailureCode)
          throw error;
      }
    }
  }

  /**
   * Cancels the running statement after a timeout, and returns the error to report. Closing the connection would not be
   * enough, because the server does not notice a disconnect while it waits for a standby. With all standbys down,
   * retries would then use up the server's connections.
   */
  #cancelTimedOutStatement(): PostgresError {
    this.#cancelling = cancelStatement(this.endpoint, this.#client, this.#timeoutMs);
    const reason = `did not answer within ${this.#timeoutMs} ms; a write also waits for the synchronous standbys`;
    return new PostgresError(this.endpoint, reason);
  }
}

/**
 * Sends PostgreSQL's CancelRequest message for the client's running statement. It goes over a new connection without
 * TLS, which the server closes without a reply.
 */
async function cancelStatement(
  { host, port }: PostgresEndpoint,
  client: Client,
  timeoutMs: number,
): Promise<void> {
  // Every connected `pg` client has these fields, but its type declarations omit them.
  const { processID, secretKey } = client as unknown as Readonly<Record<string, unknown>>;
  if (typeof processID !== "number" || typeof secretKey !== "number") return;
  const request = Buffer.alloc(16);
  request.writeInt32BE(request.length, 0);
  request.writeInt32BE(80_877_102, 4);
  request.writeInt32BE(processID, 8);
  request.writeInt32BE(secretKey, 12);
  const socket = connect({ host, port, timeout: timeoutMs });
  socket.on("error", () => {});
  socket.on("timeout", () => socket.destroy());
  socket.resume().write(request);
  await new Promise((resolve) => socket.on("close", resolve));
}
