/** An order's lines keep the skus that their items had when the order was placed. For a hold, that is its confirmation. */
import { itemWithId, type Market } from "../../market/state/market.ts";
import { isPlainLine, type OrderLine } from "../../market/tables/order-line.ts";
import { orderRules } from "./order-request.ts";

function withSkus(market: Market, line: OrderLine): OrderLine {
  const { id, name, quantity, priceMinor } = line;
  const sku = itemWithId(market, id).sku ?? null;
  // Most lines are plain, and a literal is much faster than a spread that adds a field.
  if (isPlainLine(line)) return { id, name, quantity, priceMinor, sku };
  const uses = line.uses?.map((use) => {
    const component = itemWithId(market, use.id);
    return component.sku === undefined ? use : { ...use, sku: component.sku };
  });
  return { sku, ...line, ...(uses && { uses }) };
}

/** Returns the lines as a new order stores them. The given lines have no skus. */
export const soldLines = (market: Market, lines: readonly OrderLine[]): readonly OrderLine[] =>
  orderRules.of(market).storesSkus ? lines.map((line) => withSkus(market, line)) : lines;
