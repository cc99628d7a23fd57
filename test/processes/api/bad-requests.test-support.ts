/** A table of malformed and invalid HTTP requests with their expected statuses, sent as raw bytes. */
import { sendRaw } from "../../../lab/harness/http.ts";

export interface BadRequest {
  readonly name: string;
  readonly statuses: readonly number[];
  readonly method?: string;
  readonly path?: string;
  readonly headers?: readonly string[];
  readonly body?: string | Buffer;
  /** The complete text of the request. If set, `method`, `path`, `headers` and `body` are ignored. */
  readonly raw?: string;
}

/** Sends the request, and returns all received data once the server closes the connection. */
export async function sendBadRequest(port: number, request: BadRequest): Promise<string> {
  if (request.raw !== undefined) return await sendRaw(port, Buffer.from(request.raw, "latin1"));
  const { body } = request;
  const method = request.method ?? (body === undefined ? "GET" : "POST");
  const headers = ["Host: 127.0.0.1", "Connection: close", ...(request.headers ?? [])];
  const has = (name: string): boolean => headers.some((line) => line.toLowerCase().startsWith(`${name}:`));
  if (body !== undefined && !has("content-type")) headers.push("Content-Type: application/json");
  if (body !== undefined) headers.push(`Content-Length: ${Buffer.byteLength(body)}`);
  const head = `${method} ${request.path ?? "/orders"} HTTP/1.1\r\n${headers.join("\r\n")}\r\n\r\n`;
  return await sendRaw(port, Buffer.concat([Buffer.from(head, "latin1"), Buffer.from(body ?? "")]));
}

const oversizedLength = 100_000;
const mebibyte = 1024 * 1024;

type RequestParts = Omit<BadRequest, "name" | "statuses">;
const badRequest = (name: string, statuses: readonly number[], rest: RequestParts): BadRequest => ({
  name,
  statuses,
  ...rest,
});

const badRawRequest = (name: string, ...lines: readonly string[]): BadRequest =>
  badRequest(name, [400], { raw: lines.join("\r\n") });

const badOrderRequest = (name: string, body: unknown, statuses: readonly number[] = [400]): BadRequest =>
  badRequest(name, statuses, { body: typeof body === "string" ? body : JSON.stringify(body) });

const badGetRequest = (name: string, path: string, statuses: readonly number[] = [400]): BadRequest =>
  badRequest(name, statuses, { path });

const validOrderJson = '{"name":"FishCo","quantity":1}';
const postOrdersLine = "POST /orders HTTP/1.1";
const jsonContentType = "Content-Type: application/json";

const badHttpRequests: readonly BadRequest[] = [
  badRawRequest("no HTTP at all", "hello", "", ""),
  badRawRequest("a TLS greeting", "\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", "", ""),
  badRawRequest("an unknown version", "GET / HTTP/9.9", "", ""),
  badRawRequest("no Host", "GET /stocks/NoCo HTTP/1.1", "Connection: close", "", ""),
  badRawRequest(
    "an order without a Host",
    postOrdersLine,
    jsonContentType,
    `Content-Length: ${validOrderJson.length}`,
    "",
    validOrderJson,
  ),
  {
    ...badRawRequest("CONNECT", "CONNECT example.org:443 HTTP/1.1", "Host: example.org:443", "", ""),
    statuses: [405],
  },
  badRawRequest("a space in a header's name", "GET / HTTP/1.1", "Ho st: x", "", ""),
  badRawRequest("NUL in a header", "GET / HTTP/1.1", "Host: x", "A: b\0c", "", ""),
  badRawRequest(
    "two lengths",
    postOrdersLine,
    "Host: x",
    "Content-Length: 30",
    "Content-Length: 31",
    "",
    `${validOrderJson} `,
  ),
  badRawRequest(
    "a length and chunks",
    postOrdersLine,
    "Host: x",
    "Content-Length: 30",
    "Transfer-Encoding: chunked",
    "",
    validOrderJson,
  ),
  badRawRequest("a negative length", postOrdersLine, "Host: x", "Content-Length: -1", "", validOrderJson),
  badRawRequest(
    "a malformed chunk",
    postOrdersLine,
    "Host: x",
    jsonContentType,
    "Transfer-Encoding: chunked",
    "",
    "zz",
    "",
  ),
  badRequest("a header of 1 MiB", [431], { headers: [`X-Bomb: ${"a".repeat(mebibyte)}`] }),
  badRequest("10,000 headers", [431], { headers: Array.from({ length: 10_000 }, (_, i) => `X-${i}: bomb`) }),
  badGetRequest("an address of 100,000 characters", `/stocks/${"a".repeat(oversizedLength)}`, [414, 431]),
  badOrderRequest("a body over 4 MiB", " ".repeat(4 * mebibyte + 1), [413]),
  badRequest("a body over 4 MiB in batches", [413], {
    path: "/orders/batch",
    body: "x".repeat(5 * mebibyte),
  }),
  badRequest("a compressed body", [415], { headers: ["Content-Encoding: gzip"], body: validOrderJson }),
  badRequest("a form", [415], { headers: ["Content-Type: application/x-www-form-urlencoded"], body: "a=b" }),
];

const badBodyRequests: readonly BadRequest[] = [
  badOrderRequest("an empty body", ""),
  badOrderRequest("no JSON", "{name: FishCo}"),
  badOrderRequest("half a body of JSON", '{"name":"FishCo","quant'),
  badOrderRequest("100,000 nested lists", "[".repeat(oversizedLength) + "]".repeat(oversizedLength)),
  badOrderRequest(
    "100,000 nested objects",
    ['{"lines":'.repeat(oversizedLength), "1", "}".repeat(oversizedLength)].join(""),
  ),
  { name: "bytes that are no UTF-8", statuses: [400], body: Buffer.from([0x22, 0xff, 0xfe, 0x22]) },
  badOrderRequest("null", null),
  badOrderRequest("a list", []),
  badOrderRequest("a number", 7),
  badOrderRequest("__proto__", '{"__proto__":{"quantity":1},"name":"FishCo"}'),
  badOrderRequest("constructor", '{"constructor":{"prototype":{"quantity":1}},"name":"FishCo","quantity":1}'),
  badOrderRequest("NUL in a name", { name: "Fish\0Co", quantity: 1 }),
  badOrderRequest("a lone surrogate", '{"name":"Fish\\ud800Co","quantity":1}'),
  badOrderRequest("a name of 100,000 characters", { name: "a".repeat(oversizedLength), quantity: 1 }),
  badOrderRequest("a reference of 100,000 characters", {
    name: "FishCo",
    quantity: 1,
    reference: "😀".repeat(oversizedLength),
  }),
  badOrderRequest("no quantity", { name: "FishCo" }),
  badOrderRequest("a quantity of 0", { name: "FishCo", quantity: 0 }),
  badOrderRequest("a negative quantity", { name: "FishCo", quantity: -1 }),
  badOrderRequest("half a unit", { name: "FishCo", quantity: 0.5 }),
  badOrderRequest("a quantity as text", { name: "FishCo", quantity: "1" }),
  badOrderRequest("a quantity beyond all range", '{"name":"FishCo","quantity":1e999}'),
  badOrderRequest("a quantity above the limit", { name: "FishCo", quantity: 1_000_001 }),
  badOrderRequest("an unknown type", { name: "FishCo", quantity: 1, type: "steal" }),
  badOrderRequest("an unknown field", { name: "FishCo", quantity: 1, discount: 100 }),
  badOrderRequest("both shapes", { name: "FishCo", quantity: 1, lines: [{ id: 1, quantity: 1 }] }),
  badOrderRequest("no lines", { lines: [] }),
  badOrderRequest("101 lines", { lines: Array.from({ length: 101 }, () => ({ id: 1, quantity: 1 })) }),
  badOrderRequest("a line that is none", { lines: [null] }),
  badOrderRequest("an unknown item", { name: "NoCo", quantity: 1 }, [404]),
  badOrderRequest(
    "a known and an unknown item",
    { lines: [1, 99].map((id) => ({ id, quantity: 1 })) },
    [404],
  ),
  badOrderRequest("more than there is", { name: "FishCo", quantity: 1_000_000 }, [409]),
  badRequest("a batch with one bad order", [400], {
    path: "/orders/batch",
    body: `{"orders":[${validOrderJson},7]}`,
  }),
  badRequest("an empty key", [400], { headers: ["Idempotency-Key:"], body: validOrderJson }),
  badRequest("a key with spaces", [400], { headers: ["Idempotency-Key: a b"], body: validOrderJson }),
  badRequest("a key of 256 characters", [400], {
    headers: [`Idempotency-Key: ${"k".repeat(256)}`],
    body: validOrderJson,
  }),
  badRequest("a forged key", [400], { headers: ["Idempotency-Key: bz-1-1-00000000"], body: validOrderJson }),
  badRequest("an item whose name is a number", [400], {
    path: "/stocks",
    body: '{"name":12,"priceMinor":1,"quantity":1}',
  }),
  badRequest("an item that exists", [409], {
    path: "/stocks",
    body: '{"name":"fishco","priceMinor":1,"quantity":1}',
  }),
];

const badPathRequests: readonly BadRequest[] = [
  badGetRequest("a bad escape in a name", "/stocks/%ZZ"),
  badGetRequest("an escape that is no UTF-8", "/stocks/%ff%fe"),
  badGetRequest("half an escape", "/stocks/Fish%2"),
  badGetRequest("NUL in a path", "/stocks/Fish%00Co"),
  badGetRequest("a way up", "/stocks/../../etc/passwd", [404]),
  badGetRequest("__proto__ as an item", "/stocks/__proto__", [404]),
  badGetRequest("item 0", "/stocks/0", [404]),
  badGetRequest("a name of 1,000 characters", `/stocks/${"a".repeat(1_000)}`),
  badGetRequest("an order by name", "/orders/first"),
  badGetRequest("a negative order", "/orders/-1"),
  badGetRequest("an order beyond all numbers", `/orders/${"9".repeat(40)}`, [404]),
  badGetRequest("a bad escape in a query", "/stocks?topic=%E0%A4"),
  badGetRequest("an unknown parameter", "/stocks?colour=red"),
  badGetRequest("a limit of 0", "/stocks?limit=0"),
  badGetRequest("a forged cursor", "/stocks?after=xyz"),
  badGetRequest("a position that is none", "/stocks/FishCo?atLeast=-1"),
  badGetRequest("an unknown path", "/nothing/here", [404]),
  badRequest("DELETE of an order", [405], { method: "DELETE", path: "/orders/0" }),
  badRequest("PUT of an order", [405], { method: "PUT", body: validOrderJson }),
  badRequest("POST to an item", [405], { path: "/stocks/FishCo", body: validOrderJson }),
  badRequest("HEAD of nothing", [404], { method: "HEAD", path: "/stocks/NoCo" }),
];

export const badRequests: readonly BadRequest[] = [
  ...badHttpRequests,
  ...badBodyRequests,
  ...badPathRequests,
];
