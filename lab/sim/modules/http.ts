/**
 * Replaces `node:http` for simulated processes, with requests and replies that are already parsed. Each request
 * uses a connection of its own, so replies are not ordered.
 */
import { EventEmitter } from "node:events";
import type { Machine } from "../machines/machine.ts";
import {
  type ExitListener,
  type HttpReply,
  type HttpRequest,
  type Network,
  openChannel,
} from "../machines/network.ts";
import { currentMachine, currentNetwork } from "./clock.ts";

export type Request = HttpRequest;

/**
 * The result of an HTTP request, as the client sees it. "refused" means that no server was listening. "lost" means that
 * the connection ended, so the request may or may not have taken effect.
 */
export type Outcome =
  ({ readonly kind: "reply" } & HttpReply) | { readonly kind: "refused" } | { readonly kind: "lost" };

class IncomingMessage extends EventEmitter {
  readonly method: string;
  readonly url: string;
  readonly rawHeaders: string[] = ["host", "simulated"];
  readonly httpVersion = "1.1";
  /**
   * A minimal stand-in for the socket. Each simulated connection carries only one request, so the socket never has an
   * earlier reply pending.
   */
  readonly socket = Object.assign(new EventEmitter(), { writableEnded: false, setTimeout(): void {} });

  constructor({ method, url, headers = {} }: Request) {
    super();
    this.method = method;
    this.url = url;
    for (const [name, value] of Object.entries(headers)) this.rawHeaders.push(name, value);
  }
}

type Handler = (request: IncomingMessage, response: ServerResponse) => void;

class ServerResponse extends EventEmitter {
  headersSent = false;
  readonly #reply: (outcome: Outcome) => void;
  statusCode = 0;
  readonly #body: Buffer[] = [];
  readonly #headers = new Map<string, string>();

  constructor(reply: (outcome: Outcome) => void) {
    super();
    this.#reply = reply;
  }

  /** Does nothing: simulated clients read replies immediately, so a reply never times out. */
  setTimeout(): this {
    return this;
  }

  setHeader(name: string, value: string): this {
    this.#headers.set(name, value);
    return this;
  }

  getHeader(name: string): string | undefined {
    return this.#headers.get(name);
  }

  hasHeader(name: string): boolean {
    return this.#headers.has(name);
  }

  writeHead(status: number, headers: readonly string[] = []): this {
    this.headersSent = true;
    this.statusCode = status;
    for (let i = 0; i < headers.length; i += 2)
      this.#headers.set(headers[i] as string, headers[i + 1] as string);
    return this;
  }

  write(part: string | Uint8Array): boolean {
    this.#body.push(Buffer.from(part));
    return true;
  }

  end(body = "", encoding: BufferEncoding = "utf8"): this {
    const hasText = this.#body.length === 0 && encoding === "utf8";
    const text = hasText ? body : Buffer.concat([...this.#body, Buffer.from(body, encoding)]).toString();
    this.#reply({ kind: "reply", status: this.statusCode, headers: this.#headers, body: text });
    this.emit("close");
    return this;
  }
}

/** The connection of one request. */
interface RoundTrip extends ExitListener {
  /** Whether the client no longer waits: it has its outcome, has given up, or has ended. */
  readonly destroyed: boolean;
  /** Breaks the connection. The client gets a reset. */
  destroy(): void;
  /**
   * Closes the client's end. A request that is under way, or waits at a paused server, is still carried out. One that was
   * sent over a cut link is not, because its connection never opened.
   */
  abandon(): void;
}

/** Sends a request to the server on a port. `done` is called at most once; never if the connection stays cut. */
export function send(
  from: Machine,
  port: number,
  request: Request,
  done: (outcome: Outcome) => void,
): RoundTrip {
  const net = currentNetwork();
  const to = net.machineAt(port);
  const { generation } = from;
  const [wasCut, replyChannel] = [net.isCut(from, to), openChannel(to, from)];
  let isFinished = false;
  const socket: RoundTrip = {
    get destroyed() {
      return isFinished || from.generation !== generation;
    },
    destroy: () => sendOutcome({ kind: "lost" }),
    abandon() {
      isFinished = true;
    },
    ended: () => to.hasPower && sendOutcome({ kind: "lost" }),
  };

  function sendOutcome(outcome: Outcome): void {
    const arrive = (): void => {
      if (socket.destroyed) return;
      isFinished = true;
      from.schedule.runOn(from, 0, "input", () => done(outcome));
    };
    if (outcome.kind !== "reply") return net.carry(replyChannel, arrive);
    net.removeExitListener(to, socket);
    net.carry(replyChannel, arrive, {
      kind: "http",
      request,
      reply: outcome,
      socket,
      isDiscarded: () => socket.destroyed,
    });
  }

  const isDiscarded = (): boolean => wasCut && socket.destroyed;
  const receive = (): void => {
    if (!to.hasPower || isDiscarded()) return;
    const server = net.listening.get(port)?.server;
    if (!(server instanceof Server)) return sendOutcome({ kind: "refused" });
    net.addExitListener(to, socket);
    server.receive(request, new ServerResponse(sendOutcome));
  };
  net.carry(openChannel(from, to), receive, { kind: "http", request, socket, isDiscarded });
  return socket;
}

export class Server extends EventEmitter {
  readonly #machine: Machine;
  readonly #network: Network;
  readonly #handler: Handler;
  #port = 0;

  constructor(handler: Handler) {
    super();
    this.#machine = currentMachine();
    this.#network = currentNetwork();
    this.#handler = handler;
  }

  /** Registers the server on a simulated port, with the interface of Node's `listen`. */
  listen({ port }: { readonly port: number }, listening?: () => void): this {
    this.#port = port;
    this.#network.listen(port, this.#machine, this, listening);
    return this;
  }

  address(): { readonly port: number } {
    return { port: this.#port };
  }

  close(): this {
    this.#network.unlisten(this.#port, this);
    this.emit("close");
    return this;
  }

  closeAllConnections(): void {}

  receive(request: Request, response: ServerResponse): void {
    const handle = (): void => {
      const message = new IncomingMessage(request);
      this.#handler(message, response);
      const flow = (): void => {
        if (request.body !== undefined) message.emit("data", Buffer.from(request.body));
        message.emit("end");
      };
      // As in Node, the body is emitted only once there is a "data" listener. The front-end may add that listener only
      // after it has authenticated the caller.
      if (message.listenerCount("data") > 0) flow();
      else message.on("newListener", (event) => event === "data" && queueMicrotask(flow));
    };
    // The scheduler keeps events with the same source in order. Passing `response` as the source makes each request
    // independent, as if it had its own connection.
    this.#machine.schedule.runOn(this.#machine, 0, "input", handle, response);
  }
}

/** Empty, because simulated replies have no status line that would need these texts. */
export const STATUS_CODES: Readonly<Record<number, string>> = {};

export function createServer(_options: unknown, handler: Handler): Server {
  return new Server(handler);
}

/** Keeps no connections, because each simulated request has its own. */
export class Agent {
  destroy(): void {}
}

type RequestOptions = Pick<Request, "method" | "headers"> & {
  readonly port: number | string;
  readonly path: string;
};

/** Node's `request`. `onResponse` must add its listeners at once. */
export function request(
  { method, port, path: url, headers = {} }: RequestOptions,
  onResponse: (response: EventEmitter) => void = () => {},
) {
  /** Set while the client waits for the outcome. */
  let roundTrip: RoundTrip | undefined;
  const outgoing = new EventEmitter().once("response", onResponse);

  function finish(outcome: Outcome): void {
    if (roundTrip === undefined) return;
    roundTrip = undefined;
    if (outcome.kind !== "reply") {
      const code = outcome.kind === "refused" ? "ECONNREFUSED" : "ECONNRESET";
      return void outgoing.emit("error", Object.assign(new Error(code), { code }));
    }
    const response = Object.assign(new EventEmitter(), {
      statusCode: outcome.status,
      headers: Object.fromEntries(outcome.headers),
      rawHeaders: [...outcome.headers].flat(),
    });
    outgoing.emit("response", response);
    response.emit("data", Buffer.from(outcome.body));
    response.emit("end");
  }

  return Object.assign(outgoing, {
    end(body = "") {
      roundTrip = send(currentMachine(), Number(port), { method, url, headers, body }, finish);
      return this;
    },
    /** As in Node, a request that has no reply yet fails with ECONNRESET. */
    destroy() {
      roundTrip?.abandon();
      queueMicrotask(() => finish({ kind: "lost" }));
      return this;
    },
  });
}
