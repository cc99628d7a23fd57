/**
 * Who may use the console. Each request of the page sends a token, which is in the fragment of the page's address:
 * browsers send fragments to nobody. There are no cookies, which a browser would add to requests of other pages.
 */
import { timingSafeEqual } from "node:crypto";
import type { IncomingMessage } from "node:http";

const loopbackNames: ReadonlySet<string> = new Set(["127.0.0.1", "localhost", "[::1]"]);

/**
 * Whether a request was sent to this machine by its own name. Another name may belong to a page that resolves it to
 * this machine to get past the browser's same-origin policy (DNS rebinding).
 */
export function isForThisMachine({ headers: { host = "", origin } }: IncomingMessage): boolean {
  const name = host.replace(/:\d+$/, "");
  return loopbackNames.has(name) && (origin === undefined || origin === `http://${host}`);
}

export function hasToken({ headers: { authorization = "" } }: IncomingMessage, token: string): boolean {
  const [given, expected] = [Buffer.from(authorization), Buffer.from(`Bearer ${token}`)];
  return given.length === expected.length && timingSafeEqual(given, expected);
}
