/** Accepts framed connections on one TCP port, with TLS if the address has a key. */

import { createServer, type Server, type Socket } from "node:net";
import type { ByteReader } from "../bytes.ts";
import type { Address } from "./address.ts";
import { Connection } from "./connection.ts";
import { connectionsWithin } from "./connection-limit.ts";
import { secureServer } from "./secure-link.ts";
import { closeServer, listen, portOf } from "./server-socket.ts";

/**
 * The limit on accepted connections, far above the number of processes in a market. Further ones are closed, and the
 * peer retries.
 */
const connectionsMax = 256;
/** File descriptors for a replica's log, database and outgoing connections. */
const reservedFiles = 128;

/** Handles the frames of an accepted connection. */
export interface Acceptor {
  frame(kind: number, body: ByteReader): void;
  closed(): void;
}

export class Listener {
  readonly #server: Server;
  readonly #connections = new Set<Connection>();

  private constructor(server: Server) {
    this.#server = server;
  }

  /**
   * Rejects with the operating system's error, such as EADDRINUSE. `openFilesMax`: the process's limit on open files,
   * if known.
   */
  static async open(
    address: Address,
    accept: (connection: Connection) => Acceptor,
    openFilesMax?: number,
  ): Promise<Listener> {
    const server = address.key === undefined ? createServer() : secureServer(address.key);
    const listener = new Listener(server);
    server.maxConnections = connectionsWithin(openFilesMax, reservedFiles, connectionsMax);
    server.on(address.key === undefined ? "connection" : "secureConnection", (socket: Socket) => {
      let acceptor: Acceptor | undefined;
      const connection = new Connection(socket, {
        frame: (kind, body) => acceptor?.frame(kind, body),
        closed: () => {
          listener.#connections.delete(connection);
          acceptor?.closed();
        },
      });
      listener.#connections.add(connection);
      acceptor = accept(connection);
    });
    await listen(server, { host: address.host, port: address.port });
    return listener;
  }

  get port(): number {
    return portOf(this.#server);
  }

  async close(): Promise<void> {
    const closed = closeServer(this.#server);
    for (const connection of this.#connections) connection.close();
    await closed;
  }
}
