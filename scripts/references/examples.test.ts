import assert from "node:assert/strict";
import { test } from "node:test";
import { startWorldForTest } from "../../src/processes/frontend/testing/fake-world.test-support.ts";
import { apiPages } from "./api-pages.ts";
import { anyText, examples } from "./examples.ts";

/**
 * Reduces a real reply to the fields that the documented example shows, so that the two can be compared. Lists keep all
 * their elements.
 */
function pickExampleFields(reply: unknown, example: unknown): unknown {
  if (example === anyText && typeof reply === "string") return anyText;
  if (typeof reply !== "object" || reply === null || typeof example !== "object" || example === null)
    return reply;
  if (Array.isArray(reply))
    return reply.map((element, i) => pickExampleFields(element, Reflect.get(example, i)));
  return Object.fromEntries(
    Object.entries(example).map(([field, value]) => [
      field,
      pickExampleFields(Reflect.get(reply, field), value),
    ]),
  );
}

test("each example request in the API reference, sent to a new market, gets the documented reply", async (t) => {
  const world = await startWorldForTest(t);
  let holdId = "";
  for (const { request, body, reply } of examples) {
    const [method = "", path = ""] = request.replace("$HOLD", holdId).split(" ");
    const answer = await world.get(path, {
      method,
      ...(body && { body: JSON.stringify(body), headers: { "content-type": "application/json" } }),
    });
    assert.equal(answer.status, 200, `${request}: ${answer.body.error?.message}`);
    assert.deepEqual({ request, reply: pickExampleFields(answer.body, reply) }, { request, reply });
    if (request === "POST /holds") holdId = answer.body.data.id;
  }
});

test("the generated API reference contains each example request exactly once", () => {
  const blocks = apiPages()["requests.md"] ?? [];
  for (const { request } of examples)
    assert.equal(blocks.filter((block) => block.includes(`\n${request}\n`)).length, 1, request);
});
