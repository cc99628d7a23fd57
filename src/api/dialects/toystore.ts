/**
 * The API of the published toy store. Its clients check an order by comparing the entire reply to `GET
 * /orders/<number>` with what they ordered.
 */
import {
  consistencyOf,
  type Dialect,
  evictItemFromCache,
  findOrder,
  lookUpItem,
  placeOrder,
  singleOrderLine,
} from "./dialect.ts";

/** What the original toy store replied when its leader had crashed. */
const leaderCrashedReply = { status: 500, body: { error: "Internal Server Error" } };

export const toystore: Dialect = {
  market: "toys",
  connection: "closed",
  answers: {
    "GET /products/:name": (name, { query }) =>
      lookUpItem(
        name,
        { done: ({ name, quantity: qty, price: cost }) => ({ name, qty, cost }) },
        (new URLSearchParams(query).get("by") === "name" ? "by=name&" : "") + consistencyOf(query),
      ),
    "POST /orders": (_, { body }) =>
      placeOrder(
        { ...body, quantity: body.qty ?? body.quantity },
        { refused: { unavailable: leaderCrashedReply, "outcome-unknown": leaderCrashedReply } },
      ),
    "GET /orders/:number": (number) =>
      findOrder(number, {
        done: (order) => {
          const { name, quantity: qty } = singleOrderLine(order);
          return { number: order.number, name, qty };
        },
      }),
    "DELETE /delete/:name": (name) =>
      evictItemFromCache(name, () => ({ message: `Item ${name} deleted from cache` })),
  },
};
