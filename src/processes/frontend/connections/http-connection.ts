/**
 * One client's connection, from its first byte to its close. This class owns the socket, and routes each request. A
 * simple request on an idle connection is offered to `answerDirectly`, a fast path that bypasses Node's HTTP server.
 * Everything else goes to Node's HTTP server through a stream. See docs/internals/connections.md.
 */

import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import type { Duplex } from "node:stream";
import { clientEndedEvent } from "../../../api/http/request/abandoned-request.ts";
import type { Peer } from "../../../api/http/request/caller.ts";
import { httpLimits } from "../../../api/http/request/limits.ts";
import type { ClientConnections, ConnectionSlot } from "./client-connections.ts";
import { isWaitingRoomPoll, type PollQueue } from "./poll-queue.ts";
import { type RequestHead, readRequestHead } from "./request-head.ts";
import { createSocketStream } from "./socket-stream.ts";
import { afterReading, afterRendering } from "./stages.ts";

/**
 * Sends a whole reply. `head` is the status line and the header lines, without Date, Connection and Keep-Alive, which
 * this function adds.
 */
export type SendReply = (head: string, body: string, encoding: "latin1" | "utf8") => void;

/**
 * The fast path, which bypasses Node's HTTP server. Either returns true and calls `send` exactly once, now or later; or
 * does nothing and returns false, so that Node's server handles the request.
 */
export type FastPathHandler = (head: RequestHead, body: Buffer, send: SendReply, peer: Peer) => boolean;

export type RequestHandler = (request: IncomingMessage, response: ServerResponse) => void;

export interface ConnectionOwner {
  /** The fast path for simple requests. If undefined, Node's HTTP server handles every request. */
  readonly answerDirectly: FastPathHandler | undefined;
  /**
   * Connects the stream to Node's HTTP server. Called once per connection, for the first request that does not take the
   * fast path.
   */
  attach(stream: Duplex): void;
  readonly connections: ClientConnections;
  /** The connection's entry in `connections`, or `undefined` if the connection exceeds the connection limit. */
  readonly slot: ConnectionSlot | undefined;
  readonly polls: PollQueue;
  /** How long an idle connection stays open. */
  readonly keepAliveMs: number;
  now(): number;
}

/** The states of a connection, in order. A connection never returns to an earlier state. */
type ConnectionState =
  | { readonly kind: "open" }
  /** The connection's final request has arrived. Later requests are not executed, because they would get no reply. */
  | { readonly kind: "closing" }
  /** A request could not be read. Input is discarded, and `reply` follows the replies to earlier requests. */
  | { readonly kind: "rejected"; readonly reply: string }
  /** The last reply is written. Input is discarded. */
  | { readonly kind: "ended" };

let cachedDateSecond = -1;
let cachedDateLine = "";

function dateHeaderLine(): string {
  const second = Math.floor(Date.now() / 1_000);
  if (second !== cachedDateSecond) {
    cachedDateSecond = second;
    cachedDateLine = `Date: ${new Date(second * 1_000).toUTCString()}\r\n`;
  }
  return cachedDateLine;
}

export class HttpConnection implements Peer {
  readonly #socket: Socket;
  readonly #owner: ConnectionOwner;
  /** The stream that Node's server uses in place of the socket. It is created on first use. */
  #stream: Duplex | undefined;
  #state: ConnectionState = { kind: "open" };
  /** The fast-path request that has not been answered yet. This may be a waiting-room poll that is still queued. */
  #pendingFastPathRequest: RequestHead | undefined;
  /** Whether the server has decided to close the connection after the pending fast-path reply. */
  #closesAfterFastPathReply = false;
  /** The responses of Node's HTTP server that are not completely written yet, in request order. */
  readonly #pendingResponses: ServerResponse[] = [];
  /** The reply to a request with `Expect: 100-continue` whose body has not been invited. */
  #uninvited: ServerResponse | undefined;
  /**
   * How many bytes of the current request have not arrived yet. A negative value means that this class has lost track
   * of where requests begin, and disables the fast path.
   */
  #remainingRequestBytes = 0;
  /** When the incomplete request head began to arrive. For the first request, this is when the connection opened. */
  #headStartedMs: number | undefined;
  /**
   * The latest request that Node's HTTP server has parsed, and when its head began to arrive. Read it through
   * `#incompleteRequest`.
   */
  #latestRequest: { readonly request: IncomingMessage; readonly startedMs: number } | undefined;

  constructor(socket: Socket, host: ConnectionOwner) {
    this.#socket = socket;
    this.#owner = host;
    this.#headStartedMs = host.now();
    socket.on("error", () => this.destroy());
    socket.on("timeout", () => {
      // Keep the connection while a fast-path reply is pending. That request has its own deadline, and writing the
      // reply restarts this timer.
      if (this.#pendingFastPathRequest === undefined) this.destroy();
    });
    // Like Node's server, wait a second longer than the advertised timeout, so that clients close first.
    socket.setTimeout(host.keepAliveMs + 1_000);
    socket.on("data", (chunk: Buffer) => this.#handleData(chunk));
    socket.on("end", () => {
      this.#stream?.emit(clientEndedEvent);
      this.#finishIfAnswered();
    });
  }

  get remoteAddress(): string | undefined {
    return this.#socket.remoteAddress;
  }

  protectFromEviction(): void {
    if (this.#owner.slot !== undefined) this.#owner.connections.protectFromEviction(this.#owner.slot);
  }

  release(): void {
    const { slot, connections } = this.#owner;
    if (slot?.isProtected || !connections.isCrowded || this.#socket.readableLength > 0) return;
    if (this.#pendingFastPathRequest === undefined) this.closeAfterReply();
    else this.#closesAfterFastPathReply = true;
  }

  destroy(): void {
    (this.#stream ?? this.#socket).destroy();
  }

  /** Whether no request is in progress, and all replies have been handed to the operating system. */
  get isIdle(): boolean {
    const isAnswered = this.#pendingFastPathRequest === undefined && this.#pendingResponses.length === 0;
    return isAnswered && this.#isOpenBetweenRequests && this.#socket.writableLength === 0;
  }

  /**
   * Whether a request is in progress, or its closing reply may still be unread. This differs from `!isIdle` in one
   * case: it is false for a connection that has never sent a byte.
   */
  get hasRequest(): boolean {
    return !this.isIdle && this.#socket.bytesRead > 0;
  }

  /** Closes the connection after the newest request, if its reply can still include `Connection: close`. */
  closeAfterReply(): void {
    const response = this.#pendingResponses.at(-1);
    if (response === undefined || response.headersSent || this.#state.kind !== "open") return;
    response.setHeader("Connection", "close");
    this.#state = { kind: "closing" };
  }

  /**
   * Whether the request head has been arriving for longer than `headMs`, or the whole request for longer than
   * `requestMs`.
   */
  isOverdue(headMs: number, requestMs: number): boolean {
    const nowMs = this.#owner.now();
    const startedMs = this.#incompleteRequest?.startedMs ?? nowMs;
    return nowMs - (this.#headStartedMs ?? nowMs) > headMs || nowMs - startedMs > requestMs;
  }

  /**
   * Passes a request that Node's HTTP server has parsed to the handler `answer`, unless the connection is already
   * closing. To close the connection after this request, the handler must set `Connection: close` before it returns.
   */
  serve(
    request: IncomingMessage,
    response: ServerResponse,
    answer: RequestHandler,
    awaitsContinue = false,
  ): void {
    // Node closes the connection after a reply to a request that was not invited, so this request would get no answer.
    this.#invite(this.#uninvited);
    if (this.#state.kind !== "open" || this.#stream?.writableEnded || this.#uninvited !== undefined) {
      request.resume();
      return;
    }
    this.#latestRequest = { request, startedMs: this.#headStartedMs ?? this.#owner.now() };
    this.#headStartedMs = undefined;
    this.#pendingResponses.push(response);
    this.#updateIdleState();
    response.on("close", this.#onReplyClosed);
    if (awaitsContinue) {
      this.#uninvited = response;
      // Invite the body only when the handler begins to read it.
      request.once("resume", () => this.#invite(response));
    }
    answer(request, response);
    if (response.getHeader("connection") === "close") this.#state = { kind: "closing" };
  }

  /** Sends `100 Continue`, if this reply's request still awaits it, and has not been answered. */
  #invite(response: ServerResponse | undefined): void {
    if (response === undefined || response !== this.#uninvited || response.headersSent) return;
    response.writeContinue();
    this.#uninvited = undefined;
  }

  /**
   * Sends an error reply for a request that could not be read, and closes the connection. Replies to earlier requests
   * are sent first. Otherwise a client could mistake the error for the answer to an earlier order, which is in fact
   * being placed.
   */
  reject(reply: string): void {
    if (this.#discardsInput) return;
    this.#state = { kind: "rejected", reply };
    this.#socket.resume();
    this.#finishIfAnswered();
  }

  get #discardsInput(): boolean {
    return this.#state.kind === "rejected" || this.#state.kind === "ended";
  }

  /**
   * The request whose body is still arriving, if any. A complete request is forgotten here, so that an idle connection
   * does not keep its body in memory.
   */
  get #incompleteRequest(): { readonly startedMs: number } | undefined {
    if (this.#latestRequest?.request.complete) this.#latestRequest = undefined;
    return this.#latestRequest;
  }

  get #isOpenBetweenRequests(): boolean {
    const isReceiving = this.#headStartedMs !== undefined || this.#incompleteRequest !== undefined;
    return this.#state.kind === "open" && !isReceiving && !this.#stream?.readableLength;
  }

  #handleData(chunk: Buffer): void {
    if (this.#discardsInput) return;
    if (this.#pendingFastPathRequest !== undefined) {
      // Leave this new request unread until the pending fast-path reply is sent. Node's server does not know of that
      // reply, and would answer out of order.
      this.#socket.pause().unshift(chunk);
      return;
    }
    if (this.#remainingRequestBytes > 0) this.#remainingRequestBytes -= chunk.length;
    else if (this.#remainingRequestBytes === 0 && this.#tryFastPath(chunk)) return;
    this.#passToServer(chunk);
  }

  #passToServer(chunk: Buffer): void {
    if (!(this.#stream ?? this.#attachToServer()).push(chunk)) this.#socket.pause();
  }

  #updateIdleState(): void {
    const { slot, connections } = this.#owner;
    if (slot === undefined) return;
    if (this.#pendingFastPathRequest === undefined && this.#pendingResponses.length === 0)
      connections.markIdle(slot);
    else connections.markBusy(slot);
  }

  /**
   * Offers the request that begins with `chunk` to the fast path. Returns false if the caller must pass the chunk on to
   * Node's server.
   */
  #tryFastPath(chunk: Buffer): boolean {
    const head = this.#owner.answerDirectly && readRequestHead(chunk);
    this.#remainingRequestBytes = head === undefined ? -1 : head.headBytes + head.bodyBytes - chunk.length;
    if (this.#remainingRequestBytes < 0 || !head?.isPlain) return false;
    if (this.#stream === undefined) this.#headStartedMs = undefined;
    if (!this.isIdle) return false;
    this.#pendingFastPathRequest = head;
    this.#updateIdleState();
    if (isWaitingRoomPoll(head))
      this.#owner.polls.add(() => this.#answerOrForward(head, chunk, this.#sendThroughPollQueue));
    else if (head.method === "POST" && this.#remainingRequestBytes === 0)
      afterReading(() => this.#answerOrForward(head, chunk, this.#sendAfterRendering));
    else this.#answerOrForward(head, chunk, this.#sendFastPathReply);
    return true;
  }

  /** Answers the request on the fast path if possible, and otherwise passes it to Node's server. */
  #answerOrForward(head: RequestHead, chunk: Buffer, send: SendReply): void {
    if (this.#socket.destroyed) return;
    const body = chunk.subarray(head.headBytes);
    if (this.#remainingRequestBytes === 0 && this.#owner.answerDirectly?.(head, body, send, this)) return;
    this.#pendingFastPathRequest = undefined;
    if (this.#socket.isPaused()) this.#socket.resume();
    this.#passToServer(chunk);
  }

  readonly #sendThroughPollQueue: SendReply = (head, body, encoding) =>
    this.#owner.polls.reply(() => this.#sendFastPathReply(head, body, encoding));

  readonly #sendAfterRendering: SendReply = (head, body, encoding) =>
    afterRendering(() => this.#sendFastPathReply(head, body, encoding));

  readonly #sendFastPathReply: SendReply = (head, body, encoding) => {
    const socket = this.#socket;
    const closesConnection = this.#closesAfterFastPathReply || this.#pendingFastPathRequest?.closesConnection;
    this.#pendingFastPathRequest = undefined;
    this.#updateIdleState();
    if (socket.destroyed) return;
    const connection = closesConnection
      ? "close"
      : `keep-alive\r\nKeep-Alive: timeout=${this.#owner.keepAliveMs / 1_000}`;
    socket.write(`${head}${dateHeaderLine()}Connection: ${connection}\r\n\r\n${body}`, encoding);
    if (socket.isPaused()) socket.resume();
    if (closesConnection) this.#endConnection({ lingers: false });
    else this.#finishIfAnswered();
  };

  #attachToServer(): Duplex {
    const stream = createSocketStream(this.#socket, this, () => this.#endConnection({ lingers: true }));
    this.#stream = stream;
    // Add this listener before attaching the stream, so that it sees each chunk before Node's HTTP parser does.
    stream.on("data", (chunk: Buffer) => this.#beforeParsing(chunk));
    this.#owner.attach(stream);
    return stream;
  }

  #beforeParsing(chunk: Buffer): void {
    // Empty lines between requests begin no request (RFC 9112, section 2.2).
    if (this.#incompleteRequest === undefined && chunk.some((byte) => byte !== 0x0d && byte !== 0x0a))
      this.#headStartedMs ??= this.#owner.now();
    if (this.#socket.readableEnded) queueMicrotask(() => this.#finishIfAnswered());
  }

  readonly #onReplyClosed = (): void => {
    this.#pendingResponses.shift();
    this.#updateIdleState();
    this.#finishIfAnswered();
  };

  /**
   * Finishes a connection once all fully received requests are answered. If a request could not be parsed, sends the
   * error reply. If the client has closed its sending side, notifies Node's server. Doing that earlier would make Node
   * close the connection and drop the remaining replies.
   */
  #finishIfAnswered(): void {
    const state = this.#state;
    if (state.kind !== "rejected" && !this.#socket.readableEnded) return;
    if (
      state.kind === "ended" ||
      this.#pendingFastPathRequest !== undefined ||
      this.#pendingResponses[0]?.req.complete
    )
      return;
    const stream = state.kind === "rejected" ? (this.#stream ?? this.#attachToServer()) : this.#stream;
    if (stream === undefined) this.#endConnection({ lingers: false });
    else if (!stream.writable) return;
    else if (state.kind === "rejected") stream.end(state.reply);
    else if (stream.readableLength === 0) stream.push(null);
  }

  /**
   * Closes the connection. Closing a socket while its client still writes causes a TCP reset, which may destroy replies
   * that the client has not read. So with `lingers`, only the sending side is closed first (RFC 9112, section 9.6).
   * Any reply of Node's server needs that: even after a complete request, a pipelined one may be on its way.
   */
  #endConnection({ lingers }: { readonly lingers: boolean }): void {
    const socket = this.#socket;
    this.#state = { kind: "ended" };
    if (!lingers) {
      // Skip the half-close to save a system call. This matters in a crowded sale, where the server closes the
      // connection after most waiting-room polls.
      if (this.#closesAfterFastPathReply && socket.writableLength === 0) socket.destroy();
      else socket.destroySoon();
      return;
    }
    socket.end().resume();
    const timer = setTimeout(() => socket.destroy(), httpLimits.lingerMs);
    socket.once("close", () => clearTimeout(timer));
  }
}
