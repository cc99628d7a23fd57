import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { ByteReader, ByteWriter } from "../../lib/bytes.ts";
import type { Connection } from "../../lib/net/connection.ts";
import { position } from "../../lib/units.ts";
import { type ReadReply, serviceFrames } from "../service.ts";
import { createRequester, splitIntoFrames } from "./frame-batcher.ts";

const frameBytesMax = 1024 * 1024;

test("`splitIntoFrames` packs all messages into frames in order, and gives an oversized message a frame of its own", async () => {
  await fc.assert(
    fc.property(fc.array(fc.nat(frameBytesMax * 2), { maxLength: 40 }), (sizes) => {
      const runs = [...splitIntoFrames(sizes, (size) => size)];
      assert.deepEqual(runs.flat(), sizes);
      for (const [i, run] of runs.entries()) {
        const bytes = run.reduce((sum, size) => sum + size, 0);
        assert.ok(run.length === 1 || bytes <= frameBytesMax, `${bytes} bytes`);
        const next = runs[i + 1]?.[0] ?? Number.POSITIVE_INFINITY;
        assert.ok(bytes + next > frameBytesMax * 0.9, "the next one would have fitted");
      }
    }),
  );
});

/** A fake connection that records its frames and accepts at most `room` of them. */
function fakeConnection(room: number) {
  const frames: (readonly ReadReply[])[] = [];
  const closedBy: (Error | undefined)[] = [];
  const connection: Pick<Connection, "closed" | "send" | "close"> = {
    get closed() {
      return closedBy.length > 0;
    },
    send: ({ write }, value) => {
      if (frames.length === room) return false;
      const body = new ByteWriter();
      write(body, value);
      frames.push(serviceFrames.readReplies.read(new ByteReader(body.finish())));
      return true;
    },
    close: (error) => closedBy.push(error),
  };
  return { frames, closedBy, connection: connection as Connection };
}

const rowsReply = (correlationId: number, bytes: number): ReadReply => ({
  kind: "rows",
  correlationId,
  position: position(7),
  more: false,
  rows: new Uint8Array(bytes),
});

test("read replies that are produced in the same event loop turn are sent in one frame", async () => {
  const { frames, connection } = fakeConnection(9);
  const requester = createRequester(connection);
  requester.reply(rowsReply(1, 3));
  requester.reply({ kind: "failed", correlationId: 2, code: "unavailable" });
  assert.equal(frames.length, 0);
  await Promise.resolve();
  requester.reply(rowsReply(3, 1));
  await Promise.resolve();
  assert.deepEqual(
    frames.map((frame) => frame.map(({ correlationId }) => correlationId)),
    [[1, 2], [3]],
  );
});

test("a front-end that does not read its replies is disconnected once the send queue is full", async () => {
  const { frames, closedBy, connection } = fakeConnection(1);
  const requester = createRequester(connection);
  for (let correlationId = 1; correlationId <= 3; correlationId++)
    requester.reply(rowsReply(correlationId, frameBytesMax - 100));
  await Promise.resolve();
  assert.deepEqual([frames.length, closedBy.length], [1, 1]);
});
