/**
 * Serializes items and orders as the API's JSON. The objects of order-for-api.ts and shown-item.ts define the fields.
 *
 * Plain orders and plain items also have text templates, because batches and lists render them by the thousand. In a
 * microbenchmark, building and serializing the object took 2.6 times as long for an order, and 3 times for an item. A
 * test checks that both ways give the same bytes.
 */

import { toJson } from "../../lib/json-text.ts";
import { currencyDecimals } from "../definition/currency.ts";
import { unitsSold } from "../items/item-stock.ts";
import type { OrderLine } from "../tables/order-line.ts";
import type { ItemRow, OrderRow, OrderState } from "../tables/rows.ts";
import { formatMinorUnits } from "../values/money.ts";
import { createLinesSerializer } from "./lines-json.ts";
import { isPlainOrder, lineForApi, orderForApi, placedOrderForApi } from "./order-for-api.ts";
import type { Audience, Presentation } from "./presentation.ts";
import { isPlainItem, itemForApi } from "./shown-item.ts";

/** Renders JSON for one market. The default audience is its staff. */
export interface Renderer extends Presentation {
  /** Returns the JSON for the `data` field of the response to a new order. */
  placed(order: OrderRow, secret?: string, current?: Partial<OrderState>): string;
  /** Returns the JSON for the `data` field of the response when an order is looked up or cancelled. */
  order(state: OrderState): string;
  /** Returns the JSON for the `data` field of a response with an item. */
  item(item: ItemRow): string;
  for(audience: Audience): Renderer;
}

const noEscapingNeededPattern = /^[\x20\x21\x23-\x5b\x5d-\x7e]*$/;

/** Quotes a text as a JSON string. Most texts need no escaping, and testing for that is faster than the serialiser. */
function quoteJson(text: string): string {
  return noEscapingNeededPattern.test(text) ? `"${text}"` : JSON.stringify(text);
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
  const presentation: Presentation = { currency, digits, audience, maxPerOrder, isoTime: iso };
  const lines = createLinesSerializer((line) => [toJson(lineForApi(line, presentation))]);
  const plainOrder = (order: OrderRow, placedFields: string): string => {
    const line = order.shape === "single" ? order.lines.at(-1) : undefined;
    const single = line === undefined ? "" : lineFacts(line);
    const reference = order.reference === undefined ? "" : `,"reference":${quoteJson(order.reference)}`;
    const customer = order.customer === undefined ? "" : `,"customer":${quoteJson(order.customer)}`;
    return `{"number":${order.number},"order_number":${order.number}${placedFields},"type":"${order.side}","status":"filled","lines":${lines(order.lines)}${single},"total":${formatMinorUnits(order.totalMinor, digits)},"totalMinor":${order.totalMinor},"currency":${money}${reference}${customer},"at":"${iso(order.at)}"}`;
  };
  return {
    ...presentation,
    placed: (order, secret, current) => {
      if (!isPlainOrder(order, current))
        return toJson(placedOrderForApi({ ...current, order }, presentation, secret));
      const proof = secret === undefined ? "" : `,"secret":"${secret}"`;
      return plainOrder(order, `,"transaction_number":${order.number}${proof}`);
    },
    order: (state) =>
      isPlainOrder(state.order, state)
        ? plainOrder(state.order, "")
        : toJson(orderForApi(state, presentation)),
    item: (item) => {
      if (!isPlainItem(item)) return toJson(itemForApi(item, presentation));
      const title = item.title === undefined ? "" : `,"title":${quoteJson(item.title)}`;
      const topic = item.topic === undefined ? "" : `,"topic":${quoteJson(item.topic)}`;
      const sku = item.sku === undefined ? "" : `,"sku":${quoteJson(item.sku)}`;
      const sellVolume = item.sellVolume === undefined ? "" : `,"sellVolume":${item.sellVolume}`;
      const figures =
        audience === "public-without-figures"
          ? ""
          : `,"volume":${item.volume}${sellVolume},"unitsSold":${unitsSold(item)}`;
      return `{"id":${item.id},"name":${quoteJson(item.name)}${title}${topic}${sku},"price":${formatMinorUnits(item.priceMinor, digits)},"priceMinor":${item.priceMinor},"currency":${money},"quantity":${item.quantity},"held":${item.held ?? 0}${figures}}`;
    },
  };
}
