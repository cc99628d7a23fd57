/** Our own API, through the typed client. All fields of its orders are compared. */

import { BazaarClient } from "../../src/client/client.ts";
import type { ClientOptions } from "../../src/client/options.ts";
import type { Order } from "../../src/client/types.ts";
import { requestLimits } from "../../src/market/values/request-limits.ts";
import type { ReportedOrder, Service, ShownItem } from "./port/service.ts";

/** Omits the secret, which only the first answer contains, and the lists and maps that shoppers do not use. */
function told(order: Order): ReportedOrder {
  const { lines, secret, returns, adjustments, refunds, metadata, exchange, fulfillments, ...facts } = order;
  const [line] = lines;
  return {
    ...facts,
    lines: lines.length,
    ...(line && { item: line.id, name: line.name, quantity: line.quantity, priceMinor: line.priceMinor }),
  };
}

/** Search by topic, or by name if the item has no topic. */
function filterFor({ topic, name }: ShownItem): { readonly topic: string } | { readonly q: string } {
  return topic === undefined ? { q: name } : { topic };
}

export function publicApi(options: ClientOptions): Service {
  const client = new BazaarClient(options);
  return {
    name: "the service",
    counters: client.counters,
    sides: ["buy", "sell"],
    quantityMax: requestLimits.quantityMax,
    keyed: true,
    list: async () => {
      const { facts } = await client.items({ limit: 1 });
      return { items: await client.allItems(), positions: facts.position !== undefined };
    },
    item: (name) => client.item(name),
    search: async (item) => {
      const { items, next, facts } = await client.items(filterFor(item));
      return { items, complete: next === undefined, facts };
    },
    order: async (request, key) => {
      const result = await client.order(request, key);
      return result.kind === "placed" ? { ...result, order: told(result.order) } : result;
    },
    query: async (number) => {
      const result = await client.orderByNumber(number);
      return result.kind === "found" ? { ...result, order: told(result.order) } : result;
    },
    close: () => client.close(),
  };
}
