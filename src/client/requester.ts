/**
 * Builds the HTTP requests for the client's calls, with the `/api` prefix, credentials and consistency, and remembers
 * the highest log position in any reply. sender.ts sends and retries the requests.
 */
import { changeResult, refusalIn } from "./answers.ts";
import { ClientFailure } from "./failure.ts";
import { type Fields, fields, optionalText } from "./fields.ts";
import type { ClientOptions, Consistency } from "./options.ts";
import { parseBody } from "./parse.ts";
import { type CallTimes, type FinalReply, Sender } from "./sender.ts";
import { TokenCache } from "./token-cache.ts";
import type { Attempt } from "./transport.ts";
import type { Concluded, DryRun, Refused, ReplyFacts } from "./types.ts";

export type Query = Readonly<Record<string, string | number | boolean | undefined>>;

type Headers = Readonly<Record<string, string>>;

/**
 * Matches valid request ids. An id may come from a shop's visitor, so an invalid one is dropped instead of failing the
 * call.
 */
const requestIdPattern = /^[!-~]{1,128}$/;

export class Requester {
  readonly sender: Sender;
  readonly newKey: () => string;
  readonly #headers: Headers;
  readonly #requestId: ClientOptions["requestId"];
  readonly #consistency: Consistency;
  #position = 0;

  constructor(options: ClientOptions) {
    const { token } = options;
    this.sender = new Sender(options, typeof token === "function" ? new TokenCache(token) : undefined);
    this.newKey = options.newKey ?? randomIdempotencyKey;
    this.#headers = typeof token === "string" ? { authorization: `Bearer ${token}` } : {};
    this.#requestId = options.requestId;
    this.#consistency = options.consistency ?? "linearizable";
  }

  get position(): number {
    return this.#position;
  }

  /** Send a read to a route that has no consistency option. */
  async get(
    path: string,
    query: Query = {},
    times: CallTimes = {},
    headers: Headers = {},
  ): Promise<FinalReply> {
    const what = this.request("GET", withQuery(path, query), undefined, headers);
    return await this.sender.send(what, { kind: "read" }, times);
  }

  /**
   * Sends a `GET`, and remembers the log position of its reply. Throws `state-lost` if the market was restored from a
   * backup that lacks the requested position.
   */
  async readCurrent(path: string, query?: Query, times?: CallTimes, headers?: Headers): Promise<FinalReply> {
    const reply = await this.get(path, query, times, headers);
    const { status } = reply.answer;
    if (status === 410) {
      const { message } = refusalIn(reply.answer, undefined);
      const next = optionalText(fields(parseBody(reply.answer.body).error, `"error"`), "next");
      this.#position = 0;
      throw new ClientFailure("state-lost", message, { definite: true, status, next });
    }
    this.#recordPosition(reply.facts);
    return reply;
  }

  /** Sends a `GET` like `readCurrent`, and adds the query parameters for this client's `consistency` option. */
  async read(path: string, query: Query = {}, headers?: Headers): Promise<FinalReply> {
    return await this.readCurrent(path, { ...query, ...this.#consistencyQuery() }, {}, headers);
  }

  /** Sends a write request, with `content` as its JSON body, and by default a new key. `parse` gets the body of a reply with status 200. */
  async change<T>(
    method: "POST" | "PATCH" | "DELETE",
    path: string,
    content: unknown,
    givenKey: string | undefined,
    parse: (body: Fields) => T,
    isWhole: (body: string) => boolean = () => true,
  ): Promise<(T | Refused) & Concluded> {
    const key = givenKey ?? this.newKey();
    const what = this.request(method, path, content);
    const reply = await this.sender.send(what, { kind: "change", key, isWhole });
    const { facts } = reply;
    this.#recordPosition(facts);
    return { ...changeResult(reply, key, parse), key, facts };
  }

  /** Sends a `POST` like `change`, and moves `dryRun` to the query. A market that has no dry runs refuses it. */
  changeOrDryRun<T>(
    path: string,
    content: DryRun | undefined,
    key: string | undefined,
    parse: (body: Fields) => T,
  ): Promise<(T | Refused) & Concluded> {
    const { dryRun, ...body } = content ?? {};
    return this.change("POST", dryRun ? `${path}?dryRun=true` : path, content && body, key, parse);
  }

  /** Builds a request with this client's credentials, and with `content` as JSON. */
  request(method: Attempt["method"], path: string, content?: unknown, more: Headers = {}): Attempt {
    const body = content === undefined ? undefined : JSON.stringify(content);
    const id = this.#requestId?.();
    const headers = {
      ...this.#headers,
      ...(id !== undefined && requestIdPattern.test(id) && { "x-request-id": id }),
      ...(body !== undefined && { "content-type": "application/json" }),
      ...more,
    };
    return { method, path: `/api${path}`, headers, body };
  }

  #consistencyQuery(): Query {
    switch (this.#consistency) {
      case "linearizable":
        return {};
      case "session":
        return { consistency: "stale", atLeast: this.#position };
      case "stale":
        return { consistency: "stale" };
    }
  }

  #recordPosition({ position = 0 }: ReplyFacts): void {
    this.#position = Math.max(this.#position, position);
  }
}

export function withQuery(path: string, query: Query): string {
  const parameters = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined) parameters.set(name, String(value));
  }
  return parameters.size === 0 ? path : `${path}?${parameters}`;
}

function randomIdempotencyKey(): string {
  let key = "";
  for (const byte of crypto.getRandomValues(new Uint8Array(16))) key += byte.toString(16).padStart(2, "0");
  return key;
}
