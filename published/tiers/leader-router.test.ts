import assert from "node:assert/strict";
import { test } from "node:test";
import { designs } from "../../src/protocol/designs.ts";
import { FailedAnswer, type Link } from "../protocol/messages.ts";
import { Trace } from "../protocol/trace.ts";
import { LeaderRouter } from "./leader-router.ts";

for (const [failing, leader] of [
  [["trade"], 2],
  [["trade", "ping"], 1],
] as const)
  test(`an order is not resent if the leader answers ${failing.join(" and ")} with an error, and replica ${leader} then leads`, async () => {
    const trades: number[] = [];
    const link = (id: number): Link => ({
      name: `order-${id}`,
      async ask({ kind }) {
        if (kind === "trade") trades.push(id);
        if (id === 1 || !failing.some((one) => one === kind)) return { kind: "done" };
        throw new FailedAnswer("down", { kind: "error", status: 503, message: "down" });
      },
    });
    const [emit, orders] = [() => undefined, new Map([1, 2].map((id) => [id, link(id)]))];
    const router = new LeaderRouter({ design: designs.asterix, orders, catalogs: new Map(), emit });
    router.leader = 2;
    const wish = { name: "FishCo", side: "buy", quantity: 1 } as const;
    await assert.rejects(router.ask({ kind: "trade", wish }, new Trace(emit)), FailedAnswer);
    assert.deepEqual([trades, router.leader], [[2], leader]);
  });
