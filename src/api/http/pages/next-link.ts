/**
 * Sends the pages of every list, with the `Link` header (RFC 8288) by which clients follow them. Its target is only a
 * query, which the client resolves against the URL that it requested (RFC 3986, section 5.2). So it is right behind any
 * proxy and path prefix.
 *
 * A page has a row unless the list ends there, because readers take an empty page to mean that there is nothing.
 */
import { failRead } from "../reads/read-services.ts";
import { type NodeHttpContext, respond } from "../request/http-context.ts";

/** A page's JSON: its rows, and then any `next`. */
type Page = string | Uint8Array;

export type CursorParameter = "after" | "before";

interface Paging {
  readonly cursor?: CursorParameter;
  /** Set for a search that scans, and at the end of the change feed, whose `next` leads to future changes. */
  readonly mayBeEmpty?: boolean;
}

/** Decodes only the end of the page, because it can be long. */
function readEnd(page: Page): { readonly isEmpty: boolean; readonly next: string | undefined } {
  const end =
    typeof page === "string"
      ? page.slice(page.lastIndexOf("]") - 1)
      : Buffer.from(page.subarray(page.lastIndexOf("]".charCodeAt(0)) - 1)).toString();
  return { isEmpty: end.startsWith("["), next: /^.\],"next":"([\w-]+)"\}$/.exec(end)?.[1] };
}

/** If the page has no row but a `next`, returns the cursor from which its list must read on. */
export function cursorOfEmptyPage(page: Page): string | undefined {
  const { isEmpty, next } = readEnd(page);
  return isEmpty ? next : undefined;
}

/** Returns the header's name and value for the page that answers `url`, or nothing for the last page. */
export function nextLink(url: string, page: Page, cursor: CursorParameter = "after"): string[] {
  const { next } = readEnd(page);
  if (next === undefined) return [];
  const query = new URLSearchParams(url.replace(/^[^?]*/, ""));
  query.set(cursor, next);
  return ["link", `<?${query}>; rel="next"`];
}

/** Answers 503 in place of an empty page before the end. A dialect's reply gets no link, because its URLs take no cursor. */
export function respondPage(http: NodeHttpContext, page: Page, headers: string[], paging: Paging = {}): void {
  if (!paging.mayBeEmpty && cursorOfEmptyPage(page) !== undefined) return failRead(http);
  if (http.translator === undefined) headers.push(...nextLink(http.request.url ?? "", page, paging.cursor));
  return respond(http, 200, page, headers);
}
