/**
 * Replaces `node:http` for simulated processes, with requests and replies that are already parsed. Each request
 * uses a connection of its own, so replies are not ordered.
 */
import { EventEmitter } from "node:events";
import { present } from "../../../src/lib/assert.ts";
import type { Machine } from "../machines/machine.ts";
import { Channel, type HttpReply, type HttpRequest, type Network } from "../machines/network.ts";
import { currentMachine } from "./clock.ts";

let network: Network | undefined;

export function setHttpNetwork(entered: Network | undefined): void {
  network = entered;
}

const currentNetwork = (): Network => present(network, "a network that is simulated");

export type Request = HttpRequest;

/**
 * The result of an HTTP request, as the client sees it. "refused" means that no server was listening. "lost" means that
 * the connection ended, so the request may or may not have taken effect.
 */
export type Outcome =
  | ({ readonly kind: "reply" } & HttpReply)
  | { readonly kind: "refused" }
  | { readonly kind: "lost" };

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
  readonly #roundTrip: HttpRoundTrip;
  statusCode = 0;
  readonly #body: Buffer[] = [];
  readonly #headers = new Map<string, string>();

  constructor(roundTrip: HttpRoundTrip) {
    super();
    this.#roundTrip = roundTrip;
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
    this.#roundTrip.reply(this.statusCode, this.#headers, text);
    this.emit("close");
    return this;
  }
}

class HttpRoundTrip {
  readonly #client: Machine;
  readonly #request: Request;
  readonly #onOutcome: (outcome: Outcome) => void;
  readonly #requestChannel: Channel;
  readonly #replyChannel: Channel;
  readonly #clientGeneration: number;
  #isFinished = false;

  constructor(client: Machine, server: Machine, request: Request, done: (outcome: Outcome) => void) {
    this.#client = client;
    this.#clientGeneration = client.generation;
    this.#request = request;
    this.#onOutcome = done;
    this.#requestChannel = new Channel(client, server);
    this.#replyChannel = new Channel(server, client);
  }

  /** Whether the client no longer waits: it has its outcome, has given up, or has ended. */
  get destroyed(): boolean {
    return this.#isFinished || this.#client.generation !== this.#clientGeneration;
  }

  /** Breaks the connection. The client gets a reset. */
  destroy(): void {
    this.#sendOutcome({ kind: "lost" });
  }

  /**
   * Closes the client's end. A request that is under way, or waits at a paused server, is still carried out. One that was
   * sent over a cut link is not, because its connection never opened.
   */
  abandon(): void {
    this.#isFinished = true;
  }

  send(port: number): void {
    const request = this.#request;
    const net = currentNetwork();
    const { from, to } = this.#requestChannel;
    const wasCut = net.isCut(from, to);
    const isDiscarded = (): boolean => wasCut && this.destroyed;
    const arrive = (): void => {
      if (!to.hasPower || isDiscarded()) return;
      const server = net.listening.get(port)?.server;
      if (!(server instanceof Server)) {
        this.#sendOutcome({ kind: "refused" });
        return;
      }
      net.addExitListener(to, this);
      server.receive(request, new ServerResponse(this));
    };
    net.carry(this.#requestChannel, arrive, { kind: "http", request, socket: this, isDiscarded });
  }

  /** Called when the server process that was handling this request has ended. */
  ended(): void {
    if (this.#requestChannel.to.hasPower) this.#sendOutcome({ kind: "lost" });
  }

  reply(status: number, headers: ReadonlyMap<string, string>, body: string): void {
    currentNetwork().removeExitListener(this.#requestChannel.to, this);
    this.#sendOutcome({ kind: "reply", status, headers, body });
  }

  #sendOutcome(outcome: Outcome): void {
    const client = this.#client;
    const arrive = (): void => {
      if (this.destroyed) return;
      this.#isFinished = true;
      client.schedule.runOn(client, 0, "input", () => this.#onOutcome(outcome));
    };
    if (outcome.kind !== "reply") currentNetwork().carry(this.#replyChannel, arrive);
    else
      currentNetwork().carry(this.#replyChannel, arrive, {
        kind: "http",
        request: this.#request,
        reply: outcome,
        socket: this,
        isDiscarded: () => this.destroyed,
      });
  }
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
    const machine = this.#machine;
    const taken = !this.#network.listen(port, machine, this);
    this.#port = port;
    machine.schedule.runOn(machine, 0, "input", () => {
      if (taken) this.emit("error", new Error(`port ${port} is taken`));
      else listening?.();
    });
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

/** Send a request to the server on a port. `done` is called at most once; never if the connection stays cut. */
export function send(from: Machine, port: number, request: Request, done: (outcome: Outcome) => void): void {
  new HttpRoundTrip(from, currentNetwork().machineAt(port), request, done).send(port);
}

/** Keeps no connections, because each simulated request has its own. */
export class Agent {
  destroy(): void {}
}

type RequestOptions = Pick<Request, "method" | "headers"> & {
  readonly port: number | string;
  readonly path: string;
};

class ClientRequest extends EventEmitter {
  readonly #options: RequestOptions;
  /** Set while the client waits for the outcome. */
  #roundTrip: HttpRoundTrip | undefined;

  constructor(options: RequestOptions) {
    super();
    this.#options = options;
  }

  end(body = ""): this {
    const { method, path: url, headers = {} } = this.#options;
    const port = Number(this.#options.port);
    const [client, server] = [currentMachine(), currentNetwork().machineAt(port)];
    this.#roundTrip = new HttpRoundTrip(client, server, { method, url, headers, body }, (outcome) =>
      this.#finish(outcome),
    );
    this.#roundTrip.send(port);
    return this;
  }

  /** As in Node, a request that has no reply yet fails with ECONNRESET. */
  destroy(): this {
    this.#roundTrip?.abandon();
    queueMicrotask(() => this.#finish({ kind: "lost" }));
    return this;
  }

  #finish(outcome: Outcome): void {
    if (this.#roundTrip === undefined) return;
    this.#roundTrip = undefined;
    if (outcome.kind !== "reply") {
      const code = outcome.kind === "refused" ? "ECONNREFUSED" : "ECONNRESET";
      this.emit("error", Object.assign(new Error(code), { code }));
      return;
    }
    const { status: statusCode, headers, body } = outcome;
    const response = Object.assign(new EventEmitter(), {
      statusCode,
      headers: Object.fromEntries(headers),
      rawHeaders: [...headers].flat(),
    });
    this.emit("response", response);
    response.emit("data", Buffer.from(body));
    response.emit("end");
  }
}

/** Node's `request`. `onResponse` must add its listeners at once. */
export function request(
  options: RequestOptions,
  onResponse: (response: EventEmitter) => void = () => {},
): ClientRequest {
  return new ClientRequest(options).once("response", onResponse);
}
