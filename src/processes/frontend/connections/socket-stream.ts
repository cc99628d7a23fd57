/** The stream that Node's HTTP server gets instead of a client's socket. Handlers see it as `request.socket`. */
import type { Socket } from "node:net";
import { Duplex } from "node:stream";
import type { Peer } from "../../../api/http/request/caller.ts";

/**
 * Writes, backpressure, `setTimeout` and `destroy` pass to the socket, and the stream closes with it. The caller
 * pushes what the server is to read, and closes the socket in `ended`, which is called after the last write.
 */
export function createSocketStream(socket: Socket, peer: Required<Peer>, ended: () => void): Duplex {
  const stream = new Duplex({
    decodeStrings: false,
    // The socket may still have to write a direct reply when both sides of the stream have ended.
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
