/**
 * Renders items and orders as the API's JSON. The JSON is built by hand, because this runs for every order, and because
 * the API's fields and their sequence differ from those of the stored rows.
 */

import { currencyDecimals } from "../definition/currency.ts";
import { withInheritedTerms } from "../items/bundle-terms.ts";
import {
  type LocationStock,
  onHand,
  ownQuantity,
  physicalStockByLocation,
  unitsSold,
} from "../items/item-stock.ts";
import { requiresShipping } from "../items/item-table.ts";
import { type StoredTerms, stricterTerms } from "../items/item-terms.ts";
import { termKindOf } from "../items/term-declarations.ts";
import { currentReference } from "../money/order-payment.ts";
import type { OrderLine } from "../tables/order-line.ts";
import type { ItemRow, OrderChanges, OrderRow, OrderState } from "../tables/rows.ts";
import { formatMinorUnits } from "../values/money.ts";
import { createLinesSerializer } from "./lines-json.ts";
import { historyForApi, lineUnitsForApi } from "./shown-order.ts";

type Purchase = Pick<OrderRow, "shape" | "lines" | "totalMinor" | "customer" | "at"> & {
  readonly reference?: string | undefined;
};

/**
 * The kind of caller that a reply is for. Only `staff` sees hidden items, and `public-without-figures` sees no sales
 * figures.
 */
export type Audience = "staff" | "public" | "public-without-figures";

/** Renders JSON for one market. The default audience is its staff. */
export interface Renderer {
  /** The currency of all prices. */
  readonly currency: string;
  /** The number of decimal places of the currency. */
  readonly digits: number;
  /** Returns the JSON for the `data` field of the response to a new order. */
  placed(order: OrderRow, secret?: string, current?: Partial<OrderState>): string;
  /** Returns the JSON for the `data` field of the response when an order is looked up or cancelled. */
  order(state: OrderState): string;
  /** Returns the JSON for the `data` field of a response with an item. */
  item(item: ItemRow): string;
  /** Renders the fields that orders and holds share, as JSON without braces. */
  purchase(purchase: Purchase): string;
  for(audience: Audience): Renderer;
}

const noEscapingNeededPattern = /^[\x20\x21\x23-\x5b\x5d-\x7e]*$/;

/** Quotes a text as a JSON string. Most texts need no escaping, and testing for that is faster than the serialiser. */
function quoteJson(text: string): string {
  return noEscapingNeededPattern.test(text) ? `"${text}"` : JSON.stringify(text);
}

/** Serialises an object's properties with a leading comma and without braces, for appending to another JSON object. */
function trailingJsonFields(fields: object): string {
  const text = JSON.stringify(fields).slice(1, -1);
  return text === "" ? "" : `,${text}`;
}

/**
 * Converts an item's terms of sale to the API's form: dates become ISO strings, and the internal `countedSince` is
 * omitted.
 */
export function termsForApi({ countedSince: _, ...terms }: StoredTerms = {}): object {
  const shown = Object.entries(terms).map(([name, value]) => [
    name,
    termKindOf(name) === "time" ? new Date(value as number).toISOString() : value,
  ]);
  return Object.fromEntries(shown);
}

function visibleComponents<Use extends { readonly hidden?: true }>(
  uses: readonly Use[] | undefined,
  audience: Audience,
): readonly Use[] | undefined {
  const visible = audience === "staff" ? uses : uses?.filter(({ hidden }) => !hidden);
  return visible?.length === 0 ? undefined : visible;
}

/**
 * Returns an item's optional JSON fields, such as its limits, components and locations. Those that are undefined are
 * not serialised.
 */
function itemDetails(item: ItemRow, audience: Audience, maxPerOrder: number | undefined): object {
  const terms = withInheritedTerms(item, (use) => use.terms);
  const { product, uses, hasNoStock } = item.links ?? {};
  const showsShelf =
    audience !== "public-without-figures" &&
    !hasNoStock &&
    (requiresShipping(item) || item.committed !== undefined);
  const shelf = (stock: ItemRow | LocationStock): object =>
    showsShelf ? { committed: stock.committed ?? 0, onHand: onHand(stock) } : {};
  return {
    ...termsForApi(maxPerOrder && terms.maxPerOrder ? stricterTerms(terms, { maxPerOrder }) : terms),
    product: product?.name,
    options: product && Object.fromEntries(product.options.map(({ name, value }) => [name, value])),
    productTerms: product?.terms && termsForApi(product.terms),
    uses: visibleComponents(uses, audience)?.map(({ id, name, units }) => ({ id, name, units })),
    ownQuantity: uses === undefined || hasNoStock ? undefined : ownQuantity(item),
    ...shelf(item),
    locations:
      item.places &&
      physicalStockByLocation(item).map((place) => ({
        ...{ name: place.location, quantity: place.quantity, held: place.held },
        ...shelf(place),
        ...(place.isAside && { sells: false }),
      })),
  };
}

/** `maxPerOrder` is the market's own limit. No item shows a higher one. */
export function createRenderer(
  currency: string,
  digits = currencyDecimals(currency),
  maxPerOrder?: number,
): Renderer {
  const renderers: Partial<Record<Audience, Renderer>> = {};
  const rendererFor = (audience: Audience): Renderer => {
    renderers[audience] ??= {
      ...createAudienceRenderer(currency, digits, audience, maxPerOrder),
      for: rendererFor,
    };
    return renderers[audience];
  };
  return rendererFor("staff");
}

function createAudienceRenderer(
  currency: string,
  digits: number,
  audience: Audience,
  maxPerOrder: number | undefined,
): Omit<Renderer, "for"> {
  const money = quoteJson(currency);
  let lastAt = Number.NaN;
  let lastIso = "";
  // Formats a time in ISO 8601. The last result is cached, because all changes of one log entry have the same time.
  const iso = (at: number): string => {
    if (at !== lastAt) {
      lastAt = at;
      lastIso = new Date(at).toISOString();
    }
    return lastIso;
  };
  const lineFacts = ({ name, quantity, priceMinor }: OrderLine): string =>
    `,"name":${quoteJson(name)},"quantity":${quantity},"price":${formatMinorUnits(priceMinor, digits)}`;
  const lines = createLinesSerializer((line) => [
    `{"id":${line.id}`,
    lineFacts(line),
    `,"priceMinor":${line.priceMinor}`,
    line.sku ? `,"sku":${quoteJson(line.sku)}` : "",
    line.from === undefined ? "" : `,"from":${JSON.stringify(line.from)}`,
    line.uses === undefined
      ? "}"
      : `${trailingJsonFields({ uses: visibleComponents(line.uses, audience)?.map(({ hidden: _, covered: __, ...use }) => use) })}}`,
  ]);
  const purchase = (order: Purchase, shownLines = lines(order.lines)): string => {
    const line = order.shape === "single" ? order.lines.at(-1) : undefined;
    const single = line === undefined ? "" : lineFacts(line);
    const reference = order.reference === undefined ? "" : `,"reference":${quoteJson(order.reference)}`;
    const customer = order.customer === undefined ? "" : `,"customer":${quoteJson(order.customer)}`;
    return `"lines":${shownLines}${single},"total":${formatMinorUnits(order.totalMinor, digits)},"totalMinor":${order.totalMinor},"currency":${money}${reference}${customer},"at":"${iso(order.at)}"`;
  };
  const linesWith = (order: OrderRow, more: readonly object[]): string =>
    `[${order.lines.map((line, i) => `${lines([line]).slice(1, -2)}${trailingJsonFields(more[i] ?? {})}}`).join(",")}]`;
  const orderFacts = (order: OrderRow, changes: Partial<OrderChanges> | undefined): string => {
    if ((order.details ?? changes?.cancellation ?? changes?.returns ?? changes?.events) === undefined)
      return `"type":"${order.side}","status":"filled",${purchase(order)}}`;
    const history = { ...changes, order };
    const status = history.cancellation === undefined ? "filled" : "cancelled";
    const shownLines = order.details?.shipping && linesWith(order, lineUnitsForApi(history));
    const current = history.events === undefined ? order : { ...order, reference: currentReference(history) };
    return `"type":"${order.side}","status":"${status}",${purchase(current, shownLines)}${trailingJsonFields(historyForApi(history))}}`;
  };
  return {
    currency,
    digits,
    placed: (order, secret, current) => {
      const proof = secret === undefined ? "" : `"secret":"${secret}",`;
      return `{"number":${order.number},"order_number":${order.number},"transaction_number":${order.number},${proof}${orderFacts(order, current)}`;
    },
    order: (state) =>
      `{"number":${state.order.number},"order_number":${state.order.number},${orderFacts(state.order, state)}`,
    purchase,
    item: (item) => {
      const title = item.title === undefined ? "" : `,"title":${quoteJson(item.title)}`;
      const topic = item.topic === undefined ? "" : `,"topic":${quoteJson(item.topic)}`;
      const sku = item.sku === undefined ? "" : `,"sku":${quoteJson(item.sku)}`;
      const sellVolume = item.sellVolume === undefined ? "" : `,"sellVolume":${item.sellVolume}`;
      const figures =
        audience === "public-without-figures"
          ? ""
          : `,"volume":${item.volume}${sellVolume},"unitsSold":${unitsSold(item)}`;
      const isPlain = (item.terms ?? item.links ?? item.places ?? item.committed) === undefined;
      const more = isPlain ? "" : trailingJsonFields(itemDetails(item, audience, maxPerOrder));
      return `{"id":${item.id},"name":${quoteJson(item.name)}${title}${topic}${sku},"price":${formatMinorUnits(item.priceMinor, digits)},"priceMinor":${item.priceMinor},"currency":${money}${more},"quantity":${item.quantity},"held":${item.held ?? 0}${figures}}`;
    },
  };
}
