/**
 * Lets `bazaar shop` use a server with another system's API (a *dialect*). A dialect's clients do not generate
 * idempotency keys, so retrying an order after a broken connection could place it twice. Such an order is retried only
 * if the server issued a key for it in an earlier reply (client/sender.ts).
 *
 * In a recorded history, 200 means that an order was placed or found, and 5xx that its outcome is unknown. Other
 * systems use statuses differently, so each answer is recorded with the status that Bazaar's API would have used.
 */
import { ClientFailure } from "../../src/client/failure.ts";
import { MalformedReply, optionalInteger, optionalText } from "../../src/client/fields.ts";
import type { ClientOptions } from "../../src/client/options.ts";
import { parseBody } from "../../src/client/parse.ts";
import type { Effect } from "../../src/client/retry.ts";
import { type Answered, Sender } from "../../src/client/sender.ts";
import type { Attempt } from "../../src/client/transport.ts";
import { insufficientStockReason } from "../check/history.ts";
import { type DialectChoice, resolveDialect } from "./dialects/all.ts";
import type { DialectCall, DialectRequest } from "./dialects/dialect.ts";
import {
  htmlPageRefusalReason,
  type ItemAnswer,
  type OrderAnswer,
  type ShopService,
} from "./port/service.ts";
import { describeRequestAndReply, formatExchange } from "./reply-text.ts";

/**
 * How to treat one kind of request. `effect` says whether it may be retried. `isDenial` recognises replies that mean
 * "refused" or "not found", but match none of the dialect's error formats.
 */
interface RequestPolicy {
  readonly effect: Effect;
  /**
   * Whether the reply means "refused" or "not found". `isPathKnown` is true if an earlier request of this kind got a
   * valid reply, which shows that its URL path exists.
   */
  readonly isDenial: (answer: Answered, isPathKnown: boolean) => boolean;
}

const isClientError = ({ status }: Answered): boolean => status >= 400 && status < 500;

const isHtmlPage = ({ body }: Answered): boolean => body.trimStart().startsWith("<");

/** Matches a message that plainly blames the stock. "Insufficient funds" does not. */
const outOfStockWords =
  /out of stock|sold out|(not enough|insufficient)( (stock|quantity|volume|inventory|units|shares)|\W*$)/i;

const requestPolicies = {
  item: { effect: { kind: "read" }, isDenial: isClientError },
  search: { effect: { kind: "read" }, isDenial: () => false },
  order: {
    effect: {
      kind: "change",
      key: undefined,
      // Another system may answer 503 after it has placed the order, so a 503 proves that nothing happened only if it
      // has `Retry-After`.
      isRejection: (answer) =>
        isClientError(answer) || (answer.status === 503 && answer.retryAfterMs !== undefined),
    },
    // 401, 405 and 415 reject the credentials, the method or the encoding, not the order, so they are errors and not
    // refusals.
    isDenial: (answer) => isClientError(answer) && ![401, 405, 415].includes(answer.status),
  },
  query: {
    effect: { kind: "read" },
    // An HTML error page may mean a wrong path rather than a lost order. Trust it only if the path has worked before.
    isDenial: (answer, isPathKnown) =>
      [400, 404, 410].includes(answer.status) && (isPathKnown || !isHtmlPage(answer)),
  },
} as const satisfies Record<string, RequestPolicy>;

export function createDialectService(choice: DialectChoice, options: ClientOptions): ShopService {
  const dialect = resolveDialect(choice);
  const { name, sides, numbered, search, query, quantityMax = Number.POSITIVE_INFINITY } = dialect;
  const sender = new Sender(options);
  const understoodCalls = new Set<object>();

  /**
   * Sends a request and parses its reply. `value` is undefined if the reply means "refused" or "not found", but matches
   * none of the dialect's formats.
   */
  const send = async <About, Told>(
    call: DialectCall<About, Told>,
    about: About,
    { effect, isDenial }: RequestPolicy,
  ) => {
    const request = toHttpAttempt(call.ask(about), options);
    const { answer, facts } = await sender.send(request, effect);
    const { status, body } = answer;
    const reply = {
      answer,
      quote: () => describeRequestAndReply(request, answer),
      replyWith: (status: number) => ({
        facts: { ...facts, status },
        exchange: () => formatExchange(request, answer),
      }),
    };
    try {
      const value = call.read(body, status, about);
      understoodCalls.add(call);
      return { ...reply, value };
    } catch (cause) {
      if (!(cause instanceof MalformedReply)) throw cause;
      if (isDenial(answer, understoodCalls.has(call))) return { ...reply, value: undefined };
      const definite = effect.kind === "read" || isClientError(answer);
      const code = !definite && status >= 500 ? "outcome-unknown" : "bad-reply";
      const problem = status < 300 ? `${cause.message}: ` : "";
      throw new ClientFailure(code, problem + reply.quote(), { definite, status, cause });
    }
  };

  const item = async (requested: string): Promise<ItemAnswer> => {
    const { value, quote, replyWith } = await send(dialect.item, requested, requestPolicies.item);
    if (value === undefined) return { kind: "missing", quoted: quote(), ...replyWith(404) };
    return { kind: "found", item: { ...value, name: requested }, ...replyWith(200) };
  };

  return {
    name,
    counters: sender.counters,
    sides,
    quantityMax,
    keyed: false,
    numbered,
    list: async (names = dialect.items) => {
      const answers = await Promise.all(names.map(item));
      return {
        items: answers.flatMap((answer) => (answer.kind === "found" ? [answer.item] : [])),
        positions: answers.some(({ facts }) => facts.position !== undefined),
        firstMissing: answers.find(({ kind }) => kind === "missing")?.quoted,
      };
    },
    item,
    search:
      search &&
      (async (like) => {
        const { value: items = [], replyWith } = await send(search, like, requestPolicies.search);
        return { items, complete: true, ...replyWith(200) };
      }),
    order: async (request): Promise<OrderAnswer> => {
      const { value, answer, quote, replyWith } = await send(dialect.order, request, requestPolicies.order);
      if (typeof value === "object") return { kind: "placed", order: value, ...replyWith(200) };
      const refusal = value === undefined ? parseRefusal(answer) : { reason: value, available: undefined };
      const blamesStock =
        value === undefined && request.type === "buy" && outOfStockWords.test(refusal.reason);
      const reason = blamesStock ? insufficientStockReason : refusal.reason;
      const reply = replyWith(isClientError(answer) ? answer.status : 409);
      return { kind: "refused", ...refusal, reason, quoted: quote(), ...reply };
    },
    query:
      query &&
      (async (number) => {
        const { value, quote, replyWith } = await send(query, number, requestPolicies.query);
        if (value === undefined) return { kind: "missing", quoted: quote(), ...replyWith(404) };
        return { kind: "found", order: value, ...replyWith(200) };
      }),
    close: () => sender.close(),
  };
}

export function toHttpAttempt(
  { method, path, body, form }: DialectRequest,
  { token }: ClientOptions,
): Attempt {
  const headers = {
    ...(body !== undefined && { "content-type": "application/json" }),
    ...(form !== undefined && { "content-type": "application/x-www-form-urlencoded" }),
    ...(token !== undefined && { authorization: `Bearer ${token}` }),
  };
  return { method: method ?? "GET", path, headers, body: form ?? (body && JSON.stringify(body)) };
}

/** Extracts the reason and the available units from a refusal in an unknown format. Falls back to the HTTP status. */
function parseRefusal(answer: Answered): {
  readonly reason: string;
  readonly available: number | undefined;
} {
  const { status, body } = answer;
  try {
    const said = parseBody(body);
    const error = typeof said.error === "object" && said.error !== null ? { ...said.error } : said;
    const reason = optionalText(error, "reason") ?? optionalText(error, "message") ?? `status ${status}`;
    return { reason, available: optionalInteger(error, "available") };
  } catch (error) {
    if (!(error instanceof MalformedReply)) throw error;
    return { reason: isHtmlPage(answer) ? htmlPageRefusalReason : `status ${status}`, available: undefined };
  }
}
