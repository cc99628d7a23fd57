/**
 * Builds the simulated clients' requests that change and add items. For each, it defines the HTTP request, its record
 * in the history, and how to parse the reply.
 */

import { parseItem } from "../../../src/client/parse.ts";
import type { Item } from "../../../src/client/types.ts";
import type { ItemDefinition } from "../../../src/market/definition/definition.ts";
import { jsonRequest, mutableItemFields, type Write } from "../../sim/market/writes.ts";

type ItemChange = Pick<Write["asked"], "priceMinor" | "delta">;

export function changeItemWrite(resource: string, item: string, what: ItemChange, sku?: string): Write {
  const url = `/${resource}/${item}`;
  return {
    asked: { op: "change", item, ...what },
    request: jsonRequest("PATCH", url, { ...what, sku }),
    others: [jsonRequest("PATCH", url, { ...what, topic: "Another" })],
    told: (data) => ({ value: mutableItemFields(parseItem(data)) }),
  };
}

/**
 * Builds the request that adds an item. In the recorded history, it appears as a change of the item's stock and price.
 * `added` is called with the new item when the answer arrives.
 */
export function addItemWrite(
  resource: string,
  item: Required<Pick<ItemDefinition, "name" | "sku" | "quantity" | "priceMinor">>,
  added: (item: Item) => void,
): Write {
  const { name, quantity, priceMinor } = item;
  return {
    asked: { op: "change", item: name, delta: quantity, priceMinor },
    request: jsonRequest("POST", `/${resource}`, item),
    others: [jsonRequest("POST", `/${resource}`, { ...item, quantity: quantity + 1 })],
    told: (data) => {
      const shown = parseItem(data);
      added(shown);
      return { value: mutableItemFields(shown) };
    },
  };
}
