/**
 * The requests and replies of "Asterix and Double Trouble", a published stock bazaar. Its JSON fields are the same as
 * those of Bazaar's own API, which also gives an order's number as `transaction_number`.
 */
import {
  type Dialect,
  errorReply,
  evictItemFromCache,
  findLeader,
  findOrder,
  lookUpItem,
  placeOrder,
  singleOrderLine,
} from "./dialect.ts";

export const asterix: Dialect = {
  market: "stocks",
  connection: "kept",
  itemsAsInApi: true,
  answers: {
    "GET /stocks/:name": (name, { query }) => lookUpItem(name, {}, query),
    "POST /orders": (_, { body }) => placeOrder(body),
    "GET /orders/:number": (number) =>
      findOrder(number, {
        done: (order) => {
          const { name, quantity } = singleOrderLine(order);
          return { data: { number: order.number, name, type: order.type, quantity } };
        },
        refused: {
          "order-not-found": errorReply(400, `Bad request. ${number} order not found in ORDER LOG`),
        },
      }),
    "GET /get_order_leader": () =>
      findLeader({
        done: ({ port }) => ({ data: { order_leader: port } }),
        refused: { unavailable: errorReply(500, "Internal Server Error. Check get_order_leader logs") },
      }),
    "GET /cache_invalid/:name": (name) =>
      evictItemFromCache(name, () => ({ data: "cache invalidation successful" })),
  },
};
