/** The requests and replies of "Pygmy", a published book store. Each `GET /buy` places an order for one copy. */
import {
  changeItem,
  consistencyOf,
  type Dialect,
  type DialectAction,
  type DialectRequestData,
  evictItemFromCache,
  evictTopicFromCache,
  fixedReply,
  type Item,
  isItemId,
  lookUpItem,
  placeOrder,
  searchTopic,
} from "./dialect.ts";

/**
 * Converts items to the list of books of the course system "Pygmy". A book's title is the item's name. Orders store
 * only that name, so this lets `GET /buy` report the same title as a lookup.
 */
const toBookList = (items: readonly Item[]) => ({
  books: items.map(({ id, name: title, topic, price, quantity }) => {
    return { id, title, topic, cost: price, stock: quantity };
  }),
});

const searchBooks = (topic: string, { query }: DialectRequestData): DialectAction =>
  searchTopic(topic, { done: toBookList }, consistencyOf(query));

const bookReplyMapping = {
  done: (book: Item) => toBookList([book]),
  refused: { "item-not-found": { status: 200, body: toBookList([]) } },
};

const lookUpBook = (item: string, { query }: DialectRequestData): DialectAction =>
  lookUpItem(item, bookReplyMapping, consistencyOf(query));

/**
 * Changes a book's stock or cost. In the original system, one catalog passed each update on to the other. Here the
 * replicated log updates all catalogs.
 */
function updateBook(item: string, { body: { delta, cost }, currency }: DialectRequestData): DialectAction {
  if (delta === undefined && cost === undefined) return lookUpItem(item, bookReplyMapping);
  return changeItem(item, { delta, price: cost }, currency, bookReplyMapping);
}

function buyBook(item: string): DialectAction {
  const line = { quantity: 1, ...(isItemId(item) ? { id: Number(item) } : { name: item }) };
  return placeOrder(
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
  examplePath: () => "/lookup?item=1",
  answers: {
    "GET /search?topic": searchBooks,
    "GET /lookup?item": lookUpBook,
    "GET /query?topic": searchBooks,
    "GET /query?item": lookUpBook,
    "GET /buy?item": buyBook,
    "POST /update?item": updateBook,
    "GET /invalidate?topic": (topic) => evictTopicFromCache(topic, "Successfully invalidated topic"),
    "GET /invalidate?item": (item) => evictItemFromCache(item, () => "Successfully invalidated item"),
    "GET /heartbeat": () => fixedReply("Heartbeat successful!"),
  },
};
