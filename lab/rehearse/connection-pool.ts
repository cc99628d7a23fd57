/**
 * The simulated buyers' connections to one front-end. Like a browser, each buyer has its own connection, keeps it until
 * the front-end closes it, and then opens another. The pool uses raw sockets, because Node's HTTP client takes several
 * times as much CPU time, and would be slower than the market.
 */
import { connect, type Socket } from "node:net";
import { type AttemptOutcome, answered } from "../../src/client/transport.ts";
import { createReplySplitter } from "../harness/reply-splitter.ts";

interface PendingRequest {
  readonly client: string;
  /** The whole HTTP request. */
  readonly text: string;
  readonly done: (outcome: AttemptOutcome) => void;
}

interface Connection {
  readonly socket: Socket;
  pending: PendingRequest | undefined;
}

/**
 * How long a request may go unanswered before its connection is destroyed. A working front-end always answers sooner.
 */
const replyTimeoutMs = 30_000;
/**
 * The number of requests in flight above which further polls are queued. With more, this process would fall behind in
 * reading the replies.
 */
const inFlightMax = 256;

const lostOutcome = (cause: Error): AttemptOutcome => ({
  kind: "lost",
  definite: false,
  silent: false,
  cause,
});

export class ConnectionPool {
  /** How many connections were opened, and the most that were open at once. */
  readonly counts = { opened: 0, peak: 0 };
  readonly #url: URL;
  readonly #connectionsMax: number;
  readonly #openConnections = new Set<Connection>();
  /**
   * The idle connections, keyed by client. The first has been idle longest, and is closed if another client needs its
   * file descriptor.
   */
  readonly #idleByClient = new Map<string, Connection>();
  /**
   * Requests that wait to be sent, oldest first. Polls of the waiting room have their own queue. Each buyer has at most
   * a few waiting requests.
   */
  readonly #backlog = { polls: new Set<PendingRequest>(), others: new Set<PendingRequest>() };

  constructor(url: string, connectionsMax: number) {
    this.#url = new URL(url);
    this.#connectionsMax = connectionsMax;
  }

  /**
   * Sends a request over the connection of `client`, without retries. It never rejects: a failure resolves to the
   * outcome `lost`.
   */
  send(client: string, text: string, isPoll: boolean): Promise<AttemptOutcome> {
    return new Promise((done) => {
      this.#backlog[isPoll ? "polls" : "others"].add({ client, text, done });
      this.#sendNext();
    });
  }

  /** Closes all connections. Every unanswered request gets the outcome `lost`. */
  close(): void {
    const outcome = lostOutcome(new Error("closed"));
    for (const backlog of Object.values(this.#backlog)) {
      for (const { done } of backlog) done(outcome);
      backlog.clear();
    }
    for (const { socket } of this.#openConnections) socket.destroy();
  }

  #sendNext(): void {
    const { polls, others } = this.#backlog;
    const pollsMax = Math.min(inFlightMax, this.#connectionsMax / 8);
    const [backlog, most] = others.size > 0 ? [others, 2 * pollsMax] : [polls, pollsMax];
    if (this.#openConnections.size - this.#idleByClient.size >= most) return;
    const [pending] = backlog;
    if (pending === undefined) return;
    backlog.delete(pending);
    const connection = this.#idleByClient.get(pending.client) ?? this.#connect(pending.client);
    this.#idleByClient.delete(pending.client);
    connection.pending = pending;
    connection.socket.setTimeout(replyTimeoutMs).write(pending.text);
  }

  #closeConnection(client: string, connection: Connection): void {
    connection.socket.destroy();
    this.#openConnections.delete(connection);
    if (this.#idleByClient.get(client) === connection) this.#idleByClient.delete(client);
  }

  #connect(client: string): Connection {
    const [oldest] = this.#openConnections.size >= this.#connectionsMax ? this.#idleByClient : [];
    if (oldest !== undefined) this.#closeConnection(...oldest);
    const socket = connect({ host: this.#url.hostname, port: Number(this.#url.port) });
    const connection: Connection = { socket, pending: undefined };
    this.counts.opened++;
    this.counts.peak = Math.max(this.counts.peak, this.#openConnections.add(connection).size);
    const split = createReplySplitter(({ status, body, header }) => {
      connection.pending?.done(answered(status, body, status === 200 ? () => undefined : header));
      connection.pending = undefined;
      socket.setTimeout(0);
      if (header("connection") === "close" || this.#idleByClient.has(client))
        this.#closeConnection(client, connection);
      else this.#idleByClient.set(client, connection);
      this.#sendNext();
    });
    const ended = (): void => {
      connection.pending?.done(
        lostOutcome(socket.errored ?? new Error("the front-end closed the connection")),
      );
      this.#closeConnection(client, connection);
      this.#sendNext();
    };
    socket.on("data", (chunk: Buffer) => split(chunk.toString("latin1")));
    socket.on("timeout", () =>
      socket.destroy(new Error(`the front-end did not answer within ${replyTimeoutMs / 1_000} s`)),
    );
    socket.on("end", ended).on("error", ended).on("close", ended);
    return connection;
  }
}
