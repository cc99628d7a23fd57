/** The queries about sales that front-ends send to the leader. */
import { type CodecValue, flag, optional, record, varint } from "../../lib/codec.ts";
import { query } from "../../market/core/query.ts";
import { isHidden, variantsOf } from "../../market/items/item-table.ts";
import { itemWithId, type Market, rowsOf } from "../../market/state/market.ts";
import { commandPosition } from "../../market/values/field-codecs.ts";
import { census, countWaitingAhead } from "./census.ts";
import { recordCensusReport, waitingCensusOf } from "./pace.ts";
import { type SaleItemsAndProducts, saleStockOf } from "./stock.ts";
import {
  admissionThresholdOf,
  findSale,
  frontendSaleRow,
  publicSaleFields,
  type SaleRow,
  salesTable,
  toPublicSale,
} from "./tables.ts";
import { warningsQuery } from "./warnings.ts";

/**
 * The current state of a sale, as a query returns it. Only the leader knows `waiting`, the number of buyers in the
 * queue.
 */
export const saleView = record("a sale's state", {
  sale: frontendSaleRow,
  time: varint(),
  ticks: varint(),
  available: varint(),
  held: varint(),
  waiting: varint(),
  /** The queue ranks of the buyers who are currently polling, merged from the reports of all front-ends. */
  census: optional(1, census),
  /** The sale's items and products that strangers and buyers may see. Present only if some are hidden. */
  visible: optional(
    64,
    record("visible goods", { items: publicSaleFields.items, products: publicSaleFields.products }),
  ),
});
export type SaleView = CodecValue<typeof saleView>;

function visibleItemsAndProducts(market: Market, sale: SaleItemsAndProducts): Pick<SaleView, "visible"> {
  const items = sale.items.filter(({ id }) => !isHidden(itemWithId(market, id)));
  const products = sale.products.filter((name) => {
    const variants = variantsOf(market, name);
    return variants.length === 0 || !variants.every(isHidden);
  });
  return items.length < sale.items.length || products.length < sale.products.length
    ? { visible: { items, products } }
    : {};
}

function buildSaleView(market: Market, sale: SaleRow, withCensus: boolean): SaleView {
  const threshold = admissionThresholdOf(sale);
  const facts = toPublicSale(market, sale);
  const queue = waitingCensusOf(market, sale);
  return {
    ...{ sale: { ...sale, ...facts }, time: market.time, ticks: market.ticks },
    ...{
      ...saleStockOf(market, sale),
      waiting: countWaitingAhead(queue, threshold, Number.MAX_SAFE_INTEGER),
    },
    ...visibleItemsAndProducts(market, facts),
    ...(withCensus && { census: queue }),
  };
}

/**
 * Returns one sale's current state. A front-end can attach a `report`, which tells the leader which buyers have polled
 * it.
 */
const saleQuery = query({
  kind: "sale",
  code: 100,
  fields: {
    name: publicSaleFields.name,
    withCensus: flag(2),
    report: optional(1, record("a report", { sale: commandPosition, frontend: varint(), census })),
  },
  row: saleView,
  run(market, { name, report, withCensus }) {
    const sale = findSale(market, name);
    if (sale === undefined) return [];
    if (report?.sale === sale.id) recordCensusReport(market, sale, report.frontend, report.census);
    return [buildSaleView(market, sale, withCensus)];
  },
});

/** Lists the sales with an id above `after`, oldest first. */
const saleListQuery = query({
  kind: "sales",
  code: 101,
  fields: { after: varint(), limit: varint() },
  row: saleView,
  run: (market, { after, limit }) =>
    rowsOf(market, salesTable)
      .all(({ id }) => id > after)
      .slice(0, limit)
      .map((sale) => buildSaleView(market, sale, false)),
});

export const saleQueries = [saleQuery, saleListQuery, warningsQuery] as const;
