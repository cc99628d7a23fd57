import assert from "node:assert/strict";
import { test } from "node:test";
import { orderNumber } from "../../lib/units.ts";
import { createFilledDatabase, Scratch } from "./scratch.test-support.ts";
import { type ReadThread, StoreThread } from "./store-thread.ts";

test("reads for applying entries get their own thread once the shared one is busy, and do not wait for its start", async (t) => {
  const scratch = new Scratch();
  scratch.begin();
  t.after(() => scratch.end());
  await createFilledDatabase(scratch, 20);
  const store = await scratch.open();
  const { call } = StoreThread.prototype as ReadThread;
  const calls = t.mock.method(StoreThread.prototype as ReadThread, "call");
  const expected = await store.order(orderNumber(0));
  assert.ok(expected !== undefined);
  const shared = calls.mock.calls.at(-1)?.this;
  assert.deepEqual(await store.ordersNumbered([orderNumber(0)]), [expected]);
  assert.ok(calls.mock.calls.every((each) => each.this === shared));

  void store.order(orderNumber(0));
  const newThread = Promise.withResolvers<void>();
  const answered: string[] = [];
  calls.mock.mockImplementation(async function (this: ReadThread, ...args: Parameters<typeof call>) {
    if (this !== shared) await newThread.promise;
    answered.push(this === shared ? "shared" : "own");
    return await call.apply(this, args);
  } as typeof call);

  const first = store.ordersNumbered([orderNumber(0)]);
  newThread.resolve();
  assert.deepEqual(await first, [expected]);
  assert.equal(answered[0], "shared");

  // The shared reader is no longer asked once the new thread has answered.
  await Promise.all(calls.mock.calls.map(({ result }) => Promise.resolve(result)));
  answered.length = 0;
  assert.deepEqual(await store.ordersNumbered([orderNumber(0)]), [expected]);
  assert.deepEqual(answered, ["own"]);
});
