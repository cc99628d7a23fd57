/**
 * Sends reads on one connection without waiting for their answers (HTTP/1.1 pipelining), to catch stale reads from a
 * front-end that was paused.
 *
 * A process that resumes handles its connections in the sequence in which data arrived on them. On ordinary
 * connections, a read sent after a change is therefore handled after the leader's message about that change, and tests
 * little. Here the first unanswered request puts the connection near the front, and all later requests are read
 * together with it, before the newer messages from the leader.
 */
import { connect, type Socket } from "node:net";
import { monotonicNs } from "../../src/client/clock.ts";
import { present } from "../../src/lib/assert.ts";
import { type RawReply, replySplitter } from "../harness/reply-splitter.ts";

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
const waitingMax = 500;
const reconnectMs = 50;

export class PipelinedReader {
  readonly #port: number;
  readonly #nextPath: () => string;
  readonly #answered: (answer: PipelinedAnswer) => void;
  readonly #timer: NodeJS.Timeout;
  #socket: Socket | undefined;
  #reconnect: NodeJS.Timeout | undefined;
  #waiting: { readonly path: string; readonly start: number }[] = [];
  #stopped = false;

  constructor(
    port: number,
    everyMs: number,
    nextPath: () => string,
    answered: (answer: PipelinedAnswer) => void,
  ) {
    this.#port = port;
    this.#nextPath = nextPath;
    this.#answered = answered;
    this.#connect();
    this.#timer = setInterval(() => this.#ask(), everyMs);
  }

  /** Stops reading and closes the connection. Unanswered reads need not be recorded, because a read has no effect. */
  close(): void {
    this.#stopped = true;
    clearInterval(this.#timer);
    clearTimeout(this.#reconnect);
    this.#socket?.destroy();
  }

  #connect(): void {
    const socket = connect({ port: this.#port, host: "127.0.0.1", noDelay: true });
    this.#socket = socket;
    this.#waiting = [];
    socket.setEncoding("latin1");
    let end = 0;
    const split = replySplitter((reply) => this.#take(reply, end));
    socket.on("data", (text: string) => {
      end = monotonicNs();
      split(text);
    });
    // Errors are expected when the front-end is killed. The `close` handler below reconnects.
    socket.on("error", () => undefined);
    socket.on("close", () => {
      if (!this.#stopped) this.#reconnect = setTimeout(() => this.#connect(), reconnectMs);
    });
  }

  #ask(): void {
    const socket = this.#socket;
    if (socket === undefined || socket.connecting || socket.destroyed || this.#waiting.length > waitingMax)
      return;
    const path = this.#nextPath();
    this.#waiting.push({ path, start: monotonicNs() });
    socket.write(`GET ${path} HTTP/1.1\r\nhost: bazaar\r\n\r\n`);
  }

  #take({ status, body, header }: RawReply, end: number): void {
    this.#answered({
      ...present(this.#waiting.shift(), "a request for every answer"),
      end,
      status,
      position: Number(header("bazaar-position") ?? -1),
      cache: header("x-cache"),
      body,
    });
  }
}
