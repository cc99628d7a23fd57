/**
 * Access control for the console. The page reads a token from its URL fragment, which browsers never send to a server,
 * and sends it with each API request. The console uses no cookies, because a browser would also attach them to requests
 * from other sites.
 */

import type { IncomingMessage } from "node:http";
import { isSameSignature } from "../../lib/hmac.ts";

const loopbackNames: ReadonlySet<string> = new Set(["127.0.0.1", "localhost", "[::1]"]);

/**
 * Whether the request's `Host` is a loopback name, and its `Origin`, if any, matches that host. This prevents DNS
 * rebinding, in which another site resolves its own name to this machine to get past the browser's same-origin policy.
 */
export function hasLoopbackHostAndOrigin({ headers: { host = "", origin } }: IncomingMessage): boolean {
  const name = host.replace(/:\d+$/, "");
  return loopbackNames.has(name) && (origin === undefined || origin === `http://${host}`);
}

export function hasToken({ headers: { authorization = "" } }: IncomingMessage, token: string): boolean {
  return isSameSignature(authorization, `Bearer ${token}`);
}
