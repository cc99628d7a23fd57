/**
 * The adapter through which `bazaar shop` uses Bazaar's own API, by way of the typed client. It reports all scalar
 * fields of an order, so that `shop` can check that different replies about that order agree.
 */

import { BazaarClient } from "../../src/client/client.ts";
import { ClientFailure } from "../../src/client/failure.ts";
import type { ClientOptions } from "../../src/client/options.ts";
import { Requester } from "../../src/client/requester.ts";
import type { Order } from "../../src/client/types.ts";
import { requestLimits } from "../../src/market/values/request-limits.ts";
import type { ReportedItem, ReportedOrder, ShopService } from "./port/service.ts";
import { describeRequestAndReply } from "./reply-text.ts";

/**
 * Flattens an order for comparison. It omits the order's secret, which only the first answer contains, and the nested
 * lists and maps that the simulated clients do not use.
 */
function toReportedOrder(order: Order): ReportedOrder {
  const {
    lines,
    secret,
    returns,
    adjustments,
    spreadsIncludedTax,
    refunds,
    refundBreakdown,
    refundPaidElsewhere,
    warnings,
    misallocated: _misallocated,
    balance: _balance,
    returnableMinor,
    metadata,
    exchange,
    fulfillments,
    ...facts
  } = order;
  const [line] = lines;
  return {
    ...facts,
    lines: lines.length,
    ...(line && { item: line.id, name: line.name, quantity: line.quantity, priceMinor: line.priceMinor }),
  };
}

/** Search by topic, or by name if the item has no topic. */
function searchFilterForItem({
  topic,
  name,
}: ReportedItem): { readonly topic: string } | { readonly q: string } {
  return topic === undefined ? { q: name } : { topic };
}

/**
 * Returns a failure whose message quotes the server's reply, to help a user whose server has a different API. The typed
 * client does not expose the replies that it got, so this function repeats the client's first request.
 */
async function failureQuotingReply(cause: ClientFailure, options: ClientOptions): Promise<ClientFailure> {
  const requester = new Requester(options);
  const request = requester.request("GET", "/-/items?limit=1");
  const { answer } = await requester.sender
    .send(request, { kind: "read" })
    .finally(() => requester.sender.close());
  return new ClientFailure(cause.code, describeRequestAndReply(request, answer), {
    definite: true,
    status: answer.status,
    cause,
  });
}

export function createPublicApiService(options: ClientOptions): ShopService {
  const client = new BazaarClient(options);
  return {
    name: "the service",
    counters: client.counters,
    sides: ["buy", "sell"],
    quantityMax: requestLimits.quantityMax,
    keyed: true,
    numbered: true,
    list: async () => {
      const { facts } = await client.items({ limit: 1 }).catch(async (error: unknown) => {
        throw error instanceof ClientFailure && error.code === "bad-reply"
          ? await failureQuotingReply(error, options)
          : error;
      });
      return { items: await client.allItems(), positions: facts.position !== undefined };
    },
    item: (name) => client.item({ name }),
    search: async (item) => {
      const { items, next, facts } = await client.items(searchFilterForItem(item));
      return { items, complete: next === undefined, facts };
    },
    order: async (request, key) => {
      const result = await client.order(request, key);
      return result.kind === "placed" ? { ...result, order: toReportedOrder(result.order) } : result;
    },
    query: async (number) => {
      const result = await client.orderByNumber(number);
      return result.kind === "found" ? { ...result, order: toReportedOrder(result.order) } : result;
    },
    close: () => client.close(),
  };
}
