import assert from "node:assert/strict";
import { test } from "node:test";
import { OperatingFailure } from "../../lib/failure.ts";
import type { OrderFilter, OrdersPage } from "../store/port.ts";
import { ListReader } from "./list-reader.ts";
import type { ReadThread } from "./store-thread.ts";

const nobodyElse = Number.POSITIVE_INFINITY;
const page: OrdersPage = { numbers: [], rows: new Uint8Array(), next: undefined };

/** Threads whose requests end when the test says so. */
class Threads {
  started = 0;
  readonly asked: { readonly filter: OrderFilter; end(): void; fail(): void }[] = [];

  readonly start = (onFailure: () => void): ReadThread => {
    this.started++;
    const call = (_name: "orders", filter: OrderFilter): Promise<OrdersPage> =>
      new Promise((resolve, reject) => {
        const fail = (): void => {
          onFailure();
          reject(new OperatingFailure("storage", "the thread died"));
        };
        this.asked.push({ filter, end: () => resolve(page), fail });
      });
    return { call, close: async () => {} } as unknown as ReadThread;
  };
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const unavailable = { code: "unavailable" };

test("lists are read one after another; a bounded number may wait, and further ones are refused at once", async () => {
  const threads = new Threads();
  const reader = new ListReader(threads.start);
  const reads: readonly Promise<OrdersPage>[] = Array.from({ length: 33 }, (_, limit) =>
    reader.orders({ limit }, nobodyElse),
  );
  await assert.rejects(reader.orders({ limit: 33 }, nobodyElse), unavailable);
  for (let limit = 0; limit < 33; limit++) {
    assert.deepEqual(
      threads.asked.map(({ filter }) => filter.limit),
      Array.from({ length: limit + 1 }, (_, n) => n),
    );
    threads.asked[limit]?.end();
    await turn();
  }
  assert.equal((await Promise.all(reads)).length, 33);
  assert.equal(threads.started, 1);
});

test("a list whose deadline has passed is not read", async () => {
  const threads = new Threads();
  let nowMs = 0;
  const reader = new ListReader(threads.start, () => nowMs);
  const first = reader.orders({ limit: 1 }, 100);
  const late = reader.orders({ limit: 2 }, 100);
  const last = reader.orders({ limit: 3 }, 200);
  await turn();
  nowMs = 100;
  threads.asked[0]?.end();
  await Promise.all([first, assert.rejects(late, unavailable)]);
  await turn();
  threads.asked[1]?.end();
  await last;
  assert.deepEqual(
    threads.asked.map(({ filter }) => filter.limit),
    [1, 3],
  );
});

test("when a thread fails, its current list is rejected, and the next list gets a new thread", async () => {
  const threads = new Threads();
  const reader = new ListReader(threads.start);
  const lost = reader.orders({ limit: 1 }, nobodyElse);
  const next = reader.orders({ limit: 2 }, nobodyElse);
  await turn();
  threads.asked[0]?.fail();
  await assert.rejects(lost, { code: "storage" });
  await turn();
  threads.asked[1]?.end();
  await next;
  assert.equal(threads.started, 2);
});
