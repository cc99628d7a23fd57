/**
 * The routes and files of the stock bazaar on Flask, as its design document lists them. The order server's `/leader`,
 * the body of `/sync`, the numbers that are sent as texts, and the lines of the files are as its programs write them.
 */
import { error, get, post, type Route, type Wire } from "./codec/wire.ts";

const stock = { stock_name: "{name}", price: "{price}", trade_volume: "{volume}", quantity: "{quantity}" };
const wish = { stock_name: "{name}", trade_type: "{spelledSide}", quantity: "{quantity}" };
const noStock = ["none", ...error(404, "Stock not found")] as const;
const tradeReplies = [
  ["traded", 200, { order_no: "{number}" }],
  ["insufficient-stock", 404, { order_no: -1, message: "Trade failed!" }],
  ["item-not-found", 404, { order_no: -1, message: "Stock not found!" }],
  ["error", "{status}", { order_no: -1, message: "{message}" }],
] as const;

/** The order server's routes that show a stored order, given the template of its quantity. */
export function storedOrderRoutes(quantity: string): readonly [query: Route, sync: Route] {
  const order = { order_no: "{number}", ...wish, quantity };
  return [
    get("query", "/query?order_no={number}", [
      ["order", 200, { data: order }],
      ["none", ...error(404, "order not found")],
    ]),
    post("record", "/sync", order, [["done", 200, ""]]),
  ];
}
const [query, sync] = storedOrderRoutes("{quantityAsText}");

export const flask: Wire = {
  firstNumber: 1,
  clients: [
    get("look-up", "/stocks?stock_name={name}", [["item", 200, stock], noStock]),
    // The authors' front-end sends these refusals with the status 200, which the document reserves for a success.
    post("trade", "/orders", wish, tradeReplies),
    get("query", "/orders?order_no={number}", query.replies),
    get("who-leads", "/leader", [
      ["server", 200, { leader: "{portAsText}" }],
      ["none", ...error(500, "There is no leader.")],
    ]),
  ],
  frontend: [
    get("invalidate", "/rm?stock_name={name}", [
      ["done", 200, { stock_name: "{name}", message: "removed successfully" }],
      ["none", 200, { message: "this stock isn't exist in cache" }],
    ]),
  ],
  catalog: [
    get("look-up", "/query?stock_name={name}", [["item", 200, { data: stock }], noStock]),
    post("trade", "/trade", { stock_name: "{name}", type: "{Side}", quantity: "{quantity}" }, [
      ["traded", 200, { message: "order had been trade successfully!" }],
      ["insufficient-stock", 404, { message: "Trade failed!" }],
      ["item-not-found", 404, { message: "Stock not found!" }],
      ["error", "{status}", { message: "{message}" }],
    ]),
  ],
  order: [
    query,
    get("trade", "/trade?stock_name={name}&trade_type={spelledSide}&quantity={quantity}", [
      // The document reports a catalog's unexpected status as a text, which its program sends with the status 200.
      ["error", "{status}", "Error {status}: {message}"],
      ...tradeReplies,
      ["error", 200, "{message}"],
      ["error", 500, "{message}"],
    ]),
    sync,
    get("ping", "/ping", [["done", 200, { "alive order server": "{ownId}", port: "{ownPort}" }]]),
    get("leader-is", "/leader?leader={portOrId}", [["done", 200, { message: "received leader id" }]]),
  ],
  catalogFile: { name: () => "catalog.txt", record: "{name} {price} {volume} {quantity}" },
  orderFile: { name: (id) => `order_log${id}.txt`, record: "{number} {name} {spelledSide} {quantity}" },
};
