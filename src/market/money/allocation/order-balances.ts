/**
 * Keeps a balance for each part of an order's payment: each line, the shipping and the fees. Every refund takes from
 * these balances, so no part gives back more than was paid for it. A step says what it means: nothing here infers that
 * from its amount.
 *
 * Balances are computed from the order's history. Shops file their taxes with the results, so the arithmetic must not
 * change for steps that are recorded. A step that follows newer rules says so in a field of its own.
 */
import { present } from "../../../lib/assert.ts";
import type { RefundTarget } from "../../tables/order-events.ts";
import type { ReturnRow } from "../../tables/rows.ts";
import { addTo, KeptUnits } from "./kept-units.ts";
import { amountsPaidPerLine, type PricedLines, splitByWeight, sum } from "./line-shares.ts";
import {
  listPriceOf,
  type PaymentPart,
  paidAmounts,
  paymentParts,
  type Tax,
  taxesOf,
} from "./payment-parts.ts";
import {
  type AmountsByPart,
  cappedAt,
  deduct,
  deductFraction,
  paidByPart,
  type RefundedPortion,
  remainingAmountsByPart,
  repeatPortions,
  totalOf,
  without,
} from "./portions.ts";

/** A refund of any kind, or its reversal, as far as it affects the balances. */
export interface BalanceStep extends RefundTarget {
  readonly kind: "return" | "refund" | "cancellation" | "reversal";
  /** An order numbers its refunds from 1. A reversal has the id of the refund that it reverses. */
  readonly refundId: number;
  /** The refunded amount, which is negative for a reversal. */
  readonly refundMinor: number;
  readonly lines?: readonly Pick<ReturnRow["lines"][number], "line" | "quantity" | "leftMinor">[];
  readonly restoresBalances?: true;
  /** Whether the buyer got the money in another way than from the payment provider. */
  readonly isPaidElsewhere?: boolean;
  /** Set if the request said that, as every correction does. Only other steps can open or pay an inferred debt. */
  readonly isExplicit?: boolean;
  /** For the refund that a correction records: the id of the refund that it replaces. */
  readonly corrects?: number;
  /** Without this, a correction that keeps the amount and the part also keeps the allocation. */
  readonly reallocate?: true;
  /** For the refund of what a correction has freed: the id of that correction's refund. */
  readonly freedBy?: number;
}

interface Funds {
  /** What the parts had for the refund when it was first recorded. A correction keeps these proportions. */
  readonly available: AmountsByPart;
  /** What is taken only when nothing else is left of the parts that the refund may take from. */
  readonly reserved: AmountsByPart;
}

/** The units of a return. */
export interface ReturnedUnits {
  /** What was paid for them, and what the return refunds by default. */
  readonly prices: AmountsByPart;
  readonly values: AmountsByPart;
  /** Whether the return was made under rules 11 or later. */
  readonly followsBalances: boolean;
  /** Takes the return's refund. What exceeds its default pays `debts` first. */
  take(amount: number, debts?: AmountsByPart, funds?: Funds): RefundedPortion[];
}

export interface AppliedRefund extends Pick<Funds, "available"> {
  readonly step: BalanceStep;
  /** The refund's id before any correction. Roots are in the order in which the refunds were first recorded. */
  readonly root: number;
  readonly portions: RefundedPortion[];
  readonly returned: ReturnedUnits | undefined;
}

export class OrderBalances {
  readonly #order: PricedLines;
  readonly #taxes: readonly Tax[];
  /** What is left of each part, in the order of `paymentParts`. */
  readonly parts: readonly PaymentPart[];
  /** The units of each line that have not been returned. */
  readonly keptUnits: readonly KeptUnits[];
  /** What the last correction has freed for units that were returned or cancelled after the refund that it corrects. */
  freed: AmountsByPart = new Map();
  readonly #refundsById = new Map<number, AppliedRefund>();
  #cancellationId = 0;
  /** By root: the lowest amount that a refund has had since the cancellation. Only that has lowered the cancellation. */
  readonly #freeable = new Map<number, number>();
  #lastStep: BalanceStep | undefined;

  /** If `taxShares` is "ignored", the balances leave out each part's taxes, which take most of the work. */
  constructor(order: PricedLines, taxShares?: "ignored") {
    this.#order = order;
    this.#taxes = taxesOf(order);
    this.parts = paymentParts(order, taxShares);
    this.keptUnits = amountsPaidPerLine(order).map(
      (share, i) => new KeptUnits(share, order.lines[i]?.quantity ?? 0, present(this.parts[i], "a line")),
    );
  }

  refund(id: number): AppliedRefund {
    return present(this.#refundsById.get(id), "an earlier refund");
  }

  /**
   * Applies the order's next step, and returns what it takes from each part. A reversal must be followed by the refund
   * that corrects it. `reserved` is owed after reversals, and is taken last.
   */
  apply(step: BalanceStep, reserved: AmountsByPart = new Map()): readonly RefundedPortion[] {
    const isWithdrawn = this.#lastStep?.kind === "reversal";
    this.#lastStep = step;
    if (step.kind === "reversal") return repeatPortions(this.refund(step.refundId).portions, -1);
    const old = step.corrects === undefined ? undefined : this.refund(step.corrects);
    const { root, available, returned } = old ?? this.#describeNewRefund(step, reserved);
    const isSame =
      old?.step.refundMinor === step.refundMinor && old.step.of === step.of && old.step.line === step.line;
    const portions =
      isSame && isWithdrawn && !step.reallocate
        ? repeatPortions(old.portions, 1)
        : (returned?.take(step.refundMinor, undefined, { available, reserved }) ??
          this.#takeRefund(step, { available, reserved }));
    const refund = { step, root, available, returned, portions };
    this.addRemainders(refund);
    this.remember(refund, old);
    if (old !== undefined) this.freed = this.#free(old, refund, reserved);
    const more = old && without(paidByPart(portions), paidByPart(old.portions));
    for (const units of this.keptUnits) units.charge(root, reserved.get(units.part), more?.get(units.part));
    return portions;
  }

  /** How much a refund has taken from parts that it was not for, although its own have that much for it by now. */
  misallocatedAmount(id: number): number {
    const { step, returned, portions } = this.refund(id);
    const taken = paidByPart(portions);
    const own = returned ? [...returned.prices.keys()] : this.partsNamedBy(step);
    const outside = sum(Array.from(taken, ([part, amount]) => (own.includes(part) ? 0 : amount)));
    // A return may exceed its units' price on purpose, to refund the shipping too.
    const limits = returned ? without(returned.prices, taken) : remainingAmountsByPart(own);
    return Math.min(outside, sum(Array.from(limits, ([part, limit]) => Math.min(part.paid, limit))));
  }

  #describeNewRefund(step: BalanceStep, reserved: AmountsByPart): Omit<AppliedRefund, "step" | "portions"> {
    const available =
      step.freedBy === undefined ? without(remainingAmountsByPart(this.parts), reserved) : this.freed;
    return {
      root: step.refundId,
      available,
      returned: step.kind === "return" ? this.removeUnits(step) : undefined,
    };
  }

  /** Takes a refund from the parts that it names, in proportion to `available`. */
  #takeRefund(step: BalanceStep, funds: Funds): RefundedPortion[] {
    const meant = this.partsNamedBy(step);
    const shares = cappedAt(
      step.refundMinor,
      new Map(meant.map((part) => [part, funds.available.get(part) ?? 0])),
    );
    const own = remainingAmountsByPart(meant);
    if (funds.reserved.size === 0) return this.takeFromParts(step.refundMinor, [shares, own], funds);
    // What is reserved of these parts is taken before any other part.
    const unreserved = without(own, funds.reserved);
    const needed = cappedAt(Math.max(0, step.refundMinor - totalOf(unreserved)), without(own, unreserved));
    const reserved = new Map([...funds.reserved, ...without(without(own, unreserved), needed)]);
    return this.takeFromParts(step.refundMinor, [shares, own], { ...funds, reserved });
  }

  /** Limits what corrections of a refund from before the cancellation can free, and returns the limit. */
  limitFreeable(root: number, amount: number): number {
    const limit = Math.min(amount, this.#freeable.get(root) ?? amount);
    if (root < this.#cancellationId) this.#freeable.set(root, limit);
    return limit;
  }

  /** Gives back to each line what `refund` takes less than `old`, and returns the share that the buyer must get now. */
  #free(old: AppliedRefund, refund: AppliedRefund, reserved: AmountsByPart): AmountsByPart {
    const less = without(paidByPart(old.portions), paidByPart(refund.portions));
    if (old.root < this.#cancellationId) {
      const left = new Map(Array.from(less, ([part, amount]) => [part, Math.min(amount, part.paid)]));
      const freeable = this.limitFreeable(old.root, old.step.refundMinor);
      return cappedAt(Math.max(0, freeable - refund.step.refundMinor), left);
    }
    return new Map(
      this.keptUnits.map((units) => {
        const due = units.giveBack(old.root, less.get(units.part) ?? 0);
        return [units.part, Math.max(0, Math.min(due, -units.lacking(reserved.get(units.part))))];
      }),
    );
  }

  /**
   * Adds whatever remains of each part to the order's last refund. Nothing was paid for a fully discounted part, but its
   * price and discount must still appear in some refund. From rules 11, a return has only its own goods.
   */
  addRemainders({ step, portions, returned }: AppliedRefund): void {
    if (step.kind !== "cancellation" && (step.refundMinor === 0 || sum(paidAmounts(this.parts)) !== 0))
      return;
    const rest = this.parts.filter((_, i) => !(returned?.followsBalances && this.keptUnits[i]?.count));
    portions.push(...rest.map((part) => deductFraction(part, 1, 1)));
  }

  /** Keeps a refund, so that it can be corrected. `old` is the one that it corrects. */
  remember(refund: AppliedRefund, old?: AppliedRefund): void {
    this.#refundsById.set(refund.step.refundId, refund);
    if (refund.step.kind === "cancellation") this.#cancellationId = refund.root;
    const [now, before] = [advancesOf(refund), old && advancesOf(old)];
    for (const { part, advances } of this.keptUnits) {
      const more = (now?.get(part) ?? 0) - (before?.get(part) ?? 0);
      if (more !== 0) addTo(advances, refund.root, more);
    }
  }

  /** Removes a return's units from their lines. Its refund is not taken yet. */
  removeUnits({ lines = [] }: BalanceStep): ReturnedUnits {
    const returned = lines.map(({ line, quantity, leftMinor }) => {
      const units = present(this.keptUnits[line], "a returned line");
      const [{ part, count, isAdjusted }, paid] = [units, units.paidFor(quantity) + units.owed];
      const price = quantity * (this.#order.lines[line]?.priceMinor ?? 0);
      units.remove(quantity);
      return { part, quantity, count, paid, price, isAdjusted, value: leftMinor ?? paid };
    });
    const values = new Map(returned.map(({ part, value }) => [part, value]));
    // An amount that the shop chose may exceed what is left of the units. Up to their price, it stays in their lines.
    const restOfPrices = new Map(returned.map(({ part, paid, value }) => [part, Math.max(0, paid - value)]));
    const followsBalances = lines.some(({ leftMinor }) => leftMinor !== undefined);
    const take = (amount: number, debts: AmountsByPart = new Map(), funds?: Funds): RefundedPortion[] => {
      const free = returned.filter(({ part }) => part.paid === 0);
      const portions = free.map(({ part, quantity, count }) => deductFraction(part, quantity, count));
      portions.push(...this.takeFromParts(amount, [values, debts, restOfPrices], funds));
      for (const { part, price, isAdjusted, value } of followsBalances ? returned : []) {
        const taken = portions.filter(({ from }) => from === part);
        if (!isAdjusted && part.paid > 0 && sum(paidAmounts(taken)) === value)
          portions.push(this.#roundToPrice(part, taken, price));
      }
      return portions;
    };
    return { prices: new Map(returned.map(({ part, paid }) => [part, paid])), values, followsBalances, take };
  }

  /** Makes the goods in `taken` equal `price`. The odd cents go to the discount, or else to the added taxes. */
  #roundToPrice(part: PaymentPart, taken: readonly PaymentPart[], price: number): RefundedPortion {
    const all = this.#taxes;
    let gap = Math.min(price - sum(taken.map((each) => listPriceOf(each, all))), listPriceOf(part, all));
    const shift = (sign: 1 | -1, column: (of: PaymentPart) => number): number => {
      const amount = Math.max(-sum(taken.map(column)), Math.min(sign * gap, column(part)));
      gap -= sign * amount;
      return amount;
    };
    const discount = shift(1, (of) => of.discount);
    const taxes = part.taxes.map((_, i) => (all[i]?.included ? 0 : shift(-1, (of) => of.taxes[i] ?? 0)));
    return deduct(part, { ...part, paid: 0, discount, taxes });
  }

  partsNamedBy({ of, line }: RefundTarget): readonly PaymentPart[] {
    return this.parts.filter(({ kind }, i) => i === (line ?? i) && kind === (of ?? kind));
  }

  /**
   * Deducts a refund from the `preferred` parts first, each up to its amount, then from shipping, fees and goods. Within each group it
   * is split proportionally.
   */
  takeFromParts(amount: number, preferred: readonly AmountsByPart[], funds?: Funds): RefundedPortion[] {
    const portions: RefundedPortion[] = [];
    let left = amount;
    const ofKind = (kind: string) => remainingAmountsByPart(this.parts.filter((part) => part.kind === kind));
    const take = (limits: AmountsByPart): void => {
      if (left === 0) return;
      const available = Array.from(limits, ([part, limit]) =>
        Math.min(Math.max(0, part.paid - (funds?.reserved.get(part) ?? 0)), limit),
      );
      const shares = splitByWeight(Math.min(left, sum(available)), available);
      for (const [i, part] of [...limits.keys()].entries())
        if (shares[i]) portions.push(deductFraction(part, shares[i], part.paid));
      left -= sum(shares);
    };
    for (const limits of [...preferred, ofKind("shipping"), ofKind("fee")]) take(limits);
    if (left === 0) return portions;
    if (funds && left > 0) {
      const goods = new Map([...funds.available].filter(([{ kind }]) => kind === "goods"));
      take(cappedAt(left, without(goods, paidByPart(portions))));
    }
    take(ofKind("goods"));
    return funds && left > 0 ? [...portions, ...this.takeFromParts(left, preferred)] : portions;
  }
}

/** What a return has refunded above its default, up to what was paid for its units. */
function advancesOf({ step, returned }: AppliedRefund): AmountsByPart | undefined {
  return (
    returned &&
    cappedAt(
      Math.max(0, step.refundMinor - totalOf(returned.values)),
      without(returned.prices, returned.values),
    )
  );
}
