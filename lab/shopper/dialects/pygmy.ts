/**
 * The HTTP API of the published course system "Pygmy", a book store. Books are ordered by id, one copy at a time.
 * Orders have no numbers, so `shop` can check only the title in a confirmation.
 */
import { dialectFromMapping } from "./mapped-dialect.ts";

const booksReplyTemplate = [
  { id: "{name}", title: "{title}", topic: "{topic}", stock: "{quantity}", cost: "{price}" },
];

export const pygmy = dialectFromMapping("pygmy", {
  items: ["1", "2", "3", "4", "5", "6", "7"],
  lookup: { request: "GET /lookup?item={name}", reply: { books: booksReplyTemplate } },
  search: { request: "GET /search?topic={topic}", reply: { books: booksReplyTemplate } },
  order: {
    request: "GET /buy?item={name}",
    reply: "Bought {title}",
    outOfStock: [{ status: 200, reply: "Out of Stock" }],
  },
});
