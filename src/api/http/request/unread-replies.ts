/**
 * Limits the memory taken by large replies that clients have not read yet. Beyond the total limit, reads are refused,
 * so that clients that request long lists and never read them cannot exhaust the front-end's memory. Each connection
 * also has a smaller limit, so that one client that pipelines many requests leaves room for others.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { httpLimits } from "./limits.ts";
import type { Metrics } from "./metrics.ts";
import { problem } from "./problem.ts";

interface RequestAndResponse {
  readonly request: IncomingMessage;
  readonly response: ServerResponse;
}

export const tooManyUnreadReplies = problem(
  "unavailable",
  "The front-end is still sending too many large replies to slow clients. Try again later, or request a shorter page.",
);

/** Replies that the client of one connection has not read yet. */
class UnreadReplies {
  readonly #totals: Metrics["replies"];
  readonly #bytesByResponse = new Map<ServerResponse, number>();
  #bytes = 0;

  constructor(socket: Socket, replies: Metrics["replies"]) {
    this.#totals = replies;
    // Release all of the connection's replies when it closes. Node may emit "close" only on the reply that is being
    // written, not on those queued behind it.
    socket.once("close", () => {
      for (const response of this.#bytesByResponse.keys()) this.#release(response);
    });
  }

  get bytes(): number {
    return this.#bytes;
  }

  track(response: ServerResponse, bytes: number): void {
    this.#bytesByResponse.set(response, bytes);
    this.#addUnreadBytes(bytes);
    response.once("close", () => this.#release(response));
  }

  #release(response: ServerResponse): void {
    const bytes = this.#bytesByResponse.get(response);
    if (bytes !== undefined && this.#bytesByResponse.delete(response)) this.#addUnreadBytes(-bytes);
  }

  #addUnreadBytes(bytes: number): void {
    this.#bytes += bytes;
    this.#totals.unreadBytes += bytes;
  }
}

const unreadRepliesBySocket = new WeakMap<Socket, UnreadReplies>();

/** Whether the connection is closed, so that no reply can reach the client any more. */
export function isDisconnected({ request, response }: RequestAndResponse): boolean {
  return response.destroyed || request.socket.destroyed;
}

/**
 * Whether a reply of this size may be sent. If so, its size counts as unread until the client has read all of it or has
 * disconnected. Replies to write requests are always allowed, because the write has been executed.
 */
export function admitReply(http: RequestAndResponse & { readonly metrics: Metrics }, bytes: number): boolean {
  const { request, response, metrics } = http;
  const { replies } = metrics;
  // Pick the smallest reply size that is worth counting. A reply that is queued behind another stays entirely in
  // memory, so its threshold is lower. Otherwise the kernel's socket buffer takes the first part of the reply.
  const least = response.socket === null ? httpLimits.waitingReplyBytes : httpLimits.largeReplyBytes;
  // A reply to a disconnected client is not counted: nothing is sent, and no event would ever release its bytes.
  if (bytes < least || isDisconnected(http)) return true;
  const { socket } = request;
  const unread = unreadRepliesBySocket.getOrInsertComputed(socket, () => new UnreadReplies(socket, replies));
  if (request.method === "GET") {
    if (replies.unreadBytes + bytes > httpLimits.unreadReplyBytes) return false;
    if (unread.bytes > 0 && unread.bytes + bytes > httpLimits.unreadConnectionBytes) return false;
  }
  unread.track(response, bytes);
  // Close the connection if the client stops reading this reply. Node restores the connection's usual timeout for the
  // next request.
  response.setTimeout(httpLimits.unreadReplyMs);
  return true;
}
