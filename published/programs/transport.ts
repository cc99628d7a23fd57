/** One tier's network: it sends the tier's requests as its system's HTTP routes, and serves the tier's own routes. */
import type { Server } from "node:http";
import type { ServiceAddress } from "../../src/lib/net/address.ts";
import {
  type Handler,
  type Link,
  NoAnswer,
  type Reply,
  type Request,
  unlessNoAnswer,
} from "../protocol/messages.ts";
import type { Emit } from "../protocol/trace.ts";
import { errorAnswer, toHttpReply } from "../tiers/rendering.ts";
import type { Codecs } from "../wires/all.ts";
import {
  type BadRequest,
  describeRoute,
  extrasHeader,
  type WireReply,
  type WireRequest,
} from "../wires/codec/http-codec.ts";
import type { Role } from "../wires/codec/wire.ts";
import { createAgent, openHttp, type ReceivedRequest, sendHttp } from "./http.ts";
import { passFaults } from "./injected-faults.ts";
import { TierTimes } from "./tier-times.ts";

/**
 * A process that does not answer within this time is considered dead. The time is longer than any healthy process
 * needs, and shorter than a typical pause of a process.
 */
const answerTimeoutMs = 2_000;
/** Our tiers name themselves and the client's request (trace.ts) in these headers. No decision depends on them. */
const fromHeader = "bazaar-from";
const traceHeader = "bazaar-trace";
const printedUrlMax = 200;

export interface TransportOptions {
  readonly role: Role;
  readonly self: ServiceAddress;
  /** The names of all processes of the system. */
  readonly names: readonly string[];
  readonly codecs: Codecs["http"];
  readonly emit: Emit;
  readonly printRequest: ((line: string) => void) | undefined;
}

/** The front-end's routes for clients. */
export interface ClientRoutes {
  readonly lines: readonly string[];
  answer(request: WireRequest): Promise<WireReply>;
}

const refuse = ({ status, message }: BadRequest): WireReply =>
  toHttpReply(
    errorAnswer(status, { 400: "malformed", 404: "not-found", 405: "method-not-allowed" }[status], message),
  );

export class Transport {
  readonly times: TierTimes;
  readonly #options: TransportOptions;
  readonly #agent = createAgent();
  #server: Server | undefined;
  #isClosed = false;

  constructor(options: TransportOptions) {
    this.#options = options;
    this.times = new TierTimes(options.role);
  }

  link(role: Role, to: ServiceAddress): Link {
    return {
      name: to.name,
      ask: (request, withinMs = answerTimeoutMs) => this.#ask(role, to, request, withinMs),
    };
  }

  /** Starts to serve. Rejects with the operating system's error if it cannot listen. */
  async listen(handle: Handler, clients?: ClientRoutes): Promise<void> {
    const { self, names, printRequest } = this.#options;
    this.#server = await openHttp(self, async (request, left) => {
      const from = names.find((name) => name === request.headers[fromHeader]);
      // Faults spare the front-end's clients. At other tiers, a caller without a name is somebody else's tier.
      const passes = async (direction: "sending" | "receiving"): Promise<boolean> =>
        (from === undefined && clients !== undefined) || (await passFaults(from ?? "", direction, left));
      if (!(await passes("receiving"))) return undefined;
      const reply = await this.#answer(request, handle, clients);
      const url = request.url.slice(0, printedUrlMax).replace(/[^!-~]/g, "?");
      printRequest?.(`${request.method} ${url} ${reply.status}${from === undefined ? "" : ` from ${from}`}`);
      if (!(await passes("sending"))) return undefined;
      // Extras can be longer than other HTTP clients allow a header to be.
      const { [extrasHeader]: _, ...headers } = reply.headers;
      return from === undefined ? { ...reply, headers } : reply;
    });
  }

  close(): void {
    this.#isClosed = true;
    this.#server?.close();
    this.#server?.closeAllConnections();
    this.#agent.destroy();
  }

  async #answer(
    { body, ...head }: ReceivedRequest,
    handle: Handler,
    clients?: ClientRoutes,
  ): Promise<WireReply> {
    const { role, self, codecs } = this.#options;
    const codec = codecs[role];
    if (body === undefined) return toHttpReply(errorAnswer(413, "too-large", "The body is too large."));
    if (head.method === "GET" && head.url === "/") {
      const forClients = clients === undefined ? [] : [`${self.name} serves clients:`, ...clients.lines, ""];
      const lines = [
        ...forClients,
        `${self.name} serves the other tiers:`,
        ...codec.routes.map(describeRoute),
      ];
      return {
        status: 200,
        headers: { "content-type": "text/plain; charset=utf-8" },
        body: `${lines.join("\n")}\n`,
      };
    }
    const call = codec.readRequest({ ...head, body });
    if ("status" in call) {
      const reply = await clients?.answer({ ...head, body });
      return reply === undefined || (reply.status === 404 && call.status !== 404) ? refuse(call) : reply;
    }
    const trace = /^[\w#-]{1,40}$/.exec(head.headers[traceHeader] ?? "")?.[0];
    return await this.times.measure(trace, async () => {
      const reply = await unlessNoAnswer(handle({ ...call.request, ...(trace !== undefined && { trace }) }));
      return codec.writeReply(call, reply ?? { kind: "failed" });
    });
  }

  async #ask(
    role: Role,
    to: ServiceAddress,
    { trace, ...request }: Request,
    withinMs: number,
  ): Promise<Reply> {
    const { self, codecs, emit } = this.#options;
    const { call, http } = codecs[role].writeRequest(request);
    const headers = {
      ...http.headers,
      [fromHeader]: self.name,
      ...(trace !== undefined && { [traceHeader]: trace }),
    };
    const answer = await this.#exchange(to, { ...http, headers }, withinMs);
    this.times.add(trace, answer);
    const reply = codecs[role].readReply(call, answer);
    if (reply === undefined) {
      const text = call.route.line.includes(" /bazaar/")
        ? `${to.name} lacks ${call.route.line}, which its document does not have. Without it, ${self.name} cannot ${role === this.#options.role ? "catch up from it" : "serve this part of Bazaar's API"}`
        : `${to.name} answers ${call.route.line} with status ${answer.status} and a body that its document does not have. Expected: ${call.route.replies.map(([, status, body]) => `${status} ${JSON.stringify(body)}`).join(", or ")}`;
      emit({ kind: "warning", message: text });
      throw new NoAnswer(text);
    }
    // An order server that reports a silent catalog is alive, and must not be replaced as leader.
    if (reply.kind === "failed" && !(role === "order" && request.kind === "trade"))
      throw new NoAnswer(`${to.name} reports a failure`);
    return reply;
  }

  async #exchange(to: ServiceAddress, http: WireRequest, withinMs: number): Promise<WireReply> {
    const late = Promise.withResolvers<void>();
    const timer = setTimeout(late.resolve, withinMs);
    try {
      if (!this.#isClosed && (await passFaults(to.name, "sending", late.promise))) {
        const answer = await sendHttp(this.#agent, to, http, late.promise);
        if (await passFaults(to.name, "receiving", late.promise)) return answer;
      }
      throw new NoAnswer("the time is over");
    } finally {
      clearTimeout(timer);
    }
  }
}
