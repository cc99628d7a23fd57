/**
 * Exports the order lines that are still to ship, for printing labels. The file can be imported again with tracking
 * filled in.
 */

import type { PackingOrder } from "../../../../market/changes/packing-order.ts";
import { parcelAtLocation } from "../../../../market/changes/parcel-at-location.ts";
import { currentMetadata } from "../../../../market/changes/shown-order.ts";
import { exportedSku, type OrderLine } from "../../../../market/tables/order-line.ts";
import type { ItemRow, OrderState } from "../../../../market/tables/rows.ts";
import { metadataForApi } from "../../../../market/values/metadata.ts";
import { byteOrderMark, type CsvLineFormatter } from "../../../http/exports/csv-table.ts";
import type { TableReads } from "../../../http/exports/table-reads.ts";
import type { OrderConditions } from "../reading/order-conditions.ts";
import { readUnpaidMark } from "../reading/read-unpaid.ts";
import { readLocationName, readUnshippedOrders, StockPicker } from "../shipping/unshipped-orders.ts";

/**
 * Limits on metadata keys, since buyers can invent any number of them. `counted` is how many distinct keys are tallied.
 * `columns` is how many of the most frequent keys get their own column. The others share one column, as JSON.
 */
const metadataKeysMax = { columns: 100, counted: 100_000 };

const shippingHeadings = [
  "order_number",
  "at",
  "customer",
  "line",
  "item",
  "sku",
  "quantity",
  "location",
  "parts",
  "fully_refunded",
  "tracking",
];

async function findFrequentMetadataKeys(
  reads: TableReads,
  conditions: OrderConditions,
): Promise<readonly string[]> {
  const counts = new Map<string, number>();
  for await (const states of readUnshippedOrders(reads, conditions))
    for (const key of states.flatMap((state) => Object.keys(metadataForApi(currentMetadata(state)) ?? {})))
      if (counts.has(key) || counts.size < metadataKeysMax.counted)
        counts.set(key, (counts.get(key) ?? 0) + 1);
  const frequent = [...counts].sort((a, b) => b[1] - a[1]).slice(0, metadataKeysMax.columns);
  return frequent.map(([key]) => key).sort();
}

function shippingRows(
  order: PackingOrder,
  stored: OrderState,
  unpaid: string,
  items: ReadonlyMap<number, ItemRow>,
  keys: readonly string[],
  packedAt: string | undefined,
  formatCsvLine: CsvLineFormatter,
): readonly string[] {
  const metadata = new Map(Object.entries(order.metadata ?? {}));
  const values = keys.map((key) => metadata.get(key));
  for (const key of keys) metadata.delete(key);
  const others = metadata.size === 0 ? "" : JSON.stringify(Object.fromEntries(metadata));
  return parcelAtLocation(order, packedAt).map(({ line, quantity, parts }) => {
    const ordered = stored.order.lines[line] as OrderLine;
    const sku = exportedSku(ordered, items.get(ordered.id)?.sku);
    const [location, ...further] = new Set(parts.map((part) => part.location));
    return formatCsvLine([
      ...[order.number, new Date(order.at), order.customer, line, ordered.name, sku, quantity],
      further.length === 0 ? location : "",
      parts.map((part) => `${part.quantity} x ${part.name} (${part.location})`).join(", "),
      order.fullyRefunded ? "yes" : "",
      "",
      ...values,
      others,
      unpaid,
    ]);
  });
}

export async function* exportShipping(
  reads: TableReads,
  conditions: OrderConditions,
  named: string | undefined,
  formatCsvLine: CsvLineFormatter,
): AsyncGenerator<string, void> {
  const location = await readLocationName(reads, named);
  const keys = await findFrequentMetadataKeys(reads, conditions);
  yield byteOrderMark +
    formatCsvLine([...shippingHeadings, ...keys.map((key) => `metadata.${key}`), "other_metadata", "unpaid"]);
  const picker = new StockPicker(reads);
  for await (const states of readUnshippedOrders(reads, conditions)) {
    const { orders, items } = await picker.pick(states);
    const rows: string[] = [];
    for (const [i, order] of orders.entries()) {
      const state = states[i] as OrderState;
      const mark = await readUnpaidMark(reads, state);
      const unpaid = mark.unpaid ? "yes" : mark.unpaidUnknown ? "unknown" : "";
      rows.push(...shippingRows(order, state, unpaid, items, keys, location, formatCsvLine));
    }
    yield rows.join("");
  }
}
