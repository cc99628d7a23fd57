/** Serializes items and orders as the API's JSON. The objects of order-for-api.ts and shown-item.ts define the fields. */

import { isoTime } from "../../lib/iso-time.ts";
import { currencyDecimals } from "../definition/currency.ts";
import type { ItemRow, OrderState } from "../tables/rows.ts";
import { orderForApi } from "./order-for-api.ts";
import type { Audience, Presentation } from "./presentation.ts";
import { itemForApi } from "./shown-item.ts";

/** Renders JSON for one market. The default audience is its staff. */
export interface Renderer extends Presentation {
  /** Returns the JSON for the `data` field of the response when an order is looked up or cancelled. */
  order(state: OrderState): string;
  /** Returns the JSON for the `data` field of a response with an item. */
  item(item: ItemRow): string;
  for(audience: Audience): Renderer;
}

/** `maxPerOrder` is the market's own limit. No item shows a higher one. */
export function createRenderer(
  currency: string,
  digits = currencyDecimals(currency),
  maxPerOrder?: number,
): Renderer {
  let last = { at: Number.NaN, text: "" };
  // The last result is cached, because all changes of one log entry have the same time.
  const cachedIsoTime = (at: number): string => {
    if (at !== last.at) last = { at, text: isoTime(at) };
    return last.text;
  };
  const renderers: Partial<Record<Audience, Renderer>> = {};
  const rendererFor = (audience: Audience): Renderer => {
    const presentation: Presentation = { currency, digits, audience, maxPerOrder, isoTime: cachedIsoTime };
    renderers[audience] ??= {
      ...presentation,
      order: (state) => JSON.stringify(orderForApi(state, presentation)),
      item: (item) => JSON.stringify(itemForApi(item, presentation)),
      for: rendererFor,
    };
    return renderers[audience];
  };
  return rendererFor("staff");
}
