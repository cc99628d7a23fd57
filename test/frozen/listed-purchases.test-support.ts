/** Compares today's `GET /purchases` with the list of a release, which left some debts and refunds out. */
import assert from "node:assert/strict";

export interface Listed {
  readonly orders: readonly number[];
  readonly need?: { readonly reason: string } | undefined;
}

/** The first orders of the purchases that a release left out or listed for another reason, keyed by today's reason. */
export type NewNeeds = Readonly<Record<string, readonly number[]>>;

const reasonsOf = (purchases: readonly Listed[]): object =>
  Object.fromEntries(purchases.map(({ orders, need }) => [orders[0], need?.reason ?? "none"]));

/**
 * Asserts that today's list has exactly the recorded purchases and those of `newNeeds`, each for its reason. Returns it
 * without these differences, for a comparison of the figures.
 */
export function withoutNewNeeds(
  today: readonly Listed[],
  recorded: readonly Listed[],
  newNeeds: NewNeeds,
): readonly Listed[] {
  const named = Object.entries(newNeeds).flatMap(([reason, orders]) =>
    orders.map((order) => [order, reason]),
  );
  assert.deepEqual(reasonsOf(today), { ...reasonsOf(recorded), ...Object.fromEntries(named) });
  return today.flatMap((purchase) => {
    const then = recorded.find(({ orders }) => orders[0] === purchase.orders[0]);
    if (then === undefined) return [];
    return then.need?.reason === purchase.need?.reason ? purchase : { ...purchase, need: then.need };
  });
}
