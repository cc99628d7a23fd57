/** A tier's PyRO connections. One port serves the name server, the object and HTTP. */
import type { Server } from "node:http";
import type { Socket } from "node:net";
import { type PyroObject, servePyro } from "../pyro/daemon.ts";

export { PyroProxy } from "../pyro/proxy.ts";

const magic = "PYRO";
/** A connection that sends nothing for this long is closed. */
const firstBytesTimeoutMs = 60_000;

/** Serves `object` on the server's connections that begin as PyRO does. Returns a function that closes all connections. */
export function sharePort(server: Server, object: PyroObject): () => void {
  const httpListeners = server.listeners("connection");
  const sockets = new Set<Socket>();
  server.removeAllListeners("connection").on("connection", (socket: Socket) => {
    const drop = (): void => void socket.destroy();
    let first = Buffer.alloc(0);
    const choose = (chunk: Buffer): void => {
      first = Buffer.concat([first, chunk]);
      if (first.length < magic.length) return;
      socket.pause().off("data", choose).off("end", drop).setTimeout(0, drop).unshift(first);
      if (first.toString("latin1", 0, magic.length) === magic) return servePyro(socket, object);
      for (const listener of httpListeners) listener.call(server, socket);
      socket.resume();
    };
    sockets.add(socket);
    socket.on("close", () => sockets.delete(socket)).on("error", drop);
    socket.on("data", choose).on("end", drop).setTimeout(firstBytesTimeoutMs, drop);
  });
  return () => {
    for (const socket of sockets) socket.destroy();
  };
}
