import assert from "node:assert/strict";
import { describe, test } from "node:test";
import * as fc from "fast-check";
import { queryLimits } from "../../../api/http/request/limits.ts";
import type { ListQuery, QueryCallback } from "../../../api/http/services/replica-client.ts";
import { position } from "../../../lib/units.ts";
import { step } from "../test-support/steps.test-support.ts";
import { ReadDispatcher } from "./read-dispatcher.ts";

const ordersQuery: ListQuery = { kind: "orders", limit: 10 };
const itemsQuery: ListQuery = { kind: "items", after: 0, limit: 10 };
const { slowAfterMs, retryMs } = queryLimits;
const deadlineMs = 3_000;

/**
 * How a simulated process treats reads:
 * - `well` answers all of them.
 * - `refusing` refuses list queries.
 * - `slow` leaves list queries unanswered.
 * - `stopped` answers nothing.
 * - `empty` has not loaded the market yet, and refuses everything.
 */
type Behaviour = "well" | "refusing" | "slow" | "stopped" | "empty";

/**
 * The test environment: a real `ReadDispatcher`, a clock that the test sets, fake replicas 1 to 3, and fake catalogs 11
 * and 12. Replica 3 is the leader.
 */
class World {
  readonly #behaviourByLink = new Map<number, Behaviour>();
  readonly askedLinks: number[] = [];
  readonly outcomes: string[] = [];
  nowMs = 0;
  readonly #reads = new ReadDispatcher();

  constructor(catalogs: readonly number[] = [11, 12]) {
    this.setReplicaLinks([1, 2, 3], 3);
    this.setCatalogLinks(catalogs);
  }

  setReplicaLinks(links: readonly number[], leader?: number): void {
    this.#reads.linksChanged(links, leader);
  }

  setCatalogLinks(links: readonly number[]): void {
    this.#reads.catalogsChanged(links);
  }

  setBehaviour(behaviour: Behaviour, ...links: readonly number[]): void {
    for (const link of links) this.#behaviourByLink.set(link, behaviour);
  }

  ask(query: ListQuery, answered: QueryCallback = ({ kind }) => this.outcomes.push(kind)): void {
    this.#reads.ask(query, { kind: "stale" }, "list", this.nowMs + deadlineMs, answered);
  }

  /** Simulates a very late answer: the process at `link` answers a request that has already finished. */
  answerLate(link: number): void {
    this.#reads.answer(this.nowMs, link, { kind: "failed", correlationId: 0, code: "unavailable" });
  }

  /** Starts a look-up of one order, and ignores its result. Slow replicas never answer it. */
  lookUpOrder(): void {
    this.#reads.ask(
      { kind: "order", number: 1 },
      { kind: "stale" },
      "replica",
      this.nowMs + deadlineMs,
      () => {},
    );
  }

  /** Sends the queued reads, and immediately delivers the answers of the processes that respond. */
  flush(): void {
    const answers: (() => void)[] = [];
    this.#reads.flush(this.nowMs, (link, questions) => {
      for (const { correlationId, query } of questions) {
        const isProbe = query.kind === "position";
        if (!isProbe) this.askedLinks.push(link);
        const behaviour = this.#behaviourByLink.get(link) ?? "well";
        if (behaviour === "stopped" || (behaviour === "slow" && !isProbe)) continue;
        const refuses = behaviour === "empty" || (behaviour === "refusing" && !isProbe);
        const found = {
          kind: "rows",
          correlationId,
          position: position(1),
          more: false,
          rows: new Uint8Array([0]),
        } as const;
        answers.push(() => {
          this.#reads.answer(
            this.nowMs,
            link,
            refuses ? { kind: "failed", correlationId, code: "unavailable" } : found,
          );
        });
      }
      return true;
    });
    for (const answer of answers) answer();
    if (this.#reads.hasOutgoing) this.flush();
  }

  advanceTime(ms: number): void {
    this.flush();
    for (const endMs = this.nowMs + ms; this.nowMs < endMs;) {
      this.nowMs += 10;
      this.#reads.tick(this.nowMs);
      this.flush();
    }
  }
}

describe("a list query", () => {
  test("list queries go round robin to followers for orders, and to catalogs for items", () => {
    const world = new World();
    for (const query of [ordersQuery, ordersQuery, itemsQuery, itemsQuery]) world.ask(query);
    world.flush();
    assert.deepEqual(new Set(world.askedLinks), new Set([1, 2, 11, 12]));
    assert.deepEqual(world.outcomes, ["rows", "rows", "rows", "rows"]);
  });

  test("a query that lists orders or items is not resent to another process if the first is slow, and fails at its deadline", () => {
    for (const query of [ordersQuery, itemsQuery]) {
      const world = new World();
      world.setBehaviour("slow", 1, 2, 11, 12);
      world.ask(query);
      world.advanceTime(deadlineMs - 10);
      assert.deepEqual([world.askedLinks.length, world.outcomes], [1, []]);
      world.advanceTime(10);
      assert.deepEqual(world.outcomes, ["failed"]);
    }
  });

  test("a list query is sent to a follower even if that follower was too busy for an earlier look-up", () => {
    const world = new World();
    world.setBehaviour("slow", 1, 2);
    world.lookUpOrder();
    world.advanceTime(2 * slowAfterMs);
    assert.deepEqual(world.askedLinks, [1, 2, 3]);
    world.ask(ordersQuery);
    world.flush();
    assert.deepEqual(world.askedLinks.slice(3), [1]);
  });

  test("a list query is refused at once if the followers or catalogs that should serve it are all overloaded", () => {
    for (const [query, able] of [
      [ordersQuery, [1, 2]],
      [itemsQuery, [11, 12]],
    ] as const) {
      const world = new World();
      world.setBehaviour("refusing", ...able);
      world.ask(query);
      world.flush();
      assert.deepEqual([world.outcomes, world.askedLinks.sort()], [["failed"], able]);
    }
  });

  test("queries for a list of items avoid an unresponsive process until it answers again", () => {
    const world = new World();
    world.setBehaviour("stopped", 11, 12, 1);
    world.ask(itemsQuery);
    world.advanceTime(3 * slowAfterMs + 10);
    assert.deepEqual([world.outcomes, world.askedLinks.at(-1)], [["rows"], 2]);
    for (let i = 0; i < 3; i++) world.ask(itemsQuery);
    world.flush();
    assert.deepEqual(world.askedLinks.slice(-4), [2, 2, 2, 2]);
    world.answerLate(12);
    world.setBehaviour("well", 12);
    world.ask(itemsQuery);
    world.flush();
    assert.equal(world.askedLinks.at(-1), 12);
  });

  test("a list query is resent to another process if the first process stops before answering", () => {
    const world = new World();
    world.setBehaviour("slow", 1, 2);
    world.ask(ordersQuery);
    world.advanceTime(2 * slowAfterMs);
    const [first = 0] = world.askedLinks;
    world.setBehaviour("stopped", first);
    world.setBehaviour("well", 3 - first);
    world.advanceTime(2 * slowAfterMs + 10);
    assert.deepEqual([world.askedLinks, world.outcomes], [[first, 3 - first], ["rows"]]);
  });

  test("a list query goes to the leader if only the leader is connected, and waits if no process is connected", () => {
    const world = new World([]);
    world.setReplicaLinks([3], 3);
    for (const query of [ordersQuery, itemsQuery]) world.ask(query);
    world.flush();
    assert.deepEqual(world.askedLinks, [3, 3]);
    world.setReplicaLinks([]);
    world.ask(ordersQuery);
    world.advanceTime(retryMs);
    assert.equal(world.outcomes.length, 2);
    world.setReplicaLinks([5]);
    world.advanceTime(retryMs);
    assert.deepEqual([world.askedLinks.at(-1), world.outcomes.length], [5, 3]);
  });

  test("a list query is resent if its connection closes, and is retried while no process has loaded the market yet", () => {
    const world = new World();
    world.setBehaviour("slow", 1, 2);
    world.ask(ordersQuery);
    world.flush();
    const [first = 0] = world.askedLinks;
    world.setReplicaLinks([3 - first, 3], 3);
    world.flush();
    assert.deepEqual(world.askedLinks, [first, 3 - first]);
    const young = new World();
    young.setBehaviour("empty", 1, 2, 3);
    young.ask(ordersQuery);
    young.advanceTime(10);
    assert.deepEqual([young.askedLinks.length, young.outcomes], [3, []]);
    young.setBehaviour("well", 1, 2, 3);
    young.advanceTime(retryMs);
    assert.deepEqual(young.outcomes, ["rows"]);
  });
});

test("for any event sequence, every list query completes exactly once by its deadline", async () => {
  const links = [1, 2, 3, 11, 12];
  const happening = fc.oneof(
    step("ask", { query: fc.constantFrom(ordersQuery, itemsQuery) }),
    step("behave", {
      link: fc.constantFrom(...links),
      behaviour: fc.constantFrom<Behaviour>("well", "refusing", "slow", "stopped", "empty"),
    }),
    step("links", { open: fc.subarray(links) }),
    step("pass", { ms: fc.integer({ min: 1, max: 90 }) }),
  );
  await fc.assert(
    fc.property(fc.array(happening, { maxLength: 40 }), (course) => {
      const world = new World();
      const ends: { readonly untilMs: number; count: number }[] = [];
      const check = (): void => {
        for (const { untilMs, count } of ends)
          assert.ok(count === 1 || (count === 0 && untilMs > world.nowMs));
      };
      for (const now of course) {
        if (now.kind === "ask") {
          const end = { untilMs: world.nowMs + deadlineMs, count: 0 };
          ends.push(end);
          world.ask(now.query, () => {
            end.count++;
          });
        } else if (now.kind === "behave") world.setBehaviour(now.behaviour, now.link);
        else if (now.kind === "links") {
          const replicas = now.open.filter((link) => link < 10);
          world.setReplicaLinks(replicas, replicas.includes(3) ? 3 : undefined);
          world.setCatalogLinks(now.open.filter((link) => link > 10));
        } else world.advanceTime(now.ms * 10);
        check();
      }
      world.advanceTime(deadlineMs + 10);
      check();
    }),
    { numRuns: 200 },
  );
});
