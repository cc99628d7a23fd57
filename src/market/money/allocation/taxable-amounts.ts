/**
 * Computes on what amount each tax was collected or refunded: what was paid for the parts of the order that the tax
 * applies to, less the tax, unless the tax states that amount. Orders record no tax rates, so where the parts are in
 * doubt, nothing is estimated.
 */

import type { AllocatedTax } from "../../tables/refund-allocation.ts";
import { type PricedLines, sum } from "./line-shares.ts";
import {
  type PaymentPart,
  paidAmounts,
  paymentParts,
  type Tax,
  taxesOf,
  taxKey,
  taxLocator,
} from "./payment-parts.ts";
import { fractionOf, paidByPart, type RefundedPortion } from "./portions.ts";

/**
 * Why an order does not determine a taxable amount.
 * - `several-taxes`: two taxes on one part may each apply to all of it, as a state's and a city's do, or to a share of
 *   it, as the two rates of a bundle do.
 * - `shipping-or-fee`: the tax may or may not cover such a charge.
 * - `exceeds-price`: the discounts leave nothing on which the tax can have been charged.
 */
type Doubt = "several-taxes" | "shipping-or-fee" | "exceeds-price";

/** One tax of a payment or refund. It has either `taxableMinor` or `doubt`. */
export interface TaxWithBase extends Tax {
  readonly taxableMinor?: number;
  readonly doubt?: Doubt;
}

export interface TaxScope {
  readonly tax: Tax;
  /** The indexes in `paymentParts` of the parts that the tax applies to, or may apply to. */
  readonly covered: ReadonlySet<number>;
  /** Those of them whose taxable amount follows from what was paid. */
  readonly derived: ReadonlySet<number>;
  /** The taxable amounts that the order states, each with its parts and what was paid for them. */
  readonly stated: readonly {
    readonly taxableMinor: number;
    readonly parts: readonly PaymentPart[];
    readonly paid: number;
  }[];
  readonly doubt: Doubt | undefined;
}

/** Returns the scope of each tax, in the order of `taxesOf`. Nothing must have been taken from `parts` yet. */
export function taxScopes(order: PricedLines, parts: readonly PaymentPart[]): readonly TaxScope[] {
  const adjustments = order.details?.adjustments ?? [];
  const [shipping, fees] = [order.lines.length, order.lines.length + 1];
  const entries = adjustments.filter(({ kind }) => kind === "tax");
  const entriesByTax = Map.groupBy(entries, taxKey);
  // Many shops send one tax for all that they charged, and do not say so.
  const unassigned = adjustments.filter(
    ({ kind, amountMinor }) =>
      amountMinor > 0 &&
      (kind === "fee" || (kind === "shipping" && !entries.some(({ of }) => of === "shipping"))),
  );
  const partsOfTax = taxLocator(order, parts);
  const scopes = taxesOf(order).map((tax, i) => {
    const all = (entriesByTax.get(taxKey(tax)) ?? []).map((entry) => ({ ...entry, on: partsOfTax(entry) }));
    const unstated = all.filter(({ taxableMinor }) => taxableMinor === undefined);
    const charges = unassigned
      .filter(({ line }) => unstated.some((each) => !each.on || (line !== undefined && each.line === line)))
      .map(({ kind }) => (kind === "fee" ? fees : shipping))
      .filter((part) => parts[part]?.paid !== 0);
    const own = parts.flatMap(({ paid, taxes }, part) =>
      taxes[i] !== 0 || (paid > 0 && all.some(({ on }) => on?.has(part) ?? part < shipping)) ? part : [],
    );
    const stated = all.flatMap((entry) => {
      if (entry.taxableMinor === undefined) return [];
      const its = own.filter((part) => entry.on?.has(part) ?? true).flatMap((part) => parts[part] ?? []);
      return { taxableMinor: entry.taxableMinor, parts: its, paid: sum(paidAmounts(its)) };
    });
    const derived = own.filter((part) => unstated.some(({ on }) => on?.has(part) ?? true));
    return { tax, own, charges, stated, derived };
  });
  const taxesByPart = Map.groupBy(
    scopes.flatMap(({ own }) => own),
    (part) => part,
  );
  return scopes.map(({ tax, own, charges, stated, derived }, i) => {
    const isStated = (part: number): boolean =>
      stated.some((each) => each.parts.some((one) => one === parts[part]));
    const bases = derived.map((part) => (parts[part]?.paid ?? 0) - (parts[part]?.taxes[i] ?? 0));
    const doubts: readonly (Doubt | false)[] = [
      derived.some((part) => taxesByPart.get(part)?.length !== 1 || isStated(part)) && "several-taxes",
      charges.length > 0 && "shipping-or-fee",
      tax.amountMinor > 0 &&
        ((sum(bases) === 0 && stated.length === 0) || bases.some((base) => base < 0)) &&
        "exceeds-price",
    ];
    return {
      tax,
      covered: new Set([...own, ...charges]),
      derived: new Set(derived),
      stated,
      doubt: doubts.find((doubt) => doubt !== false),
    };
  });
}

export function collectedTaxes(order: PricedLines): readonly TaxWithBase[] {
  if (!order.details?.adjustments?.some(({ kind }) => kind === "tax")) return [];
  const parts = paymentParts(order);
  return taxScopes(order, parts).map(({ tax, derived, stated, doubt }, i) => {
    const bases = parts.map(({ paid, taxes }, part) => (derived.has(part) ? paid - (taxes[i] ?? 0) : 0));
    const taxableMinor = sum(bases) + sum(stated.map((each) => each.taxableMinor));
    return { ...tax, ...(doubt === undefined ? { taxableMinor } : { doubt }) };
  });
}

/**
 * Returns the taxes of the `portions` that a refund has just taken from `parts`, even those whose refunded amount is 0. A
 * stated taxable amount shrinks with what is left of its parts.
 */
export function refundedTaxes(
  scopes: readonly TaxScope[],
  parts: readonly PaymentPart[],
  portions: readonly RefundedPortion[],
): AllocatedTax[] {
  const [indexes, taken] = [portions.map(({ from }) => parts.indexOf(from)), paidByPart(portions)];
  return scopes.flatMap(({ covered, derived, stated, doubt }, index) => {
    let [isTouched, amountMinor, taxableMinor] = [false, 0, 0];
    portions.forEach(({ paid, taxes }, i) => {
      const tax = taxes[index] ?? 0;
      isTouched ||= (paid !== 0 || tax !== 0) && covered.has(indexes[i] ?? -1);
      amountMinor += tax;
      if (doubt === undefined && derived.has(indexes[i] ?? -1)) taxableMinor += paid - tax;
    });
    for (const each of stated) {
      const left = sum(paidAmounts(each.parts));
      const before = left + sum(each.parts.map((part) => taken.get(part) ?? 0));
      if (before !== left)
        taxableMinor +=
          fractionOf(each.taxableMinor, before, each.paid) - fractionOf(each.taxableMinor, left, each.paid);
    }
    return isTouched ? { index, amountMinor, ...(doubt === undefined && { taxableMinor }) } : [];
  });
}
