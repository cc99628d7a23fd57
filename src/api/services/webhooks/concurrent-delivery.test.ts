/** Runs a webhook with concurrency in virtual time, and counts what its receiver gets. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { setImmediate } from "node:timers/promises";
import { type Command, encodeCommand } from "../../../app/schema.ts";
import { seededRandom } from "../../../lib/random.ts";
import { itemId, orderNumber, position, sessionId } from "../../../lib/units.ts";
import { createRenderer } from "../../../market/changes/renderer.ts";
import { FakeMarket } from "../../../processes/frontend/test-support/fake-replica.test-support.ts";
import { stocks } from "../../../processes/frontend/test-support/fake-world.test-support.ts";
import { Delivery } from "./delivery.ts";
import type { AttemptResult } from "./receiver.ts";

const accepted: AttemptResult = { kind: "delivered" };
const refused = { kind: "failed", error: "status 500", isGone: false, retryAfterMs: 0 } as const;
const overloaded: AttemptResult = {
  ...refused,
  error: "status 429",
  isOverloaded: true,
  retryAfterMs: 5_000,
};

/** The receiver answers each order after 100 ms. */
function start(t: TestContext, answer: (order: number) => AttemptResult) {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  const market = new FakeMarket(stocks);
  const submit = (command: Command) => market.submit([encodeCommand(command)]);
  let sequence = 0;
  const id = () => ({ kind: "session", session: sessionId(2), sequence: ++sequence }) as const;
  submit({ kind: "open-session" });
  submit({ kind: "add-webhook", id: id(), url: "http://receiver/", options: { concurrency: 64 } });
  const row = () => market.webhooks[0] ?? assert.fail("no webhook");
  const seen = { requests: 0, inFlight: 0, inFlightMax: 0, accepted: [] as number[] };
  const readPage = async (after: number) => {
    const { rows, next = 0 } = market.rows({ kind: "changes", after, limit: 100, withinMs: 0 });
    return { rows, next: position(next) };
  };
  const begin = () => {
    const started = new Delivery(row(), {
      ...{ renderer: createRenderer("USD"), random: seededRandom(1), now: Date.now, wallClock: Date.now },
      ...{ readPage, readLatest: readPage, onFailing() {}, onRecovered() {} },
      async post({ body }) {
        seen.requests++;
        seen.inFlightMax = Math.max(seen.inFlightMax, ++seen.inFlight);
        await new Promise((resolve) => setTimeout(resolve, 100));
        seen.inFlight--;
        const { number } = JSON.parse(body).data.order;
        if (answer(number) === accepted) seen.accepted.push(number);
        return answer(number);
      },
    });
    void started.run();
    return started;
  };
  let delivery = begin();
  t.after(() => delivery.stop());
  const report = (): Command => ({
    kind: "report-webhooks",
    frontend: 1,
    reports: [delivery.buildReport({ delivered: 0, failed: 0 }, false)],
  });
  return {
    ...{ seen, row, report, submit },
    pending: () => row().progress?.pending ?? [],
    resolve: (action: "retry" | "skip", change = "") =>
      submit({ kind: "resolve-delivery", id: id(), webhook: row().id, change, action }),
    cancel: (number: number) => submit({ kind: "cancel", id: id(), order: orderNumber(number) }),
    move: () => submit({ kind: "move-webhook", id: id(), webhook: row().id, url: "http://moved/" }),
    restart() {
      delivery.stop();
      delivery = begin();
    },
    order(count: number) {
      const lines = [{ item: { kind: "id", id: itemId(1) }, quantity: 1 }] as const;
      for (let i = 0; i < count; i++)
        submit({ kind: "place", id: id(), side: i % 2 ? "sell" : "buy", shape: "single", lines });
    },
    /** Lets time pass, and then reports. */
    async pass(seconds: number) {
      delivery.adopt(row());
      for (let ms = 0; ms < seconds * 1_000; ms += 100) {
        await setImmediate();
        t.mock.timers.tick(100);
      }
      await setImmediate();
      submit(report());
    },
  };
}

for (const failure of [refused, overloaded])
  test(`a receiver that answers everything with ${failure.error} gets few requests, and everything once it is back`, async (t) => {
    let isBack = false;
    const { order, pass, seen } = start(t, () => (isBack ? accepted : failure));
    order(500);
    await pass(300);
    assert.ok(seen.requests < 64 + 50, `${seen.requests} requests`);
    isBack = true;
    await pass(400);
    assert.deepEqual([seen.accepted.length, new Set(seen.accepted).size, seen.inFlightMax], [500, 500, 64]);
  });

for (const failure of [refused, overloaded])
  test(`orders that always get ${failure.error} do not delay a later one`, async (t) => {
    const { order, pass, seen, pending } = start(t, (number) => (number < 40 ? failure : accepted));
    order(40);
    await pass(600);
    order(1);
    await pass(1);
    assert.deepEqual([seen.accepted, pending().length], [[40], 40]);
  });

test("a webhook waits at 1,000 refused changes, also after a restart, and a skip lets the next pass", async (t) => {
  const { order, pass, seen, pending, resolve, restart } = start(t, (number) =>
    number % 2 ? accepted : refused,
  );
  order(2_100);
  await pass(20);
  assert.deepEqual([seen.accepted.length, pending().length], [999, 1_000]);
  restart();
  await pass(2);
  assert.deepEqual([seen.accepted.length, pending().length], [999, 1_000]);
  resolve("skip", pending()[0]?.id);
  await pass(2);
  assert.deepEqual([seen.accepted.length, seen.accepted.at(-1), pending().length], [1_000, 1_999, 1_000]);
});

test("a late report undoes neither a skip nor a retry", async (t) => {
  let isMended = false;
  const { order, pass, seen, pending, resolve, report, submit, row } = start(t, () =>
    isMended ? accepted : refused,
  );
  order(2);
  await pass(600);
  const late = report();
  const [skipped, retried] = pending();
  isMended = true;
  resolve("skip", skipped?.id);
  resolve("retry", retried?.id);
  submit(late);
  assert.equal(row().failure, undefined);
  await pass(0.2);
  assert.deepEqual(seen.accepted, [1]);
  submit(late);
  await pass(1_000);
  assert.deepEqual([seen.accepted, pending()], [[1], []]);
});

test("a change behind a refused one is pending, even if no later change has passed it", async (t) => {
  const { order, cancel, pass, pending } = start(t, () => refused);
  order(1);
  cancel(0);
  await pass(1);
  assert.deepEqual(
    pending().map(({ id, failure, isHeldUp }) => [id, failure?.error ?? isHeldUp]),
    [
      ["4-order-placed-0", "status 500"],
      ["5-order-cancelled-0", true],
    ],
  );
});

test("a steady stream of refused orders starves neither a good order nor the retry of an old one", async (t) => {
  let isMended = false;
  const { order, pass, seen } = start(t, (number) =>
    (number === 0 && isMended) || number === 12 ? accepted : refused,
  );
  for (let i = 0; i < 60; i++) {
    order(1);
    await pass(10);
    isMended = i >= 30;
  }
  assert.deepEqual(seen.accepted, [12]);
  // Every second probe takes the retry that has been due longest, so 60 failing changes take turns for about an hour.
  await pass(3_600);
  assert.deepEqual(seen.accepted, [12, 0]);
});

test("a move forgets the old receiver's errors and backoff, also if a report comes late", async (t) => {
  const { order, pass, seen, pending, move, restart, submit, report } = start(t, () => refused);
  order(1);
  await pass(600);
  move();
  submit(report());
  assert.deepEqual(
    pending().map(({ failure }) => failure),
    [undefined],
  );
  restart();
  seen.requests = 0;
  await pass(1);
  assert.equal(seen.requests, 2);
});
