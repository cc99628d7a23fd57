/** Compares today's purchases with those of a release, which inferred what is now a book of movements. */
import assert from "node:assert/strict";
import { recordedFactsSince } from "../../src/market/versions.ts";
import { assertKeepsDebt, type ShownPurchase } from "../older-money/kept-money.ts";

export type Listed = ShownPurchase;

/** The first orders of the purchases that a release did not list, keyed by today's reason. */
export type NewNeeds = Readonly<Record<string, readonly number[]>>;

/** The list now always has what these filters added. */
export const hasRemovedFilter = (path: string): boolean =>
  /^\/purchases\?.*\b(unconfirmed|unpaid)=/.test(path);

const without = <Value>(value: Value, fields: readonly string[]): Value =>
  JSON.parse(JSON.stringify(value), (name, inner) => (fields.includes(name) ? undefined : inner));

export const withoutRemovedFields = <Value>(recorded: Value): Value => without(recorded, ["payoutNote"]);

const removedFields = [
  ...["providerBalanceMinor", "providerRefundedMinor", "payableMinor", "confirmedMinor", "movedMinor"],
  ...["formerReferences", "payout", "settledByHand"],
];
/** These follow from the book. An erased payment can now be shared, and an unstated difference is no payment. */
const derivedFields = [
  ...[
    "balance",
    "need",
    "debtor",
    "unpaidMinor",
    "unpaidUnknown",
    "sharedWith",
    "unreferencedOrders",
    "references",
  ],
];

/** `rules` are those of the release. */
export function assertKeepsPurchase(today: Listed, recorded: Listed, rules: number): void {
  if (rules >= recordedFactsSince) return assert.partialDeepStrictEqual(today, recorded);
  assert.partialDeepStrictEqual(today, without(recorded, [...removedFields, ...derivedFields]));
  for (const { paid, amountMinor, reference } of recorded.payments ?? [])
    if (paid === "provider" && amountMinor > 0 && reference)
      assert.ok(today.references.includes(reference), reference);
  if (recorded.need) assert.ok(today.need, `purchase ${recorded.orders} stays listed`);
  // Before 2.0, a balance did not say which card refunds were confirmed.
  if (rules < 16 && recorded.balance?.providerRefundsMinor !== undefined) return;
  if (recorded.balance === undefined) return;
  // The list of 2.0 does not show what an earlier outcome had confirmed, unless that was `settled`.
  const confirmed = today.movements?.find(({ id }) => id === `p${today.orders[0]}.1`);
  const confirmedMinor = recorded.payout && confirmed ? -confirmed.amountMinor : undefined;
  assert.doesNotThrow(
    () => assertKeepsDebt(recorded, today, confirmedMinor),
    JSON.stringify([recorded, today]),
  );
}

/** Asserts that today's list has exactly the recorded purchases, and those of `newNeeds`, each for its reason. */
export function assertKeepsList(
  today: readonly Listed[],
  recorded: readonly Listed[],
  rules: number,
  newNeeds: NewNeeds = {},
): void {
  const byFirstOrder = new Map(today.map((purchase) => [purchase.orders[0], purchase]));
  for (const purchase of recorded) {
    const now =
      byFirstOrder.get(purchase.orders[0]) ?? assert.fail(`purchase ${purchase.orders} has left the list`);
    assertKeepsPurchase(now, purchase, rules);
    byFirstOrder.delete(purchase.orders[0]);
  }
  assert.deepEqual(
    Object.fromEntries(Array.from(byFirstOrder, ([order, { need }]) => [order, need?.reason])),
    Object.fromEntries(
      Object.entries(newNeeds).flatMap(([reason, orders]) => orders.map((order) => [order, reason])),
    ),
  );
}
