/** Generators of valid and malformed paths, query strings and header lines for fuzzed HTTP requests. */
import * as fc from "fast-check";
import { anyCharacter } from "../../src/lib/characters.test-support.ts";
import { mostly, splitWords } from "./mutations.ts";

export const itemNames = [...splitWords("Lamp lamp Äpfel a/b 100% Rare Rope Anvil"), "🦊 fox", "Nothing"];

const awkwardSegments = [
  ...splitWords(String.raw`.. . %2e%2e %2e%2e%2f%2e%2e%2fetc%2fpasswd % %2 %zz %00 %ff%fe %ED%A0%80 %E0%80%AF %C3%84pfel
    __proto__ constructor 0 -1 007 1e3 9007199254740993 ;x=1 * a+b ~ | \ {name} a;b,c`),
  ...["", "9".repeat(40), "a".repeat(1_000), "%F0%9F%A6%8A".repeat(128), "%41".repeat(600)],
];

export const pathSegments: fc.Arbitrary<string> = mostly(
  fc.oneof(fc.constantFrom(...itemNames).map(encodeURIComponent), fc.nat(20).map(String)),
  3,
  fc.oneof(
    fc.constantFrom(...awkwardSegments),
    fc.string({ unit: anyCharacter, maxLength: 140 }).map(percentEncode),
  ),
);

/**
 * Percent-encodes a text. A lone surrogate cannot be encoded, so a text with one is replaced by a surrogate's invalid
 * UTF-8 bytes.
 */
function percentEncode(text: string): string {
  return text.isWellFormed() ? encodeURIComponent(text) : "%ED%A0%80";
}

export const oddPaths: readonly string[] = [
  ...splitWords(`/ // /api /api/ /api/api/orders * /orders/ /orders// /orders/0/ /orders/batch/ /Orders /orders;a=1
    /orders%2fbatch /%6frders /wares/../orders /wares/Lamp/../../orders /..%2f..%2f http://elsewhere/orders
    http://elsewhere /%00 /openapi.json%00 /wares? /wares?&& /wares?= /wares?a /metrics?x=1 /.git/config`),
  ...[`/${"a".repeat(9_000)}`, `/wares/${"%61".repeat(2_000)}`, `/wares?q=${"a".repeat(9_000)}`],
];

/** These paths are invalid in a request line, so nothing after them on the connection can be trusted. */
export const brokenPaths = ["/a b", "/a\tb", "/\0", "/\x7f", "", "orders", "/\xff\xfe", "/a\nb"];

const awkwardQueryValues = [
  ...splitWords(
    `0 1 1000 1001 -1 1.5 abc 9007199254740991 % %E0%A4 %00 stale strong aTE a+b a=b %F0%9F%A6%8A`,
  ),
  ...["", "9".repeat(17), "a".repeat(300)],
];

const queryValues: Readonly<Record<string, readonly string[]>> = {
  limit: ["1", "10", "100"],
  after: ["aTE", "0", "5"],
  before: ["3", "100000"],
  topic: ["tools", "none"],
  q: ["a", "ROPE"],
  name: ["Lamp", "Rope"],
  consistency: ["stale"],
  atLeast: ["0", "1"],
  reference: ["r-1"],
  customer: ["c-1"],
};

/**
 * Generates query strings for a route that accepts the parameters `known`: empty ones, valid ones, and invalid ones.
 */
export function queryStrings(known: readonly string[]): fc.Arbitrary<string> {
  const one = (name: string): fc.Arbitrary<string> =>
    mostly(
      fc.constantFrom(...(queryValues[name] ?? awkwardQueryValues)),
      4,
      fc.constantFrom(...awkwardQueryValues),
    ).map((value) => `${name}=${value}`);
  // Leave out `atLeast`, because a read that waits for a log position that never comes takes seconds.
  const names = known.filter((name) => name !== "atLeast");
  const right = names.length === 0 ? fc.constant("") : fc.constantFrom(...names).chain(one);
  const several = fc.array(right, { maxLength: 3 }).map((parts) => parts.join("&"));
  const odd = fc.constantFrom("x=1", "limit=1&limit=2", "__proto__=1", "&", "=", "%zz=1", "a&b&c", "?", "#x");
  return mostly(
    mostly(
      fc.constant(""),
      1,
      several.map((text) => (text === "" ? "" : `?${text}`)),
    ),
    9,
    odd.map((text) => `?${text}`),
  );
}

const validIdempotencyKeys = fc.oneof(
  fc
    .string({ minLength: 1, maxLength: 40, unit: fc.constantFrom(..."abcdefgh0123456789-_.:/") })
    .map((key) => `k${key}`),
  fc.constantFrom("one", "two", "three", "k".repeat(255)),
);

const oddIdempotencyKeys = fc.oneof(
  fc.constantFrom("", " ", "a b", "\t", "k".repeat(256), "k".repeat(5_000), "bz-", "bz-1-1-00000000"),
  fc.constantFrom(
    "bz-1-1-1-00000000",
    "bz-99999999999999999-1-00000000",
    "__proto__",
    "a,b",
    '"quoted"',
    "\xe4",
    "\xff\xfe",
  ),
);

export const idempotencyKeyHeaders: fc.Arbitrary<readonly string[]> = fc.oneof(
  { weight: 4, arbitrary: fc.constant([]) },
  { weight: 4, arbitrary: validIdempotencyKeys.map((key) => [`Idempotency-Key: ${key}`]) },
  { weight: 1, arbitrary: oddIdempotencyKeys.map((key) => [`Idempotency-Key: ${key}`]) },
  {
    weight: 1,
    arbitrary: validIdempotencyKeys.map((key) => [`idempotency-key: ${key}`, `IDEMPOTENCY-KEY: ${key}2`]),
  },
);

export const contentTypeHeaders: fc.Arbitrary<readonly string[]> = mostly(
  fc.constant(["Content-Type: application/json"]),
  12,
  fc.constantFrom<(readonly string[])[]>(
    [],
    ["Content-Type: application/json; charset=utf-8"],
    ['content-type: APPLICATION/JSON;charset="UTF-8"'],
    ["Content-Type: application/json; charset=latin1"],
    ["Content-Type: application/jsonp"],
    ["Content-Type: text/plain"],
    ["Content-Type: application/x-www-form-urlencoded"],
    ["Content-Type: multipart/form-data; boundary=x"],
    ["Content-Type:"],
    ["Content-Type: application/json", "Content-Type: text/plain"],
    ["Content-Type: application/json", "Content-Encoding: gzip"],
    ["Content-Type: application/json", "Content-Encoding: identity"],
    [`Content-Type: application/json; ${"x".repeat(3_000)}`],
  ),
);

/** Unusual header lines that do not affect where the request's body ends. */
export const miscellaneousHeaders: fc.Arbitrary<readonly string[]> = mostly(
  fc.constant([]),
  8,
  fc.constantFrom<(readonly string[])[]>(
    ["Accept: text/html"],
    ["Accept-Encoding: gzip, br"],
    ["Expect: 100-continue"],
    ["Expect: the-impossible"],
    ["Authorization: Bearer x"],
    ["Authorization: Basic \xff"],
    ["Host: another"],
    ["X-Forwarded-For: 127.0.0.1", "X-HTTP-Method-Override: DELETE"],
    ["Range: bytes=0-1"],
    ["If-None-Match: *"],
    ["Cookie: a=b; __proto__=c"],
    ["Trailer: Idempotency-Key"],
    ["TE: trailers"],
    ["Te: \xe4\xf6\xfc"],
    [`X-Long: ${"y".repeat(8_000)}`],
    Array.from({ length: 80 }, (_, i) => `X-${i}: ${i}`),
    ["__proto__: x", "constructor: y"],
  ),
);

/** Sets of header lines that an HTTP parser must reject, because they are malformed or too large. */
export const malformedHeaders: readonly (readonly string[])[] = [
  ["Ho st: x"],
  ["X: a\0b"],
  ["X: a\x01b"],
  [": empty"],
  ["no colon"],
  [" folded: x"],
  ["X: a\r\n b"],
  ["X: a\rb"],
  [`X-Bomb: ${"a".repeat(20_000)}`],
  [`X-Bomb: ${"a".repeat(300_000)}`],
  Array.from({ length: 3_000 }, (_, i) => `X-${i}: bomb`),
];
