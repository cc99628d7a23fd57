import assert from "node:assert/strict";
import { test } from "node:test";
import { OperatingFailure } from "../../lib/failure.ts";
import type { OrderFilter, OrdersPage } from "../store/port.ts";
import { ListReader } from "./list-reader.ts";
import type { ReadThread } from "./store-thread.ts";

const nobodyElse = Number.POSITIVE_INFINITY;
const page: OrdersPage = { numbers: [], rows: new Uint8Array(), next: undefined };

/** Threads whose requests end when the test says so. The shared one has the number 0. */
class Threads {
  started = 0;
  nowMs = 0;
  /** Makes the newest thread finish starting. */
  becomeReady = (): void => {};
  readonly asked: { readonly thread: number; readonly filter: OrderFilter; end(): void; fail(): void }[] = [];
  readonly reader = new ListReader(
    this.#thread(0, () => {}),
    (onFailure) => this.#thread(++this.started, onFailure),
    () => this.nowMs,
  );

  #thread(thread: number, onFailure: () => void): ReadThread {
    const call = (name: string, filter: OrderFilter): Promise<OrdersPage> =>
      new Promise((resolve, reject) => {
        const end = (): void => resolve(page);
        const fail = (): void => {
          onFailure();
          reject(new OperatingFailure("storage", "the thread died"));
        };
        if (name === "orders") this.asked.push({ thread, filter, end, fail });
        else this.becomeReady = end;
      });
    return { call, close: async () => {} } as unknown as ReadThread;
  }

  /** Reads a list that takes `ms`. Returns the number of the thread that read it. */
  async list(ms: number, outcome: "end" | "fail" = "end"): Promise<number | undefined> {
    const read = this.reader.orders({ limit: 1 }, nobodyElse);
    await turn();
    this.nowMs += ms;
    this.asked.at(-1)?.[outcome]();
    await read;
    return this.asked.at(-1)?.thread;
  }
}

const turn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const unavailable = { code: "unavailable" };

test("lists are read one after another; a bounded number may wait, and further ones are refused at once", async () => {
  const threads = new Threads();
  const { reader } = threads;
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
});

test("a list whose deadline has passed is not read", async () => {
  const threads = new Threads();
  const { reader } = threads;
  const first = reader.orders({ limit: 1 }, 100);
  const late = reader.orders({ limit: 2 }, 100);
  const last = reader.orders({ limit: 3 }, 200);
  await turn();
  threads.nowMs = 100;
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

test("no list waits for a thread to start, and a few short lists start none", async () => {
  const threads = new Threads();
  assert.deepEqual([await threads.list(499), threads.started], [0, 0]);
  assert.deepEqual([await threads.list(1), threads.started], [0, 1]);
  assert.deepEqual([await threads.list(5_000), threads.started], [0, 1]);
  threads.becomeReady();
  assert.deepEqual([await threads.list(1), threads.started], [1, 1]);
});

test("when a thread fails, its current list is rejected, and later lists get a new thread", async () => {
  const threads = new Threads();
  await threads.list(500);
  threads.becomeReady();
  await assert.rejects(threads.list(1, "fail"), { code: "storage" });
  assert.equal(await threads.list(1), 0);
  threads.becomeReady();
  assert.equal(await threads.list(1), 2);
});

test("a list that ends after the store was closed starts no thread", async () => {
  const threads = new Threads();
  const read = threads.reader.orders({ limit: 1 }, nobodyElse);
  await turn();
  await threads.reader.close();
  threads.nowMs = 500;
  threads.asked[0]?.end();
  await read;
  assert.equal(threads.started, 0);
});
