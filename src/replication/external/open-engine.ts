/** Connects to the engine (etcd or PostgreSQL) that an address names. */
import { readFileSync } from "node:fs";
import { resolve } from "node:path";
import { type ConnectionOptions, createSecureContext } from "node:tls";
import { assert } from "../../lib/assert.ts";
import { secretReader } from "../../lib/command-line/secret-reader.ts";
import { EtcdEngine } from "./etcd/etcd-engine.ts";
import { etcdctlCommand } from "./etcd/etcdctl-command.ts";
import type { Engine } from "./port/engine.ts";
import { type TlsMode, tlsFilePath, tlsModeOf } from "./port/engine-options.ts";
import { disablesTls, type EngineAddress, type Login, parseEngineUrl } from "./port/engine-url.ts";
import { PostgresEngine } from "./postgres/postgres-engine.ts";

/**
 * Creates the driver for `url`, which must be valid according to `parseEngineUrl`. Throws the system's error if a TLS
 * file named in the URL cannot be read. The driver reads those files and the password's file again for each connection
 * or login, so the operator can replace them while the market runs.
 *
 * A server that does not answer within `timeoutMs` is considered down. While etcd elects a leader, an accepted write
 * may take longer than that; it is then retried.
 */
export function openEngine(url: string, timeoutMs = 1_000): Engine {
  const address = parseEngineUrl(url);
  assert(typeof address !== "string", () => `the address of the engine ${address}`);
  const { endpoints, user, name, database, options } = address;
  const mode = tlsModeOf(options);
  const common = {
    endpoints,
    timeoutMs,
    ...(user && { user: loginReader(user) }),
    ...(mode !== "disable" && { tls: tlsReader(address, mode) }),
  };
  if (database === undefined)
    return new EtcdEngine(
      { ...common, etcdctl: etcdctlFor(address, mode), compactedExternally: options.has("compaction") },
      `${name}/`,
    );
  const connectSeconds = options.get("connect_timeout");
  return new PostgresEngine(
    {
      ...common,
      database,
      isStandbyOptional: options.has("replication"),
      optionalTls: mode === "allow" || mode === "prefer" ? mode : undefined,
      allowsClearPassword: disablesTls(url),
      channelBinding: (["prefer", "require"] as const).find((one) => one === options.get("channel_binding")),
      // As in libpq, the connect timeout is at least two seconds.
      connectTimeoutMs:
        connectSeconds === undefined ? undefined : Math.max(Number(connectSeconds), 2) * 1_000,
      applicationName: options.get("application_name"),
      serverOptions: options.get("options"),
    },
    name,
  );
}

function etcdctlFor({ endpoints, user, options }: EngineAddress, mode: TlsMode): string {
  const [cacert, cert, key] = (["ca", "cert", "key"] as const).map((name) => {
    const path = tlsFilePath(options, name);
    return path && resolve(path);
  });
  const tlsFiles = mode === "disable" ? undefined : { cacert, cert, key };
  return etcdctlCommand({ endpoints, tlsFiles, hasLogin: user !== undefined });
}

/** A password that is not BAZAAR_LOG_PASSWORD was written in the address itself, and never changes. */
function loginReader(user: Login): () => Promise<Login> {
  if (user.password !== process.env.BAZAAR_LOG_PASSWORD) return () => Promise.resolve(user);
  const password = secretReader("BAZAAR_LOG_PASSWORD", process.env);
  return async () => ({ ...user, password: await password() });
}

/** Returns a function that gives the TLS options for the next connection. */
function tlsReader(address: EngineAddress, mode: TlsMode): () => ConnectionOptions {
  let usable = buildTlsOptions(address, mode);
  return () => {
    try {
      const current = buildTlsOptions(address, mode);
      createSecureContext(current);
      // OpenSSL accepts an authority's file without a whole certificate, and then trusts no server.
      if (current.ca?.toString().includes("-----END") !== false) usable = current;
    } catch {
      // A renewal is under way: a file is missing, or the key is not yet that of the certificate.
    }
    return usable;
  };
}

/**
 * Builds Node's TLS options. Only the mode `verify-full` checks the server's host name. The other modes check the
 * server's certificate only if the URL names a certificate authority.
 */
function buildTlsOptions({ options }: EngineAddress, mode: TlsMode): ConnectionOptions {
  const [ca, cert, key] = (["ca", "cert", "key"] as const).map((name) => {
    const path = tlsFilePath(options, name);
    return path === undefined ? undefined : readFileSync(path);
  });
  const files = { ...(ca && { ca }), ...(cert && { cert }), ...(key && { key }) };
  if (mode === "verify-full") return files;
  return { ...files, rejectUnauthorized: ca !== undefined, checkServerIdentity: () => undefined };
}
