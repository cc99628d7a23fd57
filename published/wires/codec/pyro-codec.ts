/** Converts between messages and the calls and results of one PyRO object. It does no I/O. */
import { NoAnswer, type Reply, type Request } from "../../protocol/messages.ts";
import { Tuple } from "../../pyro/literal.ts";
import type { PyroCall, PyroResult } from "../../pyro/payload.ts";
import { raising } from "../../pyro/raising.ts";
import { addExtras } from "./extras.ts";
import { showTemplate } from "./notation.ts";
import { type Call, createRouteCodec, flatten, noAnswerMessage, type Unreadable } from "./route-codec.ts";
import { fill, type Notation } from "./template.ts";
import type { Method, PyroInterface, RouteReply } from "./wire.ts";

/** Every method can answer these. */
export const commonPyroReplies: readonly RouteReply[] = [
  ["failed", 500, noAnswerMessage],
  ["error", "{status}", "{message}"],
];

export function describeMethod({ line, body }: Method): string {
  const parameters = Object.entries(body).map(([name, template]) => `${name}=${showTemplate(template)}`);
  return `${line}(${parameters.join(", ")})`;
}

export function createPyroCodec({ name, methods }: PyroInterface, notation: Notation) {
  const codec = createRouteCodec(notation, commonPyroReplies);

  /** Returns the request, or else the result that refuses it. */
  function readRequest({ method, args, kwargs, headers }: PyroCall): Call<Method> | PyroResult {
    const route = methods.find(({ line }) => line === method);
    if (route === undefined) return raising("builtins.AttributeError", `${name} has no such method.`);
    const [names, advice] = [Object.keys(route.body), `Call ${describeMethod(route)}.`];
    const values = names.map((name, i) => [name, i < args.length ? args[i] : kwargs[name]] as const);
    if (
      args.length + Object.keys(kwargs).length !== names.length ||
      values.some(([, one]) => one === undefined)
    )
      return raising("builtins.TypeError", `The arguments are wrong. ${advice}`);
    const call = codec.readRequest(route, route.body, Object.fromEntries(values), headers);
    if ("route" in call) return call;
    const message = `Bad request: ${call.problem}. ${advice}`;
    return writePlainReply({ route, sent: {} }, { kind: "error", status: 400, message });
  }

  function readReply(call: Call<Method>, result: PyroResult): Reply | Unreadable {
    const read = (status: number, value: unknown): Reply | Unreadable =>
      codec.readReply(call, { status, headers: result.headers, value, text: value });
    if ("exception" in result)
      return read(500, `${call.route.line} raised ${result.exception}: ${result.message}`);
    if (!call.route.returnsStatus) return read(200, result.value);
    const pair = result.value instanceof Tuple ? result.value.items : result.value;
    return Array.isArray(pair) && pair.length === 2 && Number.isInteger(pair[0])
      ? read(pair[0], pair[1])
      : { kind: "unreadable", problem: "the result is not a tuple of an integer code and a response" };
  }

  function writePlainReply(call: Omit<Call<Method>, "request">, reply: Reply): PyroResult {
    const { status, value } = codec.writeReply(call, reply);
    if (call.route.returnsStatus) return { value: new Tuple([status, value]), headers: {} };
    return status === 200
      ? { value, headers: {} }
      : raising(status < 500 ? "builtins.ValueError" : "builtins.RuntimeError", String(value));
  }

  return {
    readReply,
    readRequest,
    methods,
    name,

    /** Returns `undefined` if no method serves the request. Throws `NoAnswer` if the receiver would refuse it as malformed. */
    writeRequest(request: Request): { readonly call: Call<Method>; readonly pyro: PyroCall } | undefined {
      const route = methods.find(({ kind }) => kind === request.kind);
      if (route === undefined) return undefined;
      // Arguments go by position, because another author's parameters may have other names.
      const args = Object.values(route.body).map((part) => fill(part, flatten(request), notation));
      const pyro = { method: route.line, args, kwargs: {}, headers: {} };
      const call = readRequest(pyro);
      if (!("route" in call)) throw new NoAnswer(`${route.line} cannot carry the request`);
      return { call: { ...call, request }, pyro: addExtras(pyro, request, call.request) };
    },

    writeReply(call: Call<Method>, reply: Reply): PyroResult {
      const result = writePlainReply(call, reply);
      return addExtras(result, reply, readReply(call, result));
    },
  };
}
export type PyroCodec = ReturnType<typeof createPyroCodec>;
