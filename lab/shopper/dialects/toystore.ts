/** The toy store. Its front-end leaves the price out of what it answers from its cache. */
import { mappedDialect } from "./mapped-dialect.ts";

export const toystore = mappedDialect("toystore", {
  items: ["tux", "whale", "elephant", "dolphin", "fox", "monopoly", "lego", "marbles", "frisbee", "bicycle"],
  restock: { when: 0, to: 100 },
  lookup: { request: "GET /products/{name}", reply: { qty: "{quantity}", cost: "{price?}" } },
  order: {
    request: "POST /orders",
    json: { name: "{name}", qty: "{quantity}" },
    reply: { data: { order_number: "{number}" } },
  },
  query: {
    request: "GET /orders/{number}",
    reply: { number: "{number}", name: "{name}", qty: "{quantity}" },
  },
});
