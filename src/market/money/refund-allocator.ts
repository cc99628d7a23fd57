/** Decides from which goods, discounts, shipping, fees and taxes each refund of an order is taken. */
import { present } from "../../lib/assert.ts";
import type { LineQuantities } from "../tables/order-events.ts";
import type { Allocation } from "../tables/refund-allocation.ts";
import { type PricedLines, sum } from "./allocation/line-shares.ts";
import { type BalanceStep, OrderBalances } from "./allocation/order-balances.ts";
import { listPriceOf, type PaymentPart } from "./allocation/payment-parts.ts";
import { totalOf } from "./allocation/portions.ts";
import { refundedTaxes, type TaxScope, taxScopes } from "./allocation/taxable-amounts.ts";
import { InferredDebts } from "./reversal-debts/inferred-debts.ts";

/** What was paid for some units of a line, and what earlier refunds have left of it. */
export interface UnitAmounts {
  readonly paidMinor: number;
  readonly leftMinor: number;
}

export class RefundAllocator {
  readonly #balances: OrderBalances;
  readonly #debts: InferredDebts | undefined;
  readonly #scopes: readonly TaxScope[];

  /**
   * Begins after the first `count` of `steps`, which are the order's refunds and reversals, oldest first. With taxes
   * "ignored", it cannot allocate.
   */
  constructor(order: PricedLines, steps: readonly BalanceStep[], count: number, taxes?: "ignored") {
    this.#balances = new OrderBalances(order, taxes);
    this.#scopes = taxes === "ignored" ? [] : taxScopes(order, this.#balances.parts);
    const opensDebts = steps.some(({ kind, isExplicit }) => kind === "reversal" && !isExplicit);
    this.#debts = opensDebts ? new InferredDebts(this.#balances) : undefined;
    for (const step of steps.slice(0, count)) (this.#debts ?? this.#balances).apply(step);
  }

  /** What is still owed for each reversed refund, by its id. Those without a debt are left out. */
  get owedByRefund(): ReadonlyMap<number, number> {
    return this.#debts?.owedByRefund ?? new Map();
  }

  /** See `OrderBalances`. It is 0 while a debt is open, because what the parts have left may be reserved for that. */
  misallocatedAmount(refundId: number): number {
    return this.#debts?.owed ? 0 : this.#balances.misallocatedAmount(refundId);
  }

  /** What the last correction has freed for units that were returned or cancelled since. */
  get freedMinor(): number {
    return totalOf(this.#balances.freed);
  }

  /**
   * Returns the amounts of the units that a return would take, for each of its lines. No line may be listed twice. Unless
   * the return `isExplicit`, they include the line's debt.
   */
  amountsOfUnits(lines: LineQuantities, isExplicit = false): readonly UnitAmounts[] {
    return lines.map(({ line, quantity }) => {
      const units = present(this.#balances.keptUnits[line], "a returned line");
      return {
        paidMinor: units.paidFor(quantity),
        leftMinor: units.leftFor(quantity) - (isExplicit ? units.owed : 0),
      };
    });
  }

  /** Applies the order's next step. */
  allocate(step: BalanceStep): Allocation {
    const returned = this.amountsOfUnits(step.lines ?? [], step.isExplicit);
    const ofPrice = Math.min(step.refundMinor, sum(returned.map(({ paidMinor }) => paidMinor)));
    const overpaidMinor = ofPrice - sum(returned.map(({ leftMinor }) => leftMinor));
    const portions = (this.#debts ?? this.#balances).apply(step);
    const { parts, keptUnits } = this.#balances;
    const taxes = this.#scopes.map(({ tax }) => tax);
    const owedMinor = this.#debts?.owed ?? 0;
    const debts = Array.from(this.owedByRefund, ([refundId, amountMinor]) => ({ refundId, amountMinor }));
    const priceOf = (kind: PaymentPart["kind"]): number =>
      sum(portions.filter((portion) => portion.kind === kind).map((each) => listPriceOf(each, taxes)));
    const differs = keptUnits.some((units) => units.owed > 0 || units.left !== units.paidFor(units.count));
    return {
      refundId: step.refundId,
      goodsMinor: priceOf("goods"),
      discountMinor: sum(portions.map(({ discount }) => -discount)),
      shippingMinor: priceOf("shipping"),
      feeMinor: priceOf("fee"),
      taxes: refundedTaxes(this.#scopes, parts, portions),
      ...(differs && { returnableMinor: keptUnits.map(({ left, part }) => Math.min(left, part.paid)) }),
      ...(owedMinor > 0 && { owedMinor, debts }),
      ...(overpaidMinor > 0 && { overpaidMinor }),
    };
  }
}
