/**
 * Accepts client connections, enforces their timeouts, and closes them when the front-end stops. Node's HTTP server
 * does not listen on the port itself: it only parses requests and writes replies on the streams that this module gives
 * it.
 */
import { createServer as createHttpServer, type IncomingMessage, type ServerResponse } from "node:http";
import { createServer, type Server, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { announcesBody } from "../../../api/http/request/http-context.ts";
import { httpLimits } from "../../../api/http/request/limits.ts";
import { type Problem, problem } from "../../../api/http/request/problem.ts";
import { OperatingFailure, systemErrorCode } from "../../../lib/failure.ts";
import type { Address } from "../../../lib/net/address.ts";
import { type ListeningSocket, listeningSocketOf } from "../../../lib/net/listening-socket.ts";
import type { ClientConnections, ConnectionSlot } from "./client-connections.ts";
import { type FastPathHandler, HttpConnection, type RequestHandler } from "./http-connection.ts";
import { connectMethodReply, parserErrorReply, timeoutReply } from "./parser-errors.ts";
import { PollQueue } from "./poll-queue.ts";
import { TlsHandshakes, type TlsOptions } from "./tls-handshakes.ts";

export interface HttpListener {
  readonly port: number;
  /** Takes over a client's connection that another process accepted. */
  adopt(socket: Socket): void;
  /**
   * Turns keep-alive on or off. While it is off, each connection is closed after its next reply. Idle connections stay
   * open, because their clients may be sending a request just now.
   */
  setKeepAlive(on: boolean): void;
  /** The number of connections with a request in progress. */
  requests(): number;
  /**
   * Stops accepting connections and closes the idle ones. Each remaining connection is closed after the next request
   * that arrives on it.
   */
  drain(): void;
  /** Closes all connections, and resolves when this process has closed the port. Call it after `drain`. */
  close(): Promise<void>;
}

export interface ListenerOptions {
  readonly address: Address;
  /** A socket that already listens on `address`. If this is undefined, the listener binds the address. */
  readonly keptSocket?: ListeningSocket | undefined;
  /** Called with the listening socket, if the listener has bound the address itself. */
  readonly onBound?: ((socket: ListeningSocket) => void) | undefined;
  readonly connections: ClientConnections;
  /** If this is undefined, all connections use plain HTTP. */
  readonly tls?: TlsOptions | undefined;
  /** The keep-alive timeout, which must be a multiple of 1,000 ms. The default comes from `httpLimits`. */
  readonly keepAliveMs?: number | undefined;
  readonly answer: RequestHandler;
  /**
   * The fast path for simple requests, which bypasses Node's HTTP server. If undefined, `answer` handles every request.
   */
  readonly answerDirectly: FastPathHandler | undefined;
  /** Rejects a request without executing it. `why` is the error to send. */
  refuse(request: IncomingMessage, response: ServerResponse, why: Problem): void;
  now(): number;
}

/** Rejecting thousands of overdue connections in one turn of the event loop would stop orders for 200 ms. */
const timeoutsPerTurn = 8;

const tooManyConnections = problem(
  "unavailable",
  "Too many connections are open. Nothing was done; try again later, or use a connection that is already open.",
);
const unsupportedExpectation = problem(
  "expectation-failed",
  "The Expect header supports only 100-continue. Send the request without that header.",
);

/** Rejects with `OperatingFailure` if the address cannot be listened on. */
export async function openHttpListener(options: ListenerOptions): Promise<HttpListener> {
  const { connections, answer, answerDirectly, refuse, now, keepAliveMs = httpLimits.keepAliveMs } = options;
  const { headersTimeoutMs, requestTimeoutMs } = httpLimits;
  const open = new Set<HttpConnection>();
  /**
   * The connections attached to Node's HTTP server, keyed by stream. `isServed` is false for a connection beyond the
   * connection limit, which only gets a 503.
   */
  const attached = new Map<Duplex, { readonly connection: HttpConnection; readonly isServed: boolean }>();
  const polls = new PollQueue(now, connections);
  let draining = false;
  let keepsAlive = true;

  const refusing = (why: Problem): RequestHandler => {
    return (request, response) => refuse(request, response, why);
  };
  const serve = (
    request: IncomingMessage,
    response: ServerResponse,
    handler: RequestHandler,
    awaitsContinue = false,
  ): void => {
    const found = attached.get(request.socket);
    if (found === undefined) return;
    if (draining || !keepsAlive || !found.isServed) response.setHeader("Connection", "close");
    found.connection.serve(
      request,
      response,
      found.isServed ? handler : refusing(tooManyConnections),
      awaitsContinue,
    );
  };

  const http = createHttpServer({
    maxHeaderSize: httpLimits.headerBytes,
    keepAliveTimeout: keepAliveMs,
    // Turn off Node's own check, which answers a missing Host header with a bare 400. The front-end makes that check
    // itself, and explains the error. The event listeners below replace Node's other bare error replies too.
    requireHostHeader: false,
  });
  http.setTimeout(httpLimits.connectionTimeoutMs);
  http.on("request", (request, response) => serve(request, response, answer));
  http.on("checkContinue", (request, response) => {
    const hasBody = announcesBody(request);
    if (!hasBody) response.writeContinue();
    serve(request, response, answer, hasBody);
  });
  http.on("checkExpectation", (request, response) =>
    serve(request, response, refusing(unsupportedExpectation)),
  );
  http.on("clientError", (error, stream) => attached.get(stream)?.connection.reject(parserErrorReply(error)));
  http.on("connect", (_request, stream) => attached.get(stream)?.connection.reject(connectMethodReply));

  const tryDirectAnswer: FastPathHandler | undefined =
    answerDirectly &&
    ((head, body, send, peer) => !draining && keepsAlive && answerDirectly(head, body, send, peer));
  const startHttp = (socket: Socket, slot: ConnectionSlot | undefined): void => {
    const isServed = slot !== undefined;
    // A client may close its sending side and still wait for replies.
    socket.allowHalfOpen = true;
    const connection = new HttpConnection(socket.setNoDelay(true), {
      answerDirectly: isServed ? tryDirectAnswer : undefined,
      attach: (stream) => {
        attached.set(stream, { connection, isServed });
        stream.on("close", () => attached.delete(stream));
        http.emit("connection", stream);
      },
      connections,
      slot,
      polls,
      keepAliveMs,
      now,
    });
    open.add(connection);
    socket.on("close", () => open.delete(connection)).resume();
  };
  const handshakes = options.tls && new TlsHandshakes(options.tls);
  const startTls = (tls: TlsHandshakes, socket: Socket, slot: ConnectionSlot): void => {
    const begin = tls.prepare(socket, (secured) => startHttp(secured, slot));
    if (connections.isKnownAddress(socket)) return begin();
    // Mark the connection as busy while its TLS handshake is queued. The client is waiting for the front-end, so the
    // connection must not be evicted as idle.
    connections.markBusy(slot);
    return polls.addHandshake(() => {
      connections.markIdle(slot);
      begin();
    });
  };
  const accept = (socket: Socket): void => {
    polls.noteAccepted();
    const slot = connections.add(socket);
    if (socket.destroyed) return;
    if (!handshakes?.isNeededFor(socket)) startHttp(socket, slot);
    else if (slot !== undefined) startTls(handshakes, socket, slot);
    // A client whose handshake fails has sent no request, so it needs no 503 to know that nothing was done.
    else socket.destroy();
  };

  const server = createServer(accept);
  const closed = new Promise((resolve) => server.once("close", resolve));
  const port = await listen(server, options);
  // Enforce the request timeouts here: Node's server checks its own `headersTimeout` and `requestTimeout` only if it
  // listens on a port itself.
  const rejectOverdue = async (): Promise<void> => {
    let rejected = 0;
    for (const connection of open) {
      if (!connection.isOverdue(headersTimeoutMs, requestTimeoutMs)) continue;
      connection.reject(timeoutReply);
      if (++rejected % timeoutsPerTurn === 0) await sleep(1);
    }
  };
  const timer = setInterval(() => void rejectOverdue(), headersTimeoutMs / 5).unref();
  return {
    port,
    adopt: accept,
    setKeepAlive: (on) => {
      keepsAlive = on;
      if (!on) for (const connection of open) connection.closeAfterReply();
    },
    requests: () => Array.from(open).filter(({ hasRequest }) => hasRequest).length,
    drain: () => {
      draining = true;
      server.close();
      for (const connection of open) if (connection.isIdle) connection.destroy();
    },
    close: async () => {
      clearInterval(timer);
      for (const connection of open) connection.destroy();
      handshakes?.close();
      await closed;
    },
  };
}

/** Starts listening on the kept socket or the address, and resolves with the bound port. */
async function listen(server: Server, { address, keptSocket, onBound }: ListenerOptions): Promise<number> {
  const { host, port } = address;
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  // The error listener stays registered, so that later accept errors, such as a lack of file descriptors, are ignored.
  // The client retries.
  server.on("error", reject);
  if (keptSocket === undefined)
    server.listen({ host, port, exclusive: true, backlog: httpLimits.backlog }, resolve);
  // Listening sets the socket's backlog anew. With a handle, Node reads the backlog only from this argument.
  else server.listen(keptSocket, httpLimits.backlog, resolve);
  await promise.catch((error: unknown) => {
    const why =
      systemErrorCode(error) === "EADDRINUSE"
        ? `port ${port} on ${host} is taken by another program; choose another with --port`
        : `cannot listen on ${host}:${port}`;
    throw new OperatingFailure("unavailable", why, { cause: error });
  });
  if (keptSocket === undefined) onBound?.(listeningSocketOf(server));
  const bound = server.address();
  return typeof bound === "object" && bound !== null ? bound.port : 0;
}
