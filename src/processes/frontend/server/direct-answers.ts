/**
 * The requests that a front-end answers without Node's HTTP server (http-connection.ts): cached reads, preflights, and
 * the most frequent changes.
 */

import type { LoggedRequest } from "../../../api/http/request/access-log.ts";
import { type Gate, uncheckedCaller } from "../../../api/http/request/caller.ts";
import { type HttpServices, header, respondInternalError } from "../../../api/http/request/http-context.ts";
import { requestIdHeader } from "../../../api/http/request/request-id.ts";
import { answerPreflight, type Cors } from "../connections/cors.ts";
import { DirectHttpContext } from "../connections/direct-context.ts";
import type { AnswerDirectly, SendReply } from "../connections/http-connection.ts";
import type { RequestHead } from "../connections/request-head.ts";
import type { FindCachedReply } from "../reads/cached-replies.ts";
import type { Router } from "./router.ts";

interface DirectHost extends HttpServices {
  readonly router: Router;
  readonly gate: Gate;
  readonly cors: Cors | undefined;
  /** Whether the dialect handles a request, which is then not answered directly. Undefined if there is no dialect. */
  readonly isTranslated: ((method: string, url: string) => boolean) | undefined;
  fatal(error: unknown): void;
}

/** The largest request body that is answered directly. Larger bodies may produce replies that unread-replies.ts must account for. */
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
      answerPreflight(
        new DirectHttpContext(send, head, body, peer, undefined, uncheckedCaller, host),
        preflight,
      );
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
    const http = new DirectHttpContext(send, head, body, peer, found.route, caller, host);
    http.logged = logged;
    logged?.routed(found.route, found.segment);
    logged?.admitted(caller);
    try {
      found.route.handle(http, found.segment, "");
    } catch (error) {
      respondInternalError(http);
      host.fatal(error);
    }
    return true;
  };
}
