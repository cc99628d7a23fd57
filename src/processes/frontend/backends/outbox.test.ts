import assert from "node:assert/strict";
import { describe, test } from "node:test";
import * as fc from "fast-check";
import { outboxLimits } from "../../../api/http/request/limits.ts";
import { type FailureCode, failures } from "../../../lib/failure.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { step, weighted } from "../test-support/steps.test-support.ts";
import { Outbox, type SettledSubmission } from "./outbox.ts";

const { deadlineMs, leaderlessMs } = requestTimeouts;
const reply = new Uint8Array([9]);

/** An outbox with a clock that the test sets, and a record of what was sent. */
class World {
  readonly outbox = new Outbox<string>(0);
  /** One string per frame sent, with the link number and the requests, such as `1: a b`. */
  readonly sent: string[] = [];

  submit(request: string, command = new Uint8Array([1])): number {
    return this.outbox.submit(0, command, request).correlationId;
  }

  flush(nowMs = 0, takes = true): void {
    this.outbox.flush(nowMs, (link, submissions) => {
      if (takes) this.sent.push(`${link}: ${submissions.map(({ request }) => request).join(" ")}`);
      return takes;
    });
  }

  /**
   * Makes the replica on link `leader` the leader, using the link number as its term, and flushes all queued orders to
   * it.
   */
  setLeader(leader: number, nowMs = 0, takes = true): void {
    this.outbox.leaderChanged(nowMs, { link: leader, term: leader });
    this.flush(nowMs, takes);
  }

  refuse(
    link: number,
    code: FailureCode,
    nowMs = 1,
    correlationId = 1,
  ): SettledSubmission<string> | undefined {
    return this.outbox.result(nowMs, link, { kind: "failed", correlationId, code });
  }

  tick(nowMs: number): void {
    assert.deepEqual(this.outbox.tick(nowMs), []);
    this.flush(nowMs);
  }
}

const describeSettlements = (settlements: readonly SettledSubmission<string>[]): readonly string[] =>
  settlements.map(({ pending, outcome }) => {
    return `${pending.request}: ${outcome.kind === "reply" ? "reply" : outcome.code}`;
  });

describe("the outbox", () => {
  test("a front-end queues orders until there is a leader, and resends unanswered ones if the leader changes", () => {
    const world = new World();
    const correlationId = world.submit("a");
    world.submit("b");
    world.flush();
    assert.deepEqual(world.sent, []);
    world.setLeader(1);
    world.flush();
    world.setLeader(2, 1);
    assert.deepEqual(world.sent, ["1: a b", "2: a b"]);
    const { outbox } = world;
    assert.equal(outbox.resends, 2);
    // The outbox accepts the first reply, even from the deposed leader, and ignores the second.
    assert.equal(outbox.result(2, 1, { kind: "reply", correlationId, reply })?.pending.request, "a");
    assert.equal(outbox.result(3, 2, { kind: "reply", correlationId, reply }), undefined);
    assert.deepEqual([outbox.size, outbox.bytes], [1, 1]);
  });

  test("an order that the leader keeps refusing fails early only if it is certain that no attempt took effect", () => {
    const world = new World();
    const refused = world.submit("refused");
    world.setLeader(1);
    assert.equal(world.refuse(1, "unavailable", 1, refused), undefined);
    world.tick(leaderlessMs);
    const settlement = world.refuse(1, "unavailable", leaderlessMs, refused);
    assert.deepEqual(describeSettlements(settlement === undefined ? [] : [settlement]), [
      "refused: unavailable",
    ]);
    const doubtful = world.submit("doubtful");
    world.flush();
    world.setLeader(2, 1);
    assert.equal(world.refuse(2, "unavailable", leaderlessMs, doubtful), undefined);
  });

  const endings: readonly (readonly [what: string, happens: (world: World) => void, fate: FailureCode])[] = [
    ["was never handed to a link", () => {}, "unavailable"],
    ["waits for a leader's answer", (world) => world.setLeader(1), "outcome-unknown"],
    [
      "was on a link that ended",
      (world) => {
        world.setLeader(1);
        world.outbox.linkLost(1, 1);
      },
      "outcome-unknown",
    ],
    [
      "was on a link that took nothing",
      (world) => {
        world.setLeader(1, 0, false);
        world.outbox.linkLost(1, 1);
      },
      "unavailable",
    ],
    ...(["not-leader", "unavailable", "outcome-unknown"] as const).map(
      (code) =>
        [
          `was refused with ${code}`,
          (world: World) => {
            world.setLeader(1);
            world.refuse(1, code);
          },
          code === "outcome-unknown" ? code : "unavailable",
        ] as const,
    ),
    [
      "was refused only by the second leader, the first having said nothing",
      (world) => {
        world.setLeader(1);
        world.setLeader(2, 1);
        world.refuse(2, "not-leader", 2);
      },
      "outcome-unknown",
    ],
  ];
  test("an order that times out fails as `outcome-unknown` if it may have been executed, and otherwise as `unavailable`", () => {
    for (const [what, happens, fate] of endings) {
      const world = new World();
      world.submit("a");
      happens(world);
      assert.deepEqual(describeSettlements(world.outbox.tick(deadlineMs - 1)), [], what);
      assert.deepEqual(describeSettlements(world.outbox.tick(deadlineMs)), [`a: ${fate}`], what);
    }
  });

  test("the outbox resends a refused order only after the retry delay", () => {
    const world = new World();
    world.submit("a");
    world.setLeader(1);
    world.refuse(1, "not-leader");
    world.tick(2);
    assert.equal(world.sent.length, 1);
    world.tick(1 + outboxLimits.retryMs);
    assert.equal(world.sent.length, 2);
  });

  test("a front-end refuses new orders if its outgoing queue is full, or if there has been no leader for too long", () => {
    const { outbox } = new World();
    assert.equal(outbox.admission(leaderlessMs - 1, 1), "open");
    assert.equal(outbox.admission(leaderlessMs, 1), "leaderless");
    outbox.leaderChanged(leaderlessMs, { link: 1, term: 1 });
    assert.equal(outbox.admission(leaderlessMs, 1), "open");
    assert.equal(outbox.admission(0, outboxLimits.pendingOrders + 1), "full");
    outbox.submit(0, new Uint8Array(outboxLimits.pendingBytes + 1), "a");
    assert.equal(outbox.admission(0, 1), "full");
  });

  test("the outbox splits resent orders into frames of limited size", () => {
    const world = new World();
    for (const request of ["a", "b"]) world.submit(request, new Uint8Array(outboxLimits.frameBytes));
    world.setLeader(1);
    assert.deepEqual(world.sent, ["1: a", "1: b"]);
  });
});

/** Generates a random event for an outbox. Only `wait` events advance the clock. */
const randomEvent = fc.oneof(
  weighted(4, step("submit")),
  weighted(3, step("flush", { takes: fc.boolean() })),
  weighted(2, step("lead", { replica: fc.nat(2) })),
  weighted(1, step("nobody-leads")),
  weighted(1, step("lose", { replica: fc.nat(2) })),
  weighted(
    4,
    step("answer", {
      pick: fc.nat(),
      with: fc.constantFrom<"reply" | FailureCode>("reply", "not-leader", "unavailable", "outcome-unknown"),
    }),
  ),
  weighted(3, step("wait", { ms: fc.integer({ min: 1, max: 4_000 }) })),
);

test("under random failures, a front-end resolves every order exactly once, and never falsely reports that it had no effect", async () => {
  await fc.assert(
    fc.property(fc.array(randomEvent, { maxLength: 80 }), (course) => {
      let nowMs = 1;
      const outbox = new Outbox<number>(nowMs);
      const links = [1, 2, 3];
      let nextLink = 4;
      let term = 0;
      /** Attempts that were sent and not answered. */
      let attempts: { readonly correlationId: number; readonly link: number }[] = [];
      /**
       * For each correlation id, the number of attempts that may have been executed. An attempt on a closed link stays
       * counted forever.
       */
      const unresolved = new Map<number, number>();
      const orders = new Map<number, { readonly command: Uint8Array; readonly deadlineMs: number }>();
      const settled = new Set<number>();
      const count = (correlationId: number, by: number) =>
        unresolved.set(correlationId, (unresolved.get(correlationId) ?? 0) + by);
      const settle = ({ pending: { correlationId }, outcome }: SettledSubmission<number>): void => {
        assert.ok(!settled.has(correlationId), "settled twice");
        settled.add(correlationId);
        if (outcome.kind === "failed" && outcome.code === "unavailable")
          assert.equal(
            unresolved.get(correlationId) ?? 0,
            0,
            "called definite with an attempt unaccounted for",
          );
      };
      const pass = (ms: number): void => {
        nowMs += ms;
        for (const settlement of outbox.tick(nowMs)) settle(settlement);
        for (const [correlationId, order] of orders)
          if (order.deadlineMs <= nowMs) assert.ok(settled.has(correlationId), "not settled by its deadline");
      };
      for (const now of course) {
        switch (now.kind) {
          case "submit": {
            if (outbox.admission(nowMs, 1) !== "open") break;
            const command = new Uint8Array([orders.size]);
            const { correlationId } = outbox.submit(nowMs, command, orders.size);
            orders.set(correlationId, { command, deadlineMs: nowMs + deadlineMs });
            break;
          }
          case "flush":
            outbox.flush(nowMs, (link, submissions) => {
              assert.ok(links.includes(link), "sent to a link that is gone");
              for (const { correlationId, command } of submissions) {
                assert.equal(orders.get(correlationId)?.command, command, "sent under another id");
                assert.ok(!settled.has(correlationId), "sent after it was settled");
                if (!now.takes) continue;
                attempts.push({ correlationId, link });
                count(correlationId, 1);
              }
              return now.takes;
            });
            break;
          case "lead":
            outbox.leaderChanged(nowMs, { link: links[now.replica] as number, term: ++term });
            break;
          case "nobody-leads":
            outbox.leaderChanged(nowMs, undefined);
            break;
          case "lose": {
            const lost = links[now.replica] as number;
            links[now.replica] = nextLink++;
            outbox.linkLost(nowMs, lost);
            attempts = attempts.filter(({ link }) => link !== lost);
            break;
          }
          case "answer": {
            const [attempt] = attempts.splice(now.pick % Math.max(1, attempts.length), 1);
            if (attempt === undefined) break;
            const { correlationId, link } = attempt;
            if (now.with !== "reply" && failures[now.with].definite) count(correlationId, -1);
            const settlement = outbox.result(
              nowMs,
              link,
              now.with === "reply"
                ? { kind: "reply", correlationId, reply }
                : { kind: "failed", correlationId, code: now.with },
            );
            if (settlement !== undefined) settle(settlement);
            break;
          }
          case "wait":
            pass(now.ms);
            break;
        }
      }
      pass(deadlineMs);
      assert.deepEqual([settled.size, outbox.size, outbox.bytes], [orders.size, 0, 0]);
    }),
    { numRuns: 500 },
  );
});
