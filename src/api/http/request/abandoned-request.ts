import type { NodeHttpContext } from "./http-context.ts";

/**
 * The event emitted on `request.socket` when the client closes its sending side. The socket's `end` event comes only
 * after all replies are sent.
 */
export const clientEndedEvent = "clientEnded";

/**
 * Calls `abandoned` at most once, if the client disconnects after sending a complete request and before the reply. A
 * client that has only closed its sending side counts as disconnected, because TCP does not tell the two apart.
 * Requests that are pipelined behind another one are not watched, so that a connection has at most one listener.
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
