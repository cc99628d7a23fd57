/** The stream that Node's HTTP server gets instead of a client's socket. Handlers see it as `request.socket`. */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import type { Peer } from "../../../api/http/request/caller.ts";

/**
 * Creates a stream that stands in for `socket`. Writes, backpressure, `setTimeout` and `destroy` are forwarded to the
 * socket, and the stream closes when the socket does. The caller pushes the bytes that the HTTP server should read. The
 * caller must also close the socket in `ended`, which is called after the last write.
 */
export function createSocketStream(socket: Socket, peer: Required<Peer>, ended: () => void): Duplex {
  const stream = new Duplex({
    decodeStrings: false,
    // Keep the socket open after both sides of this stream have ended. It may still have to send a reply that the
    // front-end writes directly to the socket, bypassing the stream.
    autoDestroy: false,
    read: () => socket.resume(),
    writev: (chunks, written) => {
      const last = chunks.at(-1);
      socket.cork();
      for (const each of chunks) socket.write(each.chunk, each.encoding, each === last ? written : undefined);
      socket.uncork();
    },
    final: (done) => {
      ended();
      done();
    },
    destroy: (_error, done) => {
      socket.destroy();
      done();
    },
  });
  const destroy = (): void => void stream.destroy();
  socket.on("close", destroy);
  return Object.assign(stream.on("error", destroy), {
    setTimeout: (ms: number) => socket.setTimeout(ms),
    remoteAddress: peer.remoteAddress,
    protectFromEviction: () => peer.protectFromEviction(),
    release: () => peer.release(),
  });
}
