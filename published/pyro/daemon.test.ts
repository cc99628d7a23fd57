import assert from "node:assert/strict";
import { Duplex } from "node:stream";
import { test } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { deflateSync } from "node:zlib";
import * as fc from "fast-check";
import { servePyro } from "./daemon.ts";
import { anyValue, converse, echoObject, frameOf, handshake } from "./fixture.test-support.ts";
import { frameFlags, frameTypes } from "./frame.ts";
import { decodeResult, serializers } from "./payload.ts";

const echo = ["shop", "echo", [1], {}];

test("a daemon answers a call however its bytes are split", async () => {
  await fc.assert(
    fc.property(anyValue, fc.integer({ min: 1, max: 200 }), async (value, size) => {
      const headers = { trace: "é" };
      const bytes = Buffer.concat([handshake, frameOf(["shop", "echo", [value], {}], {}, headers)]);
      const chunks = Array.from({ length: Math.ceil(bytes.length / size) }, (_, i) =>
        bytes.subarray(i * size, (i + 1) * size),
      );
      assert.deepEqual((await converse(chunks)).slice(1).map(decodeResult), [{ value, headers }]);
    }),
  );
});

test("a bad call raises an exception that names the problem, and the next call works", async () => {
  const large = Buffer.alloc(5_000_000);
  for (const [frame, problem] of [
    [frameOf(["shop", "constructor", [], {}]), /AttributeError/],
    [frameOf(["other", "echo", [], {}]), /unknown object/],
    [frameOf(["shop", "echo", [], []]), /expected a call/],
    [frameOf(Buffer.of(0xff)), /not UTF-8/],
    [frameOf(large), /has more than 4194304 bytes/],
    [frameOf(deflateSync(large), { flags: frameFlags.compressed }), /expands to more/],
    [
      frameOf(Buffer.from("[".repeat(99_999) + "]".repeat(99_999)), { serializer: serializers.json }),
      /64 levels/,
    ],
  ] as const) {
    const [, refused, answered] = (await converse([handshake, frame, frameOf(echo)])).map(decodeResult);
    assert.match(JSON.stringify(refused), problem);
    assert.deepEqual(answered, { value: 1, headers: {} });
  }
});

test("a daemon closes a connection that begins without a handshake", async () => {
  assert.deepEqual(
    (await converse([frameOf(echo), handshake])).map(({ type }) => type),
    [frameTypes.refused],
  );
  assert.deepEqual(await converse([Buffer.from("PYRO\0\x30"), handshake]), []);
});

test("a method that rejects raises RuntimeError", async () => {
  const replies = await converse([handshake, frameOf(echo)], {
    ...echoObject,
    call: () => Promise.reject(new Error("broken")),
  });
  assert.match(JSON.stringify(replies.map(decodeResult)), /RuntimeError.*broken/);
});

test("a daemon starts no further calls while a reply is unread, or while 16 oneway calls run", async () => {
  for (const [flags, expected] of [
    [0, 1],
    [frameFlags.oneway, 16],
  ] as const) {
    let calls = 0;
    const socket = new Duplex({
      read: () => undefined,
      write: (_chunk, _encoding, done) => calls === 0 && done(),
    });
    servePyro(socket, {
      ...echoObject,
      call: async (call, left) => {
        calls++;
        if (flags !== 0) await left;
        return echoObject.call(call, left);
      },
    });
    socket.push(Buffer.concat([handshake, ...Array.from({ length: 50 }, () => frameOf(echo, { flags }))]));
    await nextTurn();
    assert.equal(calls, expected);
    socket.destroy();
  }
});
