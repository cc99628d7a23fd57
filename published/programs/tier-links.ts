/** Sends a tier's requests to the other tiers, as its system's HTTP routes or PyRO methods. */
import type { ServiceAddress } from "../../src/lib/net/address.ts";
import type { Headers } from "../protocol/headers.ts";
import {
  FailedAnswer,
  type Link,
  NoAnswer,
  type Reply,
  type Request,
  UnreadableAnswer,
} from "../protocol/messages.ts";
import type { PyroProxy } from "../pyro/proxy.ts";
import { quote } from "../wires/codec/quote.ts";
import type { Unreadable } from "../wires/codec/route-codec.ts";
import type { Role } from "../wires/codec/wire.ts";
import { createAgent, sendHttp } from "./http.ts";
import { passFaults } from "./injected-faults.ts";
import { fromHeader, type TransportOptions, traceHeader } from "./transport.ts";

/**
 * A process that does not answer within this time is considered dead. The time is longer than any healthy process
 * needs, and shorter than a typical pause of a process.
 */
const answerTimeoutMs = 2_000;
/** A client reads the refusals of these requests, so they need no warning. */
const clientRequests: ReadonlySet<Request["kind"]> = new Set(["look-up", "search", "trade", "query"]);

interface Received {
  readonly reply: Reply | Unreadable;
  readonly headers: Headers;
  /** Returns the reply as it has arrived, for a message. */
  show(): string;
}

/** A request that is ready to be sent. `line` names its route or method. */
interface Outgoing {
  readonly line: string;
  send(headers: Headers, late: Promise<void>): Promise<Received>;
}

export function createTierLinks(options: TransportOptions) {
  const { self, codecs, isExact, times, emit } = options;
  const agent = createAgent();
  const proxies: PyroProxy[] = [];
  let isClosed = false;

  function overHttp(role: Role, to: ServiceAddress, request: Request): Outgoing {
    const codec = codecs.http[role];
    const { call, http } = codec.writeRequest(request);
    const send: Outgoing["send"] = async (own, late) => {
      const answer = await sendHttp(agent, to, { ...http, headers: { ...http.headers, ...own } }, late);
      const { status, headers, body } = answer;
      return { reply: codec.readReply(call, answer), headers, show: () => `${status} ${body}` };
    };
    return { line: call.route.line, send };
  }

  /** Returns `undefined` if the role has no method for the request. */
  function overPyro(role: Role, proxy: PyroProxy, request: Request): Outgoing | undefined {
    const codec = codecs.pyro[role];
    const written = codec?.writeRequest(request);
    if (codec === undefined || written === undefined) return undefined;
    const { call, pyro } = written;
    const send: Outgoing["send"] = async (own, late) => {
      // The original's order server has no method for a ping, so a ping only connects to the object.
      const sent = request.kind === "ping" ? undefined : { ...pyro, headers: { ...pyro.headers, ...own } };
      const result = await proxy.call(sent, late);
      const show = (): string =>
        "value" in result ? JSON.stringify(result.value) : `${result.exception}: ${result.message}`;
      return { reply: codec.readReply(call, result), headers: result.headers, show };
    };
    return { line: call.route.line, send };
  }

  async function exchange(
    to: ServiceAddress,
    outgoing: Outgoing,
    trace: string | undefined,
    withinMs: number,
  ): Promise<Received> {
    const headers = { [fromHeader]: self.name, ...(trace !== undefined && { [traceHeader]: trace }) };
    const late = Promise.withResolvers<void>();
    const timer = setTimeout(late.resolve, withinMs);
    try {
      if (!isClosed && (await passFaults(to.name, "sending", late.promise))) {
        const received = await outgoing.send(headers, late.promise);
        times.add(trace, received.headers);
        if (await passFaults(to.name, "receiving", late.promise)) return received;
      }
      throw new NoAnswer("the time is over");
    } catch (error) {
      if (!(error instanceof UnreadableAnswer)) throw error;
      return refuse(
        `${self.name} cannot use the answer of ${to.name} to ${outgoing.line}: ${quote(error.message)}.`,
      );
    } finally {
      clearTimeout(timer);
    }
  }

  /** Returns the reply of `peer`. Throws `FailedAnswer` if it is a failure, or if the document does not allow it. */
  function accept({ reply, show }: Received, request: Request, line: string, peer: string): Reply {
    const { role } = options;
    if (reply.kind === "failed")
      throw new FailedAnswer(`${peer} reports that another server is silent`, reply);
    if (reply.kind !== "error" && reply.kind !== "unreadable") return reply;
    const answered = `${peer} answered ${line} with ${quote(show())}`;
    if (line.includes(" /bazaar/"))
      return refuse(
        `${answered}. Its document does not have that route, but without it, ${self.name} cannot ${role === "frontend" ? "serve this part of Bazaar's API" : "catch up from it"}.`,
      );
    if (reply.kind === "unreadable")
      return refuse(`${answered}, but ${reply.problem}. See docs/reference/published-routes.md.`);
    if (reply.status >= 500 || !clientRequests.has(request.kind))
      emit({ kind: "warning", message: answered });
    throw new FailedAnswer(answered, reply);
  }

  /** Prints why a reply is refused, and fails the request with the same words. */
  function refuse(message: string): never {
    emit({ kind: "warning", message });
    throw new FailedAnswer(message, { kind: "error", status: 500, message });
  }

  return {
    link(role: Role, to: ServiceAddress): Link {
      const { pyro } = options;
      const name = codecs.pyro[role]?.name;
      const proxy = isExact && pyro && name !== undefined ? new pyro.PyroProxy(to, name) : undefined;
      if (proxy !== undefined) proxies.push(proxy);
      return {
        name: to.name,
        ask: async ({ trace, ...request }, withinMs = answerTimeoutMs) => {
          const outgoing = (proxy && overPyro(role, proxy, request)) ?? overHttp(role, to, request);
          const received = await exchange(to, outgoing, trace, withinMs);
          return accept(received, request, outgoing.line, to.name);
        },
      };
    },

    close(): void {
      isClosed = true;
      agent.destroy();
      for (const proxy of proxies) proxy.close();
    },
  };
}
export type TierLinks = ReturnType<typeof createTierLinks>;
