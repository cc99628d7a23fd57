/**
 * Sends random, unusual requests to the API of every published course system (each is called a dialect). Every request
 * must get an answer, and never a server error (5xx).
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { anyCharacter } from "../../lib/characters.test-support.ts";
import { byDepth } from "../../lib/depth.test-support.ts";
import { startWorldForTest } from "../../processes/frontend/test-support/fake-world.test-support.ts";
import { dialectNames } from "../../protocol/dialects.ts";
import { dialects } from "./all.ts";

const unusualNames = [
  "FishCo",
  "1",
  "0",
  "9".repeat(400),
  "__proto__",
  "constructor",
  ".",
  "..",
  "a/b",
  "%",
  "\0",
];
const arbitraryArgument = fc.oneof(
  fc.constantFrom(...unusualNames),
  fc.string({ unit: anyCharacter }).map((text) => text.toWellFormed()),
);
const bodyFieldNames = ["name", "stock_name", "quantity", "qty", "type", "trade_type", "lines", "__proto__"];
const arbitraryFieldName = fc.constantFrom(...bodyFieldNames);
const arbitraryFieldValue = fc.oneof(
  fc.constantFrom("FishCo", "Buy", "buy", "1", 1, 0, -1, 1e9),
  fc.jsonValue({ maxDepth: 2 }),
);
const arbitraryBody = fc.oneof(
  fc
    .array(fc.tuple(arbitraryFieldName, arbitraryFieldValue))
    .map((fields) => JSON.stringify(Object.fromEntries(fields))),
  fc.json({ maxDepth: 2 }),
);

/** Builds the URL for a route of a course system's API, with `text` as its path or query parameter. */
function buildRouteUrl(request: string, text: string): string {
  const escaped = encodeURIComponent(text);
  const path = request.slice(request.indexOf("/"));
  return path.includes(":") ? path.replace(/:\w+$/, escaped) : `${path}=${escaped}`;
}

for (const dialect of dialectNames) {
  test(`random unusual parameters and bodies sent to the ${dialect} dialect always get an answer, and never a 5xx`, async (t) => {
    const world = await startWorldForTest(t, { dialect });
    const requests = Object.keys(dialects[dialect].answers);
    await fc.assert(
      fc.property(
        fc.constantFrom(...requests),
        arbitraryArgument,
        arbitraryBody,
        async (request, text, sent) => {
          const method = request.slice(0, request.indexOf(" "));
          const reply = await fetch(world.url + buildRouteUrl(request, text), {
            method,
            ...(method === "POST" && { body: Buffer.from(sent) }),
          });
          const told = await reply.text();
          assert.ok(reply.status < 500, `${reply.status}: ${told}`);
          if (reply.headers.get("content-type")?.startsWith("application/json")) JSON.parse(told);
        },
      ),
      { numRuns: byDepth(40, 80, 400) },
    );
  });
}
