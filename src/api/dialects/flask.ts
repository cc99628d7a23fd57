/** The requests and replies of the published stock bazaar that was written with Flask. */

import { describeValue } from "../http/request/problem.ts";
import {
  consistencyOf,
  type Dialect,
  errorReply,
  evictItemFromCache,
  findLeader,
  findOrder,
  lookUpItem,
  type Order,
  placeOrder,
  singleOrderLine,
} from "./dialect.ts";

/**
 * Converts a client's trade type to the API's lower-case order type. Clients write `Buy` or `buy`, and expect the same
 * spelling when they look up the order. So any spelling other than lower case is stored as the order's reference.
 */
function readOrderType(written: unknown): { readonly type: unknown; readonly reference?: string } {
  if (typeof written !== "string") return { type: written };
  const type = written.toLowerCase();
  return type === written ? { type } : { type, reference: written };
}

function originalTypeSpelling({ type, reference }: Order): string {
  return reference?.toLowerCase() === type ? reference : type;
}

const failureReply = (message: string, status = 404) => ({ status, body: { order_no: -1, message } });

/**
 * Describes a missing stock name or an invalid trade type. The API's own message would name its fields `name` and
 * `type`, which this dialect ignores.
 */
function renamedFieldProblem(name: unknown, tradeType: unknown): string | undefined {
  if (typeof name !== "string" || name === "")
    return `stock_name must be the name of a stock; got ${describeValue(name)}`;
  const { type = "buy" } = readOrderType(tradeType);
  if (type === "buy" || type === "sell") return undefined;
  return `trade_type must be "buy" or "sell"; got ${describeValue(tradeType)}`;
}

export const flask: Dialect = {
  market: "numbered-stocks",
  connection: "closed",
  examplePath: (name) => `/stocks?stock_name=${name}`,
  answers: {
    "GET /stocks?stock_name": (name, { query }) =>
      lookUpItem(
        name,
        {
          done: ({ name: stock_name, price, volume, quantity }) => {
            return { stock_name, price, trade_volume: volume, quantity };
          },
          refused: { "item-not-found": errorReply(404, "Stock not found") },
        },
        `by=name&${consistencyOf(query)}`,
      ),
    "POST /orders": (_, { body: { stock_name: name, trade_type, quantity } }) =>
      placeOrder(
        { name, quantity, ...readOrderType(trade_type) },
        {
          done: ({ order_number: order_no }) => ({ order_no }),
          refused: {
            "item-not-found": failureReply("Stock not found!"),
            "insufficient-stock": failureReply("Trade failed!"),
            "max-quantity-exceeded": failureReply("Trade failed!"),
          },
          otherwise: ({ code, reason, message }) => {
            const problem = reason === "malformed" ? renamedFieldProblem(name, trade_type) : undefined;
            return failureReply(problem ?? message, code);
          },
        },
      ),
    "GET /orders?order_no": (number) => {
      const found = findOrder(number, {
        done: (order) => {
          const { name: stock_name, quantity } = singleOrderLine(order);
          return {
            data: { order_no: order.number, stock_name, trade_type: originalTypeSpelling(order), quantity },
          };
        },
        refused: { "order-not-found": errorReply(404, "order not found") },
      });
      // This look-up needs no permission, because the reply reveals no customer data. It uses the order's reference
      // only to spell the trade type.
      return { ...found, omitsCustomer: true };
    },
    "GET /rm?stock_name": (stock_name) =>
      evictItemFromCache(stock_name, (kept) =>
        kept
          ? { stock_name, message: "removed successfully" }
          : { message: "this stock isn't exist in cache" },
      ),
    "GET /leader": () => findLeader({ done: ({ port }) => ({ leader: port }) }),
  },
};
