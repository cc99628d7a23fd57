import type { NodeHttpContext } from "./http-context.ts";

/** Emitted on `request.socket` when the client closes its sending side. `end` follows only after the replies. */
export const clientEndedEvent = "clientEnded";

/**
 * Calls `abandoned` at most once, if the client stops waiting for the reply to a complete request. A client that has only
 * closed its sending side counts too, because TCP does not tell the two apart. Requests that are pipelined behind
 * another one are not watched, so that a connection has one listener at most.
 */
export function onAbandoned(
  { request, response }: Pick<NodeHttpContext, "request" | "response">,
  abandoned: () => void,
): void {
  if (response.socket === null) return;
  const { socket } = request;
  const ended = (): void => {
    socket.off(clientEndedEvent, ended);
    response.off("close", ended);
    if (request.complete && !response.headersSent) abandoned();
  };
  socket.on(clientEndedEvent, ended);
  response.on("close", ended);
}
