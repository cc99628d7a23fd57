/**
 * The law: whatever staff do while a transfer is under way, programs that record never send more than was refunded.
 * A refund in the dashboard or a corrected payment changes the key that a program would form by itself.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { testSeed } from "../../scripts/test-seed.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { Books } from "./provider-books.ts";
import { stepwise } from "./stepwise.ts";
import { openShop } from "./true-books.ts";

const acts = ["dashboard", "refund", "other id", "first id", "name the difference"] as const;

/** A program takes one step, runs until it is about to send a transfer, or runs to its end. */
const move = fc.record({ program: fc.nat(2), until: fc.constantFrom("step", "transfer", "end") });
const turns = fc.array(fc.oneof(move, fc.constantFrom(...acts)), { maxLength: 8, size: "max" });

test("programs that record pay each refund once, whatever staff do during a transfer", async (t) => {
  const { ok, market, newName } = await openShop(t);
  const property = fc.property(turns, async (history) => {
    const [books, first, other, difference] = [new Books(), newName("pi"), newName("pi"), newName("pi")];
    books.received.set(first, 6_400).set(other, 6_400).set(difference, 2_000);
    books.send(difference, 1, "failed");
    for (const transfer of books.transfers) transfer.acknowledged = true;
    await market.changeItem("vase", { delta: 1 });
    const sold = await ok("POST /orders", { name: "teapot", quantity: 1, reference: first });
    const { number } = await ok(`POST /orders/${sold.number}/exchange`, {
      return: [{ line: 0, quantity: 1 }],
      lines: [{ name: "vase", quantity: 1 }],
    });
    await market.setPayment(number, { paid: "elsewhere" });
    let promised = 0;
    const refund = async (refundMinor: number) => {
      promised += refundMinor;
      await ok(`POST /orders/${number}/refunds`, { refundMinor });
    };
    const name = (order: number, reference: string) =>
      market.setPayment(order, { paid: "provider", reference });
    const staff = {
      async dashboard() {
        books.send((await ok(`GET /orders/${sold.number}`)).reference, 7, "paid");
        await refund(7);
      },
      refund: () => refund(100),
      "other id": () => name(sold.number, other),
      "first id": () => name(sold.number, first),
      "name the difference": () => name(number, difference),
    };
    const programs = [0, 1, 2].map(() => {
      let transfers = 0;
      const step = stepwise((pause) => {
        const api = books.api("paid", pause);
        const refund: typeof api.refund = (...request) => {
          transfers++;
          return api.refund(...request);
        };
        return market.payOut(number, { ...api, refund }, { record: true });
      });
      return async (until: string) => {
        const before = transfers;
        while ((await step()) && (until === "end" || (until === "transfer" && transfers === before)));
      };
    });
    await refund(500);
    const ends = [2, 1, 0].map((program) => ({ program, until: "end" }));
    for (const turn of [{ program: 0, until: "transfer" }, ...history, ...ends]) {
      await (typeof turn === "string" ? staff[turn]() : programs[turn.program]?.(turn.until));
      assert.ok(books.sent() <= promised, `${books.sent()} was sent, but only ${promised} promised`);
    }
    const { outcome, reason = outcome } = await market.payOut(number, books.api(), { record: true });
    if (reason !== "former-payment") assert.deepEqual([reason, books.sent()], ["settled", promised]);
  });
  await fc.assert(property, { numRuns: byDepth(10, 40, 300), seed: testSeed });
});
