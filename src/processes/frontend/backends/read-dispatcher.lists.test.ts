import assert from "node:assert/strict";
import { describe, test } from "node:test";
import fc from "fast-check";
import { queryLimits } from "../../../api/http/request/limits.ts";
import type { ListQuery, OnAnswer } from "../../../api/http/services/replica-client.ts";
import { position } from "../../../lib/units.ts";
import { step } from "../testing/steps.test-support.ts";
import { ReadDispatcher } from "./read-dispatcher.ts";

const orders: ListQuery = { kind: "orders", limit: 10 };
const items: ListQuery = { kind: "items", after: 0, limit: 10 };
const { slowAfterMs, retryMs } = queryLimits;
const deadlineMs = 3_000;

/**
 * How a simulated process treats reads: `well` answers all, `refusing` refuses list queries, `slow` leaves list queries
 * unanswered, `stopped` answers nothing, and `empty` has no market yet and refuses everything.
 */
type Behaviour = "well" | "refusing" | "slow" | "stopped" | "empty";

/**
 * Replicas 1 to 3, of which 3 leads, and catalogs 11 and 12, with a real `ReadDispatcher` and a clock that
 * the test sets.
 */
class World {
  readonly #conduct = new Map<number, Behaviour>();
  readonly asked: number[] = [];
  readonly ended: string[] = [];
  nowMs = 0;
  readonly #reads = new ReadDispatcher();

  constructor(catalogs: readonly number[] = [11, 12]) {
    this.links([1, 2, 3], 3);
    this.catalogs(catalogs);
  }

  links(links: readonly number[], leader?: number): void {
    this.#reads.linksChanged(links, leader);
  }

  catalogs(links: readonly number[]): void {
    this.#reads.catalogsChanged(links);
  }

  behave(behaviour: Behaviour, ...links: readonly number[]): void {
    for (const link of links) this.#conduct.set(link, behaviour);
  }

  ask(query: ListQuery, answered: OnAnswer = ({ kind }) => this.ended.push(kind)): void {
    this.#reads.ask(query, { kind: "stale" }, "list", this.nowMs + deadlineMs, answered);
  }

  /** Delivers an answer on this link for a request that finished long ago. */
  answerLate(link: number): void {
    this.#reads.answer(this.nowMs, link, { kind: "failed", correlationId: 0, code: "unavailable" });
  }

  /** Starts a look-up of one order, and ignores its result. Slow replicas never answer it. */
  lookUpInVain(): void {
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
        if (!isProbe) this.asked.push(link);
        const behaviour = this.#conduct.get(link) ?? "well";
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

  pass(ms: number): void {
    this.flush();
    for (const endMs = this.nowMs + ms; this.nowMs < endMs; ) {
      this.nowMs += 10;
      this.#reads.tick(this.nowMs);
      this.flush();
    }
  }
}

describe("a list query", () => {
  test("goes round robin to followers if it lists orders, and to catalogs if it lists items", () => {
    const world = new World();
    for (const query of [orders, orders, items, items]) world.ask(query);
    world.flush();
    assert.deepEqual(new Set(world.asked), new Set([1, 2, 11, 12]));
    assert.deepEqual(world.ended, ["rows", "rows", "rows", "rows"]);
  });

  test("stays with a slow process until its deadline, and is not sent to a second process", () => {
    for (const query of [orders, items]) {
      const world = new World();
      world.behave("slow", 1, 2, 11, 12);
      world.ask(query);
      world.pass(deadlineMs - 10);
      assert.deepEqual([world.asked.length, world.ended], [1, []]);
      world.pass(10);
      assert.deepEqual(world.ended, ["failed"]);
    }
  });

  test("is sent to a follower even if that follower was too busy for a look-up", () => {
    const world = new World();
    world.behave("slow", 1, 2);
    world.lookUpInVain();
    world.pass(2 * slowAfterMs);
    assert.deepEqual(world.asked, [1, 2, 3]);
    world.ask(orders);
    world.flush();
    assert.deepEqual(world.asked.slice(3), [1]);
  });

  test("is refused at once if its preferred processes are all overloaded, instead of falling back to the leader or to replicas", () => {
    for (const [query, able] of [
      [orders, [1, 2]],
      [items, [11, 12]],
    ] as const) {
      const world = new World();
      world.behave("refusing", ...able);
      world.ask(query);
      world.flush();
      assert.deepEqual([world.ended, world.asked.sort()], [["failed"], able]);
    }
  });

  test("moves on from stopped processes, and later list queries avoid those processes until they answer again", () => {
    const world = new World();
    world.behave("stopped", 11, 12, 1);
    world.ask(items);
    world.pass(3 * slowAfterMs + 10);
    assert.deepEqual([world.ended, world.asked.at(-1)], [["rows"], 2]);
    for (let i = 0; i < 3; i++) world.ask(items);
    world.flush();
    assert.deepEqual(world.asked.slice(-4), [2, 2, 2, 2]);
    world.answerLate(12);
    world.behave("well", 12);
    world.ask(items);
    world.flush();
    assert.equal(world.asked.at(-1), 12);
  });

  test("is resent to another process if its process stops while the query is waiting", () => {
    const world = new World();
    world.behave("slow", 1, 2);
    world.ask(orders);
    world.pass(2 * slowAfterMs);
    const [first = 0] = world.asked;
    world.behave("stopped", first);
    world.behave("well", 3 - first);
    world.pass(2 * slowAfterMs + 10);
    assert.deepEqual([world.asked, world.ended], [[first, 3 - first], ["rows"]]);
  });

  test("goes to the leader if no other process is connected, and waits for a connection if none is", () => {
    const world = new World([]);
    world.links([3], 3);
    for (const query of [orders, items]) world.ask(query);
    world.flush();
    assert.deepEqual(world.asked, [3, 3]);
    world.links([]);
    world.ask(orders);
    world.pass(retryMs);
    assert.equal(world.ended.length, 2);
    world.links([5]);
    world.pass(retryMs);
    assert.deepEqual([world.asked.at(-1), world.ended.length], [5, 3]);
  });

  test("is resent when its connection closes, and retried while no process has a market yet", () => {
    const world = new World();
    world.behave("slow", 1, 2);
    world.ask(orders);
    world.flush();
    const [first = 0] = world.asked;
    world.links([3 - first, 3], 3);
    world.flush();
    assert.deepEqual(world.asked, [first, 3 - first]);
    const young = new World();
    young.behave("empty", 1, 2, 3);
    young.ask(orders);
    young.pass(10);
    assert.deepEqual([young.asked.length, young.ended], [3, []]);
    young.behave("well", 1, 2, 3);
    young.pass(retryMs);
    assert.deepEqual(young.ended, ["rows"]);
  });
});

test("for any event sequence, every list query completes exactly once by its deadline", () => {
  const links = [1, 2, 3, 11, 12];
  const happening = fc.oneof(
    step("ask", { query: fc.constantFrom(orders, items) }),
    step("behave", {
      link: fc.constantFrom(...links),
      behaviour: fc.constantFrom<Behaviour>("well", "refusing", "slow", "stopped", "empty"),
    }),
    step("links", { open: fc.subarray(links) }),
    step("pass", { ms: fc.integer({ min: 1, max: 90 }) }),
  );
  fc.assert(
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
        } else if (now.kind === "behave") world.behave(now.behaviour, now.link);
        else if (now.kind === "links") {
          const replicas = now.open.filter((link) => link < 10);
          world.links(replicas, replicas.includes(3) ? 3 : undefined);
          world.catalogs(now.open.filter((link) => link > 10));
        } else world.pass(now.ms * 10);
        check();
      }
      world.pass(deadlineMs + 10);
      check();
    }),
    { numRuns: 200 },
  );
});
