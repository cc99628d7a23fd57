import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { batchLimits } from "../../../http/request/limits.ts";
import { BatchReply } from "./batch-reply.ts";

test("the reply to a batch lists the results in the same sequence as the requests, even if they finish out of sequence", async () => {
  const longest = batchLimits.replyPartCharacters;
  const results = fc.array(fc.record({ length: fc.nat(longest), turn: fc.nat() }), { minLength: 1 });
  await fc.assert(
    fc.property(results, (drawn) => {
      const all = drawn.map(({ length, turn }, place) => ({ place, turn, text: `é${place}`.padEnd(length) }));
      const reply = new BatchReply(all.length);
      for (const { place, text } of all.toSorted((a, b) => a.turn - b.turn))
        reply.setResult(place, JSON.stringify(text));
      assert.equal(
        Buffer.concat(reply.parts).toString(),
        JSON.stringify({ data: all.map(({ text }) => text) }),
      );
      assert.ok(reply.parts.every((part) => part.length < 2.1 * longest));
    }),
  );
});
