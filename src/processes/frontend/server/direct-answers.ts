/** What a front-end answers without Node's HTTP server (http-connection.ts): cached reads, preflights, and the most frequent changes. */

import type { LoggedRequest } from "../../../api/http/exchange/access-log.ts";
import { type Gate, nobody } from "../../../api/http/exchange/caller.ts";
import { type ExchangeHost, header, respondInternalError } from "../../../api/http/exchange/http-exchange.ts";
import { requestIdHeader } from "../../../api/http/exchange/request-id.ts";
import { answerPreflight, type Cors } from "../connections/cors.ts";
import { DirectExchange } from "../connections/direct-exchange.ts";
import type { AnswerDirectly, SendReply } from "../connections/http-connection.ts";
import type { RequestHead } from "../connections/request-head.ts";
import type { FindCachedReply } from "../reads/cached-replies.ts";
import type { Router } from "./router.ts";

interface DirectHost extends ExchangeHost {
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
  const { router, cors, isTranslated, accessLog } = host;
  const withCors = (head: RequestHead, send: SendReply): SendReply => {
    let lines = "";
    for (const [name, value] of cors?.headers(head) ?? []) lines += `${name}: ${value}\r\n`;
    return (start, body, encoding) => send(start + lines, body, encoding);
  };
  const withId = (head: RequestHead, send: SendReply, logged: LoggedRequest | undefined): SendReply => {
    const id = logged?.id ?? head.requestId;
    if (id === undefined) return send;
    return (start, body, encoding) => {
      send(`${start}${requestIdHeader}: ${id}\r\n`, body, encoding);
      if (logged !== undefined) accessLog?.answered(logged, head.url, start);
    };
  };
  return (head, body, sendPlainly, peer) => {
    if (isTranslated?.(head.method, head.url)) return false;
    const sendWithCors = cors === undefined ? sendPlainly : withCors(head, sendPlainly);
    if (head.method === "GET") {
      const found = body.length === 0 ? findCachedReply(head.url, head, peer) : undefined;
      if (found === undefined) return false;
      const { beforeTiming, afterTiming, body: text } = found.reply;
      const send = withId(head, sendWithCors, accessLog?.begin(head.requestId, head.method));
      send(beforeTiming + found.timing + afterTiming, text, "latin1");
      return true;
    }
    const preflight = cors?.preflight(head);
    if (preflight?.isAllowed) {
      const send = withId(head, sendWithCors, accessLog?.begin(head.requestId, head.method));
      answerPreflight(new DirectExchange(send, head, body, peer, undefined, nobody, host), preflight);
      return true;
    }
    const found = head.method === "POST" ? router.findDirect(head.url) : undefined;
    if (found === undefined || body.length > bodyBytesMax) return false;
    // json-body.ts decides whether a page may send an empty body.
    if (body.length === 0 && header(head, "origin") !== undefined) return false;
    const caller = host.gate.pass(head, peer, found.route.allow);
    if (caller === undefined) return false;
    // A request that is left to Node's server must not be traced here too, so its record begins only now.
    const logged = accessLog?.begin(head.requestId, head.method);
    const send = withId(head, sendWithCors, logged);
    const exchange = new DirectExchange(send, head, body, peer, found.route, caller, host);
    exchange.logged = logged;
    logged?.routed(found.route, found.segment);
    logged?.admitted(caller);
    try {
      found.route.handle(exchange, found.segment, "");
    } catch (error) {
      respondInternalError(exchange);
      host.fatal(error);
    }
    return true;
  };
}
