/** Totals the collected and refunded taxes and their taxable amounts, per tax and per period of time. */
import {
  boolean,
  type CodecValue,
  constant,
  list,
  optional,
  record,
  string,
  varint,
} from "../../lib/codec.ts";
import { type TaxIdentity, taxKey } from "../money/allocation/payment-parts.ts";
import { addExact, type ExactSum, exactSum } from "./exact-sum.ts";

/** These totals are encoded apart from the taxes' own. */
const taxableTotals = record("a period's taxable amounts", {
  taxableCollectedMinor: exactSum,
  taxableRefundedMinor: exactSum,
  /** The number of payments and refunds that the taxable amounts leave out, because their orders do not determine them. */
  undetermined: exactSum,
});

export interface TaxTotals extends CodecValue<typeof taxableTotals> {
  readonly collectedMinor: ExactSum;
  readonly refundedMinor: ExactSum;
}

export const zeroTaxTotals: TaxTotals = {
  collectedMinor: 0,
  refundedMinor: 0,
  taxableCollectedMinor: 0,
  taxableRefundedMinor: 0,
  undetermined: 0,
};

export const addTaxTotals = (a: TaxTotals, b: TaxTotals): TaxTotals => ({
  collectedMinor: addExact(a.collectedMinor, b.collectedMinor),
  refundedMinor: addExact(a.refundedMinor, b.refundedMinor),
  taxableCollectedMinor: addExact(a.taxableCollectedMinor, b.taxableCollectedMinor),
  taxableRefundedMinor: addExact(a.taxableRefundedMinor, b.taxableRefundedMinor),
  undetermined: addExact(a.undetermined, b.undetermined),
});

/** Maximum number of taxes that a report lists by name. A limit is needed because clients can send any label. */
const namedTaxesMax = 100;

export const reportedTax = record("a tax of a report", {
  label: optional(1, string),
  included: boolean,
  /**
   * Set on the catch-all entry. If there are too many taxes to list by name, the smallest ones are summed in that
   * entry.
   */
  other: optional(2, constant(true)),
  /** The tax's totals in each period in which it occurs. `period` is the index of the report's period. */
  periods: list(
    record("a period's tax", { period: varint(), collectedMinor: exactSum, refundedMinor: exactSum }),
  ),
  /** The taxable amounts, for each entry of `periods`. They are sent only to a front-end that asks for them. */
  taxable: optional(4, list(taxableTotals)),
});
export type ReportedTax = CodecValue<typeof reportedTax>;

export const totalsByPeriod = ({
  periods,
  taxable,
}: ReportedTax): readonly (TaxTotals & { readonly period: number })[] =>
  periods.map((totals, i) => ({ ...zeroTaxTotals, ...totals, ...taxable?.[i] }));

/**
 * One tax's totals in one period. `period` counts quarter-hours since the Unix epoch or, in a report, is the index of
 * the report's period.
 */
export type TaxEntry = readonly [period: number, name: TaxIdentity, totals: TaxTotals];

export class TaxSums {
  readonly #taxes = new Map<
    string,
    { readonly name: TaxIdentity; readonly periods: Map<number, TaxTotals> }
  >();

  add(period: number, { label, included }: TaxIdentity, more: TaxTotals): void {
    const name = { ...(label && { label }), included };
    const key = taxKey(name);
    const tax = this.#taxes.getOrInsertComputed(key, () => ({ name, periods: new Map() }));
    tax.periods.set(period, addTaxTotals(tax.periods.get(period) ?? zeroTaxTotals, more));
  }

  *entries(): Iterable<TaxEntry> {
    for (const { name, periods } of this.#taxes.values())
      for (const [period, totals] of periods) yield [period, name, totals];
  }

  /**
   * Returns the taxes for a report, largest collected amount first. Those beyond `namedTaxesMax` are summed as `other`.
   */
  toReport(): readonly ReportedTax[] {
    const all = Array.from(this.#taxes, ([key, { name, periods }]) => {
      const listed = Array.from(periods, ([period, totals]) => ({ period, ...totals }));
      listed.sort((a, b) => a.period - b.period);
      const tax = {
        ...name,
        periods: listed.map(({ period, collectedMinor, refundedMinor }) => ({
          period,
          collectedMinor,
          refundedMinor,
        })),
        taxable: listed.map(({ period, collectedMinor, refundedMinor, ...taxable }) => taxable),
      };
      return { key, tax, collected: Number(listed.reduce(addTaxTotals, zeroTaxTotals).collectedMinor) };
    })
      .sort((a, b) => b.collected - a.collected || (a.key < b.key ? -1 : 1))
      .map(({ tax }) => tax);
    if (all.length <= namedTaxesMax) return all;
    const others = new TaxSums();
    for (const tax of all.splice(namedTaxesMax))
      for (const totals of totalsByPeriod(tax)) others.add(totals.period, { included: tax.included }, totals);
    return [...all, ...others.toReport().map((tax) => ({ ...tax, other: true as const }))];
  }
}
