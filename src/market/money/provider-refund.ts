/** The rule that the balance shares with the back office's reviews. It imports nothing, so that a browser can load it. */

/** The part of a debt that the provider refunds: what the shop owes, which is negative, as far as the provider holds money. */
export const providerRefundOf = (debtMinor: number, heldMinor: number): number =>
  Math.min(Math.max(0, -debtMinor), heldMinor);
