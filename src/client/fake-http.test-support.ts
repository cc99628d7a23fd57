/**
 * A small HTTP server for tests. A function returns the replies. Tests can inject faults: dropped connections before or
 * after a request was carried out, missing replies, statuses such as 503, and arbitrary bodies.
 */
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";

export interface FakeAnswer {
  readonly status: number;
  /** A string is sent as it is, anything else as JSON. */
  readonly body: unknown;
  readonly position?: number;
  readonly headers?: Record<string, string>;
}

export interface SeenRequest {
  readonly method: string;
  readonly path: string;
  readonly key: string | undefined;
  readonly authorization: string | undefined;
  readonly requestId: string | undefined;
  /** The number of the request's connection. Connections are numbered from 1, by the arrival of their first request. */
  readonly connection: number;
}

/** A fault that the fake server injects into its handling of one request. */
export type Fault =
  | { readonly kind: "drop-before" }
  | { readonly kind: "drop-after" }
  /** The server never answers the request. */
  | { readonly kind: "hang" }
  | {
      readonly kind: "status";
      readonly status: number;
      /** The reason in the error body; default `unavailable`. */
      readonly reason?: string;
      readonly headers?: Record<string, string>;
      /** Whether the request is carried out despite the error reply. */
      readonly apply?: boolean;
    }
  | { readonly kind: "body"; readonly body: string };

export interface FakeHttp {
  readonly url: string;
  readonly port: number;
  readonly requests: SeenRequest[];
  close(): Promise<void>;
}

export async function startFakeHttp(
  answer: (seen: SeenRequest, body: string) => FakeAnswer,
  fault: (seen: SeenRequest) => Fault | undefined = () => undefined,
): Promise<FakeHttp> {
  const requests: SeenRequest[] = [];
  const connections = new WeakMap<object, number>();
  let connectionsSeen = 0;
  const connectionOf = ({ socket }: IncomingMessage): number => {
    const known = connections.get(socket) ?? ++connectionsSeen;
    connections.set(socket, known);
    return known;
  };

  const serve = async (request: IncomingMessage, response: ServerResponse): Promise<void> => {
    const body = await readRequestBody(request);
    const key = request.headers["idempotency-key"];
    const seen: SeenRequest = {
      method: request.method ?? "",
      path: request.url ?? "",
      key: typeof key === "string" ? key : undefined,
      authorization: request.headers.authorization,
      requestId: request.headers["x-request-id"]?.toString(),
      connection: connectionOf(request),
    };
    requests.push(seen);
    const failing = fault(seen);
    switch (failing?.kind) {
      case "drop-before":
        request.socket.destroy();
        return;
      case "hang":
        return;
      case "body":
        response.writeHead(200).end(failing.body);
        return;
      case "status": {
        if (failing.apply === true) answer(seen, body);
        const { status, reason = "unavailable", headers = {} } = failing;
        const error = { code: status, reason, message: reason };
        writeAnswer(response, { status, body: { error }, headers });
        return;
      }
      case "drop-after":
        answer(seen, body);
        request.socket.destroy();
        return;
      case undefined:
        writeAnswer(response, answer(seen, body));
    }
  };
  const server = createServer((request, response) => {
    // On an error, destroy the socket. Either the client has already disconnected, or this makes its call fail.
    serve(request, response).catch((error: unknown) => request.socket.destroy(error as Error));
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  return {
    url: `http://127.0.0.1:${port}`,
    port,
    requests,
    close: () =>
      new Promise((resolve) => {
        server.close(() => resolve());
        server.closeAllConnections();
      }),
  };
}

async function readRequestBody(request: IncomingMessage): Promise<string> {
  let text = "";
  for await (const chunk of request.setEncoding("utf8")) text += chunk;
  return text;
}

function writeAnswer(response: ServerResponse, { status, body, position, headers }: FakeAnswer): void {
  response.writeHead(status, {
    ...(position === undefined ? {} : { "bazaar-position": String(position) }),
    ...headers,
  });
  response.end(typeof body === "string" ? body : JSON.stringify(body));
}
