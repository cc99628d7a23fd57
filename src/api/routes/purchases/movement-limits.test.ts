/**
 * Careless staff try movements of any amount, while a payout program claims, makes and fails transfers. The books here
 * are what one could count: what the goods cost, what the provider holds, and what is in the till.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { byDepth } from "../../../lib/depth.test-support.ts";
import { shopFor } from "../../../processes/frontend/test-support/shop.test-support.ts";

type Shop = Awaited<ReturnType<typeof shopFor>>;

const priceMinor = 100;
const amount = fc.constantFrom(10, 20, 30, 60, 100);
const step = fc.oneof(
  fc.record({ kind: fc.constantFrom("refund", "refund", "refund-in-cash", "withdraw"), amountMinor: amount }),
  { weight: 2, arbitrary: fc.record({ kind: fc.constant("program"), fails: fc.boolean() }) },
  {
    weight: 3,
    arbitrary: fc.record({
      kind: fc.constant("move"),
      amountMinor: amount,
      sign: fc.constantFrom(1, -1),
      correction: fc.constantFrom(false, false, true),
    }),
  },
);

class Purchase {
  readonly #shop: Shop;
  readonly #path: string;
  readonly #seen: Set<string>;
  /** The refunds that are meant for the card, and can still be withdrawn. */
  readonly #refunds: { readonly refundId: number; readonly refundMinor: number }[] = [];
  chargeMinor = priceMinor;
  heldMinor: number;
  tillMinor = 0;
  /** All refunds that were ever meant for the card, less what the card has got. */
  grantedMinor = 0;
  /** The program never repeats these transfers. It forgets them once the books agree. */
  failedMinor = 0;
  claimedMinor = 0;
  /** Whether the program has reported on the present figures. */
  isCompared = false;

  constructor(shop: Shop, order: number, cardMinor: number, seen: Set<string>) {
    this.#shop = shop;
    this.#path = `/orders/${order}`;
    this.#seen = seen;
    this.heldMinor = cardMinor;
  }

  /** It is negative if the shop owes it. */
  get debtMinor(): number {
    return this.chargeMinor - this.heldMinor - this.tillMinor;
  }

  get nextTransferMinor(): number {
    return Math.max(0, Math.min(-this.debtMinor, this.heldMinor) - this.failedMinor);
  }

  async refund(wishedMinor: number, isInCash: boolean): Promise<void> {
    const refundMinor = Math.min(wishedMinor, this.chargeMinor);
    if (refundMinor === 0) return;
    const body = { refundMinor, paidElsewhere: isInCash, ...(isInCash && { movement: { method: "cash" } }) };
    const { refunds } = await this.#shop.ok(`POST ${this.#path}/refunds`, body);
    this.chargeMinor -= refundMinor;
    this.isCompared = false;
    if (isInCash) this.tillMinor -= refundMinor;
    else {
      this.grantedMinor += refundMinor;
      this.#refunds.push(refunds.at(-1));
    }
  }

  async withdraw(): Promise<void> {
    const last = this.#refunds.pop();
    if (last === undefined) return;
    await this.#shop.ok(`POST ${this.#path}/refunds/correct`, { refundId: last.refundId, refundMinor: 0 });
    this.chargeMinor += last.refundMinor;
    this.isCompared = false;
  }

  /** One round: ends the claimed transfer, and then claims another or reports. */
  async runProgram(fails: boolean): Promise<void> {
    if (fails) this.failedMinor += this.claimedMinor;
    else {
      this.heldMinor -= this.claimedMinor;
      this.grantedMinor -= this.claimedMinor;
    }
    assert.ok(this.grantedMinor >= 0, "the card got more than the shop has refunded");
    const { version, providerBalanceMinor } = await this.#shop.ok(`GET ${this.#path}/purchase`);
    assert.equal(providerBalanceMinor, this.chargeMinor - this.tillMinor);
    this.claimedMinor = this.nextTransferMinor;
    this.isCompared = this.claimedMinor === 0;
    if (this.debtMinor >= 0) this.failedMinor = 0;
    const finding = { version, amountMinor: Math.abs(this.debtMinor), ...this.#finding() };
    await this.#shop.ok(`POST ${this.#path}/purchase/outcome`, finding);
  }

  #finding(): object {
    if (this.claimedMinor > 0) return { outcome: "unknown", reason: "transferring" };
    if (this.debtMinor >= 0) return { outcome: this.debtMinor === 0 ? "settled" : "shortfall" };
    return this.heldMinor > 0 ? { outcome: "failed" } : { outcome: "refused", reason: "exceeds-payments" };
  }

  /** If the amount is refused, staff send the largest one that the refusal names. */
  async move(wishedMinor: number, sign: number, correction: boolean): Promise<void> {
    const request = `POST ${this.#path}/movements`;
    const bodyWith = (minor: number) => ({ amountMinor: sign * minor, method: "cash", correction });
    const { error } = await this.#shop.send(request, bodyWith(wishedMinor));
    const movedMinor: number = error?.availableMinor ?? wishedMinor;
    if (error !== undefined) {
      assert.equal(error.reason, "movement-refused");
      this.#seen.add(error.obstacle);
      await this.#shop.refused("movement-refused", request, bodyWith(movedMinor + 1));
      if (movedMinor > 0) await this.#shop.ok(request, bodyWith(movedMinor));
    }
    if (this.isCompared && !correction)
      assert.equal(
        movedMinor,
        Math.min(wishedMinor, Math.max(0, sign * this.debtMinor)),
        "the debt can move",
      );
    if (movedMinor === 0) return;
    this.#seen.add(`${correction ? "correction" : "movement"} ${sign > 0 ? "in" : "out"}`);
    if (sign < 0 && !correction) {
      const programMayPayMinor = Math.max(this.claimedMinor, this.nextTransferMinor);
      assert.ok(movedMinor <= -this.debtMinor - programMayPayMinor, "staff pay what the program may pay");
      if (this.failedMinor > 0) this.#seen.add("in place of a transfer");
    }
    this.tillMinor += sign * movedMinor;
    this.isCompared = false;
  }
}

test("a movement never makes the program pay, or pays what it may pay, and every known debt can move", async (t) => {
  const shop = await shopFor(t);
  await shop.add("Vase", { quantity: 5_000, priceMinor });
  const seen = new Set<string>();
  let tillMinor = 0;
  const steps = fc.array(step, { minLength: 8, maxLength: 20, size: "max" });
  const property = fc.property(fc.constantFrom(0, 40, 100), steps, async (cardMinor, drawn) => {
    const { number } = await shop.ok("POST /orders", { name: "Vase", quantity: 1, paid: "unpaid" });
    const card = { paid: "provider", reference: `pi_${number}`, amountMinor: cardMinor };
    if (cardMinor > 0) await shop.ok(`POST /orders/${number}/payment`, card);
    const purchase = new Purchase(shop, number, cardMinor, seen);
    for (const next of drawn) {
      if (next.kind === "program") await purchase.runProgram(next.fails);
      else if (next.kind === "move") await purchase.move(next.amountMinor, next.sign, next.correction);
      else if (next.kind === "withdraw") await purchase.withdraw();
      else await purchase.refund(next.amountMinor, next.kind === "refund-in-cash");
    }
    do await purchase.runProgram(false);
    while (!purchase.isCompared);
    tillMinor += purchase.tillMinor;
  });
  const [refund, fail] = [
    { kind: "refund", amountMinor: 20 } as const,
    { kind: "program", fails: true } as const,
  ];
  const move = (sign: 1 | -1, correction = false) =>
    ({ kind: "move", amountMinor: 100, sign, correction }) as const;
  await fc.assert(property, {
    numRuns: byDepth(25, 100, 1_500),
    examples: [
      [100, [refund, fail, move(-1), move(1), fail, move(-1)]],
      [0, [move(1), refund, move(-1), move(1, true), move(-1, true)]],
    ],
  });

  const book = await (await fetch(`${shop.world.url}/reports/cash-book?format=csv`)).text();
  const amounts = book
    .split("\r\n")
    .slice(1, -1)
    .map((row) => Math.round(100 * Number(row.split(",")[4])));
  assert.equal(
    amounts.reduce((sum, each) => sum + each, 0),
    tillMinor,
  );
  assert.deepEqual([...seen].sort(), [
    ...["correction in", "correction out", "exceeds-debt", "exceeds-movements", "in place of a transfer"],
    ...["movement in", "movement out", "provider-refunds", "unknown-balance"],
  ]);
});

test("a correction needs an entry of its method and direction, and uses that entry up", async (t) => {
  const shop = await shopFor(t);
  await shop.add("Vase", { quantity: 5_000, priceMinor });
  const method = fc.constantFrom("cash" as const, "bank" as const);
  const kind = fc.constantFrom("in", "refund", "take back", "rebook in", "rebook out");
  const steps = fc.array(fc.tuple(kind, method, fc.constantFrom(5, 10)), { minLength: 10, maxLength: 10 });
  const property = fc.property(steps, async (drawn) => {
    const { number } = await shop.ok("POST /orders", { name: "Vase", quantity: 1, paid: "unpaid" });
    const [cameIn, wentOut] = [
      { cash: 0, bank: 0 },
      { cash: 0, bank: 0 },
    ];
    const request = `POST /orders/${number}/movements`;
    for (const [kind, method, minor] of drawn) {
      const booked = kind === "refund" || kind === "rebook out" ? wentOut : cameIn;
      const other = method === "cash" ? "bank" : "cash";
      if (kind === "in" || kind === "refund") {
        const refund = { refundMinor: minor, paidElsewhere: true, movement: { method } };
        if (kind === "in") await shop.ok(request, { amountMinor: minor, method });
        else await shop.ok(`POST /orders/${number}/refunds`, refund);
        booked[method] += minor;
        continue;
      }
      const { error } = await shop.send(request, {
        amountMinor: kind === "rebook in" ? minor : -minor,
        ...(kind === "take back" ? { method, correction: true } : { method: other, formerMethod: method }),
      });
      assert.equal(error?.availableMinor, booked[method] < minor ? booked[method] : undefined);
      if (booked[method] < minor) continue;
      assert.equal(error, undefined);
      booked[method] -= minor;
      if (kind !== "take back") booked[other] += minor;
    }
  });
  await fc.assert(property, { numRuns: byDepth(15, 50, 500) });
});

test("of simultaneous corrections without a precondition, only those pass that the entries of their method cover", async (t) => {
  const { add, ok, send } = await shopFor(t);
  await add("Vase", { quantity: 2, priceMinor });
  await ok("POST /orders", { name: "Vase", quantity: 1, paid: "elsewhere", movement: { method: "cash" } });
  await ok("POST /orders", { name: "Vase", quantity: 1, paid: "unpaid" });
  for (const method of ["cash", "bank"]) await ok("POST /orders/1/movements", { amountMinor: 50, method });
  for (const [order, body] of [
    [0, { amountMinor: 100, method: "bank", formerMethod: "cash" }],
    [1, { amountMinor: -50, method: "cash", correction: true }],
  ] as const) {
    const request = `POST /orders/${order}/movements`;
    assert.equal((await send(`${request}?dryRun=true`, body)).error, undefined);
    const replies = await Promise.all([1, 2, 3].map(() => send(request, body)));
    assert.deepEqual(
      replies.flatMap(({ error }) => error?.obstacle ?? []),
      ["exceeds-movements", "exceeds-movements"],
    );
    assert.equal((await send(`${request}?dryRun=true`, body)).error.availableMinor, 0);
  }
});
