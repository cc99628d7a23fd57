/** Exports all stock movements as CSV or JSON Lines. */

import { type JournalChange, schema } from "../../../app/schema.ts";
import { boolean } from "../../../lib/codec.ts";
import { findActor } from "../../../market/changes/actor.ts";
import type { ChangeRow } from "../../../market/changes/change.ts";
import { personalRowOf } from "../../../market/changes/erased-rows.ts";
import { stockMovementsOfReturn } from "../../../market/changes/order-changes.ts";
import type { StockMovement } from "../../../market/items/item-stock.ts";
import { type CsvStyle, csvLineFormatter } from "../../http/exports/csv-table.ts";
import type { TableTextGenerator } from "../../http/exports/export-table.ts";
import type { Period, TableReads } from "../../http/exports/table-reads.ts";
import { attributionOf } from "../../http/pages/render-change-page.ts";
import { exportLimits } from "../../http/request/limits.ts";

const stockMovementColumns = [
  ...["position", "at", "kind", "item_id", "item", "sku", "quantity", "held"],
  ...["order_number", "reference", "customer", "returned", "key", "key_id", "buyer", "note"],
] as const;

/**
 * Yields one row per change and affected item. A change affects an item if it moves the item's stock or records a
 * return of it. An item's current stock equals its stock at the market's creation plus the `quantity` of all its rows.
 */
export async function* exportStockMovements(
  ...[reads, { digits }, options]: Parameters<TableTextGenerator<Period & CsvStyle>>
): AsyncGenerator<string, void> {
  const { format } = options;
  const formatCsvLine = csvLineFormatter(digits, options);
  const hasPlaces = format === "jsonl" || (await reads.hasLocations());
  const ships = format === "jsonl" || (await reads.readFeatureRows({ kind: "export-columns" }, boolean))[1];
  const fields = [
    ...stockMovementColumns,
    ...(hasPlaces ? ["location", "aside"] : []),
    ...(ships ? ["committed"] : []),
    ...(ships && hasPlaces ? ["displaced"] : []),
  ];
  if (format === "csv") yield formatCsvLine(fields);
  for await (const moved of readStockMovements(reads, options)) {
    const items = await reads.itemsWithIds(new Set(moved.map(({ id }) => id)));
    const texts = moved.map(
      ({ id, position, at, kind, quantity, held, returned, about, by, note, ...stock }) => {
        const item = items.get(id);
        const { number, reference, customer } = about;
        const cells = [position, new Date(at), kind, id, item?.name, item?.sku, quantity, held];
        const all = [
          ...cells,
          number,
          reference,
          customer,
          returned,
          by?.key,
          by?.keyId,
          by?.buyer,
          note,
          ...(hasPlaces ? [stock.location, stock.aside] : []),
          stock.committed,
          stock.displaced,
        ];
        if (format === "csv") return formatCsvLine(all.slice(0, fields.length));
        return `${JSON.stringify(Object.fromEntries(fields.map((field, i) => [field, all[i]])))}\n`;
      },
    );
    yield texts.join("");
  }
}

/** Yields the movements in pages. One import can move thousands of items, and even listing them at once would delay orders. */
async function* readStockMovements(reads: TableReads, period: Period) {
  for await (const rows of reads.changes(period)) {
    const moved: ReturnType<typeof toStockMovementRows> = [];
    for (const row of rows)
      for (const movement of toStockMovementRows(row)) {
        moved.push(movement);
        if (moved.length === exportLimits.rowsPerPage) yield moved.splice(0);
      }
    yield moved;
  }
}

function toStockMovementRows(row: ChangeRow<JournalChange>) {
  const { position, at, changes } = row;
  const actor = findActor(row);
  return changes.flatMap((change) => {
    const about = findOrderAndCustomer(change);
    return stockMovementsWithReturns(change).map((movement) => ({
      ...movement,
      position,
      at,
      kind: change.kind,
      about,
      ...attributionOf(actor, change),
    }));
  });
}

/**
 * Lists a change's stock movements, with the units returned. A return that is written off changes no stock, but is
 * listed anyway, because a shop's accounts need it with its date.
 */
function stockMovementsWithReturns(
  change: JournalChange,
): readonly (StockMovement & { readonly returned: number })[] {
  if (change.kind !== "units-returned")
    return schema.stockMovements(change).map((movement) => ({ ...movement, returned: 0 }));
  return change.lines.flatMap((line) => {
    // Returning a bundle also moves its components' stock. Report the returned quantity only on the first movement,
    // which is that of the returned item itself.
    const [first = { id: line.id, quantity: 0, held: 0 }, ...others] = stockMovementsOfReturn(
      line,
      change.restocked,
    );
    return [
      { ...first, returned: line.quantity },
      ...others.map((movement) => ({ ...movement, returned: 0 })),
    ];
  });
}

interface OrderAndCustomer {
  readonly number?: number;
  readonly reference?: string;
  readonly customer?: string;
}

function findOrderAndCustomer(change: JournalChange): OrderAndCustomer {
  if ("order" in change && typeof change.order === "number") return { number: change.order };
  return personalRowOf(schema, change) ?? {};
}
