/** Promise-based wrappers for Node's servers. */
import type { ListenOptions, Server } from "node:net";

/**
 * Starts listening. Rejects with the operating system's error, such as EADDRINUSE. Later errors are ignored: if a
 * connection cannot be accepted, for example without a free file descriptor, the peer retries.
 */
export function listen(server: Server, options: ListenOptions): Promise<void> {
  return new Promise((resolve, reject) =>
    server.on("error", reject).listen({ ...options, exclusive: true }, resolve),
  );
}

/** The port that the server listens on, which is useful if port 0 was requested. */
export function portOf(server: Server): number {
  const address = server.address();
  return typeof address === "object" && address !== null ? address.port : 0;
}

/** Stops listening. Resolves when all connections have ended. */
export function closeServer(server: Server): Promise<void> {
  return new Promise((resolve) => server.close(() => resolve()));
}
