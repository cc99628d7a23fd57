/** The accepting side of a connection's handshake. The first frame is a hello that identifies the peer. */
import { DecodeError } from "../../lib/bytes.ts";
import type { Connection } from "../../lib/net/connection.ts";
import type { ConnectionHandler } from "../../lib/net/listener.ts";
import { type Hello, helloFrame, readHello } from "../hello.ts";

/**
 * A peer sends its handshake frame (hello) immediately after connecting. A connection without one is closed after this
 * time.
 */
const helloTimeoutMs = 5_000;

/**
 * Waits for the peer's handshake frame (hello), then passes all further frames to the handler that `accept` returns.
 * `accept` throws `DecodeError` for a peer that this process does not serve.
 */
export function acceptAfterHello(
  connection: Connection,
  cluster: string,
  accept: (hello: Hello) => ConnectionHandler,
): ConnectionHandler {
  let acceptor: ConnectionHandler | undefined;
  const deadline = setTimeout(
    () => connection.close(new Error("the peer connected, but did not send its handshake message in time")),
    helloTimeoutMs,
  ).unref();
  return {
    frame: (kind, body) => {
      if (acceptor !== undefined) {
        acceptor.frame(kind, body);
        return;
      }
      if (kind !== helloFrame.kind)
        throw new DecodeError(
          `the peer sent a frame of kind ${kind} before its handshake message, which must come first`,
        );
      const hello = readHello(body, cluster);
      connection.setPeerName(hello.name);
      acceptor = accept(hello);
      clearTimeout(deadline);
    },
    closed: () => {
      clearTimeout(deadline);
      acceptor?.closed();
    },
  };
}
