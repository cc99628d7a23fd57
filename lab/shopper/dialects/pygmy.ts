/**
 * "Pygmy", a book store. Books are ordered by id, one copy at a time, and orders have no numbers: only the title can
 * be compared.
 */
import { type Fields, fields, integer, list, MalformedReply, text } from "../../../src/client/fields.ts";
import { parseBody } from "../../../src/client/parse.ts";
import type { ShownItem } from "../port/service.ts";
import { cents, type Dialect } from "./dialect.ts";

function books(body: string): readonly ShownItem[] {
  return list(parseBody(body).books, `"books"`).map((value) => book(fields(value, "a book")));
}

function book(from: Fields): ShownItem {
  return {
    name: String(integer(from, "id")),
    title: text(from, "title"),
    topic: text(from, "topic"),
    quantity: integer(from, "stock"),
    priceMinor: cents(from, "cost"),
  };
}

export const pygmy: Dialect = {
  items: ["1", "2", "3", "4", "5", "6", "7"],
  sides: ["buy"],
  quantityMax: 1,
  item: {
    ask: (id) => ({ path: `/lookup?item=${encodeURIComponent(id)}` }),
    read: (body) => books(body)[0],
  },
  search: {
    ask: ({ topic = "" }) => ({ path: `/search?topic=${encodeURIComponent(topic)}` }),
    read: books,
  },
  order: {
    ask: ({ name: id }) => ({ path: `/buy?item=${encodeURIComponent(id)}` }),
    read: (body) => {
      if (body === "Out of Stock") return "insufficient-stock";
      const title = /^Bought (.+)$/.exec(body)?.[1];
      if (title === undefined) throw new MalformedReply(`neither bought nor out of stock: ${body}`);
      return { title };
    },
  },
};
