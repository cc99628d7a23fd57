/**
 * Models the money that the shop still has from one order, and the taxes included in it. The model follows the
 * documented formulas, but does not round to cents. It accepts the market's rounded taxes if they are within a few
 * cents of its own.
 */
import { assert, present } from "../../../src/lib/assert.ts";
import {
  type Adjustment,
  type Basket,
  type RefundTarget,
  type ReplyData,
  type ReplyTax,
  sum,
} from "./model-actions.ts";
import { amountPaidForUnits, basketGrandTotal, lineListPrice } from "./model-cash.ts";

/** Amounts of money, one for each order line, followed by one for shipping and one for fees. */
type AmountsByPart = readonly number[];

interface Refund {
  readonly amountMinor: number;
  readonly parts: AmountsByPart;
  /** What the refund has settled for returned units. The shop owes it again if the refund is reversed. */
  readonly returned: AmountsByPart;
  /** The debts for other returns that a return has paid beyond its own units. */
  readonly forOthers: AmountsByPart;
  /** For a return or its correction: the returned lines. */
  readonly lines: readonly number[];
  readonly target: RefundTarget;
  /** For a return: the amounts that it takes first. A refund that corrects it takes them too. */
  readonly preferred?: readonly AmountsByPart[];
  /** What the refund has taken from the units that the buyer still keeps. */
  fromKeptUnits: AmountsByPart;
  /** By how much the refund has lowered later returns. The shop owes it if the refund is reversed. */
  withheld: AmountsByPart;
  state: "paid" | "credited" | "reversed";
  taxes?: readonly ReplyTax[];
}

export const roundingToleranceMinor = 4;

export const nameOfTax = ({ label, included = false }: Omit<ReplyTax, "amountMinor">): string =>
  `${label}/${included}`;

const sumAmounts = (all: readonly ReplyTax[]): number => sum(all.map(({ amountMinor }) => amountMinor));
const amountOfTax = (name: string, taxes: readonly ReplyTax[] = []): number =>
  sumAmounts(taxes.filter((tax) => nameOfTax(tax) === name));
const addParts = (parts: AmountsByPart, more: AmountsByPart, times = 1): AmountsByPart =>
  parts.map((part, i) => Math.max(0, part + times * (more[i] ?? 0)));

const cappedAt = (total: number, parts: AmountsByPart): AmountsByPart =>
  parts.map((part) => part * Math.min(1, total / (sum(parts) || 1)));

/** What a return, or the return that a refund corrects, refunds by default. */
const defaultOf = ({ preferred }: Refund): AmountsByPart => preferred?.[0] ?? [];

const isNear = (a: number, b: number): boolean => Math.abs(a - b) < 1;

/** What a return or its correction has taken from other parts for units whose own line lacked it. */
function madeUpBy(refund: Pick<Refund, "parts" | "preferred" | "forOthers">): AmountsByPart {
  const [parts, preferred] = [addParts(refund.parts, refund.forOthers, -1), refund.preferred ?? []];
  const prices = preferred.reduce(
    (all, each) => addParts(all, each),
    parts.map(() => 0),
  );
  const lacking = addParts(prices, parts, -1);
  const beyond = sum(parts.filter((_, i) => !prices[i]));
  return lacking.map((amount) => amount * Math.min(1, beyond / (sum(lacking) || 1)));
}

export class OrderLedger {
  readonly refunds: Refund[] = [];
  readonly #basket: Basket;
  readonly #taxes: readonly Adjustment[];
  readonly #paidAmounts: AmountsByPart;
  #unrefunded: AmountsByPart;
  /** The amounts that the shop owes the buyer for returned goods whose refund was reversed. */
  #owedForReturns: AmountsByPart;
  /** What was paid for the units of each line that the buyer keeps. */
  #paidForKeptUnits: AmountsByPart;
  /** What is left of the payment for those units. */
  #leftForKeptUnits: AmountsByPart;
  /** What reversed refunds have withheld from earlier returns. The next return or refund of each line pays it. */
  #withheld: AmountsByPart;
  /** The reversed returns, or their reversed corrections, that no refund has corrected since. */
  readonly #unpaidReturns = new Set<Refund>();
  /** How much of what refunds have withheld the returns have paid all the same, from other parts. */
  #madeUp: AmountsByPart;
  /** The refunds that were reversed since the last new refund. */
  #justReversed: readonly Refund[] = [];

  constructor(basket: Basket) {
    const { lines, adjustments = [] } = basket;
    const charge = (name: string): number =>
      sumAmounts(adjustments.filter(({ kind, of = kind, included }) => of === name && !included));
    this.#basket = basket;
    this.#taxes = adjustments.filter(({ kind }) => kind === "tax");
    this.#paidAmounts = [
      ...lines.map(({ quantity }, i) => amountPaidForUnits(basket, i, quantity)),
      charge("shipping"),
      charge("fee"),
    ];
    this.#unrefunded = this.#paidAmounts;
    this.#paidForKeptUnits = this.#paidAmounts.slice(0, lines.length);
    this.#leftForKeptUnits = this.#paidForKeptUnits;
    this.#owedForReturns = this.#paidAmounts.map(() => 0);
    this.#madeUp = this.#owedForReturns;
    this.#withheld = this.#owedForReturns;
  }

  get #unreversedRefunds(): readonly Refund[] {
    return this.refunds.filter(({ state }) => state !== "reversed");
  }

  get balanceMinor(): number {
    return basketGrandTotal(this.#basket) - sumAmounts(this.#unreversedRefunds);
  }

  /**
   * For each tax on the order, how much was collected and how much was refunded. The model learns a refund's taxes from
   * the market's reply, so a refund counts here only after `checkRefunds` has seen that reply.
   */
  get taxes(): readonly {
    readonly name: string;
    readonly collectedMinor: number;
    readonly refundedMinor: number;
  }[] {
    return Array.from(new Set(this.#taxes.map(nameOfTax)), (name) => ({
      name,
      collectedMinor: amountOfTax(name, this.#taxes),
      refundedMinor: sum(this.#unreversedRefunds.map(({ taxes }) => amountOfTax(name, taxes))),
    }));
  }

  /** What a return refunds by default. `paid` has the amounts paid for some kept units of each line. */
  leftOf(paid: AmountsByPart): AmountsByPart {
    return paid.map((amount, i) => {
      const [left, all] = [this.#leftForKeptUnits[i] ?? 0, this.#paidForKeptUnits[i] ?? 0];
      return amount && (amount * left) / all + (this.#withheld[i] ?? 0);
    });
  }

  refund(amountMinor: number, target: RefundTarget = {}): void {
    const equal = this.#justReversed.filter(
      (each) =>
        each.amountMinor === amountMinor && each.target.of === target.of && each.target.line === target.line,
    );
    const targeted = this.#amountsTargetedByRefund(target);
    const paysReturn = [...this.#unpaidReturns].some(
      ({ returned, lines }) => isNear(amountMinor, sum(returned)) && lines.some((line) => targeted[line]),
    );
    const same = equal.findLast(({ preferred }) => preferred) ?? (paysReturn ? undefined : equal.at(-1));
    const owed = this.#owedForReturns;
    const due = this.#amountsTargetedByRefund(target, addParts(owed, this.#withheld));
    const open = [...this.#unpaidReturns].filter(
      (each) =>
        sum(defaultOf(each)) >= 0.5 && each.returned.every((amount, i) => amount < (owed[i] ?? 0) + 1),
    );
    const unpaid = open.filter(({ lines }) => lines.every((line) => targeted[line]));
    const named = open.filter(({ lines }) => lines.some((line) => targeted[line]));
    const others = unpaid.reduce((rest, { returned }) => addParts(rest, returned, -1), due);
    const paysOthers = !isNear(amountMinor, sum(due)) && isNear(amountMinor, sum(others));
    const candidates = amountMinor > sum(due) ? named : unpaid;
    const [smallest] = candidates
      .filter((each) => candidates.length === 1 || sum(defaultOf(each)) >= amountMinor)
      .sort((a, b) => sum(defaultOf(a)) - sum(defaultOf(b)));
    const corrected =
      same ??
      [...named, ...unpaid].findLast(({ returned }) => isNear(amountMinor, sum(returned))) ??
      (isNear(amountMinor, sum(due)) || paysOthers ? undefined : smallest);
    if (corrected) this.#unpaidReturns.delete(corrected);
    const preferred = corrected?.preferred ?? [paysOthers ? others : due, targeted];
    const parts = this.#deductRefund(amountMinor, ...(same ? [same.parts] : preferred));
    this.#owedForReturns = addParts(owed, corrected?.returned ?? parts, -1);
    this.#justReversed = same ? this.#justReversed.filter((each) => each !== same) : [];
    this.#record(
      {
        amountMinor,
        parts,
        returned: corrected?.preferred
          ? cappedAt(amountMinor, defaultOf(corrected))
          : addParts(owed, this.#owedForReturns, -1),
        forOthers: same?.forOthers ?? [],
        lines: corrected?.lines ?? [],
        ...(corrected?.preferred && { preferred: corrected.preferred }),
        target,
        state: "paid",
      },
      same?.fromKeptUnits,
    );
  }

  /** Records a return. `paid` has what was paid for its units on each line. */
  refundReturn(amountMinor: number, paid: AmountsByPart, state: Refund["state"]): void {
    const returned = this.leftOf(paid);
    const before = this.#paidForKeptUnits;
    const kept = addParts(before, paid, -1);
    const paidDebts = paid.map((amount, i) => amount && (this.#withheld[i] ?? 0));
    const ofUnits = addParts(returned, paidDebts, -1);
    const lowered = addParts(paid, ofUnits, -1);
    const taken = before.map((_, i) =>
      sum(this.#unreversedRefunds.map((each) => each.fromKeptUnits[i] ?? 0)),
    );
    for (const refund of this.#unreversedRefunds) {
      const share = refund.fromKeptUnits.map((amount, i) => (amount * (lowered[i] ?? 0)) / (taken[i] || 1));
      refund.fromKeptUnits = addParts(refund.fromKeptUnits, share, -1);
      refund.withheld = addParts(share, refund.withheld);
    }
    this.#paidForKeptUnits = kept;
    this.#leftForKeptUnits = addParts(this.#leftForKeptUnits, ofUnits, -1);
    this.#withheld = addParts(this.#withheld, paidDebts, -1);
    this.#justReversed = [];
    const [owed, excess] = [this.#owedForReturns, amountMinor - sum(returned)];
    const available = addParts(this.#unrefunded, returned, -1);
    const first = sum(
      available.map((left, i) => Math.min(left, i < before.length ? (lowered[i] ?? 0) : left)),
    );
    const forOthers = cappedAt(Math.max(0, excess > sum(owed) - 1 ? excess : excess - first), owed);
    const parts = this.#deductRefund(amountMinor, returned, forOthers, lowered);
    const lines = paid.flatMap((amount, i) => (amount > 0 ? i : []));
    const [due, preferred] = [cappedAt(amountMinor, returned), [returned, lowered]];
    this.#record({ amountMinor, parts, returned: due, forOthers, lines, preferred, target: {}, state });
  }

  /** A refund that repeats a reversed one takes `repeated` from the kept units, as that one did. */
  #record(refund: Omit<Refund, "fromKeptUnits" | "withheld">, repeated: AmountsByPart = []): void {
    const beyondDebt = addParts(refund.parts, addParts(refund.returned, refund.forOthers), -1);
    this.#owedForReturns = addParts(this.#owedForReturns, refund.forOthers, -1);
    for (const each of this.#unpaidReturns)
      if (
        sum(each.returned) >= 0.5 &&
        each.returned.every((due, i) => due < 0.5 || (this.#owedForReturns[i] ?? 0) < 0.5)
      )
        this.#unpaidReturns.delete(each);
    const free = addParts(this.#unrefunded, this.#owedForReturns, -1);
    const lacking = addParts(addParts(this.#leftForKeptUnits, this.#withheld), free, -1);
    const withheld = lacking.map((amount, i) =>
      Math.min(
        this.#withheld[i] ?? 0,
        Math.max(0, Math.max(amount, beyondDebt[i] ?? 0) - (repeated[i] ?? 0)),
      ),
    );
    const fromKeptUnits = addParts(lacking, withheld, -1).map((amount, i) =>
      Math.max(amount, repeated[i] ?? 0),
    );
    this.#leftForKeptUnits = addParts(this.#leftForKeptUnits, fromKeptUnits, -1);
    const stillOwed = addParts(this.#withheld, withheld, -1);
    this.#withheld = addParts(stillOwed, madeUpBy(refund), -1);
    this.#madeUp = addParts(this.#madeUp, addParts(madeUpBy(refund), stillOwed, -1));
    this.refunds.push({ ...refund, fromKeptUnits, withheld });
  }

  reverseRefund(refund: Refund): void {
    refund.state = "reversed";
    if (refund.preferred) this.#unpaidReturns.add(refund);
    const back = addParts(madeUpBy(refund), refund.withheld);
    this.#leftForKeptUnits = addParts(this.#leftForKeptUnits, refund.fromKeptUnits);
    this.#withheld = addParts(this.#withheld, addParts(back, this.#madeUp, -1));
    this.#madeUp = addParts(this.#madeUp, back, -1);
    this.#justReversed = [...this.#justReversed, refund];
    this.#unrefunded = addParts(this.#unrefunded, refund.parts);
    this.#owedForReturns = addParts(addParts(this.#owedForReturns, refund.returned), refund.forOthers);
  }

  checkRefunds({ number, returns = [], refunds = [], refundId, refundBreakdown }: ReplyData): void {
    const shown = [...returns, ...refunds, { refundId, breakdown: refundBreakdown }];
    for (const [i, refund] of this.refunds.entries()) {
      const what = `refund ${i + 1} of order ${number}`;
      const { taxes, ...parts } = present(shown.find((each) => each.refundId === i + 1)?.breakdown, what);
      const added = sumAmounts(taxes.filter(({ included }) => !included));
      assert(sum(Object.values(parts)) + added === refund.amountMinor, `the parts of ${what} do not add up`);
      refund.taxes ??= taxes;
      for (const name of this.#taxes.map(nameOfTax)) {
        const [given, due] = [amountOfTax(name, taxes), this.#taxContainedIn(refund.parts, name)];
        assert(given === amountOfTax(name, refund.taxes), `the tax ${name} of ${what} has changed`);
        assert(
          Math.abs(given - due) <= roundingToleranceMinor,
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

  #amountsTargetedByRefund({ of, line }: RefundTarget, parts = this.#paidAmounts): AmountsByPart {
    const kinds = [...this.#basket.lines.map(() => "goods"), "shipping", "fee"];
    return parts.map((part, i) => (i === (line ?? i) && kinds[i] === (of ?? kinds[i]) ? part : 0));
  }

  #deductRefund(amountMinor: number, ...preferred: readonly AmountsByPart[]): AmountsByPart {
    const before = this.#unrefunded;
    let due = amountMinor;
    for (const limits of [
      ...preferred,
      this.#amountsTargetedByRefund({ of: "shipping" }),
      this.#amountsTargetedByRefund({ of: "fee" }),
      this.#paidAmounts,
    ]) {
      const available = this.#unrefunded.map((left, i) => Math.min(left, limits[i] ?? 0));
      const taken = Math.min(due, sum(available));
      if (taken > 0) this.#unrefunded = addParts(this.#unrefunded, available, -taken / sum(available));
      due -= taken;
    }
    return addParts(before, this.#unrefunded, -1);
  }

  /**
   * Computes how much of the tax `name` is contained in `parts`, which holds one amount for each order line, for
   * shipping and for fees. Each of those has its own fixed rate of the tax.
   */
  #taxContainedIn(parts: AmountsByPart, name: string): number {
    const { lines, adjustments = [] } = this.#basket;
    const discounted = lines.map(
      (each, i) =>
        lineListPrice(each) +
        sumAmounts(adjustments.filter(({ kind, line }) => kind === "discount" && line === i)),
    );
    const shares = this.#taxes
      .filter((tax) => nameOfTax(tax) === name)
      .flatMap((tax) => {
        const weights = this.#amountsTargetedByRefund(
          { of: "goods", ...tax },
          tax.of || tax.included ? this.#paidAmounts : discounted,
        );
        return weights.map(
          (weight, i) =>
            weight &&
            (tax.amountMinor * weight * (parts[i] ?? 0)) / (sum(weights) * (this.#paidAmounts[i] ?? 0)),
        );
      });
    return sum(shares);
  }
}
