/**
 * Turns accepted sockets into TLS connections. It uses a Node TLS server that does not listen on a port, and hands each
 * socket to it.
 */
import type { Socket } from "node:net";
import { createServer, type Server } from "node:tls";
import { httpLimits } from "../../../api/http/request/limits.ts";
import type { Certificate } from "../../../protocol/process.ts";

export interface TlsOptions {
  /** Connections to this port speak plain HTTP; all others speak TLS. */
  readonly plainPort: number;
  /** Returns the certificate to use for a new connection. Must return the same object until the certificate changes. */
  certificate(): Certificate;
}

/**
 * Returns a key that identifies a TCP connection. Node documents no other way to match a TLS socket with its underlying
 * socket.
 */
const connectionKey = ({ remoteAddress, remotePort, localAddress, localPort }: Socket): string =>
  `${remoteAddress} ${remotePort} ${localAddress} ${localPort}`;

export class TlsHandshakes {
  readonly #options: TlsOptions;
  readonly #server: Server;
  /** The underlying TCP sockets of all TLS connections, including those still in their handshake. */
  readonly #sockets = new Set<Socket>();
  /** The callback to run after each handshake, keyed by the connection's endpoints. */
  readonly #onSecured = new Map<string, (socket: Socket) => void>();
  #certificate: Certificate | undefined;

  constructor(options: TlsOptions) {
    this.#options = options;
    const handshakeTimeout = httpLimits.handshakeTimeoutMs;
    this.#server = createServer({ handshakeTimeout, ALPNProtocols: ["http/1.1", "http/1.0"] });
    this.#server.on("secureConnection", (socket) => {
      const onSecured = this.#onSecured.get(connectionKey(socket));
      // A connection that was reset has no remote address.
      if (onSecured === undefined || socket.remoteAddress === undefined) socket.destroy();
      else onSecured(socket);
    });
    this.#server.on("tlsClientError", (_error, socket) => socket.destroy());
  }

  isNeededFor(socket: Socket): boolean {
    return socket.localPort !== this.#options.plainPort;
  }

  /**
   * Registers a socket, and returns a function that starts its TLS handshake and the handshake timeout. If the
   * handshake succeeds, `onSecured` gets the TLS socket. Otherwise the connection is closed.
   */
  prepare(socket: Socket, onSecured: (socket: Socket) => void): () => void {
    socket.on("error", () => socket.destroy());
    // A client that closes its sending side cannot finish the handshake.
    socket.allowHalfOpen = false;
    this.#sockets.add(socket);
    const endpoints = connectionKey(socket);
    this.#onSecured.set(endpoints, onSecured);
    socket.once("close", () => {
      this.#sockets.delete(socket);
      if (this.#onSecured.get(endpoints) === onSecured) this.#onSecured.delete(endpoints);
    });
    return () => this.#startHandshake(socket);
  }

  #startHandshake(socket: Socket): void {
    if (!socket.writable) return;
    const certificate = this.#options.certificate();
    if (certificate !== this.#certificate) this.#server.setSecureContext(certificate);
    this.#certificate = certificate;
    this.#server.emit("connection", socket);
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}
