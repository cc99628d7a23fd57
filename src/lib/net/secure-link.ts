/**
 * Connections between machines: TLS with a key that only the processes of one market have (TLS-PSK, RFC 4279). A peer
 * without the key cannot complete the handshake, so it neither learns nor sends anything. No certificates are needed.
 *
 * Processes of one machine connect without TLS, so `node:tls` is loaded only when a key is used.
 */
import { connect, type Server, type Socket } from "node:net";
import type * as Tls from "node:tls";
import type { Address } from "./address.ts";

const loadTls = (): typeof Tls => process.getBuiltinModule("node:tls");

/** Cipher suites with forward secrecy: recorded traffic stays secret even if the pre-shared key leaks later. */
const ciphers = "ECDHE-PSK-CHACHA20-POLY1305:DHE-PSK-AES256-GCM-SHA384";
/** The newest TLS version for which Node supports pre-shared keys with these cipher suites. */
const maxTlsVersion = "TLSv1.2";
/** The identity names the listener's run, so a connection never reaches another host that has taken over the address. */
const pskIdentity = (run?: string): string => (run === undefined ? "bazaar" : `bazaar:${run}`);

/** Connects to an address. Calls `onReady` when data can be exchanged. */
export function connectTo({ host, port, key, run, isUnproven }: Address, onReady: () => void): Socket {
  if (isUnproven) {
    const refusal = Object.assign(new Error("its host is not known to use this log"), {
      code: "ECONNREFUSED",
    });
    // The simulator's stand-in for `node:net` has no such constructor to import.
    return new (process.getBuiltinModule("node:net").Socket)().destroy(refusal);
  }
  if (key === undefined) return connect({ host, port }).once("connect", onReady);
  const psk = Buffer.from(key, "hex");
  const pskCallback = () => ({ psk, identity: pskIdentity(run) });
  // There is no certificate to check: knowing the pre-shared key proves the server's identity.
  const checkServerIdentity = () => undefined;
  return loadTls()
    .connect({ host, port, ciphers, maxVersion: maxTlsVersion, pskCallback, checkServerIdentity })
    .once("secureConnect", onReady);
}

/**
 * Creates a TLS server that emits `secureConnection` for peers that know the pre-shared `key` and name `run`, and closes
 * all other connections.
 */
export function createSecureServer(key: string, run?: string): Server {
  const psk = Buffer.from(key, "hex");
  const pskCallback = (_socket: unknown, given: string) => (given === pskIdentity(run) ? psk : null);
  const server = loadTls().createServer({ ciphers, maxVersion: maxTlsVersion, pskCallback });
  // Ignore failed handshakes: each affects only its own connection, which Node closes.
  server.on("tlsClientError", () => {});
  return server;
}
