/**
 * Sends reads on one connection without waiting for their answers (HTTP/1.1 pipelining), to catch stale reads from a
 * front-end that was paused.
 *
 * When a paused process resumes, it handles its connections in the order in which data arrived on them. An ordinary
 * read that is sent after a change is therefore handled after the leader's invalidation, and cannot be stale. With
 * pipelining, an early unanswered request puts this connection near the front. All later reads on it are then handled
 * before the leader's invalidation.
 */
import { connect, type Socket } from "node:net";
import { monotonicNs } from "../../src/client/clock.ts";
import { present } from "../../src/lib/assert.ts";
import { createReplySplitter, type RawReply } from "../harness/reply-splitter.ts";

export interface PipelinedAnswer {
  readonly path: string;
  readonly start: number;
  readonly end: number;
  readonly status: number;
  readonly position: number;
  readonly cache: string | undefined;
  readonly body: string;
}

/** The maximum number of unanswered requests. At the limit, no more are sent. */
const maxPendingRequests = 500;
const reconnectMs = 50;

export class PipelinedReader {
  readonly #port: number;
  readonly #nextPath: () => string;
  readonly #onAnswer: (answer: PipelinedAnswer) => void;
  readonly #timer: NodeJS.Timeout;
  #socket: Socket | undefined;
  #reconnectTimer: NodeJS.Timeout | undefined;
  #pendingRequests: { readonly path: string; readonly start: number }[] = [];
  #stopped = false;

  constructor(
    port: number,
    everyMs: number,
    nextPath: () => string,
    answered: (answer: PipelinedAnswer) => void,
  ) {
    this.#port = port;
    this.#nextPath = nextPath;
    this.#onAnswer = answered;
    this.#connect();
    this.#timer = setInterval(() => this.#sendRead(), everyMs);
  }

  /** Stops reading and closes the connection. Unanswered reads need not be recorded, because a read has no effect. */
  close(): void {
    this.#stopped = true;
    clearInterval(this.#timer);
    clearTimeout(this.#reconnectTimer);
    this.#socket?.destroy();
  }

  #connect(): void {
    const socket = connect({ port: this.#port, host: "127.0.0.1", noDelay: true });
    this.#socket = socket;
    this.#pendingRequests = [];
    socket.setEncoding("latin1");
    let end = 0;
    const split = createReplySplitter((reply) => this.#handleReply(reply, end));
    socket.on("data", (text: string) => {
      end = monotonicNs();
      split(text);
    });
    // Errors are expected when the front-end is killed. The `close` handler below reconnects.
    socket.on("error", () => undefined);
    socket.on("close", () => {
      if (!this.#stopped) this.#reconnectTimer = setTimeout(() => this.#connect(), reconnectMs);
    });
  }

  #sendRead(): void {
    const socket = this.#socket;
    if (
      socket === undefined ||
      socket.connecting ||
      socket.destroyed ||
      this.#pendingRequests.length > maxPendingRequests
    )
      return;
    const path = this.#nextPath();
    this.#pendingRequests.push({ path, start: monotonicNs() });
    socket.write(`GET ${path} HTTP/1.1\r\nhost: bazaar\r\n\r\n`);
  }

  #handleReply({ status, body, header }: RawReply, end: number): void {
    this.#onAnswer({
      ...present(this.#pendingRequests.shift(), "a request for every answer"),
      end,
      status,
      position: Number(header("bazaar-position") ?? -1),
      cache: header("x-cache"),
      body,
    });
  }
}
