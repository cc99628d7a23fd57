/**
 * A service with the API of a published system. Its clients send no keys. An order whose connection broke is not
 * retried, because that could place it twice, unless a reply named a key for it (client/sender.ts).
 *
 * In a history, 200 means that an order was placed or found. So where a system says with 200 that it was not, the
 * answer gets the status that the API has for this.
 */
import { ClientFailure } from "../../src/client/failure.ts";
import { MalformedReply, optionalInteger, optionalText } from "../../src/client/fields.ts";
import type { ClientOptions } from "../../src/client/options.ts";
import { parseBody } from "../../src/client/parse.ts";
import type { Effect } from "../../src/client/retry.ts";
import { type Answered, type Exchanged, Sender } from "../../src/client/sender.ts";
import { type DialectName, dialects } from "./dialects/all.ts";
import type { Asked, Dialect } from "./dialects/dialect.ts";
import type { ItemAnswer, OrderAnswer, Service } from "./port/service.ts";

const read: Effect = { kind: "read" };
const change: Effect = { kind: "change", key: undefined };

export function dialectService(name: DialectName, options: ClientOptions): Service {
  const dialect: Dialect = dialects[name];
  const { search, query, quantityMax = Number.POSITIVE_INFINITY } = dialect;
  const sender = new Sender(options);
  const send = ({ method, path, body }: Asked, effect: Effect): Promise<Exchanged> => {
    const text = body && JSON.stringify(body);
    const headers = {
      ...(text !== undefined && { "content-type": "application/json" }),
      ...(options.token !== undefined && { authorization: `Bearer ${options.token}` }),
    };
    return sender.exchange({ method: method ?? "GET", path, headers, body: text }, effect);
  };

  const item = async (requested: string): Promise<ItemAnswer> => {
    const { answer, facts } = await send(dialect.item.ask(requested), read);
    const shown = isRefusal(answer) ? undefined : understood(answer, dialect.item.read, true);
    if (shown === undefined) return { kind: "missing", facts };
    return { kind: "found", item: { ...shown, name: requested }, facts };
  };

  return {
    name,
    counters: sender.counters,
    sides: dialect.sides,
    quantityMax,
    keyed: false,
    list: async (names = dialect.items) => {
      const answers = await Promise.all(names.map(item));
      return {
        items: answers.flatMap((answer) => (answer.kind === "found" ? [answer.item] : [])),
        positions: answers.some(({ facts }) => facts.position !== undefined),
      };
    },
    item,
    search:
      search &&
      (async (like) => {
        const { answer, facts } = await send(search.ask(like), read);
        return { items: understood(answer, search.read, true), complete: true, facts };
      }),
    order: async (request): Promise<OrderAnswer> => {
      const { answer, facts } = await send(dialect.order.ask(request), change);
      if (isRefusal(answer)) return { kind: "refused", ...refusalIn(answer), facts };
      const order = understood(answer, dialect.order.read, false);
      if (typeof order !== "string") return { kind: "placed", order, facts };
      return { kind: "refused", reason: order, available: undefined, facts: { ...facts, status: 409 } };
    },
    query:
      query &&
      (async (number) => {
        const { answer, facts } = await send(query.ask(number), read);
        const order = isRefusal(answer) ? undefined : understood(answer, query.read, true);
        if (order === undefined) return { kind: "missing", facts: { ...facts, status: 404 } };
        return { kind: "found", order, facts };
      }),
    close: () => sender.close(),
  };
}

function isRefusal({ status }: Answered): boolean {
  return status >= 400 && status < 500;
}

/** `definite`: whether the request certainly had no effect. */
function understood<T>({ status, body }: Answered, parse: (body: string) => T, definite: boolean): T {
  if (status !== 200) {
    const code = definite ? "bad-reply" : "outcome-unknown";
    throw new ClientFailure(code, `status ${status}: ${body.slice(0, 200)}`, { definite, status });
  }
  try {
    return parse(body);
  } catch (cause) {
    if (!(cause instanceof MalformedReply)) throw cause;
    throw new ClientFailure("bad-reply", cause.message, { definite, status, cause });
  }
}

/** The reason of a refusal, in whatever form the service gives it. */
function refusalIn({ status, body }: Answered): {
  readonly reason: string;
  readonly available: number | undefined;
} {
  try {
    const said = parseBody(body);
    const error = typeof said.error === "object" && said.error !== null ? { ...said.error } : said;
    const reason = optionalText(error, "reason") ?? optionalText(error, "message") ?? `status ${status}`;
    return { reason, available: optionalInteger(error, "available") };
  } catch (error) {
    if (!(error instanceof MalformedReply)) throw error;
    return { reason: `status ${status}`, available: undefined };
  }
}
