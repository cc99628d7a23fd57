/** A tier's HTTP server and client, on plain `node:http`. */
import { Agent, createServer, type IncomingMessage, request, type Server } from "node:http";
import type { Address } from "../../src/lib/net/address.ts";
import { requestLimits } from "../../src/market/values/request-limits.ts";
import { NoAnswer, UnreadableAnswer } from "../protocol/messages.ts";
import type { WireReply, WireRequest } from "../wires/codec/http-codec.ts";

/** The largest reply, and its largest headers. All items of the largest market fit. */
const replyBytesMax = 256 * 1024 * 1024;
/** Servers close idle connections after a few seconds. Closing ours first keeps a request from meeting that moment. */
const idleConnectionMs = 1_000;
/** Further requests to one server wait for a connection, until their time is over. */
const connectionsMax = 128;

/** `body` is `undefined` if it was too large. */
export type ReceivedRequest = Omit<WireRequest, "body"> & { readonly body: string | undefined };

function headersOf({ rawHeaders }: IncomingMessage): Record<string, string> {
  return Object.fromEntries(
    rawHeaders.flatMap((name, i) => (i % 2 === 0 ? [[name.toLowerCase(), rawHeaders[i + 1] ?? ""]] : [])),
  );
}

function readBody(
  message: IncomingMessage,
  bytesMax: number,
  done: (body: string | undefined) => void,
): void {
  const chunks: Buffer[] = [];
  let bytes = 0;
  message.on("data", (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes <= bytesMax) chunks.push(chunk);
  });
  message.on("end", () => done(bytes <= bytesMax ? Buffer.concat(chunks).toString() : undefined));
}

/** Python's servers cannot read a chunked body. */
const withLength = ({ headers, body }: WireRequest | WireReply): Record<string, string> => ({
  ...headers,
  "content-length": String(Buffer.byteLength(body)),
});

/**
 * Starts the HTTP server. Rejects with the operating system's error if it cannot listen. `left` resolves when the caller
 * has gone away, and only then may `answer` return nothing.
 */
export async function openHttp(
  address: Address,
  answer: (request: ReceivedRequest, left: Promise<void>) => Promise<WireReply | undefined>,
): Promise<Server> {
  const server = createServer({}, (incoming, response) => {
    const left = new Promise<void>((resolve) => response.on("close", resolve));
    incoming.on("error", () => undefined);
    readBody(incoming, requestLimits.bodyBytes, (body) => {
      const { method = "", url = "" } = incoming;
      void answer({ method, url, headers: headersOf(incoming), body }, left).then(
        (reply) =>
          reply && response.writeHead(reply.status, Object.entries(withLength(reply)).flat()).end(reply.body),
      );
    });
  });
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  server.on("error", reject);
  server.listen({ host: address.host, port: address.port, exclusive: true }, resolve);
  await promise;
  return server;
}

export const createAgent = (): Agent =>
  new Agent({ keepAlive: true, timeout: idleConnectionMs, maxSockets: connectionsMax });

/** Sends a request. Rejects with `NoAnswer` if the connection fails, or if `late` resolves first. */
export function sendHttp(
  agent: Agent,
  { host, port }: Address,
  http: WireRequest,
  late: Promise<void>,
): Promise<WireReply> {
  return new Promise((resolve, reject) => {
    const fail = ({ code }: NodeJS.ErrnoException): void =>
      reject(
        code?.startsWith("HPE_")
          ? new UnreadableAnswer("the reply is not HTTP; if it is PyRO, start our tiers with --exact")
          : new NoAnswer(`the connection failed (${code})`),
      );
    const options = {
      method: http.method,
      path: http.url,
      headers: withLength(http),
      maxHeaderSize: replyBytesMax,
    };
    const outgoing = request({ agent, host, port, ...options }, (incoming) => {
      incoming.on("error", fail);
      readBody(incoming, replyBytesMax, (body) => {
        if (body === undefined) reject(new NoAnswer("the reply is too large"));
        else resolve({ status: incoming.statusCode ?? 0, headers: headersOf(incoming), body });
      });
    });
    outgoing.on("error", fail).end(http.body);
    void late.then(() => {
      reject(new NoAnswer("the time is over"));
      outgoing.destroy();
    });
  });
}
