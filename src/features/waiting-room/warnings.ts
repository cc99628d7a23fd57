/** Finds settings of sales and bundles that are probably mistakes. The back office and `doctor` show these warnings. */
import { type CodecValue, choice, optional, record, varint } from "../../lib/codec.ts";
import { query } from "../../market/core/query.ts";
import { coversBundles, effectiveTerms, inheritableTerms } from "../../market/items/bundle-terms.ts";
import { isHidden, isRetired } from "../../market/items/item-table.ts";
import { type Item, itemWithId, type Market, tableIndexOf } from "../../market/state/market.ts";
import { itemName } from "../../market/values/field-codecs.ts";
import { suggestUnitsPerBuyer } from "./proposed-units.ts";
import { countSaleUnits, lineForItem } from "./sale-units.ts";
import { currentAndUpcomingItems, findScarcestItem, itemsNeedingTicket, saleStockOf } from "./stock.ts";
import { type SaleRow, salesTable } from "./tables.ts";

export const bundleWarningsMax = 20;
/** The `unitsPerBuyer` that is suggested for items without a purchase limit. */
const defaultUnitsPerBuyer = 2;
/**
 * A sale gets the warning `slow-pacing` if it would last longer than this, assuming that each buyer takes the whole
 * admission time.
 */
const slowSaleSeconds = 3_600;

export const warningRow = record("a warning", {
  kind: choice([
    "hidden-item",
    "bundle-too-large",
    "no-units-per-buyer",
    "bypassed-terms",
    "separate-stocks",
    "slow-pacing",
  ]),
  /** The name of the sale. For the warning `bypassed-terms`, it is the name of the bundle's component instead. */
  name: itemName,
  /** The name of the first item that has the problem. */
  item: itemName,
  /** A suggested `unitsPerBuyer` that would solve the problem. */
  unitsPerBuyer: optional(1, varint()),
});
export type Warning = CodecValue<typeof warningRow>;

function canStillBeSold(market: Market, item: Item): boolean {
  const { availableUntil = Number.POSITIVE_INFINITY } = effectiveTerms(market.items, item);
  return !isRetired(item) && market.time < availableUntil;
}

function* admissionRateWarnings(market: Market, sale: SaleRow): Iterable<Warning> {
  const { name, unitsPerBuyer, pacing, admissionSeconds } = sale;
  if (unitsPerBuyer === undefined || pacing === "total") return;
  const scarcest = findScarcestItem(market, sale, currentAndUpcomingItems(market, sale));
  if (scarcest === undefined) return;
  const { item, units } = scarcest;
  const { available } = saleStockOf(market, sale);
  // Warn only if the sale's other items have enough stock to matter: at least as many units as one purchase of the
  // scarcest item takes.
  if (available - units < countSaleUnits(market, sale, [lineForItem(item)])) return;
  const rounds = available / Math.max(units, unitsPerBuyer);
  if (pacing === undefined) yield { kind: "separate-stocks", name, item: item.name };
  else if (units === 0 || rounds * admissionSeconds > slowSaleSeconds)
    yield { kind: "slow-pacing", name, item: item.name };
}

function* saleWarnings(market: Market, sale: SaleRow): Iterable<Warning> {
  const { name, unitsPerBuyer: limit } = sale;
  const items = itemsNeedingTicket(market, sale).filter((item) => canStillBeSold(market, item));
  const hidden = items.find(isHidden);
  if (hidden !== undefined) yield { kind: "hidden-item", name, item: hidden.name };
  yield* admissionRateWarnings(market, sale);
  const misfit = items.find((item) => {
    const units = countSaleUnits(market, sale, [lineForItem(item)]);
    const { maxPerOrder, maxPerCustomer } = effectiveTerms(market.items, item);
    return limit === undefined ? units > 1 || (maxPerOrder !== 1 && maxPerCustomer !== 1) : units > limit;
  });
  if (misfit === undefined) return;
  const kind = limit === undefined ? "no-units-per-buyer" : "bundle-too-large";
  yield {
    kind,
    name,
    item: misfit.name,
    unitsPerBuyer: suggestUnitsPerBuyer(market, sale, defaultUnitsPerBuyer),
  };
}

/** Whether buying the bundle gets around the sale dates or purchase limits of its component `used`. */
function bypassesComponentTerms(market: Market, bundle: Item, used: Item): boolean {
  const { availableFrom: from = 0, availableUntil: until = Number.POSITIVE_INFINITY } = effectiveTerms(
    market.items,
    bundle,
  );
  const {
    availableFrom = 0,
    availableUntil = until,
    maxPerOrder,
    maxPerCustomer,
  } = inheritableTerms(used) ?? {};
  if (availableFrom > Math.max(from, market.time) || availableUntil < until) return true;
  const sharesLimits =
    (used.terms?.maxPerOrder ?? used.terms?.maxPerCustomer) === undefined &&
    bundle.links?.product?.name === used.links?.product?.name &&
    bundle.links?.uses?.some(({ id, units }) => id === used.id && units === 1);
  return (maxPerOrder ?? maxPerCustomer) !== undefined && !sharesLimits;
}

/**
 * Warns about bundles that bypass a component's terms of sale. If `only` is an item's id, only that bundle or component
 * is checked.
 */
function bundleWarnings(market: Market, only: number | undefined): readonly Warning[] {
  const found: Warning[] = [];
  for (const [id, users] of market.users) {
    const used = itemWithId(market, id);
    if (coversBundles(used) || inheritableTerms(used) === undefined) continue;
    const bundle = [...users]
      .filter((user) => only === undefined || only === id || only === user)
      .map((user) => itemWithId(market, user))
      .find((each) => canStillBeSold(market, each) && bypassesComponentTerms(market, each, used));
    if (bundle !== undefined) found.push({ kind: "bypassed-terms", name: used.name, item: bundle.name });
    if (found.length === bundleWarningsMax) break;
  }
  return found;
}

export const warningsQuery = query({
  kind: "sale-warnings",
  code: 234,
  fields: { item: optional(1, varint()) },
  row: warningRow,
  run(market, { item }) {
    const sales = item === undefined ? [...tableIndexOf(market, salesTable).byName.values()] : [];
    return [
      ...sales.sort((a, b) => a.id - b.id).flatMap((sale) => [...saleWarnings(market, sale)]),
      ...bundleWarnings(market, item),
    ];
  },
});
