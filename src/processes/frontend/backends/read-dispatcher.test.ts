import assert from "node:assert/strict";
import { describe, test } from "node:test";
import * as fc from "fast-check";
import { queryLimits } from "../../../api/http/request/limits.ts";
import type { Recipient } from "../../../api/http/services/replica-client.ts";
import { ByteWriter } from "../../../lib/bytes.ts";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { wireLimits } from "../../../lib/net/frame-limits.ts";
import { position } from "../../../lib/units.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import type { Freshness, Query } from "../../../protocol/reads/read-request.ts";
import { readRequests } from "../../../protocol/reads/read-request.ts";
import type { ReadReply } from "../../../protocol/service.ts";
import { step } from "../test-support/steps.test-support.ts";
import { ReadDispatcher } from "./read-dispatcher.ts";

const itemQuery: Query = { kind: "item", item: "FishCo" };
const orderQuery: Query = { kind: "order", number: 1 };
const itemsQuery: Query = { kind: "items", after: 0, limit: 10 };
const ordersQuery: Query = { kind: "orders", limit: 10 };
const stale: Freshness = { kind: "stale" };
const latest: Freshness = { kind: "latest" };
const atLeast: Freshness = { kind: "at-least", position: position(9) };
const deadlineMs = 3_000;
const { slowAfterMs, retryMs, avoidMs } = queryLimits;

function rowsReply(correlationId: number): ReadReply {
  return { kind: "rows", correlationId, position: position(1), more: false, rows: new Uint8Array() };
}

/** A read dispatcher with a clock that the test sets. Records the reads that were sent and their results. */
class World {
  readonly dispatcher = new ReadDispatcher();
  sent: { readonly link: number; readonly correlationId: number }[] = [];
  readonly outcomes: string[] = [];
  readonly catalogUntilMs: number[] = [];

  constructor(links: readonly number[], leader?: number, catalogs: readonly number[] = []) {
    this.dispatcher.linksChanged(links, leader);
    this.dispatcher.catalogsChanged(catalogs);
  }

  /** Returns the numbers of the connections (links) on which reads were sent since the previous call. */
  takeSentLinks(): readonly number[] {
    const links = this.sent.map(({ link }) => link);
    this.sent = [];
    return links;
  }

  /** Queues a read, and sends it at once if `nowMs` is given. */
  ask(query: Query, freshness: Freshness, recipient: Recipient = "replica", nowMs?: number): void {
    this.dispatcher.ask(query, freshness, recipient, deadlineMs, ({ kind }, catalogUntilMs) => {
      this.outcomes.push(kind);
      this.catalogUntilMs.push(catalogUntilMs);
    });
    if (nowMs !== undefined) this.flush(nowMs);
  }

  flush(nowMs: number): void {
    this.dispatcher.flush(nowMs, (link, questions) => {
      for (const { correlationId } of questions) this.sent.push({ link, correlationId });
      return true;
    });
  }

  refuse(link: number, correlationId = 1, nowMs = 0): void {
    this.dispatcher.answer(nowMs, link, { kind: "failed", correlationId, code: "unavailable" });
    this.flush(nowMs);
  }

  /** Advances the clock, ticking at the same interval as a front-end. */
  advanceTime(fromMs: number, toMs: number): void {
    for (let nowMs = fromMs; nowMs <= toMs; nowMs += 10) {
      this.dispatcher.tick(nowMs);
      this.flush(nowMs);
    }
  }
}

describe("the dispatching of reads to replicas", () => {
  test("a read that no replica answers is tried at two or three replicas, and fails at its deadline", () => {
    const silences: readonly (readonly [Query, Freshness, times: number])[] = [
      [itemQuery, stale, 3],
      [orderQuery, stale, 3],
      [itemQuery, atLeast, 2],
      [orderQuery, atLeast, 2],
    ];
    for (const [query, freshness, times] of silences) {
      const world = new World([1, 2, 3]);
      world.ask(query, freshness, "replica", 0);
      world.advanceTime(0, deadlineMs - 10);
      assert.deepEqual(world.outcomes, []);
      const links = world.takeSentLinks();
      assert.deepEqual([links.length, new Set(links).size], [times, times], query.kind + freshness.kind);
      world.dispatcher.tick(deadlineMs);
      assert.deepEqual(world.outcomes, ["failed"]);
    }
  });

  test("if a follower is slow to reach the log position that a read requires, the read is resent to the leader, and later reads avoid that follower", () => {
    for (const query of [orderQuery, ordersQuery]) {
      const world = new World([1, 2, 3], 2);
      for (let i = 0; i < 3; i++) world.ask(query, atLeast, "replica", 0);
      for (const { link, correlationId } of world.sent)
        if (link !== 3) world.dispatcher.answer(0, link, rowsReply(correlationId));
      const waiting = world.sent.find(({ link }) => link === 3);
      world.advanceTime(0, slowAfterMs);
      assert.deepEqual(world.sent.at(-1), { link: 2, correlationId: waiting?.correlationId });
      world.takeSentLinks();
      for (let i = 0; i < 4; i++) world.ask(orderQuery, stale, "replica", slowAfterMs);
      assert.ok(!world.takeSentLinks().includes(3));
    }
  });

  test("a read that waits for a log position is sent to another replica if the leader does not answer", () => {
    const world = new World([1], 1);
    world.ask(orderQuery, atLeast, "replica", 0);
    world.dispatcher.linksChanged([1, 2], 1);
    world.advanceTime(0, slowAfterMs);
    assert.deepEqual(world.takeSentLinks(), [1, 2]);
  });

  test("a read that a replica refuses is sent to another at once, and the refusing replica is avoided for a while", () => {
    for (const query of [orderQuery, itemQuery]) {
      const world = new World([1, 2]);
      world.ask(query, stale, "replica", 0);
      const [first = 0] = world.takeSentLinks();
      world.refuse(first);
      for (let i = 0; i < 2; i++) world.ask(query, stale, "replica", 0);
      assert.deepEqual(world.takeSentLinks(), [3 - first, 3 - first, 3 - first]);
    }
  });

  test("a read that was sent to two replicas completes once, with whichever answer comes first", () => {
    const world = new World([1, 2]);
    world.ask(orderQuery, stale, "replica", 0);
    world.advanceTime(10, slowAfterMs);
    assert.equal(new Set(world.sent.map(({ link }) => link)).size, 2);
    for (const { link, correlationId } of world.sent)
      world.dispatcher.answer(slowAfterMs, link, rowsReply(correlationId));
    assert.deepEqual(world.outcomes, ["rows"]);
  });

  test("a replica that was too slow for one read gets no further reads until it answers again", () => {
    const world = new World([1, 2]);
    world.ask(orderQuery, stale, "replica", 0);
    world.advanceTime(10, slowAfterMs);
    const [slow = 0] = world.takeSentLinks();
    const nextLinks = (): Set<number> => {
      for (let i = 0; i < 4; i++) world.ask(itemQuery, stale, "replica", slowAfterMs);
      return new Set(world.takeSentLinks());
    };
    assert.deepEqual(nextLinks(), new Set([3 - slow]));
    world.dispatcher.answer(slowAfterMs, slow, rowsReply(1));
    assert.deepEqual(nextLinks(), new Set([1, 2]));
  });

  test("a read that needs the leader waits until there is one, and is retried with a delay after a refusal", () => {
    const world = new World([1, 2]);
    world.ask(itemQuery, latest, "leader", 0);
    for (let nowMs = 0; nowMs < 10 * retryMs; nowMs += 10) {
      world.dispatcher.tick(nowMs);
      assert.equal(world.dispatcher.hasOutgoing, false, "something was done about it");
    }
    const nowMs = 10 * retryMs;
    world.dispatcher.linksChanged([1, 2], 2);
    world.flush(nowMs);
    assert.deepEqual(world.takeSentLinks(), [2]);
    world.refuse(2, 1, nowMs);
    world.advanceTime(nowMs, nowMs + retryMs - 10);
    assert.deepEqual(world.takeSentLinks(), []);
    world.advanceTime(nowMs + retryMs, nowMs + retryMs);
    assert.deepEqual(world.takeSentLinks(), [2]);
  });

  test("a read fails at its own deadline, even if an older read has a later deadline", () => {
    const { dispatcher } = new World([1], 1);
    const failed: number[] = [];
    for (const untilMs of [3_000, 1_000])
      dispatcher.ask(itemQuery, latest, "leader", untilMs, () => failed.push(untilMs));
    dispatcher.tick(1_000);
    assert.deepEqual([failed, dispatcher.size], [[1_000], 1]);
  });
});

describe("the dispatching of reads that catalogs may answer", () => {
  /** Creates a dispatcher that is connected to replicas 1 and 2, and to catalogs 11 and 12. */
  const both = (): World => new World([1, 2], 1, [11, 12]);

  test("reads go to the catalogs round robin, or to a replica if there is no catalog, and each result says which kind of process answered", () => {
    const world = both();
    for (let i = 0; i < 4; i++) world.ask(itemsQuery, atLeast, "catalog", 0);
    assert.deepEqual([...world.takeSentLinks()].sort(), [11, 11, 12, 12]);
    world.dispatcher.answer(0, 11, rowsReply(1));
    const without = new World([1], 1);
    without.ask(itemQuery, atLeast, "catalog", 0);
    assert.deepEqual(without.takeSentLinks(), [1]);
    without.dispatcher.answer(0, 1, rowsReply(1));
    assert.deepEqual([...world.catalogUntilMs, ...without.catalogUntilMs], [Number.POSITIVE_INFINITY, 0]);
  });

  test("a failed read says how long it waited for catalogs", () => {
    for (const [world, untilMs] of [
      [both(), 2 * slowAfterMs],
      [new World([], undefined, [11]), Number.POSITIVE_INFINITY],
    ] as const) {
      world.ask(itemQuery, atLeast, "catalog", 0);
      world.advanceTime(0, deadlineMs);
      assert.deepEqual([world.outcomes, world.catalogUntilMs], [["failed"], [untilMs]]);
    }
  });

  test("a read that a catalog refuses goes to the next catalog at once, and the refusing catalog is then avoided", () => {
    const world = both();
    world.ask(itemQuery, atLeast, "catalog", 0);
    world.refuse(11);
    for (let i = 0; i < 2; i++) world.ask(itemQuery, atLeast, "catalog", avoidMs - 1);
    assert.deepEqual(world.takeSentLinks(), [11, 12, 12, 12]);
    for (let i = 0; i < 2; i++) world.ask(itemQuery, atLeast, "catalog", avoidMs);
    assert.deepEqual(new Set(world.takeSentLinks()), new Set([11, 12]));
  });

  test("a read is not retried in a tight loop when the only catalog keeps refusing it", () => {
    const world = new World([], undefined, [11]);
    world.ask(itemQuery, atLeast, "catalog", 0);
    for (let nowMs = 0; nowMs < retryMs; nowMs += 5) {
      world.dispatcher.tick(nowMs);
      world.refuse(11, 1, nowMs);
    }
    assert.ok(world.takeSentLinks().length <= queryLimits.catalogSwitches + 1);
  });

  test("a read falls back to a replica if no catalog answers, even if it asks for a list of items", () => {
    for (const query of [itemQuery, itemsQuery]) {
      const world = both();
      world.ask(query, atLeast, "catalog", 0);
      world.advanceTime(0, 3 * slowAfterMs);
      const links = world.takeSentLinks();
      assert.deepEqual([links.length, new Set(links.slice(0, 2))], [3, new Set([11, 12])]);
      assert.ok([1, 2].includes(links[2] ?? 0));
      world.advanceTime(3 * slowAfterMs, deadlineMs - 10);
      assert.deepEqual(world.takeSentLinks(), [], "it waits where it is");
    }
  });

  test("a read is sent again when the connection to its catalog closes", () => {
    const world = both();
    world.ask(itemQuery, atLeast, "catalog", 0);
    const [first = 0] = world.takeSentLinks();
    for (const [catalogs, next] of [
      [[23 - first], [23 - first]],
      [[], [1, 2]],
    ] as const) {
      world.dispatcher.catalogsChanged(catalogs);
      world.flush(0);
      const [link = 0, ...more] = world.takeSentLinks();
      assert.ok((next as readonly number[]).includes(link) && more.length === 0);
    }
  });
});

test("the read dispatcher splits a full backlog of reads into frames of at most 1 MiB, and refuses one more read", () => {
  const world = new World([1, 2], 1);
  const { dispatcher } = world;
  const text = "💶".repeat(requestLimits.nameCodePoints);
  const filter = { item: text, customer: text, reference: text };
  const range = {
    after: Number.MAX_SAFE_INTEGER,
    before: Number.MAX_SAFE_INTEGER,
    limit: requestLimits.pageMax,
  };
  for (let i = 0; i < queryLimits.pending; i++)
    dispatcher.ask({ kind: "orders", ...filter, ...range }, latest, "leader", deadlineMs, () => {});
  world.ask(itemQuery, latest);
  assert.deepEqual(world.outcomes, ["failed"]);
  let questionsSent = 0;
  dispatcher.flush(0, (link, questions) => {
    const body = new ByteWriter();
    readRequests.write(body, questions);
    assert.equal(link, 1);
    assert.ok(body.length <= 1024 * 1024 && body.length < wireLimits.frameBytes, `${body.length} bytes`);
    questionsSent += questions.length;
    return true;
  });
  assert.equal(questionsSent, queryLimits.pending);
});

/** Random events for a read dispatcher. The clock only moves forward. */
const randomEvent = fc.oneof(
  step("ask", {
    query: fc.constantFrom(itemQuery, orderQuery, itemsQuery, ordersQuery),
    freshness: fc.constantFrom(stale, latest, atLeast),
    recipient: fc.constantFrom<Recipient>("leader", "replica", "catalog"),
    forMs: fc.integer({ min: 0, max: 4_000 }),
  }),
  step("flush", { takes: fc.boolean() }),
  step("links", { links: fc.subarray([1, 2, 3]), leader: fc.option(fc.nat(2), { nil: undefined }) }),
  step("catalogs", { catalogs: fc.subarray([11, 12]) }),
  step("answer", { pick: fc.nat(), fails: fc.boolean() }),
  step("wait", { ms: fc.integer({ min: 1, max: 1_500 }) }),
);

test("under random events, every read is answered once by its deadline, and reads that need the leader go only to the leader", async () => {
  await fc.assert(
    fc.property(fc.array(randomEvent, { maxLength: 80 }), (course) => {
      const dispatcher = new ReadDispatcher();
      let nowMs = 0;
      let links: readonly number[] = [];
      let leader: number | undefined;
      let catalogs: readonly number[] = [];
      const attempts: { readonly correlationId: number; readonly link: number }[] = [];
      /** The reads started so far. The read with correlation id `n` is at index `n - 1`. */
      const asked: { readonly deadlineMs: number; readonly recipient: Recipient; answers: number }[] = [];
      const pass = (ms: number): void => {
        nowMs += ms;
        dispatcher.tick(nowMs);
        for (const read of asked) if (read.deadlineMs <= nowMs) assert.equal(read.answers, 1);
      };
      for (const now of course) {
        switch (now.kind) {
          case "ask": {
            const { query, freshness, recipient } = now;
            const read = { deadlineMs: nowMs + now.forMs, recipient, answers: 0 };
            asked.push(read);
            dispatcher.ask(query, freshness, recipient, read.deadlineMs, () => {
              read.answers++;
            });
            break;
          }
          case "flush":
            dispatcher.flush(nowMs, (link, questions) => {
              assert.ok([...links, ...catalogs].includes(link), "sent to a link that is gone");
              for (const { correlationId } of questions) {
                const read = asked[correlationId - 1];
                if (read?.recipient === "leader") assert.equal(link, leader);
                else if (read?.recipient === "replica") assert.ok(links.includes(link));
                assert.equal(read?.answers, 0, "sent after it was answered");
                if (now.takes) attempts.push({ correlationId, link });
              }
              return now.takes;
            });
            break;
          case "links":
            links = now.links;
            leader = now.leader === undefined ? undefined : links[now.leader];
            dispatcher.linksChanged(links, leader);
            break;
          case "catalogs":
            catalogs = now.catalogs;
            dispatcher.catalogsChanged(catalogs);
            break;
          case "answer": {
            const [attempt] = attempts.splice(now.pick % Math.max(1, attempts.length), 1);
            if (attempt === undefined) break;
            const { correlationId, link } = attempt;
            const failed = { kind: "failed", correlationId, code: "unavailable" } as const;
            dispatcher.answer(nowMs, link, now.fails ? failed : rowsReply(correlationId));
            break;
          }
          case "wait":
            pass(now.ms);
            break;
        }
        for (const { answers } of asked) assert.ok(answers <= 1);
      }
      pass(4_000);
      assert.equal(dispatcher.size, 0);
    }),
    { numRuns: byDepth(50, 50, 500) },
  );
});
