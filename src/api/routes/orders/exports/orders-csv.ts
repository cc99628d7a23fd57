/**
 * Orders as CSV (RFC 4180), with one row for each line of an order, so that a spreadsheet can sum quantities and
 * amounts by item, by customer or by day. Fields of the whole order are repeated in each of its rows. Its total is
 * left out, because a sum over the rows would count it several times.
 */

import type { ItemId } from "../../../../lib/units.ts";
import { remainingUnits } from "../../../../market/changes/order-changes.ts";
import { currencyDecimals } from "../../../../market/definition/currency.ts";
import { defaultLocation } from "../../../../market/items/item-stock.ts";
import { currentReference } from "../../../../market/money/order-payment.ts";
import { exportedSku, type OrderLine } from "../../../../market/tables/order-line.ts";
import type { OrderState } from "../../../../market/tables/rows.ts";
import { type CsvStyle, csvLineFormatter } from "../../../http/exports/csv-table.ts";
import type { UnpaidOrders } from "../reading/read-unpaid.ts";

const orderCsvColumns = [
  "order_number",
  "line",
  "position",
  "at",
  "type",
  "status",
  "cancelled_at",
  "item_id",
  "item",
  "quantity",
  "price",
  "amount",
  "currency",
  "reference",
  "customer",
] as const;

/** Maps item ids to skus, for the items that have one. If it is empty, the CSV has no sku column by default. */
export type SkusByItemId = ReadonlyMap<ItemId, string>;

const noSkus: SkusByItemId = new Map();

/**
 * Says which optional columns the orders CSV has. They come last, and are included only if the market uses their
 * feature.
 */
export interface OptionalColumns {
  /** Whether to include the sku column. By default it is included if any item has a sku. */
  readonly hasSkus?: boolean;
  readonly hasReturns?: boolean;
  readonly hasLocations?: boolean;
  /** Whether to include each line's revenue after returns and cancellations. Requires `hasReturns`. */
  readonly hasRevenue?: boolean;
  /** Whether to include what is unpaid of each order. Only its first row has the amount, so that the column adds up. */
  readonly hasUnpaid?: boolean;
}

export function csvHeader(options: OptionalColumns & CsvStyle = {}): string {
  const { hasSkus, hasReturns, hasLocations, hasRevenue, hasUnpaid, decimal } = options;
  return csvLineFormatter(0, { decimal })([
    ...orderCsvColumns,
    ...(hasSkus ? ["sku"] : []),
    ...(hasReturns ? ["returned"] : []),
    ...(hasLocations ? ["from"] : []),
    ...(hasRevenue ? ["revenue"] : []),
    ...(hasUnpaid ? ["unpaid"] : []),
  ]);
}

/** Formats the locations that a line's units come from, as in `north: 2, south: 1`. */
function formatSourceLocations({
  quantity: all,
  from = [{ location: defaultLocation, quantity: all }],
}: OrderLine): string {
  return from.map(({ location, quantity }) => `${location}: ${quantity}`).join(", ");
}

export interface CsvOptions extends OptionalColumns, CsvStyle {
  readonly skus?: SkusByItemId;
  readonly unpaid?: UnpaidOrders;
  /** The number of decimal places in amounts. Defaults to that of the currency. */
  readonly decimals?: number;
}

/** Returns a function that formats one order as CSV rows. */
export function createOrderCsvFormatter(
  currency: string,
  {
    skus = noSkus,
    hasSkus = skus.size > 0,
    hasReturns = false,
    hasLocations = false,
    hasRevenue = false,
    hasUnpaid = false,
    unpaid,
    decimals = currencyDecimals(currency),
    ...style
  }: CsvOptions = {},
): (state: OrderState) => string {
  const formatCsvLine = csvLineFormatter(decimals, style);
  return (state) => {
    const { order, cancellation, returns } = state;
    const { number, position, at, side, lines, customer } = order;
    const reference = currentReference(state);
    const status = cancellation === undefined ? ["filled", ""] : ["cancelled", new Date(cancellation.at)];
    const remaining = hasReturns ? remainingUnits(order, { ...(returns && { returns }) }) : [];
    const open = unpaid?.get(number) ?? 0;
    let rows = "";
    for (const [i, line] of lines.entries()) {
      const { id, name, quantity, priceMinor } = line;
      const kept = side === "buy" && cancellation === undefined ? (remaining[i] ?? 0) : 0;
      rows += formatCsvLine([
        ...[number, i + 1, position, new Date(at), side, ...status, id, name, quantity],
        ...[{ minor: priceMinor }, { minor: priceMinor * quantity }, currency, reference, customer],
        ...(hasSkus ? [exportedSku(line, skus.get(id))] : []),
        ...(hasReturns ? [quantity - (remaining[i] ?? 0)] : []),
        ...(hasLocations ? [formatSourceLocations(line)] : []),
        ...(hasRevenue ? [{ minor: priceMinor * kept }] : []),
        ...(hasUnpaid ? [i > 0 || open === "unknown" ? "" : { minor: open }] : []),
      ]);
    }
    return rows;
  };
}
