/** Opens a connection to one PostgreSQL server, and logs in, as securely as the options demand. */
import { BlockList, isIPv6, type Socket } from "node:net";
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
  /** Lets a server beyond loopback have the password in clear, or its MD5 hash, on a connection without TLS. */
  readonly allowsClearPassword?: boolean | undefined;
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

export interface PostgresConnection {
  readonly client: Client;
  /** Whether Bazaar had a password, and the server admitted it without that or a client certificate. */
  readonly isPasswordUnused: boolean;
}

/** The events of `pg` for the login methods that reveal the password, or a hash that serves as one. SCRAM does not. */
const revealingLoginEvents = ["authenticationCleartextPassword", "authenticationMD5Password"] as const;

const loopback = new BlockList();
loopback.addSubnet("127.0.0.0", 8);
loopback.addAddress("::1", "ipv6");

/** Connects and logs in. Throws `PostgresError` on failure. */
export async function connectPostgres(
  endpoint: PostgresEndpoint,
  options: ConnectOptions,
): Promise<PostgresConnection> {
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
): Promise<PostgresConnection> {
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
  if (tls === undefined && !options.allowsClearPassword) keepPasswordOffNetwork(client, endpoint);
  let isPasswordUnused = Boolean(user?.password) && tls?.cert === undefined;
  for (const event of [...revealingLoginEvents, "authenticationSASL"])
    client.connection.once(event, () => {
      isPasswordUnused = false;
    });
  try {
    await client.connect();
    return { client, isPasswordUnused };
  } catch (error) {
    client.connection.stream.destroy();
    throw error;
  }
}

/**
 * By itself, the `pg` package accepts whatever login method the server asks for. A listener that was added before
 * `connect` runs before those of `pg`, so after this call `pg` can send nothing.
 */
function abortLogin({ connection }: Client, error: PostgresError): void {
  connection.stream.destroy();
  connection.emit("error", error);
}

/** Aborts a login that would reveal the password, unless the socket's peer is on loopback. The host's name proves nothing. */
function keepPasswordOffNetwork(client: Client, endpoint: PostgresEndpoint): void {
  const reason =
    "asks for the password on a connection without TLS, where others could read it, so Bazaar has not sent it: enable TLS or scram-sha-256 on the server, or add sslmode=disable to the address if the network is private";
  for (const event of revealingLoginEvents)
    client.connection.on(event, () => {
      const { remoteAddress: peer = "" } = client.connection.stream as Socket;
      if (!loopback.check(peer, isIPv6(peer) ? "ipv6" : "ipv4"))
        abortLogin(client, new PostgresError(endpoint, reason));
    });
}

/** Aborts the login unless the server uses channel binding. */
function requireChannelBinding(client: Client, endpoint: PostgresEndpoint): void {
  const { connection } = client;
  const reason =
    "offers no channel binding: have it authenticate this user by scram-sha-256, or write channel_binding=prefer";
  const refuse = (): void => abortLogin(client, new PostgresError(endpoint, reason));
  for (const event of revealingLoginEvents) connection.on(event, refuse);
  connection.on("authenticationSASL", ({ mechanisms }: { readonly mechanisms: readonly string[] }) => {
    if (!mechanisms.includes("SCRAM-SHA-256-PLUS")) refuse();
  });
  // Refuse a login that completes without the server's SCRAM proof. `pg` verifies the proof if one arrives, but does
  // not require one.
  connection.once("readyForQuery", refuse);
  connection.on("authenticationSASLFinal", () => connection.off("readyForQuery", refuse));
}
