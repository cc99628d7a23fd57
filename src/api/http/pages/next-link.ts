/**
 * The `Link` header (RFC 8288) by which clients follow every list. Its target is only a query, which the client resolves
 * against the URL that it requested (RFC 3986, section 5.2). So it is right behind any proxy and path prefix.
 */
import { type NodeHttpContext, respond } from "../request/http-context.ts";

type CursorParameter = "after" | "before";

/**
 * Returns the header's name and value, or nothing for the last page. `page` is the JSON that answers `url`: its rows, and
 * then any `next`. Only its end is decoded, because it can be long.
 */
export function nextLink(
  url: string,
  page: string | Uint8Array,
  cursor: CursorParameter = "after",
): string[] {
  const end =
    typeof page === "string"
      ? page.slice(page.lastIndexOf("]"))
      : Buffer.from(page.subarray(page.lastIndexOf("]".charCodeAt(0)))).toString();
  const [, next] = /^\],"next":"([\w-]+)"\}$/.exec(end) ?? [];
  if (next === undefined) return [];
  const query = new URLSearchParams(url.replace(/^[^?]*/, ""));
  query.set(cursor, next);
  return ["link", `<?${query}>; rel="next"`];
}

/** Sends a page of a list. A dialect's reply gets no link, because its URLs take no cursor. */
export function respondPage(
  http: NodeHttpContext,
  page: string | Uint8Array,
  headers: string[],
  cursor?: CursorParameter,
): void {
  if (http.translator === undefined) headers.push(...nextLink(http.request.url ?? "", page, cursor));
  respond(http, 200, page, headers);
}
