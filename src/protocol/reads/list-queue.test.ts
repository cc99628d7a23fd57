import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { type Position, position } from "../../lib/units.ts";
import { requestTimeouts } from "../request-deadlines.ts";
import type { ReadReply } from "../service.ts";
import { answerReads, type ReadContext } from "./answer-reads.ts";
import type { Requester } from "./frame-batcher.ts";
import { ListQueue, type ListTask, queuedQueriesMax } from "./list-queue.ts";
import { emptyPage, encodeRow } from "./pages.ts";
import type { Query } from "./read-request.ts";

const sliceMs = 4;
const pauseMs = 6;

/**
 * Creates a `ListQueue` with a fake clock. `takes` makes a task that advances the clock by its stated duration, and
 * `pass` advances the clock directly.
 */
function createTestQueue(t: TestContext) {
  t.mock.timers.enable({ apis: ["setImmediate", "setTimeout"] });
  let nowMs = 0;
  const lists = new ListQueue({ sliceMs, pauseMs, now: () => nowMs });
  const pieces: string[] = [];
  const takes =
    (name: string, ms: number): ListTask =>
    (isTimeUp) => {
      let leftMs = ms;
      ms = 0;
      while (leftMs > 0) {
        leftMs--;
        nowMs++;
        if (leftMs > 0 && isTimeUp()) {
          ms = leftMs;
          pieces.push(`${name} pauses`);
          return undefined;
        }
      }
      pieces.push(name);
      return emptyPage;
    };
  const pass = (ms: number): void => {
    nowMs += ms;
    t.mock.timers.tick(ms);
  };
  return { lists, pieces, takes, pass };
}

class FakeRequester implements Requester {
  readonly answers: string[] = [];
  isDisconnected = false;
  isBacklogged = false;

  reply(answered: ReadReply): void {
    this.answers.push(
      `${answered.correlationId} ${answered.kind === "rows" ? answered.position : answered.code}`,
    );
  }
}

let appliedPosition = 7;
const currentPosition = (): Position => position(appliedPosition);

test("list queries run in time slices with pauses in between, and a long query yields to the others", (t) => {
  const { lists, pieces, takes, pass } = createTestQueue(t);
  const requester = new FakeRequester();
  const works = [takes("short", 1), takes("long", 6), takes("last", 1)];
  for (const [correlationId, task] of works.entries())
    lists.add({ requester, correlationId, receivedMs: 0, task, position: currentPosition });
  assert.deepEqual(pieces, []);
  pass(0);
  assert.deepEqual(pieces, ["short", "long pauses"]);
  appliedPosition = 8;
  pass(pauseMs - 1);
  assert.equal(pieces.length, 2);
  pass(1);
  assert.deepEqual(pieces.slice(2), ["last", "long"]);
  assert.deepEqual(requester.answers, ["0 7", "2 8", "1 8"]);
});

test("a full queue refuses a list query at once, and closing the queue refuses all queued queries", (t) => {
  const { lists, pieces, takes, pass } = createTestQueue(t);
  const requester = new FakeRequester();
  const add = (correlationId: number): void =>
    lists.add({ requester, correlationId, receivedMs: 0, task: takes("one", 1), position: currentPosition });
  for (let correlationId = 1; correlationId <= queuedQueriesMax; correlationId++) add(correlationId);
  assert.deepEqual(requester.answers, []);
  add(0);
  assert.deepEqual(requester.answers, ["0 unavailable"]);
  assert.deepEqual(
    lists.samples.map(({ value }) => value),
    [queuedQueriesMax, 1],
  );
  lists.close();
  assert.equal(requester.answers.length, queuedQueriesMax + 1);
  add(-1);
  assert.equal(requester.answers.at(-1), "-1 unavailable");
  pass(pauseMs);
  assert.deepEqual(pieces, []);
});

test("a queued list query is not started if its requester has disconnected or its deadline has passed", (t) => {
  const { lists, pieces, takes, pass } = createTestQueue(t);
  const gone = new FakeRequester();
  const late = new FakeRequester();
  const requester = new FakeRequester();
  pass(requestTimeouts.readDeadlineMs);
  lists.add({
    requester: gone,
    correlationId: 1,
    receivedMs: 1,
    task: takes("of one who left", 1),
    position: currentPosition,
  });
  lists.add({
    requester: late,
    correlationId: 2,
    receivedMs: 0,
    task: takes("too late", 1),
    position: currentPosition,
  });
  lists.add({
    requester,
    correlationId: 3,
    receivedMs: 1,
    task: takes("wanted", 1),
    position: currentPosition,
  });
  gone.isDisconnected = true;
  pass(0);
  assert.deepEqual(pieces, ["wanted"]);
  assert.deepEqual([gone.answers, late.answers], [[], ["2 unavailable"]]);
});

test("list queries are postponed for a caller that has not read its earlier replies, while other callers are still served", (t) => {
  const { lists, pieces, takes, pass } = createTestQueue(t);
  const behind = new FakeRequester();
  behind.isBacklogged = true;
  lists.add({
    requester: behind,
    correlationId: 1,
    receivedMs: 0,
    task: takes("first", 1),
    position: currentPosition,
  });
  lists.add({
    requester: new FakeRequester(),
    correlationId: 2,
    receivedMs: 0,
    task: takes("second", 1),
    position: currentPosition,
  });
  pass(0);
  pass(100);
  assert.deepEqual(pieces, ["second"]);
  behind.isBacklogged = false;
  pass(100);
  assert.deepEqual(pieces, ["second", "first"]);
});

test("item lookups and position queries are answered at once, without waiting behind queued list queries", (t) => {
  const { lists, takes, pass } = createTestQueue(t);
  const requester = new FakeRequester();
  const host: ReadContext = {
    applied: { position: position(3), whenPosition: () => Promise.resolve() },
    readPoint: () => Promise.resolve(),
    lists,
  };
  const find = (_host: ReadContext, { kind }: Query) =>
    kind === "items" ? takes("list", 1) : kind === "position" ? emptyPage : encodeRow(1, () => {});
  const queries: Query[] = [
    { kind: "items", after: 0, limit: 1 },
    { kind: "item", item: 1 },
    { kind: "position" },
  ];
  const requests = queries.map((query, correlationId) => {
    return { correlationId, freshness: { kind: "stale" } as const, query };
  });
  answerReads(host, find, requester, requests);
  assert.deepEqual(requester.answers, ["1 3", "2 3"]);
  pass(0);
  assert.deepEqual(requester.answers.at(-1), "0 3");
});
