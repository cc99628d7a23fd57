/** Opens a connection to one PostgreSQL server, and logs in, as securely as the options demand. */
import type { ConnectionOptions } from "node:tls";
import type { Client } from "pg";
import type { Login } from "../port/engine-url.ts";
import { type PostgresEndpoint, PostgresError, toPostgresError } from "./postgres-error.ts";

export interface ConnectOptions {
  readonly database: string;
  /** Gives the login. Without it the driver's defaults apply, such as the variables PGUSER and PGPASSWORD. */
  readonly user?: () => Promise<Login>;
  /** Gives the TLS options. Without it, the connection is not encrypted. */
  readonly tls?: () => ConnectionOptions;
  /**
   * Makes TLS optional, as in libpq. `prefer` tries TLS first and falls back to plain text. `allow` tries plain text
   * first.
   */
  readonly optionalTls?: "allow" | "prefer" | undefined;
  /**
   * SCRAM channel binding (RFC 5802, section 6): the server proves that it knows the password, and that no man in the
   * middle terminates the TLS connection.
   */
  readonly channelBinding?: "prefer" | "require" | undefined;
  /** A server that does not answer within this time is considered down. */
  readonly timeoutMs: number;
  /** The timeout for establishing a connection. The default is `timeoutMs`. */
  readonly connectTimeoutMs?: number | undefined;
  readonly applicationName?: string | undefined;
  /** Command-line options to send to the server, like libpq's `options` parameter. */
  readonly serverOptions?: string | undefined;
}

/** Connects and logs in. Throws `PostgresError` on failure. */
export async function connectPostgres(endpoint: PostgresEndpoint, options: ConnectOptions): Promise<Client> {
  const { optionalTls } = options;
  const tls = options.tls?.();
  const [first, second] = optionalTls === "allow" ? [undefined, tls] : [tls, undefined];
  try {
    return await attemptConnection(first, endpoint, options);
  } catch (cause) {
    const error = toPostgresError(endpoint, cause);
    if (optionalTls === undefined || (cause as Error).message === "timeout expired") throw error;
    return await attemptConnection(second, endpoint, options).catch((secondCause: unknown) => {
      const secondError = toPostgresError(endpoint, secondCause);
      // A server without TLS is acceptable in this mode, so that is not what the operator must fix.
      if (error.message.includes("does not support SSL")) throw secondError;
      const { message } = secondError;
      if (message !== error.message) error.message += `; ${second ? "with" : "without"} TLS, ${message}`;
      throw error;
    });
  }
}

async function attemptConnection(
  tls: ConnectionOptions | undefined,
  endpoint: PostgresEndpoint,
  options: ConnectOptions,
): Promise<Client> {
  // Only a market whose log is on PostgreSQL loads the driver.
  const { Client } = await import("pg");
  const { database, channelBinding, timeoutMs, connectTimeoutMs, applicationName, serverOptions } = options;
  const user = await options.user?.();
  const client = new Client({
    ...endpoint,
    database,
    ...(user !== undefined && { user: user.name }),
    ...(user !== undefined && user.password !== "" && { password: user.password }),
    ssl: tls ?? false,
    enableChannelBinding: tls !== undefined && channelBinding !== undefined,
    application_name: applicationName ?? "bazaar",
    options: serverOptions,
    connectionTimeoutMillis: connectTimeoutMs ?? timeoutMs,
    keepAlive: true,
  });
  // Without a listener, an `error` event would crash the process. Nothing is lost: the interrupted call rejects with
  // the same error.
  client.on("error", () => {});
  if (channelBinding === "require") requireChannelBinding(client, endpoint);
  try {
    await client.connect();
    return client;
  } catch (error) {
    client.connection.stream.destroy();
    throw error;
  }
}

/**
 * Aborts the login unless the server uses channel binding. By itself, the `pg` package accepts whatever method the
 * server asks for. These listeners run before those of `pg`.
 */
function requireChannelBinding({ connection }: Client, endpoint: PostgresEndpoint): void {
  const refuse = (): void => {
    connection.stream.destroy();
    const reason =
      "offers no channel binding: have it authenticate this user by scram-sha-256, or write channel_binding=prefer";
    connection.emit("error", new PostgresError(endpoint, reason));
  };
  connection.on("authenticationCleartextPassword", refuse).on("authenticationMD5Password", refuse);
  connection.on("authenticationSASL", ({ mechanisms }: { readonly mechanisms: readonly string[] }) => {
    if (!mechanisms.includes("SCRAM-SHA-256-PLUS")) refuse();
  });
  // Refuse a login that completes without the server's SCRAM proof. `pg` verifies the proof if one arrives, but does
  // not require one.
  connection.once("readyForQuery", refuse);
  connection.on("authenticationSASLFinal", () => connection.off("readyForQuery", refuse));
}
