/** What a front-end answers without Node's HTTP server (http-connection.ts): cached reads, and the most frequent changes. */

import type { Gate } from "../http/caller.ts";
import type { Cors } from "../http/cors.ts";
import { DirectExchange } from "../http/direct-exchange.ts";
import type { AnswerDirectly, SendReply } from "../http/http-connection.ts";
import { type Exchange, header, respondInternalError } from "../http/http-exchange.ts";
import type { RequestHead } from "../http/request-head.ts";
import type { FindCachedReply } from "../reads/cached-replies.ts";
import type { Router } from "./router.ts";

interface DirectHost extends Pick<Exchange, "metrics" | "now"> {
  readonly router: Router;
  readonly gate: Gate;
  readonly cors: Cors | undefined;
  /** Set if there is a dialect. Its requests are not answered directly. */
  readonly isTranslated: ((method: string, url: string) => boolean) | undefined;
  fatal(error: unknown): void;
}

/** Replies to longer bodies may be so large that unread-replies.ts must count them. */
const bodyBytesMax = 1_024;

export function createDirectAnswers(host: DirectHost, findCachedReply: FindCachedReply): AnswerDirectly {
  const { router, cors, isTranslated } = host;
  const withCors = (head: RequestHead, send: SendReply): SendReply => {
    const lines = (cors?.headers(head) ?? []).map(([name, value]) => `${name}: ${value}\r\n`).join("");
    return (start, body, encoding) => send(start + lines, body, encoding);
  };
  return (head, body, sendPlainly, peer) => {
    if (isTranslated?.(head.method, head.url)) return false;
    const send = cors === undefined ? sendPlainly : withCors(head, sendPlainly);
    if (head.method === "GET") {
      const found = body.length === 0 ? findCachedReply(head.url, head, peer) : undefined;
      if (found === undefined) return false;
      const { beforeTiming, afterTiming, body: text } = found.reply;
      send(beforeTiming + found.timing + afterTiming, text, "latin1");
      return true;
    }
    const found = head.method === "POST" ? router.findDirect(head.url) : undefined;
    if (found === undefined || body.length > bodyBytesMax) return false;
    // json-body.ts decides whether a page may send an empty body.
    if (body.length === 0 && header(head, "origin") !== undefined) return false;
    const caller = host.gate.pass(head, peer, found.route.allow);
    if (caller === undefined) return false;
    const exchange = new DirectExchange(send, head, body, found.route, caller, host);
    try {
      found.route.handle(exchange, found.segment, "");
    } catch (error) {
      respondInternalError(exchange);
      host.fatal(error);
    }
    return true;
  };
}
