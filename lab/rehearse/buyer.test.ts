import assert from "node:assert/strict";
import { test } from "node:test";
import { type BuyerContext, createBuyer } from "./buyer.ts";
import type { BuyerRole } from "./roles.ts";
import { Tally } from "./tally.ts";

test("simulated buyers ask to hold between one unit and `wantsMax`, and retry with fewer units if the stock is insufficient", async () => {
  let available = 5;
  const requested: number[] = [];
  const call = async ({ path, body: { quantity } }: { path: string; body: { quantity: number } }) => {
    if (path !== "holds") return { data: { status: "admitted", ticket: "ticket", available } };
    requested.push(quantity);
    if (quantity > available) return { error: { reason: "insufficient-stock", available } };
    available -= quantity;
    return { data: {} };
  };
  const stage = {
    api: { call, sleep: async () => {} },
    shop: { checkOut: async () => "bought" },
    tally: new Tally(),
    items: ["LP"],
    key: "bzk_1_secret",
    opensMs: 0,
    leadMs: 0,
    wantsMax: 3,
  } as unknown as BuyerContext;
  for (const number of [0, 1, 2])
    await createBuyer(stage, { number, arrives: 0, taste: 0 } as BuyerRole).visit();
  assert.deepEqual([requested, available], [[1, 2, 3, 2], 0]);
});
