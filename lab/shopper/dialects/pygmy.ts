/**
 * The HTTP API of the published course system "Pygmy", a book store. Books are ordered by id, one copy at a time.
 * Orders have no numbers, so `shop` can check only the title in a confirmation.
 */
import { mappedDialect } from "./mapped-dialect.ts";

const books = [{ id: "{name}", title: "{title}", topic: "{topic}", stock: "{quantity}", cost: "{price}" }];

export const pygmy = mappedDialect("pygmy", {
  items: ["1", "2", "3", "4", "5", "6", "7"],
  lookup: { request: "GET /lookup?item={name}", reply: { books } },
  search: { request: "GET /search?topic={topic}", reply: { books } },
  order: {
    request: "GET /buy?item={name}",
    reply: "Bought {title}",
    outOfStock: [{ status: 200, reply: "Out of Stock" }],
  },
});
