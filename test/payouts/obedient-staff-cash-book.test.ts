/**
 * The cash book of drawn histories, which go on for several days. The judge is till.ts. The laws:
 * 1. Each day's amounts add up to what the till and the bank account have gained.
 * 2. Each settlement by hand is one row without an amount. If it names a debt, that is the debt in the true books, which is given up.
 * 3. No later command changes a closed day. An erasure removes its customer's texts, and nothing else.
 * 4. The list, in pages of any size, has the rows of the export.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { testSeed } from "../../scripts/test-seed.ts";
import type { CashBookRow } from "../../src/client/index.ts";
import { byDepth } from "../../src/lib/depth.test-support.ts";
import { dayMs } from "../../src/lib/iso-time.ts";
import { type Buyer, ObedientStaff } from "./obedient-staff.ts";
import { sum } from "./provider-books.ts";
import { type Account, paidPastProvider, TillAndBank } from "./till.ts";
import { type Item, openShop, type Shop, type TransferFate, TruePurchase } from "./true-books.ts";

const acts = fc.record({
  buyer: fc.nat(1),
  kind: fc.oneof(
    { weight: 6, arbitrary: fc.constantFrom("refund", "exchange", "correct", "advice", "advice") },
    { weight: 1, arbitrary: fc.constantFrom("return", "cancel", "erase", "give up") },
  ),
  item: fc.constantFrom<Item>("teapot", "vase", "cup"),
  way: fc.constantFrom("right", "cash", "cash", "unpaid", "unpaid"),
  account: fc.constantFrom<Account>("till", "bank"),
  amount: fc.constantFrom(0, 100, 500, 1_000),
  pays: fc.constantFrom<Buyer["pays"]>("card", "cash", "a part by card", "a part in cash", "a part in cash"),
  chargebackBeyond: fc.constantFrom(undefined, 0, 500),
  transfers: fc.constantFrom<TransferFate>("paid", "paid", "failed"),
  endsDay: fc.boolean(),
});
type Act = typeof acts extends fc.Arbitrary<infer Value> ? Value : never;

const startOf = (day: number): number => Date.parse("2026-12-29") + day * dayMs;
const periodOf = (day: number) => ({
  since: new Date(startOf(day)).toISOString(),
  until: new Date(startOf(day + 1)).toISOString(),
});

async function readDay({ market }: Shop, day: number, limit = 100): Promise<readonly CashBookRow[]> {
  const rows: CashBookRow[] = [];
  for (let after: string | undefined; ;) {
    const page = await market.cashBook({ ...periodOf(day), limit, ...(after && { after }) });
    assert.ok(page.rows.length <= limit);
    rows.push(...page.rows);
    after = page.next;
    if (after === undefined) return rows;
  }
}

/** The buyer hands back what a refund in cash had too much, or gets what it lacked. */
async function correctCashRefund(truth: TruePurchase, refundMinor: number): Promise<void> {
  const path = `/orders/${truth.number}`;
  const last = (await truth.shop.ok(`GET ${path}`)).refunds?.at(-1);
  if (!last?.refundMinor || !last.paidElsewhere || refundMinor >= truth.value) return;
  await truth.shop.ok(`POST ${path}/refunds/correct`, { refundId: last.refundId, refundMinor });
  truth.value -= refundMinor - last.refundMinor;
}

async function perform(staff: ObedientStaff, act: Act): Promise<unknown> {
  const [{ truth }, { kind, item, way, amount }] = [staff, act];
  if (truth.orders.length === 0) return await truth.buy(item, way);
  if (kind === "erase") return await truth.erase();
  // After a settlement by hand, there is no balance to follow, so only further refunds are drawn.
  const isGivenUp = staff.done.has("settle");
  if (kind === "advice") return isGivenUp || (await staff.followAdvice(act));
  if (kind === "give up")
    return (await staff.purchase()).balance?.owedBy === "buyer" && (await staff.settleByHand());
  if (truth.value === 0) return;
  if (kind === "return" || kind === "cancel") return await truth.refund(kind, way === "cash");
  if (kind === "refund")
    return amount > 0 && amount < truth.value && (await truth.refund(amount, way === "cash"));
  if (isGivenUp) return;
  if (kind === "correct") return await correctCashRefund(truth, amount);
  return await truth.exchange(item, truth.isErased && way === "right" ? "cash" : way);
}

/** Two buyers' purchases, from `day` on. */
class History {
  readonly #shop: Shop;
  readonly #staff: readonly ObedientStaff[];
  readonly #accounts = new TillAndBank();
  readonly #closedDays = new Map<number, readonly CashBookRow[]>();
  #settlements = 0;
  day: number;

  constructor(shop: Shop, day: number, hasProgram: boolean) {
    const send: Shop["send"] = (request, body) => {
      if (request.endsWith("/purchase/settle")) this.#settlements++;
      return shop.send(request, body);
    };
    [this.#shop, this.day] = [shop, day];
    this.#staff = [0, 1].map(() => new ObedientStaff(new TruePurchase({ ...shop, send }), hasProgram));
  }

  /** Enters the money that a step moves, and checks law 2. */
  async #observe(staff: ObedientStaff, account: Account, step: () => Promise<unknown>): Promise<void> {
    const { truth } = staff;
    const [paid, owed, refunded] = [paidPastProvider(truth), truth.owed, staff.refunded];
    const settlements = this.#settlements;
    await step();
    const movedMinor = paidPastProvider(truth) - paid;
    this.#accounts.enter(this.day, account, movedMinor);
    if (this.#settlements === settlements) return;
    const { settled, ...row } = (await readDay(this.#shop, this.day)).at(-1) ?? {};
    assert.partialDeepStrictEqual(row, { kind: "settlement", order: truth.orders[0] });
    assert.ok(settled);
    const { owedBy, amountMinor = 0, providerRefundsMinor = refunded } = settled;
    if (owedBy !== "unknown")
      assert.equal(owedBy === "shop" ? -amountMinor : amountMinor, providerRefundsMinor - refunded - owed);
  }

  async perform(act: Act, hasProgram: boolean): Promise<void> {
    const staff = this.#staff[act.buyer];
    assert.ok(staff);
    this.#shop.world.market.wallClock = startOf(this.day) + (act.endsDay ? dayMs - 1 : 0);
    await this.#observe(staff, act.account, () => perform(staff, act));
    if (hasProgram) await staff.truth.payOut(act.transfers);
    await this.#observe(staff, act.account, () => staff.readBalance());
    if (act.endsDay) await this.closeDay();
  }

  /** Checks laws 1, 2 and 4. */
  async closeDay(): Promise<void> {
    const { day } = this;
    const rows = await readDay(this.#shop, day, 1 + (day % 3));
    assert.equal(
      sum(rows.map(({ amountMinor = 0 }) => amountMinor)),
      this.#accounts.gain(day, "till") + this.#accounts.gain(day, "bank"),
    );
    assert.equal(rows.filter(({ amountMinor }) => amountMinor === undefined).length, this.#settlements);
    const lines = (await this.#shop.market.exportCashBook(periodOf(day))).split("\r\n").slice(1, -1);
    assert.deepEqual(
      lines.map((line) => line.split(",").slice(0, 5)),
      rows.map(({ at, kind, order, customer = "", amountMinor }) =>
        [at, kind, order, customer, amountMinor === undefined ? "" : amountMinor / 100].map(String),
      ),
    );
    this.#closedDays.set(this.day++, rows);
    this.#settlements = 0;
  }

  /** Checks law 3. Returns the kinds of all rows. */
  async checkClosedDays(): Promise<readonly string[]> {
    const erased = this.#staff.flatMap(({ truth }) => (truth.isErased ? truth.orders : []));
    const withoutTexts = ({ customer: _, reference: __, note: ___, ...row }: CashBookRow) => row;
    const comparable = (row: CashBookRow) => (erased.includes(row.order) ? withoutTexts(row) : row);
    for (const [day, closed] of this.#closedDays) {
      const rows = await readDay(this.#shop, day);
      assert.deepEqual(rows.map(comparable), closed.map(comparable));
      for (const { order, customer } of rows)
        assert.equal(
          customer,
          this.#staff.find(({ truth }) => truth.orders.includes(order) && !truth.isErased)?.truth.customer,
        );
    }
    return [...this.#closedDays.values()].flat().map(({ kind }) => kind);
  }
}

for (const hasProgram of [false, true])
  test(`the cash book equals the till and the bank statement, ${hasProgram ? "with" : "without"} a payout program`, async (t) => {
    const kinds = new Set<string>();
    let [shop, day] = [await openShop(t), 0];
    const property = fc.property(fc.array(acts, { minLength: 6, maxLength: 16 }), async (drawn) => {
      if (shop.world.market.orders.length > 40) shop = await openShop(t);
      const history = new History(shop, day, hasProgram);
      day += drawn.length + 1;
      for (const act of drawn) await history.perform(act, hasProgram);
      await history.closeDay();
      for (const kind of await history.checkClosedDays()) kinds.add(kind);
    });
    await fc.assert(property, { numRuns: byDepth(5, 20, 300), seed: testSeed });
    // Only a full run draws enough histories to meet each kind whatever the seed.
    const expected = byDepth([], [], ["payment", "installment", "refund", "correction", "settlement"]);
    assert.deepEqual(
      expected.filter((kind) => !kinds.has(kind)),
      [],
    );
  });
