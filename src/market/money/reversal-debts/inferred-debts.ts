/**
 * The command `reverse-refund` does not say why a refund is withdrawn. It opens a debt, and the amounts of later refunds decide
 * which of them pay it. Released programs rely on these rules, so they must not change. Only an order that has such a
 * reversal uses this folder.
 */
import { present } from "../../../lib/assert.ts";
import { addTo } from "../allocation/kept-units.ts";
import { splitByWeight, sum } from "../allocation/line-shares.ts";
import type { AppliedRefund, BalanceStep, OrderBalances } from "../allocation/order-balances.ts";
import { type PaymentPart, paidAmounts } from "../allocation/payment-parts.ts";
import {
  type AmountsByPart,
  cappedAt,
  paidByPart,
  type RefundedPortion,
  remainingAmountsByPart,
  repeatPortions,
  totalOf,
} from "../allocation/portions.ts";
import { type AmountsByAccount, type DebtAccount, DebtsByReversal } from "./debts-by-reversal.ts";
import { LineDebts } from "./line-debts.ts";
import { type RefundOfReturn, ReturnDebts } from "./return-debts.ts";

interface Refund extends AppliedRefund, RefundOfReturn {
  /** The debts for other returns that a return has paid beyond its own units. */
  readonly paidForOthers?: AmountsByPart | undefined;
  /** The reversed return that the refund corrects, or the reversed refund that it repeats. */
  readonly corrected?: Refund | undefined;
  /** The debts that an explicit refund has lowered, because it has left too little of their parts. */
  readonly covered?: AmountsByAccount;
}

type Inferred = Omit<Refund, "step" | "root" | "available" | "values">;

/** Whether it is a return from rules 11, or a refund that corrects one. */
const isOfReturn = ({ returned }: AppliedRefund): boolean => returned?.followsBalances === true;

/** What a refund has taken from each part, apart from the debts for other returns that it has paid. */
function takenForItself({ portions, paidForOthers = new Map() }: Refund): AmountsByPart {
  const taken = paidByPart(portions);
  for (const [part, debt] of paidForOthers) addTo(taken, part, -debt);
  return taken;
}

export class InferredDebts {
  readonly #balances: OrderBalances;
  readonly #lines: readonly LineDebts[];
  readonly #refundsById = new Map<number, Refund>();
  readonly #debtsByReversal: DebtsByReversal;
  readonly #reversed = new Set<Refund>();
  readonly #debts = new ReturnDebts<Refund>();
  /** The reversed refunds that can be repeated exactly, because no other refund has taken their amounts since. */
  #repeatable: readonly Refund[] = [];
  /** A cancellation pays all debts. From then on, every reversed amount is owed. */
  #owedSinceCancellation: number | undefined;

  constructor(balances: OrderBalances) {
    this.#balances = balances;
    this.#lines = balances.keptUnits.map((units) => new LineDebts(units));
    const { byPart } = this.#debts;
    this.#debtsByReversal = new DebtsByReversal([
      ...balances.keptUnits.map(
        (units): DebtAccount => ({
          kind: "line",
          part: units.part,
          balance: () => units.owed,
          add: (amount) => {
            units.owed += amount;
          },
        }),
      ),
      ...balances.parts.map(
        (part): DebtAccount => ({
          kind: "returns",
          part,
          balance: () => byPart.get(part) ?? 0,
          add: (amount) => addTo(byPart, part, amount),
        }),
      ),
      {
        kind: "cancellation",
        balance: () => this.#owedSinceCancellation ?? 0,
        add: (amount) => this.#payAfterCancellation(-amount),
      },
    ]);
  }

  /** What reversals have left unpaid of returns or the cancellation. */
  get owed(): number {
    const { parts, keptUnits } = this.#balances;
    const debts = this.#owedSinceCancellation ?? sum(keptUnits.map(({ owed }) => owed)) + this.#debts.total;
    return Math.min(debts, sum(paidAmounts(parts)));
  }

  /** Divides `owed` among the reversed refunds that are still open, by their ids. */
  get owedByRefund(): ReadonlyMap<number, number> {
    const open = new Map<number, number>();
    let left = this.owed;
    const limits =
      this.#owedSinceCancellation === undefined
        ? { line: left, returns: this.#debts.total, cancellation: 0 }
        : { line: 0, returns: 0, cancellation: left };
    for (const { refundId, account, amount } of this.#debtsByReversal.shares()) {
      const debt = Math.min(amount, left, limits[account.kind]);
      if (debt > 0) addTo(open, refundId, debt);
      limits[account.kind] -= debt;
      left -= debt;
    }
    return open;
  }

  /** Like `OrderBalances.apply`, for any step. */
  apply(step: BalanceStep): readonly RefundedPortion[] {
    const { kind, refundId } = step;
    if (kind === "reversal") this.#debtsByReversal.uncover(this.#refundsById.get(refundId)?.covered);
    if (step.isExplicit && kind !== "cancellation") return this.#applyExplicit(step);
    const before = this.#debtsByReversal.balances();
    this.#payAfterCancellation(step.refundMinor);
    if (kind === "cancellation") this.#owedSinceCancellation = 0;
    const portions = kind === "reversal" ? this.#applyReversal(step) : this.#infer(step);
    if (kind === "reversal") this.#debtsByReversal.open(refundId, before);
    else this.#debtsByReversal.pay(before, this.#refundsById.get(refundId)?.corrected?.step.refundId);
    return portions;
  }

  #payAfterCancellation(amount: number): void {
    if (this.#owedSinceCancellation !== undefined)
      this.#owedSinceCancellation = Math.max(0, this.#owedSinceCancellation - amount);
  }

  get #reserved(): AmountsByPart | undefined {
    return this.#debts.total > 0 ? this.#debts.byPart : undefined;
  }

  /**
   * A correction closes the debts of the refund that it names. Otherwise such a step lowers a part's debt only to what it
   * leaves of that part.
   */
  #applyExplicit(step: BalanceStep): readonly RefundedPortion[] {
    if (step.kind === "reversal") return this.#balances.apply(step);
    const old = this.#refundsById.get(step.corrects ?? 0);
    const wasReversed = old !== undefined && this.#reversed.has(old);
    if (wasReversed) {
      const closed = this.#debtsByReversal.close(old.step.refundId);
      this.#debts.close(old, closed("returns"));
      for (const line of this.#lines) line.reinstate(old.root, closed("line", line.units.part));
      this.#balances.limitFreeable(old.root, closed("cancellation"));
    }
    this.#repeatable = [];
    // The lines' debts are reserved during the step, so that it cannot pay them.
    const reserved = new Map(this.#reserved);
    const lineDebts = new Map(this.#balances.keptUnits.map((units) => [units, units.owed]));
    for (const [units, owed] of lineDebts) {
      addTo(reserved, units.part, owed);
      units.owed = 0;
    }
    this.#balances.apply(step, reserved);
    const applied = this.#balances.refund(step.refundId);
    const values = applied.returned?.values;
    const settled = cappedAt(step.refundMinor, values ?? old?.settled ?? new Map());
    const refund = { ...applied, values, settled };
    this.#makeUp(refund, 1);
    if (old !== undefined && !wasReversed) this.#makeUp(old, -1);
    for (const [units, owed] of lineDebts) units.owed = owed;
    const excess = paidByPart(applied.portions);
    for (const [part, taken] of excess)
      excess.set(part, Math.min(taken, (reserved.get(part) ?? 0) - part.paid));
    this.#refundsById.set(step.refundId, { ...refund, covered: this.#debtsByReversal.cover(excess) });
    return applied.portions;
  }

  #infer(step: BalanceStep): readonly RefundedPortion[] {
    const { kind, refundId: root, refundMinor, of, line } = step;
    const equal = this.#repeatable.filter(
      ({ step: was }) =>
        kind === "refund" && was.refundMinor === refundMinor && was.of === of && was.line === line,
    );
    // The amount that is owed for a return pays that return, even if another reversed refund had this amount.
    const paysReturn =
      equal.length > 0 && this.#debts.hasReturnOf(refundMinor, this.#balances.partsNamedBy(step));
    const original = equal.findLast(isOfReturn) ?? (paysReturn ? undefined : equal.at(-1));
    this.#repeatable = original ? this.#repeatable.filter((each) => each !== original) : [];
    const available = remainingAmountsByPart(this.#balances.parts);
    const inferred = kind === "return" ? this.#applyReturn(step) : this.#applyRefund(step, original);
    const refund = { ...inferred, step, root, available, values: inferred.returned?.values };
    if (!original) this.#balances.addRemainders(refund);
    this.#debts.add(refund.paidForOthers, -1);
    this.#debts.dropPaid(refund.corrected);
    const [taken, reserved] = [takenForItself(refund), this.#reserved];
    for (const debts of this.#lines) {
      const { part } = debts.units;
      debts.charge(
        root,
        (taken.get(part) ?? 0) - (refund.settled.get(part) ?? 0),
        reserved?.get(part),
        original?.root,
      );
    }
    this.#balances.remember(refund);
    this.#makeUp(refund, 1);
    this.#refundsById.set(root, refund);
    return refund.portions;
  }

  /** What a return takes from other parts makes up for what its own lines lack of the units' price. */
  #makeUp(refund: Refund, sign: 1 | -1): void {
    const prices = refund.returned?.prices;
    if (prices === undefined) return;
    const taken = takenForItself(refund);
    const beyond = sum(Array.from(taken, ([part, paid]) => (prices.has(part) ? 0 : paid)));
    const gaps = this.#balances.keptUnits.map(({ part }) =>
      Math.max(0, (prices.get(part) ?? 0) - (taken.get(part) ?? 0)),
    );
    for (const [i, share] of splitByWeight(Math.min(beyond, sum(gaps)), gaps).entries())
      this.#lines[i]?.makeUp(sign * share);
  }

  #applyReturn(step: BalanceStep): Inferred {
    const [{ refundMinor }, returned] = [step, this.#balances.removeUnits(step)];
    const { prices, values, followsBalances } = returned;
    const rests = sum(
      Array.from(prices, ([part, paid]) => Math.max(0, Math.min(paid, part.paid) - (values.get(part) ?? 0))),
    );
    const paidForOthers = followsBalances
      ? this.#debtsPaidBy(refundMinor - totalOf(values), rests)
      : undefined;
    const settled = followsBalances ? cappedAt(refundMinor, values) : values;
    return { portions: returned.take(refundMinor, paidForOthers), settled, paidForOthers, returned };
  }

  /**
   * Returns what a return pays for earlier, reversed returns. `excess` is its amount beyond its default. An excess that is
   * smaller than those debts first refunds `restOfPrices`, the shipping and the fees.
   */
  #debtsPaidBy(excess: number, restOfPrices: number): AmountsByPart | undefined {
    const charges = sum(paidAmounts(this.#balances.parts.filter(({ kind }) => kind !== "goods")));
    const amount = excess >= totalOf(this.#debts.byPart) ? excess : excess - restOfPrices - charges;
    return amount > 0 ? cappedAt(amount, this.#debts.byPart) : undefined;
  }

  /** If the refund repeats the reversed refund `original`, it takes the same amounts. */
  #applyRefund(step: BalanceStep, original: Refund | undefined): Inferred {
    const [{ refundMinor }, meant] = [step, this.#balances.partsNamedBy(step)];
    const debts = new Map(meant.map((part) => [part, this.#debts.byPart.get(part) ?? 0]));
    for (const units of this.#balances.keptUnits)
      if (debts.has(units.part)) addTo(debts, units.part, units.owed);
    // A correction settles the whole debt for its return, whatever its amount.
    const { corrected = original, owed = debts } =
      !original && step.kind === "refund"
        ? this.#debts.findDebtToPay(refundMinor, debts, step.isPaidElsewhere)
        : {};
    const returned = corrected?.returned;
    const asReturn = returned?.followsBalances ? returned : undefined;
    const portions =
      (original && repeatPortions(original.portions, 1)) ??
      asReturn?.take(refundMinor) ??
      this.#balances.takeFromParts(refundMinor, [owed, remainingAmountsByPart(meant)]);
    const settled = new Map<PaymentPart, number>();
    for (const [part, amount] of corrected?.settled ??
      portions.map(({ from, paid }) => [from, paid] as const)) {
      const debt = Math.min(amount, this.#debts.byPart.get(part) ?? 0);
      addTo(this.#debts.byPart, part, -debt);
      addTo(settled, part, debt);
    }
    return {
      portions,
      settled: asReturn ? cappedAt(refundMinor, asReturn.values) : settled,
      paidForOthers: original?.paidForOthers,
      corrected,
      returned,
    };
  }

  #applyReversal({ refundId, restoresBalances }: BalanceStep): readonly RefundedPortion[] {
    const refund = present(this.#refundsById.get(refundId), "a reversed refund");
    if (restoresBalances || refund.step.kind === "return") this.#debts.add(refund.settled);
    this.#debts.add(refund.paidForOthers);
    if (restoresBalances && !refund.covered?.size) this.#repeatable = [...this.#repeatable, refund];
    if (isOfReturn(refund)) this.#debts.markUnpaid(refund);
    this.#makeUp(refund, -1);
    for (const line of this.#lines) line.restore(refund.root, restoresBalances === true);
    this.#reversed.add(refund);
    return repeatPortions(refund.portions, -1);
  }
}
