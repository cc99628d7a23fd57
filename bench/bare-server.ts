/**
 * The benchmarks' baseline: a plain `node:http` server in one process, without disk writes. `POST` parses a JSON body,
 * changes a Map and answers with JSON. `GET` returns a fixed reply: one item by default, or the reply that the parent
 * process has configured.
 */
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import type { StartedMessage } from "./servers.ts";

/** The answer to a `GET`, with the headers as a flat list. */
export interface BareReply {
  readonly headers: readonly string[];
  readonly body: string;
}

interface Order {
  readonly type: string;
  readonly lines: readonly [{ readonly id: number; readonly quantity: number }];
}

const stock = new Map<number, number>();
let orderCount = 0;
const itemJson = JSON.stringify({ data: { id: 1, name: "item 1", priceMinor: 100, quantity: 1_000_000 } });
let replyToGet: { readonly headers: string[]; readonly body: string } = {
  headers: ["content-type", "application/json; charset=utf-8", "content-length", `${itemJson.length}`],
  body: itemJson,
};

function placeOrder({ type, lines }: Order): object {
  const [line] = lines;
  const change = type === "sell" ? line.quantity : -line.quantity;
  stock.set(line.id, (stock.get(line.id) ?? 0) + change);
  return { data: { order_number: orderCount++, type, lines } };
}

function handleOrderRequest(request: IncomingMessage, response: ServerResponse): void {
  const chunks: Buffer[] = [];
  request.on("data", (chunk: Buffer) => chunks.push(chunk));
  request.on("end", () => {
    const sent = JSON.parse(Buffer.concat(chunks).toString()) as
      | Order
      | { readonly orders: readonly Order[] };
    const body = JSON.stringify("orders" in sent ? { data: sent.orders.map(placeOrder) } : placeOrder(sent));
    response.writeHead(200, {
      "content-type": "application/json; charset=utf-8",
      "content-length": Buffer.byteLength(body),
    });
    response.end(body);
  });
}

const server = createServer((request, response) => {
  if (request.method === "POST") return handleOrderRequest(request, response);
  response.writeHead(200, replyToGet.headers);
  response.end(replyToGet.body, "latin1");
  return undefined;
});
process.on("message", ({ headers, body }: BareReply) => {
  replyToGet = { headers: [...headers], body };
  process.send?.({ replies: true });
});
server.listen(0, "127.0.0.1", () => {
  const address = server.address();
  if (typeof address !== "object" || address === null)
    throw new Error("the benchmark's HTTP server started listening, but did not report a TCP port");
  const started: StartedMessage = { url: `http://127.0.0.1:${address.port}`, pids: {} };
  process.send?.(started);
});
process.once("disconnect", () => process.exit(0));
