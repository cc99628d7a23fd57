/**
 * The HTTP API of the published course system "toy store". The price is optional, because its front-end omits it from
 * cached replies.
 */
import { dialectFromMapping } from "./mapped-dialect.ts";

export const toystore = dialectFromMapping("toystore", {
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
