/**
 * CORS (fetch.spec.whatwg.org, "CORS protocol"): lets web pages of the allowed origins use the API. If no origin is
 * allowed, replies have no CORS headers.
 *
 * The headers are chosen before any handler runs, so every reply has them: cached replies, errors, and replies in the
 * format of a published system (a dialect). Credentials mode (cookies) is not allowed, because the API has no cookies.
 */

import { headerValue } from "../../../api/http/request/header-value.ts";
import { type HttpContext, respondData, respondProblem } from "../../../api/http/request/http-context.ts";
import { describeValue, problem } from "../../../api/http/request/problem.ts";

/** The HTTP methods that Bazaar's API and the emulated APIs of the course systems use. */
const allowedMethods = "DELETE, GET, HEAD, PATCH, POST";

/**
 * The request headers that the API reads. A preflight allows all of them, so that its cached answer covers later
 * requests too. It also allows any other header that the page asks for, such as `traceparent`.
 */
const apiRequestHeaders =
  "Authorization, Content-Type, Idempotency-Key, Order-Secret, X-Idempotency-Key, X-Request-Id";

/** Response headers that browsers hide from pages unless they are listed. */
const exposedReplyHeaders = [
  "Age",
  "Allow",
  "Bazaar-Position",
  "Bazaar-Reason",
  "Idempotency-Key",
  "Idempotent-Replayed",
  "Link",
  "RateLimit",
  "RateLimit-Policy",
  "Retry-After",
  "Server-Timing",
  "WWW-Authenticate",
  "X-Cache",
  "X-Request-Id",
].join(", ");

/**
 * How long a browser may cache a preflight's answer. Firefox can repeat the preflight sooner, after a new DNS lookup of
 * the market's host name.
 */
const preflightMaxAgeS = 7_200;

/** A CORS preflight request, with which a browser asks whether a page may send a request. */
export interface Preflight {
  readonly origin: string;
  readonly isAllowed: boolean;
}

export interface Cors {
  /** Returns the CORS headers for the reply to this request, as name-value pairs. */
  headers(request: HttpContext["request"]): readonly (readonly [string, string])[];
  /**
   * Returns the details of a CORS preflight request, or `undefined` for any other request. The caller must answer a
   * preflight.
   */
  preflight(
    request: HttpContext["request"] & { readonly method?: string | undefined },
  ): Preflight | undefined;
}

/** `allowedOrigins` contains `Origin` header values, or `*`. Returns `undefined` if the list is empty. */
export function createCors(allowedOrigins: readonly string[]): Cors | undefined {
  if (allowedOrigins.length === 0) return undefined;
  const allowsAll = allowedOrigins.includes("*");
  // `Vary` is sent even if the request has no Origin header. Otherwise an HTTP cache could serve that reply, which has
  // no CORS headers, to a cross-origin page.
  const vary = allowsAll ? [] : [["vary", "Origin"] as const];
  const headersAllowing = (origin: string) =>
    [
      ...vary,
      ["access-control-allow-origin", origin],
      ["access-control-expose-headers", exposedReplyHeaders],
    ] as const;
  const byOrigin = new Map(allowedOrigins.map((origin) => [origin, headersAllowing(origin)]));
  return {
    headers: (request) => byOrigin.get(allowsAll ? "*" : (headerValue(request, "origin") ?? "")) ?? vary,
    preflight(request) {
      const origin = request.method === "OPTIONS" ? headerValue(request, "origin") : undefined;
      if (origin === undefined || !headerValue(request, "access-control-request-method")) return undefined;
      return { origin, isAllowed: allowsAll || byOrigin.has(origin) };
    },
  };
}

export function answerPreflight(http: HttpContext, { origin, isAllowed }: Preflight): void {
  if (isAllowed) {
    const requested = headerValue(http.request, "access-control-request-headers");
    respondData(http, "{}", [
      "access-control-allow-methods",
      allowedMethods,
      "access-control-allow-headers",
      requested ? `${apiRequestHeaders}, ${requested}` : apiRequestHeaders,
      "access-control-max-age",
      String(preflightMaxAgeS),
    ]);
    return;
  }
  const message = `Web pages from ${describeValue(origin)} may not use this API. The market's operator can allow that origin with --allow-origin.`;
  respondProblem(http, problem("forbidden", message));
}
