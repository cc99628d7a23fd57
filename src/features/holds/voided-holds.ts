/**
 * A late payment normally buys what its hold promised. The shop can take that promise away, also from a hold that has
 * already ended: by erasing its customer, or by changing a price and releasing the holds.
 */
import { record, varint } from "../../lib/codec.ts";
import { type ItemId, ticks } from "../../lib/units.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { Policy } from "../../market/core/policy.ts";
import { type Market, rowsOf, tableIndexOf } from "../../market/state/market.ts";
import { putRow } from "../../market/state/transaction.ts";
import { linePartsOf, type OrderLine } from "../../market/tables/order-line.ts";
import { table } from "../../market/tables/table.ts";
import { commandPosition } from "../../market/values/field-codecs.ts";
import { recordedFactsSince } from "../../market/versions.ts";
import { holdRules } from "./requests.ts";
import { type HoldRow, holdsTable, limitsCountedAt } from "./tables.ts";

/** When all holds of an item were last released. An item has at most one row. */
export const itemReleasesTable = table({
  name: "item_releases",
  since: recordedFactsSince,
  code: 250,
  row: record("a release of an item's holds", { item: varint<ItemId>(), position: commandPosition }),
  key: ["item"],
});

/** Whether the hold was released, or had already ended when all holds of one of its items were. */
function wasReleased(market: Market, hold: HoldRow): boolean {
  const releases = rowsOf(market, itemReleasesTable);
  return (
    hold.end?.how === "released" ||
    linePartsOf(hold.lines).some(({ id }) => (releases.get(id)?.position ?? 0) > limitsCountedAt(hold))
  );
}

/** Returns why an ended hold no longer counts. `today` has its lines at their current prices. */
export function checkVoidedHold(
  market: Market,
  hold: HoldRow,
  today: readonly OrderLine[],
): { readonly reason: string } | undefined {
  if (!holdRules.of(market).voidsHolds) return undefined;
  // The order would have the payment's address, but no name by which an erasure could find it.
  if (hold.marks?.hadCustomer && hold.customer === undefined) return { reason: "customer-erased" };
  const isRepriced = today.some(({ priceMinor }, i) => priceMinor !== hold.lines[i]?.priceMinor);
  return isRepriced && wasReleased(market, hold) ? { reason: "price-changed" } : undefined;
}

export const withCustomerMark = (hold: HoldRow): HoldRow => ({
  ...hold,
  marks: { ...hold.marks, hadCustomer: true },
});

/** Lets an erased customer's holds expire now. Later commands return their units, a bounded number at a time. */
export const expireHoldsOfErasedCustomer: Policy<AnyCommand & { readonly customer: string }> = {
  refusals: [],
  decide(transaction, request, decide) {
    const { market } = transaction;
    if (!holdRules.of(market).voidsHolds) return decide(request);
    const holds = tableIndexOf(market, holdsTable);
    const positions = holds.activeHoldsOf(request.customer).map(({ position }) => position);
    const decision = decide(request);
    for (const position of positions.sort((a, b) => a - b)) {
      const hold = holds.active.byPosition.get(position);
      if (hold === undefined || hold.customer !== undefined) continue;
      const expires = ticks(Math.min(hold.expires, market.ticks));
      putRow(transaction, holdsTable, { ...withCustomerMark(hold), expires });
    }
    return decision;
  },
};
