import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { position, sessionId, ticks } from "../../lib/units.ts";
import type { ReplyWithHash } from "./session-replies.ts";
import {
  addSessionReply,
  allSessionReplies,
  emptySessionReplies,
  findSessionReply,
  removeSessionReply,
} from "./session-replies.ts";

function makeStoredReply(sequence: number): ReplyWithHash {
  const reply = {
    kind: "refused",
    position: position(1),
    refusal: { reason: "side-not-allowed", side: "buy" },
  } as const;
  const outcome = { kind: "reply", reply } as const;
  const answer = {
    id: { kind: "session", session: sessionId(2), sequence },
    body: [0, 0, 0, 0],
    tick: ticks(0),
    position: position(1),
    outcome,
  } as const;
  return { sequence, answer, hash: [0, 0, 0, 0] };
}

test("a session's ring buffer of stored replies behaves like a map, for consecutive and for scattered sequence numbers", async () => {
  const sequence = fc.oneof(
    fc.nat({ max: 600 }),
    fc.nat({ max: 20 }).map((n) => n * 256),
    fc.maxSafeNat(),
  );
  const steps = fc.array(fc.tuple(fc.boolean(), sequence), { maxLength: 600, size: "max" });
  await fc.assert(
    fc.property(steps, (list) => {
      const [answers, model] = [emptySessionReplies(), new Map<number, ReplyWithHash>()];
      for (const [adding, at] of list) {
        assert.equal(findSessionReply(answers, at), model.get(at));
        if (adding && !model.has(at)) {
          const one = makeStoredReply(at);
          addSessionReply(answers, one);
          model.set(at, one);
        } else if (!adding) {
          assert.equal(removeSessionReply(answers, at), model.get(at));
          model.delete(at);
        }
        assert.equal(answers.size, model.size);
      }
      const ascending = [...model.values()].sort((a, b) => a.sequence - b.sequence);
      assert.deepEqual(allSessionReplies(answers), ascending);
    }),
    { numRuns: 50 },
  );
});
