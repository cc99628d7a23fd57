/** Accepts framed connections on one TCP port. Uses TLS if the address includes a pre-shared key. */

import { createServer, type Server } from "node:net";
import type { ByteReader } from "../bytes.ts";
import type { Address } from "./address.ts";
import { type ByteStream, Connection } from "./connection.ts";
import { connectionLimitFor } from "./connection-limit.ts";
import { memoryPortAt } from "./memory-link.ts";
import { createSecureServer } from "./secure-link.ts";
import { closeServer, listen, portOf } from "./server-socket.ts";

/**
 * The limit on accepted connections, far above the number of processes in a market. Further ones are closed, and the
 * peer retries.
 */
const connectionsMax = 256;
/** File descriptors kept in reserve for a replica's log, database and outgoing connections. */
const reservedFileDescriptors = 128;

/** Handles the frames of an accepted connection. */
export interface ConnectionHandler {
  frame(kind: number, body: ByteReader): void;
  closed(): void;
}

export class Listener {
  readonly #server: Server;
  readonly #address: Address;
  readonly #connections = new Set<Connection>();

  private constructor(server: Server, address: Address) {
    this.#address = address;
    this.#server = server;
  }

  /**
   * Starts listening. Rejects with the operating system's error, such as EADDRINUSE. `openFilesMax` is the process's
   * limit on open files, if known.
   */
  static async open(
    address: Address,
    accept: (connection: Connection) => ConnectionHandler,
    openFilesMax?: number,
  ): Promise<Listener> {
    const server = address.key === undefined ? createServer() : createSecureServer(address.key, address.run);
    const listener = new Listener(server, address);
    server.maxConnections = connectionLimitFor(openFilesMax, reservedFileDescriptors, connectionsMax);
    const onSocket = (socket: ByteStream): void => {
      let acceptor: ConnectionHandler | undefined;
      const connection = new Connection(socket, {
        frame: (kind, body) => acceptor?.frame(kind, body),
        closed: () => {
          listener.#connections.delete(connection);
          acceptor?.closed();
        },
      });
      listener.#connections.add(connection);
      acceptor = accept(connection);
    };
    server.on(address.key === undefined ? "connection" : "secureConnection", onSocket);
    await listen(server, { host: address.host, port: address.port });
    memoryPortAt(address)?.listen(onSocket);
    return listener;
  }

  get port(): number {
    return portOf(this.#server);
  }

  async close(): Promise<void> {
    memoryPortAt(this.#address)?.close();
    const closed = closeServer(this.#server);
    for (const connection of this.#connections) connection.close();
    await closed;
  }
}
