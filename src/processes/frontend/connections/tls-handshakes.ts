/** Turns accepted sockets into TLS connections. Node's TLS server does not listen: it is given each socket. */
import type { Socket } from "node:net";
import { createServer, type Server } from "node:tls";
import { httpLimits } from "../../../api/http/exchange/limits.ts";
import type { Certificate } from "../../../protocol/process.ts";

export interface TlsOptions {
  /** Connections to this port speak plain HTTP; all others speak TLS. */
  readonly plainPort: number;
  /** The certificate for a new connection. It returns the same object until the certificate changes. */
  certificate(): Certificate;
}

export class TlsHandshakes {
  readonly #options: TlsOptions;
  readonly #server: Server;
  /** The sockets below all TLS connections, also those that are still in their handshake. */
  readonly #sockets = new Set<Socket>();
  #certificate: Certificate | undefined;

  /** `secured` gets each connection whose handshake has succeeded in time. The others are closed. */
  constructor(options: TlsOptions, secured: (socket: Socket) => void) {
    this.#options = options;
    const handshakeTimeout = httpLimits.handshakeTimeoutMs;
    this.#server = createServer({ handshakeTimeout, ALPNProtocols: ["http/1.1", "http/1.0"] }, secured);
    this.#server.on("tlsClientError", (_error, socket) => socket.destroy());
  }

  isNeededFor(socket: Socket): boolean {
    return socket.localPort !== this.#options.plainPort;
  }

  begin(socket: Socket): void {
    const certificate = this.#options.certificate();
    if (certificate !== this.#certificate) this.#server.setSecureContext(certificate);
    this.#certificate = certificate;
    // A client that closes its sending side cannot finish the handshake.
    socket.allowHalfOpen = false;
    this.#sockets.add(socket);
    socket.once("close", () => this.#sockets.delete(socket));
    this.#server.emit("connection", socket);
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }
}
