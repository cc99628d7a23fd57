/**
 * Access control for the console. Each request of the page sends a token, which is in the fragment of the page's address:
 * browsers never send fragments to a server. There are no cookies, which a browser would add to requests of other pages.
 */
import { timingSafeEqual } from "node:crypto";
import type { IncomingMessage } from "node:http";

const loopbackNames: ReadonlySet<string> = new Set(["127.0.0.1", "localhost", "[::1]"]);

/**
 * Whether the request's `Host` is a loopback name, and its `Origin`, if any, matches. Another name may belong to a page that resolves it to
 * this machine to get past the browser's same-origin policy (DNS rebinding).
 */
export function hasLoopbackHostAndOrigin({ headers: { host = "", origin } }: IncomingMessage): boolean {
  const name = host.replace(/:\d+$/, "");
  return loopbackNames.has(name) && (origin === undefined || origin === `http://${host}`);
}

export function hasToken({ headers: { authorization = "" } }: IncomingMessage, token: string): boolean {
  const [given, expected] = [Buffer.from(authorization), Buffer.from(`Bearer ${token}`)];
  return given.length === expected.length && timingSafeEqual(given, expected);
}
