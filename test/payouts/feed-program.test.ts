/**
 * A payout program that takes its amounts from the feed, deducts `money-moved`, and retries what the provider refuses.
 * Staff mark what it has paid, and pay what it has not, in the way that the market accepts. The buyer must get each
 * refund once.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { testSeed } from "../../scripts/test-seed.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { pick, seededRandom } from "../../src/lib/random.ts";
import { shopFor } from "../../src/processes/frontend/test-support/shop.test-support.ts";
import { sum } from "./stripe-shop.ts";

type Shop = Awaited<ReturnType<typeof shopFor>>;

const priceMinor = 10_000;

class Purchase {
  readonly #shop: Shop;
  readonly #number: number;
  readonly #seenChanges = new Set<string>();
  /** The program's amounts to pay, by the refund's id. */
  readonly #queue = new Map<number, number>();
  #movedMinor = 0;
  grantedMinor = 0;
  paidMinor = 0;

  constructor(shop: Shop, number: number) {
    [this.#shop, this.#number] = [shop, number];
  }

  #send(method: string, path: string, body?: object) {
    return this.#shop.ok(`${method} /orders/${this.#number}/${path}`, body);
  }

  async refund(refundMinor: number): Promise<void> {
    await this.#send("POST", "refunds", { refundMinor });
    this.grantedMinor += refundMinor;
  }

  /** An order's history is its part of the feed. */
  async runProgram(isAccepted: boolean): Promise<void> {
    for (const { id, kind, refund, reversal, moved } of await this.#send("GET", "history")) {
      if (this.#seenChanges.has(id)) continue;
      this.#seenChanges.add(id);
      if (kind === "order-refunded" && !refund.reference)
        this.#queue.set(refund.refundId, refund.refundMinor);
      if (kind === "refund-reversed") this.#queue.delete(reversal.refundId);
      if (kind === "money-moved") this.#movedMinor += moved.amountMinor;
    }
    const dueMinor = sum([...this.#queue.values()]) + this.#movedMinor;
    if (!isAccepted || dueMinor <= 0) return;
    this.paidMinor += dueMinor;
    this.#queue.clear();
    this.#movedMinor = 0;
    await this.#send("POST", "movements", { amountMinor: -dueMinor, method: "provider" });
  }

  /** Returns whether anything was owed. Staff first try a movement, and follow its refusal. */
  async payInCash(): Promise<boolean> {
    const { owedBy, amountMinor } = (await this.#send("GET", "purchase")).balance;
    if (owedBy !== "shop") return false;
    const movement = { amountMinor: -amountMinor, method: "cash" };
    const { error } = await this.#shop.send(`POST /orders/${this.#number}/movements`, movement);
    this.paidMinor += amountMinor;
    if (error === undefined) return true;
    assert.equal(error.obstacle, "provider-refunds");
    for (const refundId of this.#queue.keys())
      await this.#send("POST", "refunds/correct", {
        refundId,
        paidElsewhere: true,
        movement: { method: "cash" },
      });
    return true;
  }
}

test("a program that goes by the feed's refunds pays none that staff have paid", async (t) => {
  const [shop, random] = [await shopFor(t), seededRandom(testSeed)];
  await shop.add("Vase", { quantity: 500, priceMinor });
  let cashPayments = 0;
  for (let i = 0; i < byDepth(4, 30); i++) {
    const { number } = await shop.ok("POST /orders", { name: "Vase", quantity: 1, reference: `pi_${i}` });
    const purchase = new Purchase(shop, number);
    for (let round = 0; round < 5; round++) {
      if (random() < 0.7) await purchase.refund(pick(random, [500, 1_000, 2_000]));
      await purchase.runProgram(random() < 0.4);
      if (random() < 0.6 && (await purchase.payInCash())) cashPayments++;
    }
    await purchase.runProgram(true);
    assert.equal(purchase.paidMinor, purchase.grantedMinor, `order ${number}`);
  }
  assert.ok(cashPayments > 0);
});
