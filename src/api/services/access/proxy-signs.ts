/**
 * Recognizes a request that a proxy has passed on. Anybody can forge these signs, so they may only take permissions
 * away.
 */
import type { RequestHead } from "../../http/request/caller.ts";
import { headerValue } from "../../http/request/header-value.ts";

const forwardingHeaderPattern = /^(?:x-forwarded-.*|forwarded|x-real-ip|via)$/i;

export function showsProxy(request: RequestHead): boolean {
  const { rawHeaders } = request;
  for (let i = 0; i < rawHeaders.length; i += 2)
    if (forwardingHeaderPattern.test(rawHeaders[i] as string)) return true;
  // A bare `proxy_pass` of nginx adds no header. It asks to close the connection, which HTTP/1.0 does anyway.
  return request.httpVersion === "1.0" && headerValue(request, "connection") === "close";
}
