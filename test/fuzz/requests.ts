/**
 * Generates almost valid HTTP requests from the paths, parameters and body schemas in the API's OpenAPI document. A
 * request is *framed* if its end is unambiguous, so that the next request on the connection can be parsed. An unframed
 * request is always the last on its connection.
 */
import * as fc from "fast-check";
import { anyCharacter } from "../../src/lib/characters.test-support.ts";
import {
  brokenPaths,
  contentTypeHeaders,
  idempotencyKeyHeaders,
  itemNames,
  malformedHeaders,
  miscellaneousHeaders,
  oddPaths,
  pathSegments,
  queryStrings,
} from "./http-heads.ts";
import { jsonBytes, valuesForSchema } from "./json.ts";
import { mostly, splitPositions, splitWords } from "./mutations.ts";

type Schema = Readonly<Record<string, unknown>>;

/** One operation of the API, from its OpenAPI document. */
export interface ApiOperation {
  readonly method: string;
  readonly path: string;
  readonly query: readonly string[];
  readonly body: Schema | undefined;
  readonly statuses: readonly number[];
}

export interface FuzzRequest {
  readonly method: string;
  readonly bytes: Buffer;
  readonly framed: boolean;
  readonly body: Buffer | undefined;
  /** Maximum number of orders or items that the request may add. */
  readonly changes: number;
  /** The 5xx statuses that the API documents for this request. Any other 5xx reply is a bug. */
  readonly failures: readonly number[];
}

/**
 * The traffic of one connection: pipelined requests, split into packets at arbitrary points. It ends either with
 * `Connection: close` in the last request, or by closing the socket.
 */
export interface Conversation {
  readonly requests: readonly FuzzRequest[];
  readonly cuts: readonly number[];
  readonly halfClosed: boolean;
}

interface OpenApiOperation {
  readonly parameters: readonly { readonly name: string; readonly in: string }[];
  readonly requestBody?: { readonly content: Readonly<Record<string, { readonly schema: Schema }>> };
  readonly responses: Readonly<Record<string, unknown>>;
}

interface OpenApiDocument {
  readonly paths: Readonly<Record<string, Readonly<Record<string, OpenApiOperation>>>>;
  readonly components: { readonly schemas: Readonly<Record<string, Schema>> };
}

/** Returns a copy of the schema in which every `$ref` is replaced by the schema that it refers to. */
function resolveReferences(schema: unknown, { components }: OpenApiDocument): unknown {
  const inside = (value: unknown): unknown => {
    if (Array.isArray(value)) return value.map(inside);
    if (typeof value !== "object" || value === null) return value;
    if ("$ref" in value) return inside(components.schemas[String(value.$ref).split("/").at(-1) ?? ""]);
    return Object.fromEntries(Object.entries(value).map(([key, inner]) => [key, inside(inner)]));
  };
  return inside(schema);
}

/**
 * Lists the operations in the OpenAPI document. Two are left out: adding a webhook, which would make the market connect
 * to a generated URL, and the live stream, which never ends.
 */
export function readApiOperations(openapi: unknown): ApiOperation[] {
  const description = openapi as OpenApiDocument;
  const { paths } = description;
  return Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods)
      .filter(([method]) => !["post /webhooks", "get /live"].includes(`${method} ${path}`))
      .map(([method, { parameters, requestBody, responses }]) => ({
        method: method.toUpperCase(),
        path,
        query: parameters.filter((one) => one.in === "query").map(({ name }) => name),
        body: resolveReferences(requestBody?.content["application/json"]?.schema, description) as
          | Schema
          | undefined,
        statuses: Object.keys(responses).map(Number),
      })),
  );
}

const oddMethods = splitWords("HEAD PUT PATCH DELETE OPTIONS TRACE PROPFIND QUERY PURGE GET POST");

interface RequestParts {
  readonly method: string;
  readonly path: string;
  readonly version: string;
  readonly lines: readonly string[];
  readonly body: Buffer | undefined;
}

const weightedItemNames = [...itemNames, "Lamp", "Rope", "Anvil", "Lamp", "Rope"];

function requestTargets({ path, query }: ApiOperation): fc.Arbitrary<string> {
  const filled = path.includes("{")
    ? pathSegments.map((segment) => path.replace(/\{\w+\}/, () => segment))
    : fc.constant(path);
  const prefix = mostly(fc.constant(""), 5, fc.constant("/api"));
  const whole = fc.tuple(prefix, filled, queryStrings(query)).map((parts) => parts.join(""));
  return mostly(whole, 15, fc.constantFrom(...oddPaths));
}

function safeItemChangeFields(body: Schema | undefined): Schema {
  const fields = Object.entries(body?.properties ?? {});
  return Object.fromEntries(
    fields.filter(([name]) => ["priceMinor", "delta", "title", "topic", "sku"].includes(name)),
  );
}

/** Generates request bodies for an API operation. An operation that takes no body occasionally gets one anyway. */
function requestBodies({ method, path, body }: ApiOperation): fc.Arbitrary<Buffer | undefined> {
  // When patching an item, avoid the fields that would confuse the fuzzer's stock check: renaming, taking off sale, and
  // absolute stock counts. text-parsers.ts fuzzes those fields too.
  if (method === "PATCH" && !/^\/(holds|orders|sales)/.test(path))
    return jsonBytes(
      valuesForSchema({ ...body, properties: safeItemChangeFields(body), required: [] }, weightedItemNames),
    );
  if (body !== undefined) return jsonBytes(valuesForSchema(body, weightedItemNames));
  return mostly<Buffer | undefined>(fc.constant(undefined), 20, fc.constant(Buffer.from("{}")));
}

function requestParts(call: ApiOperation): fc.Arbitrary<RequestParts> {
  const method = mostly(fc.constant(call.method), 15, fc.constantFrom(...oddMethods));
  const lines = fc
    .tuple(idempotencyKeyHeaders, contentTypeHeaders, miscellaneousHeaders)
    .map((groups) => ["Host: fuzz", ...groups.flat()]);
  return fc.record({
    method,
    path: requestTargets(call),
    version: fc.constant("1.1"),
    lines,
    body: requestBodies(call),
  });
}

function encodeChunked(body: Buffer, size: number): Buffer {
  const pieces: Buffer[] = [];
  for (let at = 0; at < body.length; at += size) {
    const piece = body.subarray(at, at + size);
    pieces.push(Buffer.from(`${piece.length.toString(16)}\r\n`), piece, Buffer.from("\r\n"));
  }
  return Buffer.concat([...pieces, Buffer.from("0\r\n\r\n")]);
}

function serializeRequest(
  { method, path, version, lines, body }: RequestParts,
  framing: readonly string[],
  sent = body,
): Buffer {
  const head = `${method} ${path} HTTP/${version}\r\n${[...lines, ...framing].join("\r\n")}\r\n\r\n`;
  return Buffer.concat([Buffer.from(head, "latin1"), sent ?? Buffer.alloc(0)]);
}

function toFuzzRequest(call: ApiOperation, parts: RequestParts, bytes: Buffer, framed: boolean): FuzzRequest {
  // With a mutated method or path, the request may reach a different route, whose documented errors are unknown.
  const routed = (parts.method === call.method || parts.method === "HEAD") && !oddPaths.includes(parts.path);
  return {
    method: parts.method,
    bytes,
    framed,
    body: parts.body,
    changes: parts.method === "POST" ? bytes.toString("latin1").split('"quantity"').length : 0,
    failures: routed ? call.statuses.filter((status) => status >= 500) : [503, 504],
  };
}

function framedRequest(call: ApiOperation): fc.Arbitrary<FuzzRequest> {
  const chunk = mostly(fc.constant(0), 6, fc.constantFrom(1, 7, 1_000));
  return fc.tuple(requestParts(call), chunk).map(([parts, size]) => {
    const { body } = parts;
    if (body === undefined) return toFuzzRequest(call, parts, serializeRequest(parts, []), true);
    if (size === 0)
      return toFuzzRequest(call, parts, serializeRequest(parts, [`Content-Length: ${body.length}`]), true);
    return toFuzzRequest(
      call,
      parts,
      serializeRequest(parts, ["Transfer-Encoding: chunked"], encodeChunked(body, size)),
      true,
    );
  });
}

/**
 * Ways to send a body with wrong or contradictory length headers. HTTP implementations disagree on where such a request
 * ends.
 */
const wrongFramings: readonly ((body: Buffer) => readonly [readonly string[], Buffer])[] = [
  (body) => [[`Content-Length: ${body.length + 5}`], body],
  (body) => [[`Content-Length: ${Math.max(0, body.length - 3)}`], body],
  (body) => [["Content-Length: -1"], body],
  (body) => [["Content-Length: 1e3"], body],
  (body) => [[`Content-Length: +${body.length}`], body],
  (body) => [["Content-Length: 99999999999999999999999"], body],
  (body) => [[`Content-Length: ${body.length}, ${body.length}`], body],
  (body) => [[`Content-Length: ${body.length}`, `Content-Length: ${body.length + 1}`], body],
  (body) => [[`Content-Length: ${body.length}`, "Transfer-Encoding: chunked"], encodeChunked(body, 9)],
  (body) => [["Transfer-Encoding: chunked", "Transfer-Encoding: chunked"], encodeChunked(body, 9)],
  (body) => [["Transfer-Encoding: gzip, chunked"], encodeChunked(body, 9)],
  (body) => [["Transfer-Encoding: chunked, identity"], encodeChunked(body, 9)],
  (body) => [["Transfer-Encoding: xchunked"], body],
  (body) => [["Transfer-Encoding:\tchunked"], encodeChunked(body, 3)],
  (body) => [["Transfer-Encoding: chunked"], body],
  (body) => [
    ["Transfer-Encoding: chunked"],
    Buffer.from(`${body.length.toString(16)};ext=${"x".repeat(99)}\r\n`),
  ],
  () => [["Transfer-Encoding: chunked"], Buffer.from("ffffffffffffffff1\r\nx")],
  (body) => [["Transfer-Encoding: chunked"], encodeChunked(body, 9).subarray(0, -4)],
  (body) => [[`Content-Length: ${body.length}`], body.subarray(0, body.length >> 1)],
  () => [["Content-Length: 4194305"], Buffer.alloc(4_194_305, 0x20)],
];

const nonHttpInputs = [
  "",
  "\r\n\r\n\r\n",
  "GET /wares",
  "GET / HTTP/9.9\r\n\r\n",
  "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n",
  "\x16\x03\x01",
];

/** Generates a malformed request. It must be the last on its connection, because nothing after it could be parsed. */
function unframedRequest(call: ApiOperation): fc.Arbitrary<FuzzRequest> {
  const parts = requestParts(call);
  const as = (change: (parts: RequestParts) => RequestParts): fc.Arbitrary<FuzzRequest> =>
    parts.map((given) => {
      const changed = change(given);
      const length = changed.body === undefined ? [] : [`Content-Length: ${changed.body.length}`];
      return toFuzzRequest(call, changed, serializeRequest(changed, length), false);
    });
  const upgrade = ["Upgrade: h2c", "Connection: Upgrade, HTTP2-Settings", "HTTP2-Settings: AAMAAABk"];
  return fc.oneof(
    {
      weight: 4,
      arbitrary: fc.tuple(parts, fc.constantFrom(...wrongFramings)).map(([given, framing]) => {
        const [lines, sent] = framing(given.body ?? Buffer.from('{"name":"Lamp","quantity":1}'));
        return toFuzzRequest(call, given, serializeRequest(given, lines, sent), false);
      }),
    },
    fc.constantFrom(...brokenPaths).chain((path) => as((given) => ({ ...given, path }))),
    fc
      .constantFrom(...malformedHeaders)
      .chain((lines) => as((given) => ({ ...given, lines: [...given.lines, ...lines] }))),
    fc
      .constantFrom("1.0", "0.9", "1.2", "2.0", "x")
      .chain((version) => as((given) => ({ ...given, version }))),
    as((given) => ({ ...given, lines: given.lines.filter((line) => !line.startsWith("Host")) })),
    as((given) => ({ ...given, lines: [...given.lines, ...upgrade] })),
    as((given) => ({ ...given, method: "CONNECT", path: "a:443", body: undefined })),
    fc
      .oneof(fc.constantFrom(...nonHttpInputs), fc.string({ unit: anyCharacter, maxLength: 200 }))
      .map((text) => harmlessRequest("?", text, false)),
  );
}

/** Wraps raw text as a fuzz request that cannot change the market's state. */
function harmlessRequest(method: string, text: string, framed: boolean): FuzzRequest {
  return { method, bytes: Buffer.from(text, "latin1"), framed, body: undefined, changes: 0, failures: [] };
}

/** A final request that asks the server to close the connection. */
export const closingRequest = harmlessRequest(
  "GET",
  "GET /livez HTTP/1.1\r\nHost: fuzz\r\nConnection: close\r\n\r\n",
  true,
);

export function randomConversations(calls: readonly ApiOperation[]): fc.Arbitrary<Conversation> {
  const placing = calls.filter(({ body }) => body !== undefined);
  const any = fc.constantFrom(...calls, ...placing, ...placing);
  return fc.record({
    requests: fc
      .tuple(
        fc.array(any.chain(framedRequest), { minLength: 1, maxLength: 9 }),
        fc.option(any.chain(unframedRequest), { freq: 2, nil: undefined }),
      )
      .map(([framed, last]) => (last === undefined ? framed : [...framed, last])),
    cuts: splitPositions,
    halfClosed: fc.boolean(),
  });
}
