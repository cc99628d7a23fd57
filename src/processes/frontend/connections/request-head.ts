/**
 * A fast parser of HTTP request heads, for the fast path in http-connection.ts. It accepts only a subset of what Node's
 * parser accepts, and nothing that the two could interpret differently. An unrecognised head is not an error: it is
 * passed on to Node's parser.
 */

import { idempotencyHeaderPattern } from "../../../api/http/request/http-context.ts";
import { requestIdHeader, usableRequestId } from "../../../api/http/request/request-id.ts";

/** The parsed header fields of a request. */
interface HeaderFields {
  /** Names and values alternate, as in Node's `rawHeaders`. */
  readonly rawHeaders: readonly string[];
  readonly bodyBytes: number;
  /** The request's `X-Request-Id`, if it is valid. */
  readonly requestId: string | undefined;
  /**
   * Whether later requests are likely to have identical headers, which makes the parsed result worth caching. False if
   * there is an idempotency key, a request id, a trace's id or a buyer's token.
   */
  readonly isLikelyToRecur: boolean;
  /** Whether the request has `Connection: close`. */
  readonly closesConnection: boolean;
  /**
   * Whether the request is simple enough for the fast path: it has exactly one Host header, and no Connection option
   * other than keep-alive or close.
   */
  readonly isPlain: boolean;
}

export interface RequestHead extends HeaderFields {
  readonly method: string;
  readonly url: string;
  /** The size of the head, with the empty line at its end. */
  readonly headBytes: number;
}

/** Longer request heads are left to Node's parser. */
const headBytesMax = 2_048;

const requestLinePattern = /^([A-Z]+) ([\x21-\x7e]+) HTTP\/1\.1$/;
/**
 * Matches a block of header lines. The lookahead forces all leading whitespace to be consumed before the value. Without
 * it, backtracking over many spaces would take quadratic time.
 */
const fieldLinesPattern = /^(?:[!#$%&'*+.^_`|~0-9A-Za-z-]+:[ \t]*(?![ \t])[\x20-\x7e]*(?:\r\n|$))+$/;
const contentLengthPattern = /^[0-9]{1,9}$/;

/**
 * Requests with one of these headers are left to Node's parser: the body may not end where `Content-Length` says, or
 * the connection may change its protocol.
 */
const unsupportedHeaders: readonly string[] = ["transfer-encoding", "expect", "upgrade", "trailer"];

/**
 * A cache of recently parsed heads and header fields, keyed by their text. Clients repeat them, and a lookup is faster
 * than parsing. Only those with `isLikelyToRecur` are cached.
 */
class ParseCache<T> {
  readonly #values = new Map<string, T>();
  /** The lengths of the cached texts. They rule out most heads with a token or a key, which then need not be hashed. */
  readonly #lengths = new Set<number>();

  get(text: string): T | undefined {
    return this.#lengths.has(text.length) ? this.#values.get(text) : undefined;
  }

  add(text: string, value: T): T {
    if (this.#values.size >= parseCacheEntriesMax) {
      this.#values.clear();
      this.#lengths.clear();
    }
    this.#lengths.add(text.length);
    this.#values.set(text, value);
    return value;
  }
}

const parseCacheEntriesMax = 1_000;
const parsedHeadCache = new ParseCache<RequestHead>();
const parsedFieldsCache = new ParseCache<HeaderFields>();

function parseHeaderFields(text: string): HeaderFields | undefined {
  if (!fieldLinesPattern.test(text)) return undefined;
  const rawHeaders: string[] = [];
  let bodyBytes: number | undefined;
  let isPlain = true;
  let closesConnection = false;
  let hosts = 0;
  let isLikelyToRecur = true;
  let sentId: string | undefined;
  for (let at = 0; at < text.length;) {
    const colon = text.indexOf(":", at);
    const lineEnd = text.indexOf("\r", colon);
    const end = lineEnd === -1 ? text.length : lineEnd;
    const name = text.slice(at, colon);
    const value = text.slice(colon + 1, end).trim();
    at = end + 2;
    const folded = name.toLowerCase();
    if (unsupportedHeaders.includes(folded)) return undefined;
    if (folded === "content-length") {
      if (bodyBytes !== undefined || !contentLengthPattern.test(value)) return undefined;
      bodyBytes = Number(value);
    } else if (folded === "host") {
      hosts++;
    } else if (folded === "connection" && value.toLowerCase() === "close") {
      closesConnection = true;
    } else if (folded === "connection" || folded === "proxy-connection") {
      isPlain &&= value.toLowerCase() === "keep-alive";
    } else if (idempotencyHeaderPattern.test(folded) || (folded === "authorization" && value.includes("."))) {
      isLikelyToRecur = false;
    } else if (folded === "traceparent") {
      isLikelyToRecur = false;
    } else if (folded === requestIdHeader) {
      isLikelyToRecur = false;
      sentId = sentId === undefined ? value : `${sentId}, ${value}`;
    }
    rawHeaders.push(name, value);
  }
  const fields = {
    rawHeaders,
    bodyBytes: bodyBytes ?? 0,
    requestId: usableRequestId(sentId),
    isLikelyToRecur,
    closesConnection,
    isPlain: isPlain && hosts === 1,
  };
  return isLikelyToRecur ? parsedFieldsCache.add(text, fields) : fields;
}

/** Parses the request head at the start of the chunk. Returns `undefined` if it is incomplete or not recognised. */
export function readRequestHead(chunk: Buffer): RequestHead | undefined {
  const text = chunk.toString("latin1", 0, Math.min(chunk.length, headBytesMax));
  const end = text.indexOf("\r\n\r\n");
  if (end === -1) return undefined;
  // On a cache miss, decode the head anew: caching a slice of `text` would keep the request body in memory too.
  return parsedHeadCache.get(text.slice(0, end)) ?? parseHeadText(chunk.toString("latin1", 0, end));
}

function parseHeadText(text: string): RequestHead | undefined {
  const lineEnd = text.indexOf("\r\n");
  // A request without headers lacks the required Host header.
  if (lineEnd === -1) return undefined;
  const [, method = "", url = ""] = requestLinePattern.exec(text.slice(0, lineEnd)) ?? [];
  if (method === "" || method === "CONNECT") return undefined;
  const sent = text.slice(lineEnd + 2);
  const fields = parsedFieldsCache.get(sent) ?? parseHeaderFields(sent);
  if (fields === undefined) return undefined;
  // Copy the fields one by one, which is faster than spread syntax. Speed matters here, because a request with an
  // idempotency key always misses the cache of parsed heads.
  const { rawHeaders, bodyBytes, requestId, isLikelyToRecur, closesConnection, isPlain } = fields;
  const headBytes = text.length + 4;
  const head = {
    method,
    url,
    rawHeaders,
    bodyBytes,
    requestId,
    isLikelyToRecur,
    closesConnection,
    isPlain,
    headBytes,
  };
  return isLikelyToRecur ? parsedHeadCache.add(text, head) : head;
}
