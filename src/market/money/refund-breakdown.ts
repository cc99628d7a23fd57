/**
 * Reads what each refund has given back of goods, discount, shipping, fees and each tax. Refunds from before rules
 * version 12 have no stored allocation, so theirs is computed from the steps before them.
 */
import { present } from "../../lib/assert.ts";
import type { Allocation } from "../tables/refund-allocation.ts";
import type { PricedLines } from "./allocation/line-shares.ts";
import type { BalanceStep } from "./allocation/order-balances.ts";
import { paymentParts, type Tax, taxesOf } from "./allocation/payment-parts.ts";
import { type TaxWithBase, taxScopes } from "./allocation/taxable-amounts.ts";
import { RefundAllocator } from "./refund-allocator.ts";

/**
 * What one refund consists of. The amounts add up to the refund, not counting taxes that are included in prices. The
 * discount is negative. For a reversal all signs are flipped.
 */
export interface RefundBreakdown {
  readonly goodsMinor: number;
  readonly discountMinor: number;
  readonly shippingMinor: number;
  readonly feeMinor: number;
  readonly taxes: readonly Tax[];
}

type Step = BalanceStep & { readonly allocation?: Allocation };
type Allocated<Given> = Given & { readonly allocation: Allocation };

/** In this file, `steps` must list all refunds and reversals of the order, oldest first. */
export function withAllocations<Given extends Step>(
  order: PricedLines,
  steps: readonly Given[],
): readonly Allocated<Given>[] {
  // The rules only move forward, so the steps without an allocation come first.
  let allocator: RefundAllocator | undefined;
  return steps.map((step) => {
    if (step.allocation !== undefined) return { ...step, allocation: step.allocation };
    allocator ??= new RefundAllocator(order, steps, 0);
    return { ...step, allocation: allocator.allocate(step) };
  });
}

export function withBreakdowns<Given extends Step>(
  order: PricedLines,
  steps: readonly Given[],
): readonly (Allocated<Given> & { readonly breakdown: RefundBreakdown })[] {
  if (steps.length === 0) return [];
  const all = taxesOf(order);
  return withAllocations(order, steps).map((step) => {
    const { goodsMinor, discountMinor, shippingMinor, feeMinor } = step.allocation;
    const taxes = step.allocation.taxes
      .filter(({ amountMinor }) => amountMinor !== 0)
      .map(({ index, amountMinor }) => ({ ...present(all[index], "a refunded tax"), amountMinor }));
    return { ...step, breakdown: { goodsMinor, discountMinor, shippingMinor, feeMinor, taxes } };
  });
}

/** Adds to each refund the taxes of the parts that it takes from, even those whose refunded amount is 0. */
export function withRefundedTaxes<Given extends Step>(
  order: PricedLines,
  steps: readonly Given[],
): readonly (Given & { readonly taxes: readonly TaxWithBase[] })[] {
  if (steps.length === 0 || taxesOf(order).length === 0) return steps.map((step) => ({ ...step, taxes: [] }));
  const scopes = taxScopes(order, paymentParts(order));
  return withAllocations(order, steps).map((step) => ({
    ...step,
    taxes: step.allocation.taxes.map(({ index, amountMinor, taxableMinor = 0 }) => {
      const { tax, doubt } = present(scopes[index], "a refunded tax");
      return doubt === undefined ? { ...tax, amountMinor, taxableMinor } : { ...tax, amountMinor, doubt };
    }),
  }));
}
