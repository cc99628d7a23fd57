/**
 * Remembers the deliveries that imports have added to the stock, so that each is added once. The command that accepts
 * the import also stores the name, so no crash or restore separates it from the units. Names are never evicted, because
 * a forgotten delivery could be added again.
 */
import { type CodecValue, record, string, varint } from "../../lib/codec.ts";
import { equalHash } from "../../lib/hash128.ts";
import type { Feature } from "../../market/core/feature.ts";
import { query } from "../../market/core/query.ts";
import { type Market, rowsOf } from "../../market/state/market.ts";
import { refusal } from "../../market/state/reply.ts";
import { putRow, type Transaction } from "../../market/state/transaction.ts";
import { table } from "../../market/tables/table.ts";
import { hash, text } from "../../market/values/field-codecs.ts";
import { connectorsSince } from "../../market/versions.ts";

const deliveryFields = {
  /** The form in which names are compared. The front-end computes it, because the rules cannot use Unicode tables. */
  foldedName: string,
  name: text("a delivery's name"),
  /** A digest of what the file lists, including skipped rows. */
  contents: hash,
  /** How many units the import adds. */
  units: varint(),
};

export const stockDelivery = record("a delivery", deliveryFields);
export type StockDelivery = CodecValue<typeof stockDelivery>;

export const deliveriesTable = table({
  name: "stock_deliveries",
  since: connectorsSince,
  code: 90,
  row: record("an added delivery", { ...deliveryFields, addedAt: varint() }),
  key: ["foldedName"],
});
export type AddedDelivery = CodecValue<typeof deliveriesTable.row>;

export const deliveryNameTaken = refusal("delivery-name-taken", 90, {
  delivery: deliveryFields.name,
  units: varint(),
  addedAt: varint(),
});

export const nameTakenBy = ({ name, units, addedAt }: AddedDelivery) =>
  ({ reason: "delivery-name-taken", delivery: name, units, addedAt }) as const;

export const findDelivery = (market: Market, foldedName: string): AddedDelivery | undefined =>
  rowsOf(market, deliveriesTable).get(foldedName);

export function recordDelivery(transaction: Transaction, delivery: StockDelivery): void {
  const addedAt = transaction.market.time;
  putRow(transaction, deliveriesTable, { ...delivery, addedAt });
}

const deliveryQuery = query({
  kind: "stock-delivery",
  code: 90,
  fields: { foldedName: string },
  row: deliveriesTable.row,
  run: (market, { foldedName }): readonly AddedDelivery[] => [findDelivery(market, foldedName) ?? []].flat(),
});

/** For how long a delivery's rows are recognized under another name. */
const recentDeliveryDays = 7;

/** Returns the latest recent delivery with these contents. Ask only a market with the rules `safeDefaultsSince`. */
const recentDeliveryQuery = query({
  kind: "recent-stock-delivery",
  code: 91,
  fields: { contents: hash },
  row: deliveriesTable.row,
  run(market, { contents }): readonly AddedDelivery[] {
    const since = market.time - recentDeliveryDays * 86_400_000;
    const same = rowsOf(market, deliveriesTable).all(
      (delivery) => delivery.addedAt >= since && equalHash(delivery.contents, contents),
    );
    return same.sort((a, b) => a.addedAt - b.addedAt).slice(-1);
  },
});

export const stockDeliveries = {
  name: "stock-deliveries",
  tables: [deliveriesTable],
  commands: [],
  queries: [deliveryQuery, recentDeliveryQuery],
} as const satisfies Feature;
