/** Remembers what the front-end has answered its clients, for the console. No decision of a protocol reads it. */
import {
  type ClientAnswer,
  type ClientAnswers,
  type ClientRequestKind,
  contentsLimits,
} from "../../src/protocol/tier-contents.ts";
import type { MarketItems } from "../protocol/market-items.ts";
import type { Reply } from "../protocol/messages.ts";

const pathLengthMax = 200;

/** Keeps each part of a path as it was sent if it is a number, an item, a topic or one of `routeWords`. Any other becomes `…`. */
export function redactPath(url: string, routeWords: ReadonlySet<string>, items: MarketItems): string {
  return url.slice(0, pathLengthMax).replace(/[^/?=&]+/g, (part) => {
    const text = new URLSearchParams(`part=${part}`).get("part") ?? "";
    const isKnown = routeWords.has(text) || items.topics.has(text) || /^\d{1,15}$/.test(text);
    return isKnown || items.find(text) ? part : "…";
  });
}

function factsOf(reply: Reply): Partial<ClientAnswer> {
  const { cache } = reply;
  switch (reply.kind) {
    case "item":
      return { item: { name: reply.item.name, quantity: reply.item.quantity }, cache };
    case "traded":
    case "order": {
      const { number, name, side, quantity } =
        reply.kind === "order" ? reply.order : { ...reply.wish, ...reply };
      return number === undefined ? {} : { order: { number, name, side, quantity } };
    }
    case "failed":
      return { hasFailed: true };
    case "error":
      return reply.status >= 500 ? { hasFailed: true } : {};
    default:
      return { cache, ...(reply.kind === "none" && { reason: "not found" }) };
  }
}

export class AnswerRecord {
  answers: ClientAnswers = {
    answered: 0,
    failed: 0,
    latest: [],
    confirmed: [],
    failing: {},
    startedAt: Date.now(),
  };
  /** The front-end's replies that are still being worded for their clients, by the request's id. */
  readonly #replies = new Map<string, readonly [ClientRequestKind, Reply] | undefined>();

  begin(request: string): void {
    this.#replies.set(request, undefined);
  }

  /** Ignores a request that has not begun, such as one of another tier. */
  readonly noteReply = (request: string, kind: ClientRequestKind, reply: Reply): void => {
    if (this.#replies.has(request)) this.#replies.set(request, [kind, reply]);
  };

  end(request: string, sent: Pick<ClientAnswer, "line" | "status" | "reason">): void {
    const [kind, reply] = this.#replies.get(request) ?? [];
    this.#replies.delete(request);
    const last: ClientAnswer = {
      ...{ at: Date.now(), ...sent, ...(reply && factsOf(reply)) },
      // A refusal is an answer, although Asterix sends one with the status 500.
      ...(sent.status >= 500 && reply?.kind !== "refused" && { hasFailed: true }),
    };
    const { answered, failed, latest, confirmed, refused = [], failing } = this.answers;
    const run = kind && last.hasFailed && { count: (failing[kind]?.count ?? 0) + 1, last };
    this.answers = {
      ...this.answers,
      answered: answered + 1,
      failed: failed + (last.hasFailed ? 1 : 0),
      latest: [...latest, last].slice(-contentsLimits.answers),
      confirmed:
        kind === "order" && last.order ? [...confirmed, last.order].slice(-contentsLimits.orders) : confirmed,
      refused:
        kind === "order" && reply?.kind === "refused"
          ? [...refused, request].slice(-contentsLimits.orders)
          : refused,
      failing: kind === undefined ? failing : { ...failing, [kind]: run },
    };
  }
}
