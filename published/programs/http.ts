/**
 * The front-end's HTTP server: plain `node:http` with JSON bodies. Unlike Bazaar's replies, these contain no log
 * position, because the published protocol has none.
 */
import { createServer, type IncomingMessage, type Server, type ServerResponse } from "node:http";
import type { Address } from "../../src/lib/net/address.ts";
import { requestLimits } from "../../src/market/values/request-limits.ts";
import { errorAnswer, type HttpReply, type Route, toHttpReply } from "../tiers/rendering.ts";

/** Starts the HTTP server. Rejects with the operating system's error if it cannot listen. */
export async function openHttp(address: Address, route: Route): Promise<Server> {
  const server = createServer({}, (request, response) => handleRequest(request, response, route));
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  server.on("error", reject);
  server.listen({ host: address.host, port: address.port, exclusive: true }, resolve);
  await promise;
  return server;
}

export function closeHttp(server: Server): void {
  server.close();
  server.closeAllConnections();
}

function handleRequest(request: IncomingMessage, response: ServerResponse, route: Route): void {
  const chunks: Buffer[] = [];
  let bytes = 0;
  request.on("data", (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes <= requestLimits.bodyBytes) chunks.push(chunk);
  });
  request.on("end", () => {
    const tooLarge = bytes > requestLimits.bodyBytes;
    const text = Buffer.concat(chunks).toString();
    const answered = tooLarge
      ? Promise.resolve(toHttpReply(errorAnswer(413, "too-large", "The body is too large.")))
      : route(request.method ?? "", request.url ?? "", tryParseJson(text));
    void answered.then((answer) => sendReply(response, answer));
  });
  // The client has gone away.
  request.on("error", () => undefined);
}

function tryParseJson(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function sendReply(response: ServerResponse, { status, body, type, headers = [] }: HttpReply): void {
  response.writeHead(status, [
    "content-type",
    type,
    "content-length",
    String(Buffer.byteLength(body)),
    ...headers,
  ]);
  response.end(body);
}
