/**
 * Models the money that the shop still has from one order, and the taxes included in it. The model follows the manual's
 * formulas without rounding to cents. It accepts the market's rounded taxes if they are within a few cents of its own.
 */
import { assert, present } from "../../../src/lib/assert.ts";
import {
  type Adjustment,
  type Basket,
  type RefundTarget,
  type ReplyData,
  type ShownTax,
  sum,
} from "./model-actions.ts";
import { chargeFor, paidFor, priceOf } from "./model-cash.ts";

/** Amounts of money, one for each order line, followed by one for shipping and one for fees. */
type Parts = readonly number[];

interface Refund {
  readonly amountMinor: number;
  readonly parts: Parts;
  /** What was paid for the returned units. */
  readonly returned: Parts;
  state: "paid" | "credited" | "reversed";
  taxes?: readonly ShownTax[];
}

const roundingMaxMinor = 4;

export const nameOfTax = ({ label, included = false }: Omit<ShownTax, "amountMinor">): string =>
  `${label}/${included}`;

const total = (all: readonly ShownTax[]): number => sum(all.map(({ amountMinor }) => amountMinor));
const amountOf = (name: string, taxes: readonly ShownTax[] = []): number =>
  total(taxes.filter((tax) => nameOfTax(tax) === name));
const plus = (parts: Parts, more: Parts, times = 1): Parts =>
  parts.map((part, i) => Math.max(0, part + times * (more[i] ?? 0)));

export class Till {
  readonly refunds: Refund[] = [];
  readonly #basket: Basket;
  readonly #taxes: readonly Adjustment[];
  readonly #paid: Parts;
  #left: Parts;
  /** What the shop still owes the buyer for returned goods, because the refunds for those returns were reversed. */
  #owed: Parts;

  constructor(basket: Basket) {
    const { lines, adjustments = [] } = basket;
    const charge = (name: string): number =>
      total(adjustments.filter(({ kind, of = kind, included }) => of === name && !included));
    this.#basket = basket;
    this.#taxes = adjustments.filter(({ kind }) => kind === "tax");
    this.#paid = [
      ...lines.map(({ quantity }, i) => paidFor(basket, i, quantity)),
      charge("shipping"),
      charge("fee"),
    ];
    this.#left = this.#paid;
    this.#owed = this.#paid.map(() => 0);
  }

  get #standing(): readonly Refund[] {
    return this.refunds.filter(({ state }) => state !== "reversed");
  }

  get balanceMinor(): number {
    return chargeFor(this.#basket) - total(this.#standing);
  }

  /**
   * The collected and refunded amount of each of the order's taxes. A refund is included only after `check` has read
   * its taxes from the market's reply.
   */
  get taxes(): readonly {
    readonly name: string;
    readonly collectedMinor: number;
    readonly refundedMinor: number;
  }[] {
    return Array.from(new Set(this.#taxes.map(nameOfTax)), (name) => ({
      name,
      collectedMinor: amountOf(name, this.#taxes),
      refundedMinor: sum(this.#standing.map(({ taxes }) => amountOf(name, taxes))),
    }));
  }

  refund(amountMinor: number, target: RefundTarget = {}): void {
    const parts = this.#take(amountMinor, this.#only(target, this.#owed), this.#only(target));
    this.#owed = plus(this.#owed, parts, -1);
    this.refunds.push({ amountMinor, parts, returned: [], state: "paid" });
  }

  refundReturn(amountMinor: number, returned: Parts, state: Refund["state"]): void {
    this.refunds.push({ amountMinor, parts: this.#take(amountMinor, returned), returned, state });
  }

  reverse(refund: Refund): void {
    refund.state = "reversed";
    this.#left = plus(this.#left, refund.parts);
    this.#owed = plus(this.#owed, refund.returned);
  }

  check({ number, returns = [], refunds = [], refundId, refundBreakdown }: ReplyData): void {
    const shown = [...returns, ...refunds, { refundId, breakdown: refundBreakdown }];
    for (const [i, refund] of this.refunds.entries()) {
      const what = `refund ${i + 1} of order ${number}`;
      const { taxes, ...parts } = present(shown.find((each) => each.refundId === i + 1)?.breakdown, what);
      const added = total(taxes.filter(({ included }) => !included));
      assert(sum(Object.values(parts)) + added === refund.amountMinor, `the parts of ${what} do not add up`);
      refund.taxes ??= taxes;
      for (const name of this.#taxes.map(nameOfTax)) {
        const [given, due] = [amountOf(name, taxes), this.#taxIn(refund.parts, name)];
        assert(given === amountOf(name, refund.taxes), `the tax ${name} of ${what} has changed`);
        assert(
          Math.abs(given - due) <= roundingMaxMinor,
          `the tax ${name} of ${what} is ${given}, not ${due}`,
        );
      }
    }
    for (const { name, collectedMinor, refundedMinor } of this.taxes)
      assert(
        this.balanceMinor === 0 ? refundedMinor === collectedMinor : refundedMinor <= collectedMinor,
        `order ${number} has refunded ${refundedMinor} of ${collectedMinor} of the tax ${name}`,
      );
  }

  #only({ of, line }: RefundTarget, parts = this.#paid): Parts {
    const kinds = [...this.#basket.lines.map(() => "goods"), "shipping", "fee"];
    return parts.map((part, i) => (i === (line ?? i) && kinds[i] === (of ?? kinds[i]) ? part : 0));
  }

  #take(amountMinor: number, ...preferred: readonly Parts[]): Parts {
    const before = this.#left;
    let due = amountMinor;
    for (const limits of [
      ...preferred,
      this.#only({ of: "shipping" }),
      this.#only({ of: "fee" }),
      this.#paid,
    ]) {
      const available = this.#left.map((left, i) => Math.min(left, limits[i] ?? 0));
      const taken = Math.min(due, sum(available));
      if (taken > 0) this.#left = plus(this.#left, available, -taken / sum(available));
      due -= taken;
    }
    return plus(before, this.#left, -1);
  }

  /**
   * Computes how much of the tax `name` is contained in the amounts `parts`. Each line, the shipping and the fees have
   * a fixed rate of each tax.
   */
  #taxIn(parts: Parts, name: string): number {
    const { lines, adjustments = [] } = this.#basket;
    const discounted = lines.map(
      (each, i) =>
        priceOf(each) + total(adjustments.filter(({ kind, line }) => kind === "discount" && line === i)),
    );
    const shares = this.#taxes
      .filter((tax) => nameOfTax(tax) === name)
      .flatMap((tax) => {
        const weights = this.#only({ of: "goods", ...tax }, tax.of || tax.included ? this.#paid : discounted);
        return weights.map(
          (weight, i) =>
            weight && (tax.amountMinor * weight * (parts[i] ?? 0)) / (sum(weights) * (this.#paid[i] ?? 0)),
        );
      });
    return sum(shares);
  }
}
