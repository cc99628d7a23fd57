/** Serves a tier's HTTP routes and PyRO methods. */

import { errorAnswer, toHttpReply } from "../adapter/rendering.ts";
import type { Headers } from "../protocol/headers.ts";
import { type Handler, orFailure, type Reply, type Request } from "../protocol/messages.ts";
import type { PyroObject, PyroResult } from "../pyro/daemon.ts";
import { Tuple } from "../pyro/literal.ts";
import { extrasHeader } from "../wires/codec/extras.ts";
import {
  type BadRequest,
  describeRoute,
  type WireReply,
  type WireRequest,
} from "../wires/codec/http-codec.ts";
import { describeMethod, type PyroCodec } from "../wires/codec/pyro-codec.ts";
import { openHttp, type ReceivedRequest } from "./http.ts";
import { passFaults } from "./injected-faults.ts";
import { fromHeader, type TransportOptions, traceHeader } from "./transport.ts";

const printedUrlMax = 200;

/** The front-end's routes for clients. */
export interface ClientRoutes {
  readonly lines: readonly string[];
  answer(request: WireRequest): Promise<WireReply>;
}

const refuse = ({ status, message }: BadRequest): WireReply =>
  toHttpReply(
    errorAnswer(status, { 400: "malformed", 404: "not-found", 405: "method-not-allowed" }[status], message),
  );

function describeResult(result: PyroResult): string {
  if ("exception" in result) return result.exception;
  const { value } = result;
  if (value instanceof Tuple) return String(value.items[0]);
  return typeof value === "string" ? value : "returned";
}

/** Starts to serve, and returns a function that stops. Rejects with the operating system's error if it cannot listen. */
export async function serveTier(
  options: TransportOptions,
  handle: Handler,
  clients?: ClientRoutes,
): Promise<() => void> {
  const { self, role, codecs, names, isExact, times, printRequest } = options;

  function pyroObject(codec: PyroCodec): PyroObject {
    return {
      name: codec.name,
      address: self,
      methods: codec.methods.map(({ line }) => line),
      call: (pyro, left) => {
        const answer = async (): Promise<PyroResult> => {
          const call = codec.readRequest(pyro);
          if (!("route" in call)) return call;
          return await execute(call.request, pyro.headers, (reply) => codec.writeReply(call, reply));
        };
        return serve(pyro.headers, left, answer, (result) => `PyRO ${pyro.method} ${describeResult(result)}`);
      },
    };
  }

  /** Applies the injected faults around `answer`, and prints the request. Returns nothing if the caller has left. */
  async function serve<Sent extends { readonly headers: Headers }>(
    received: Headers,
    left: Promise<void>,
    answer: () => Promise<Sent>,
    describe: (reply: Sent) => string,
  ): Promise<Sent | undefined> {
    const from = names.find((name) => name === received[fromHeader]);
    // Faults spare the front-end's clients. At other tiers, a caller without a name is somebody else's tier.
    const passes = async (direction: "sending" | "receiving"): Promise<boolean> =>
      (from === undefined && clients !== undefined) || (await passFaults(from ?? "", direction, left));
    if (!(await passes("receiving"))) return undefined;
    const reply = await answer();
    printRequest?.(`${describe(reply)}${from === undefined ? "" : ` from ${from}`}`);
    if (!(await passes("sending"))) return undefined;
    // Extras can be longer than other HTTP clients allow a header to be.
    const { [extrasHeader]: _, ...headers } = reply.headers;
    return from === undefined ? { ...reply, headers } : reply;
  }

  async function answerHttp({ body, ...head }: ReceivedRequest): Promise<WireReply> {
    const codec = codecs.http[role];
    if (body === undefined) return toHttpReply(errorAnswer(413, "too-large", "The body is too large."));
    if (head.method === "GET" && head.url === "/")
      return {
        status: 200,
        headers: { "content-type": "text/plain; charset=utf-8" },
        body: listRoutes(),
      };
    const call = codec.readRequest({ ...head, body });
    if ("route" in call)
      return await execute(call.request, head.headers, (reply) => codec.writeReply(call, reply));
    const reply = await clients?.answer({ ...head, body });
    // Bazaar's API does not know the tiers' routes, so it cannot say what is wrong with a request for one.
    return reply === undefined || (!isExact && reply.status === 404 && call.status !== 404)
      ? refuse(call)
      : reply;
  }

  function execute<Sent extends { readonly headers: Headers }>(
    request: Request,
    headers: Headers,
    write: (reply: Reply) => Sent,
  ): Promise<Sent> {
    const trace = /^[\w#-]{1,40}$/.exec(headers[traceHeader] ?? "")?.[0];
    return times.measure(trace, async () =>
      write(await orFailure(handle({ ...request, ...(trace !== undefined && { trace }) }))),
    );
  }

  function listRoutes(): string {
    const pyro = codecs.pyro[role];
    const sections = [
      clients && [`${self.name} serves clients:`, ...clients.lines],
      [`${self.name} serves the other tiers:`, ...codecs.http[role].routes.map(describeRoute)],
      pyro && [`${self.name} serves ${pyro.name} by PyRO:`, ...pyro.methods.map(describeMethod)],
    ];
    return `${sections.flatMap((lines) => lines?.join("\n") ?? []).join("\n\n")}\n`;
  }

  const { pyro } = options;
  const server = await openHttp(self, (request, left) => {
    const url = request.url.slice(0, printedUrlMax).replace(/[^!-~]/g, "?");
    const describe = ({ status }: WireReply): string => `${request.method} ${url} ${status}`;
    return serve(request.headers, left, () => answerHttp(request), describe);
  });
  const closePyro = codecs.pyro[role] && pyro?.sharePort(server, pyroObject(codecs.pyro[role]));
  return () => {
    server.close();
    server.closeAllConnections();
    closePyro?.();
  };
}
