/** Sends HTTPS requests to a local test server, verifying its certificate against the host name `shopHostname`. */
import { once } from "node:events";
import type { IncomingHttpHeaders, IncomingMessage } from "node:http";
import { type RequestOptions, request } from "node:https";
import { text } from "node:stream/consumers";

export const shopHostname = "shop.example";

export interface SecureRequest extends RequestOptions {
  /** If there is a body, the request is sent as a POST. */
  readonly body?: string;
}

export interface SecureAnswer {
  readonly status: number | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
}

/** Sends an HTTPS request on a new connection. */
export async function callOverHttps(url: string, { body, ...options }: SecureRequest): Promise<SecureAnswer> {
  const method = body === undefined ? "GET" : "POST";
  const sent = request(url, { method, agent: false, servername: shopHostname, ...options });
  try {
    const [reply] = (await once(sent.end(body), "response")) as [IncomingMessage];
    return { status: reply.statusCode, headers: reply.headers, body: await text(reply) };
  } finally {
    sent.destroy();
  }
}
