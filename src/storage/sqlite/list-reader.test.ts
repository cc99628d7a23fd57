import assert from "node:assert/strict";
import { test } from "node:test";
import { OperatingFailure } from "../../lib/failure.ts";
import type { OrderFilter, OrdersPage } from "../store/port.ts";
import { ListReader } from "./list-reader.ts";
import type { ReadThread } from "./store-thread.ts";

const noDeadline = Number.POSITIVE_INFINITY;
const emptyPage: OrdersPage = { numbers: [], rows: new Uint8Array(), next: undefined };

/**
 * Fake reader threads, whose requests finish only when the test says so. The store's shared reader thread has the
 * number 0.
 */
class FakeReadThreads {
  startedCount = 0;
  nowMs = 0;
  /** Makes the newest thread finish starting. */
  becomeReady = (): void => {};
  readonly requests: { readonly thread: number; readonly filter: OrderFilter; end(): void; fail(): void }[] =
    [];
  readonly reader = new ListReader(
    this.#createThread(0, () => {}),
    (onFailure) => this.#createThread(++this.startedCount, onFailure),
    () => this.nowMs,
  );

  #createThread(thread: number, onFailure: () => void): ReadThread {
    const call = (name: string, filter: OrderFilter): Promise<OrdersPage> =>
      new Promise((resolve, reject) => {
        const end = (): void => resolve(emptyPage);
        const fail = (): void => {
          onFailure();
          reject(new OperatingFailure("storage", "the thread died"));
        };
        if (name === "orders") this.requests.push({ thread, filter, end, fail });
        else this.becomeReady = end;
      });
    return { call, close: async () => {} } as unknown as ReadThread;
  }

  /**
   * Requests one list of orders, and lets it finish or fail after `ms`. Returns the number of the thread that served
   * it.
   */
  async readList(ms: number, outcome: "end" | "fail" = "end"): Promise<number | undefined> {
    const read = this.reader.orders({ limit: 1 }, noDeadline);
    await nextEventLoopTurn();
    this.nowMs += ms;
    this.requests.at(-1)?.[outcome]();
    await read;
    return this.requests.at(-1)?.thread;
  }
}

const nextEventLoopTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));
const unavailableError = { code: "unavailable" };

test("order lists are read one at a time; up to 32 more requests wait, and further ones are refused at once", async () => {
  const threads = new FakeReadThreads();
  const { reader } = threads;
  const reads: readonly Promise<OrdersPage>[] = Array.from({ length: 33 }, (_, limit) =>
    reader.orders({ limit }, noDeadline),
  );
  await assert.rejects(reader.orders({ limit: 33 }, noDeadline), unavailableError);
  for (let limit = 0; limit < 33; limit++) {
    assert.deepEqual(
      threads.requests.map(({ filter }) => filter.limit),
      Array.from({ length: limit + 1 }, (_, n) => n),
    );
    threads.requests[limit]?.end();
    await nextEventLoopTurn();
  }
  assert.equal((await Promise.all(reads)).length, 33);
});

test("a queued request for an order list is rejected without being read if its deadline has passed", async () => {
  const threads = new FakeReadThreads();
  const { reader } = threads;
  const first = reader.orders({ limit: 1 }, 100);
  const late = reader.orders({ limit: 2 }, 100);
  const last = reader.orders({ limit: 3 }, 200);
  await nextEventLoopTurn();
  threads.nowMs = 100;
  threads.requests[0]?.end();
  await Promise.all([first, assert.rejects(late, unavailableError)]);
  await nextEventLoopTurn();
  threads.requests[1]?.end();
  await last;
  assert.deepEqual(
    threads.requests.map(({ filter }) => filter.limit),
    [1, 3],
  );
});

test("queries that list orders get a dedicated thread once they have used a total of 500 ms on the shared thread", async () => {
  const threads = new FakeReadThreads();
  assert.deepEqual([await threads.readList(499), threads.startedCount], [0, 0]);
  assert.deepEqual([await threads.readList(1), threads.startedCount], [0, 1]);
  assert.deepEqual([await threads.readList(5_000), threads.startedCount], [0, 1]);
  threads.becomeReady();
  assert.deepEqual([await threads.readList(1), threads.startedCount], [1, 1]);
});

test("when the list thread fails, its current request is rejected, and a new thread is started for later requests", async () => {
  const threads = new FakeReadThreads();
  await threads.readList(500);
  threads.becomeReady();
  await assert.rejects(threads.readList(1, "fail"), { code: "storage" });
  assert.equal(await threads.readList(1), 0);
  threads.becomeReady();
  assert.equal(await threads.readList(1), 2);
});

test("a slow query for orders does not start a new reader thread if the store was closed while the query ran", async () => {
  const threads = new FakeReadThreads();
  const read = threads.reader.orders({ limit: 1 }, noDeadline);
  await nextEventLoopTurn();
  await threads.reader.close();
  threads.nowMs = 500;
  threads.requests[0]?.end();
  await read;
  assert.equal(threads.startedCount, 0);
});
