/** "Pygmy", a book store. Every call of its `GET /buy` places an order for one copy. */
import {
  type Action,
  change,
  type Dialect,
  fixedReply,
  forgetItem,
  forgetTopic,
  type Item,
  isId,
  lookUp,
  place,
  type RequestData,
  search,
} from "./dialect.ts";

/**
 * A book's title is the item's name, which is what an order stores. So a buyer gets the title that was looked
 * up.
 */
const books = (items: readonly Item[]) => ({
  books: items.map(({ id, name: title, topic, price, quantity }) => {
    return { id, title, topic, cost: price, stock: quantity };
  }),
});

const ofTopic = (topic: string): Action => search(topic, { done: books });

const book = {
  done: (book: Item) => books([book]),
  refused: { "item-not-found": { status: 200, body: books([]) } },
};

const ofItem = (item: string): Action => lookUp(item, book);

/** In the original, the order service notified one catalog, which notified the other. Here the log updates all catalogs. */
function update(item: string, { body: { delta, cost }, currency }: RequestData): Action {
  if (delta === undefined && cost === undefined) return ofItem(item);
  return change(item, { delta, price: cost }, currency, book);
}

function buy(item: string): Action {
  const line = { quantity: 1, ...(isId(item) ? { id: Number(item) } : { name: item }) };
  return place(
    { lines: [line] },
    {
      done: ({ lines }) => `Bought ${lines.map(({ name }) => name).join()}`,
      refused: { "insufficient-stock": { status: 200, body: "Out of Stock" } },
    },
  );
}

export const pygmy: Dialect = {
  market: "books",
  connection: "closed",
  answers: {
    "GET /search?topic": ofTopic,
    "GET /lookup?item": ofItem,
    "GET /query?topic": ofTopic,
    "GET /query?item": ofItem,
    "GET /buy?item": buy,
    "POST /update?item": update,
    "GET /invalidate?topic": (topic) => forgetTopic(topic, "Successfully invalidated topic"),
    "GET /invalidate?item": (item) => forgetItem(item, () => "Successfully invalidated item"),
    "GET /heartbeat": () => fixedReply("Heartbeat successful!"),
  },
};
