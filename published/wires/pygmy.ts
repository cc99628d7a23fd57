/** The routes and files of Pygmy, as its report lists them. The bodies are as its programs send them. */
import { Each, error, get, post, type Wire } from "./codec/wire.ts";

const book = { title: "{name}", id: "{bookId}", topic: "{topic?}", cost: "{price}", stock: "{quantity}" };
const change = { delta: "{delta?}", cost: "{price?}" };
const updated = [
  ["item", 200, { books: [book] }],
  ["item-not-found", 200, { books: [] }],
  ["insufficient-stock", ...error(409, "The stock would leave its limits.")],
] as const;
const heartbeat = get("ping", "/heartbeat", [["done", 200, "Heartbeat successful!"]]);
const invalidated = (what: string) =>
  [
    ["done", 200, `Successfully invalidated ${what}`],
    ["none", 200, `Successfully invalidated ${what}`],
  ] as const;
const searched = [["items", 200, { books: new Each("items", book) }]] as const;
const found = [
  ["item", 200, { books: [book] }],
  ["none", 200, { books: [] }],
] as const;
const buy = get("trade", "/buy?item={book}", [
  ["traded", 200, "Bought {name}"],
  ["insufficient-stock", 200, "Out of Stock"],
  ["item-not-found", ...error(404, "There is no such book.")],
]);

export const pygmy: Wire = {
  firstNumber: 0,
  clients: [
    get("search", "/search?topic={topic}", searched),
    get("look-up", "/lookup?item={book}", found),
    buy,
    heartbeat,
  ],
  frontend: [
    get("invalidate-topic", "/invalidate?topic={topic}", invalidated("topic")),
    get("invalidate", "/invalidate?item={book}", invalidated("item")),
    get("has-crashed", "/crashed?id={index}", [
      ["done", 200, "True"],
      ["none", 200, "False"],
    ]),
    get("which-catalog", "/getcatalog", [["server", 200, "{index}"]]),
    get("which-order-server", "/getorder", [["server", 200, "{index}"]]),
  ],
  catalog: [
    get("search", "/query?topic={topic}", searched),
    get("look-up", "/query?item={book}", found),
    // `order` says whether the catalog forwards the update to the other catalogs.
    post("update", "/update?item={book}", { ...change, order: "{yes}" }, updated),
    post("copy", "/update?item={book}", { ...change, order: "{no}" }, updated),
    heartbeat,
    get("resync", "/resync", [
      ["items", 200, new Each("items", book)],
      ["none", ...error(503, "This catalog is starting, and has nothing newer.")],
    ]),
  ],
  order: [buy, heartbeat],
  catalogFile: { name: () => "catalog.json", record: { ...book, sold: "{volume?}" } },
  orderFile: { name: () => "order_log.txt", record: "{number}:Bought - {name}" },
};
