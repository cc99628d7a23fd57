interface PurchaseLimits {
  readonly maxPerOrder?: number | undefined;
  readonly maxPerCustomer?: number | undefined;
}

/**
 * Returns the highest purchase limit among these items, or undefined if none has a limit. An item's limit is the lower
 * of its `maxPerOrder` and `maxPerCustomer`.
 */
export function highestPurchaseLimit(items: readonly PurchaseLimits[]): number | undefined {
  let greatest = 0;
  for (const { maxPerOrder = Number.POSITIVE_INFINITY, maxPerCustomer = Number.POSITIVE_INFINITY } of items) {
    const limit = Math.min(maxPerOrder, maxPerCustomer);
    if (Number.isFinite(limit)) greatest = Math.max(greatest, limit);
  }
  return greatest === 0 ? undefined : greatest;
}
