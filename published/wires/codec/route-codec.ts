/** What HTTP and PyRO share: reading a message from a value, and choosing and recognizing a route's replies. */

import * as v from "valibot";
import { present } from "../../../src/lib/assert.ts";
import type { Headers } from "../../protocol/headers.ts";
import { type Reply, type Request, replySchema, requestSchema } from "../../protocol/messages.ts";
import { extrasHeader, withExtras } from "./extras.ts";
import { showTemplate } from "./notation.ts";
import { quote } from "./quote.ts";
import {
  type Fields,
  fill,
  findMismatch,
  isObject,
  type Mismatch,
  match,
  type Notation,
  tryParseJson,
} from "./template.ts";
import type { Meaning, Route, RouteReply, Template } from "./wire.ts";

/** A request, as both its sender and its receiver know it. */
export interface Call<Of extends Route = Route> {
  readonly request: Request;
  readonly route: Of;
  /** The fields in its URL and body, which the reply need not repeat. */
  readonly sent: Fields;
}

/** A message that its document does not allow. `path` leads to the wrong field. */
export interface Unreadable {
  readonly kind: "unreadable";
  readonly problem: string;
  readonly path?: readonly string[];
}

export interface ReceivedReply {
  readonly status: number;
  readonly headers: Headers;
  /** The body as data, and as the value for a template that is a text. */
  readonly value: unknown;
  readonly text: unknown;
}

export const noAnswerMessage = "A server that this request needs did not answer.";

const wrongExtras: Unreadable = { kind: "unreadable", problem: `the header ${extrasHeader} is wrong` };

export const flatten = (message: Fields): Fields =>
  Object.assign({}, message, message.wish, message.order, message.item, message.change);

/** The inverse of `flatten`. The schema drops whatever the message's kind does not have. */
function parse<Schema extends v.GenericSchema>(
  schema: Schema,
  fields: Fields,
  { [extrasHeader]: extras }: Headers,
): v.SafeParseResult<Schema> {
  const read = v.safeParse(schema, { ...fields, wish: fields, order: fields, item: fields, change: fields });
  if (!read.success || extras === undefined) return read;
  return v.safeParse(schema, withExtras(read.output, tryParseJson(extras) ?? extras));
}

/** Only the reasons of refusals have a hyphen. */
const fieldsOfMeaning = (meaning: Meaning): Fields =>
  meaning.includes("-") ? { kind: "refused", reason: meaning } : { kind: meaning };

/** The meanings by which a route can express a reply, the most exact first. */
function meaningsOf(reply: Reply): readonly Meaning[] {
  switch (reply.kind) {
    // Most documents have one reply for all impossible trades.
    case "refused":
      return [reply.reason, "insufficient-stock"];
    case "orders":
      return reply.orders.length === 0 ? ["none", "orders"] : ["orders"];
    case "item":
      return reply.cache === "hit" ? ["hit", "item"] : ["item", "done"];
    default:
      return [reply.kind];
  }
}

const carriesData = ([meaning, , template]: RouteReply): boolean =>
  meaning !== "done" && meaning !== "none" && /\{\w+\??\}/.test(JSON.stringify(template));

function describeMismatch({ path, expected, found }: Mismatch, why: string | undefined): string {
  const isBody = ["", "body"].includes(path.join());
  const part = isBody ? "the body" : `the field ${path.join(".")}`;
  if (found === undefined) return `${part} is ${isBody ? "not JSON" : "missing"}`;
  // An object can be nested too deeply to be printed.
  const shown = isObject(found) ? "a list or an object" : quote(JSON.stringify(found));
  return `${part} is ${shown} (${why === undefined ? `expected: ${showTemplate(expected)}` : quote(why)})`;
}

/** Every route can give the `commonReplies`. */
export function createRouteCodec(notation: Notation, commonReplies: readonly RouteReply[]) {
  function readAs(
    [meaning, , template]: RouteReply,
    isAnyWording: boolean,
    { sent }: Call,
    { status, headers, value, text }: ReceivedReply,
  ): Reply | Unreadable {
    const body = typeof template === "string" ? text : value;
    const fields = isAnyWording ? {} : match(template, body, notation);
    const known = { ...fieldsOfMeaning(meaning), ...(status >= 400 && { status }) };
    const read = fields && parse(replySchema, { ...sent, ...fields, ...known }, headers);
    return read?.success ? read.output : explain(template, body, read?.issues);
  }

  /** Names the part of `value` that does not fit the template, or that has caused the schema's first issue. */
  function explain(
    template: Template,
    value: unknown,
    [issue]: readonly v.BaseIssue<unknown>[] = [],
  ): Unreadable {
    const key = String(issue?.path?.at(-1)?.key);
    const isWrong = (fields: Fields): boolean => key in fields && fields[key] === issue?.input;
    const mismatch = findMismatch(template, value, notation, isWrong);
    if (mismatch === undefined) return wrongExtras;
    return { kind: "unreadable", problem: describeMismatch(mismatch, issue?.message), path: mismatch.path };
  }

  return {
    /** Reads a request whose parameters are `value`. */
    readRequest<Of extends Route>(
      route: Of,
      template: Template,
      value: unknown,
      headers: Headers,
    ): Call<Of> | Unreadable {
      const sent = match(template, value, notation);
      const read = sent && parse(requestSchema, { ...sent, kind: route.kind }, headers);
      if (sent && read?.success && read.output.kind === route.kind)
        return { request: read.output, route, sent };
      return explain(template, value, read?.issues);
    },

    writeReply(
      { route, sent }: Omit<Call, "request">,
      reply: Reply,
    ): { readonly status: number; readonly template: Template; readonly value: unknown } {
      const replies = [...route.replies, ...commonReplies];
      const [found] = meaningsOf(reply).flatMap((meaning) => replies.filter((one) => one[0] === meaning));
      const [, status, template] = present(found, `the reply ${reply.kind} of ${route.line}`);
      const filled = (part: Template): unknown => fill(part, { ...sent, ...flatten(reply) }, notation);
      return { status: Number(filled(status)), template, value: filled(template) };
    },

    /** Recognizes a reply by its wording, or else by its status, or else takes it for an error in the sender's own words. */
    readReply(call: Call, received: ReceivedReply): Reply | Unreadable {
      const { status, value } = received;
      const all = [...call.route.replies, ...commonReplies];
      // A refusal that was sent with the status 200 by mistake must not pass for a success in other words.
      const isRefusal = ([, other, template]: RouteReply): boolean =>
        typeof other === "number" &&
        other !== 200 &&
        isObject(template) &&
        match(template, value, notation) !== undefined;
      if (status === 200 && isObject(value) && (value.error || all.some(isRefusal)))
        return { kind: "unreadable", problem: "a refusal must not have the status 200" };
      const listed = all.filter((one) => one[1] === status);
      // If the status says it all, another author's tier may word its reply differently. A 404 that is not JSON only says
      // that the route is missing, and a 500 can mean anything.
      const isAnyWording =
        new Set(listed.map(([meaning]) => meaning)).size === 1 &&
        (status === 200 || (status !== 500 && isObject(value)));
      let first: Unreadable | undefined;
      for (const one of [...listed, ...all.filter((one) => status >= 400 && one[1] === "{status}")]) {
        const reply = readAs(one, isAnyWording && !carriesData(one), call, received);
        if (reply.kind !== "unreadable")
          return all.some(([meaning]) => meaningsOf(reply).includes(meaning)) ? reply : wrongExtras;
        if (listed.includes(one)) first ??= reply;
      }
      return (
        first ?? { kind: "unreadable", problem: `the document has no such reply with the status ${status}` }
      );
    },
  };
}
