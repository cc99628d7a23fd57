/** Finds the active holds of a customer or of an item, to list or to release them. */
import { list, optional, type RecordOf } from "../../lib/codec.ts";
import { type Market, resolveItem, tableIndexOf } from "../../market/state/market.ts";
import { linePartsOf } from "../../market/tables/order-line.ts";
import { hash, itemName, personalText } from "../../market/values/field-codecs.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { type HoldRow, holdsTable } from "./tables.ts";

/** A hold must match all given conditions. */
export const holdFilter = {
  /** Matches any spelling of the customer's name (market/values/customer-key.ts). */
  customer: optional(1, personalText("a customer")),
  /** Matches only this exact spelling of the customer's name. It is an alternative to `customer`. */
  buyer: optional(2, personalText("a buyer")),
  /** Matches holds with units of this item, including units inside bundles. */
  name: optional(4, itemName),
  ids: optional(8, list(hash, 1, requestLimits.pageMax, "a number of holds")),
};

/** Returns the matching holds in the order in which they were made. */
export function selectHolds(
  market: Market,
  { customer, buyer, name, ids }: RecordOf<typeof holdFilter>,
): HoldRow[] {
  const holds = tableIndexOf(market, holdsTable);
  const item = name === undefined ? undefined : resolveItem(market, { kind: "name", name });
  const owner = buyer ?? customer;
  const listed = ids && new Set(ids.flatMap((id) => holds.findActive(id) ?? []));
  const candidates =
    owner === undefined ? (listed ?? holds.active.byPosition.values()) : holds.activeHoldsOf(owner);
  const matches = (hold: HoldRow): boolean =>
    hold.expires > market.ticks &&
    (name === undefined || linePartsOf(hold.lines).some(({ id }) => id === item?.id)) &&
    (buyer === undefined || hold.customer === buyer) &&
    listed?.has(hold) !== false;
  return [...candidates].filter(matches).sort((a, b) => a.position - b.position);
}
