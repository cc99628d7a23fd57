/** The stream that Node's HTTP server gets instead of a client's socket. Handlers see it as `request.socket`. */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import type { Peer } from "../../../api/http/request/caller.ts";

/**
 * Creates the stream. Writes, backpressure, `setTimeout` and `destroy` are forwarded to the socket, and the stream
 * closes when the socket does. The caller pushes the bytes that the server should read. It must close the socket in the
 * `ended` callback, which runs after the last write.
 */
export function createSocketStream(socket: Socket, peer: Required<Peer>, ended: () => void): Duplex {
  const stream = new Duplex({
    decodeStrings: false,
    // Even after both sides of this stream have ended, the socket may still have to write a fast-path reply, which
    // bypasses the stream.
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
