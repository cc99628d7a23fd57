/**
 * A listening TCP socket as Node's bare handle, which processes can pass to each other over IPC. If a `Server` is passed
 * instead, the receiver starts accepting connections at once, and resets the socket's backlog to 511. A bare handle
 * stays untouched until it is given to `server.listen`. Node's `cluster` module shares sockets in the same way.
 */
import type { Server } from "node:net";

export interface ListeningSocket {
  /** Closes this process's copy. The port stays open while another process has one. */
  close(): void;
}

/** Returns the socket of a listening server. Node's documentation of `server.listen(handle)` names this member. */
export function listeningSocketOf(server: Server): ListeningSocket {
  return (server as Server & { readonly _handle: ListeningSocket })._handle;
}
