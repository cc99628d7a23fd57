import assert from "node:assert/strict";
import { test } from "node:test";
import { eventually } from "../../lab/harness/wait.ts";
import { callOf, frameOf, listen, never, openProxy, serveObject } from "./fixture.test-support.ts";
import { frameTypes } from "./frame.ts";

test("a proxy queues calls beyond eight, checks health meanwhile, and closes idle connections", async (t) => {
  const gate = Promise.withResolvers<void>();
  let calls = 0;
  const { address, sockets } = await serveObject(t, {
    call: async ({ args }) => {
      calls++;
      await gate.promise;
      return { value: args[0], headers: {} };
    },
  });
  const proxy = openProxy(t, { ...address, host: "localhost" });
  const numbers = [...Array(30).keys()];
  const results = Promise.all(numbers.map((number) => proxy.call(callOf("echo", number), never())));
  await eventually("eight calls", () => calls >= 8);
  await assert.rejects(proxy.call(callOf("echo"), Promise.resolve()), /NoAnswer: the time is over/);
  assert.deepEqual(await proxy.call(undefined, never()), { value: null, headers: {} });
  assert.equal(calls, 8);
  gate.resolve();
  assert.deepEqual(
    await results,
    numbers.map((value) => ({ value, headers: {} })),
  );
  await eventually("no connections", () => sockets.size === 0);
  assert.equal(calls, 30);
});

for (const cause of ["the time is over", "the proxy is closed", "closed the connection"]) {
  test(`a call that ends with "${cause}" was sent once, and the method learns that its caller left`, async (t) => {
    const late = Promise.withResolvers<void>();
    const departures: Promise<void>[] = [];
    const { address, sockets } = await serveObject(t, {
      call: (_call, left) => {
        departures.push(left);
        return left.then(() => undefined);
      },
    });
    const proxy = openProxy(t, address);
    const result = proxy.call(callOf("echo"), late.promise);
    await eventually("the call", () => departures.length > 0);
    if (cause === "the time is over") late.resolve();
    else if (cause === "the proxy is closed") proxy.close();
    else for (const socket of sockets) socket.destroy();
    await assert.rejects(result, new RegExp(`NoAnswer: .*${cause}`));
    assert.equal((await Promise.all(departures)).length, 1);
  });
}

test("a proxy says what is wrong with a peer's reply", async (t) => {
  const connected = frameOf({}, { type: frameTypes.connected });
  const result = (sequence: number): Buffer =>
    Buffer.concat([connected, frameOf(7, { type: frameTypes.result, sequence })]);
  for (const [reply, message] of [
    ["HTTP/1.1 400\r\n", /not PyRO 5.*HTTP/],
    [result(2), /sequence number/],
    [result(1), /expected a URI.*found 7/],
  ] as const) {
    const { address } = await listen(t, (socket) => socket.write(reply));
    await assert.rejects(openProxy(t, address).call(undefined, never()), { name: "NoAnswer", message });
  }
});
