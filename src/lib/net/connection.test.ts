import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { test } from "node:test";
import { Connection } from "./connection.ts";
import { preEncodedFrame } from "./frame.ts";
import { wireLimits } from "./frame-limits.ts";
import { Listener } from "./listener.ts";

interface ConnectionPair {
  readonly dialled: Connection;
  readonly socket: Socket;
  /** The frames that arrived at the other side: kind and body. */
  readonly frames: { readonly kind: number; readonly body: Uint8Array }[];
  readonly closed: Promise<void>;
  close(): Promise<void>;
}

async function connectPair(onFrame: () => void = () => {}): Promise<ConnectionPair> {
  const frames: { kind: number; body: Uint8Array }[] = [];
  const closed = Promise.withResolvers<void>();
  const listener = await Listener.open({ host: "127.0.0.1", port: 0 }, () => ({
    frame: (kind, body) => {
      frames.push({ kind, body: body.raw(body.remaining) });
      onFrame();
    },
    closed: () => closed.resolve(),
  }));
  const socket = connect({ host: "127.0.0.1", port: listener.port });
  await once(socket, "connect");
  const dialled = new Connection(socket, { frame: () => {}, closed: () => {} });
  const close = async (): Promise<void> => {
    dialled.close();
    await listener.close();
  };
  return { dialled, socket, frames, closed: closed.promise, close };
}

test("frames arrive complete and in order, however the bytes are split", async () => {
  const done = Promise.withResolvers<void>();
  let arrived = 0;
  const lengths = [0, 1, 5, 70_000, 3, 1_000_000, 2];
  const both = await connectPair(() => {
    if (++arrived === lengths.length) done.resolve();
  });
  try {
    for (const [i, length] of lengths.entries()) {
      assert.ok(both.dialled.send(preEncodedFrame({ kind: i + 1 }), new Uint8Array(length).fill(i + 1)));
    }
    await done.promise;
    assert.deepEqual(
      both.frames.map(({ kind, body }) => [kind, body.length, body.every((byte) => byte === kind)]),
      lengths.map((length, i) => [i + 1, length, true]),
    );
  } finally {
    await both.close();
  }
});

test("a connection is closed when a received frame header declares a length above the size limit", async () => {
  const both = await connectPair();
  try {
    const header = Buffer.alloc(5);
    header.writeUInt32LE(wireLimits.frameBytes + 1);
    both.socket.write(header);
    await both.closed;
    assert.deepEqual(both.frames, []);
  } finally {
    await both.close();
  }
});

test("sending a frame above the size limit throws", async () => {
  const both = await connectPair();
  try {
    const tooLarge = new Uint8Array(wireLimits.frameBytes + 1);
    assert.throws(() => both.dialled.send(preEncodedFrame({ kind: 1 }), tooLarge), /exceeds the limit/);
  } finally {
    await both.close();
  }
});

test("`send` on a closed connection returns false", async () => {
  const both = await connectPair();
  both.dialled.close();
  await both.closed;
  assert.equal(both.dialled.send(preEncodedFrame({ kind: 1 }), new Uint8Array(0)), false);
  await both.close();
});
