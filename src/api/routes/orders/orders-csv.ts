/**
 * Orders as CSV (RFC 4180), with one row for each line of an order, so that a spreadsheet can sum quantities and
 * amounts by item, by customer or by day. Fields of the whole order are repeated in each of its rows. Its total is
 * left out, because a sum over the rows would count it several times.
 */
import type { ItemId } from "../../../lib/units.ts";
import { remainingUnits } from "../../../market/changes/order-changes.ts";
import { currencyDecimals } from "../../../market/definition/currency.ts";
import { defaultLocation } from "../../../market/items/item-stock.ts";
import type { OrderLine } from "../../../market/tables/order-line.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { formatMinorUnits } from "../../../market/values/money.ts";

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
}

export function csvHeader({
  hasSkus = false,
  hasReturns = false,
  hasLocations = false,
  hasRevenue = false,
}: OptionalColumns = {}): string {
  return `${[...orderCsvColumns, ...(hasSkus ? ["sku"] : []), ...(hasReturns ? ["returned"] : []), ...(hasLocations ? ["from"] : []), ...(hasRevenue ? ["revenue"] : [])].join(",")}\r\n`;
}

/**
 * Matches texts that must be quoted in CSV. Leading and trailing spaces count, because some programs trim unquoted
 * cells.
 */
const needsQuotesPattern = /[",\r\n]|^ | $/;

/**
 * Matches each place in a text where a spreadsheet would start a formula. Buyers write these texts, and could use a
 * formula to steal the sheet's contents. A formula can also start after a semicolon: in locales with a decimal comma,
 * spreadsheets split cells at semicolons, even inside quotes.
 */
const formulaStartPattern = /(^|[;\t\r\n])(?=\s*[=+\-@＝＋－＠])/g;

function quoteCell(text: string): string {
  return needsQuotesPattern.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/**
 * Formats a CSV cell, and puts an apostrophe before anything that looks like a formula, so that spreadsheets treat it
 * as text.
 */
export function neutralizeFormula(text: string): string {
  return quoteCell(text.replace(formulaStartPattern, "$1'"));
}

/** Formats the locations that a line's units come from, as in `north: 2, south: 1`. */
function formatSourceLocations({
  quantity: all,
  from = [{ location: defaultLocation, quantity: all }],
}: OrderLine): string {
  return from.map(({ location, quantity }) => `${location}: ${quantity}`).join(", ");
}

export interface CsvOptions extends OptionalColumns {
  /** If set, texts are exported exactly as clients wrote them, even if a spreadsheet would run them as formulas. */
  readonly raw?: boolean;
  readonly skus?: SkusByItemId;
  /** The number of decimal places in amounts. Defaults to that of the currency. */
  readonly decimals?: number;
}

/** Returns a function that formats one order as CSV rows. Times are ISO 8601, in UTC. */
export function createOrderCsvFormatter(
  currency: string,
  {
    raw = false,
    skus = noSkus,
    hasSkus = skus.size > 0,
    hasReturns = false,
    hasLocations = false,
    hasRevenue = false,
    decimals = currencyDecimals(currency),
  }: CsvOptions = {},
): (state: OrderState) => string {
  const cell = raw ? quoteCell : neutralizeFormula;
  const iso = (at: number): string => new Date(at).toISOString();
  return ({ order, cancellation, returns }) => {
    const { number, position, at, side, lines, reference = "", customer = "" } = order;
    const status = cancellation === undefined ? "filled," : `cancelled,${iso(cancellation.at)}`;
    const facts = `${position},${iso(at)},${side},${status}`;
    const end = `${currency},${cell(reference)},${cell(customer)}`;
    const remaining = hasReturns ? remainingUnits(order, { ...(returns && { returns }) }) : [];
    let rows = "";
    for (const [i, line] of lines.entries()) {
      const { id, name, quantity, priceMinor } = line;
      const price = formatMinorUnits(priceMinor, decimals);
      const amount = formatMinorUnits(priceMinor * quantity, decimals);
      const sku = !hasSkus ? "" : `,${cell(skus.get(id) ?? "")}`;
      const returned = hasReturns ? `,${quantity - (remaining[i] ?? 0)}` : "";
      const kept = side === "buy" && cancellation === undefined ? (remaining[i] ?? 0) : 0;
      const revenue = hasRevenue ? `,${formatMinorUnits(priceMinor * kept, decimals)}` : "";
      rows += `${number},${i + 1},${facts},${id},${cell(name)},${quantity},${price},${amount},${end}${sku}${returned}${hasLocations ? `,${cell(formatSourceLocations(line))}` : ""}${revenue}\r\n`;
    }
    return rows;
  };
}
