import assert from "node:assert/strict";
import { test } from "node:test";
import { idempotencyKeyId, named, openShop, order } from "../../../../app/fixture.test-support.ts";
import { type Command, encodeReply } from "../../../../app/schema.ts";
import { requestTimeouts } from "../../../../protocol/request-deadlines.ts";
import { replyRenderers } from "../../index.ts";
import { BatchSubmission } from "./batch-submission.ts";

test("each retry of a timed-out batch of orders gets further than the previous attempt, even if the replicas answer slowly", async () => {
  const shop = openShop();
  let nowMs = 0;
  const context = {
    now: () => nowMs,
    views: replyRenderers,
    config: { market: { resource: "goods" } },
    batchWindow: { reserve() {}, release() {} },
    replicas: {
      admission: () => "open",
      submit(_: number, command: Command, settle: (result: object) => void) {
        nowMs += requestTimeouts.deadlineMs / 2;
        settle({ outcome: { kind: "reply", reply: encodeReply(shop.runOne(command)) } });
      },
    },
  };
  const orders = {
    count: 5,
    partFrom: (from: number) => ({ to: from + 1, work: 1 }),
    workOf: () => 1,
    command: (place: number) => order(idempotencyKeyId(place), "buy", named("Lamp", 11)),
  };
  for (const decided of [2, 4, 5]) {
    const batch = {
      work: 5,
      unfinishedWork: 5,
      startedMs: nowMs,
      deadlineMs: nowMs + requestTimeouts.deadlineMs,
    };
    const submission = new BatchSubmission(
      context as never,
      { id: idempotencyKeyId } as never,
      orders as never,
      batch,
      undefined,
      context as never,
    );
    await submission.run();
    assert.equal(submission.statuses.filter(({ position }) => position !== undefined).length, decided);
  }
});
