/** The routes and files of the toy store. Its published output shows half of them; the rest is as its programs send it. */
import { Each, error, get, post, type Route, type Wire } from "./codec/wire.ts";

const wish = { name: "{name}", qty: "{quantity}" };
const orderLine = "number: {number}, name: {name}, qty: {quantity}";
const refusals = [
  ["insufficient-stock", ...error(400, "Insufficient quantity available")],
  ["item-not-found", ...error(404, "Invalid toy name")],
] as const;
const acceptLeader = post("leader-is", "/accept_leader_info", { leader: "{portAsText}" }, [
  ["done", 200, { message: "Received leader information successfully" }],
]);

const lookUp = get("look-up", "/products/{name}", [
  ["item", 200, { name: "{name}", qty: "{quantity}", cost: "{price}" }],
  ["none", ...error(404, "Product not found")],
]);
const buy = post("trade", "/orders", wish, [
  ["traded", 200, { data: { order_number: "{number}" } }],
  ...refusals,
]);
const query = get("query", "/orders/{number}", [
  ["order", 200, { number: "{number}", ...wish }],
  ["none", ...error(404, "Order not found")],
]);
const crashed = ["failed", 500, { error: "Internal Server Error" }] as const;

export const deleted = { message: "Item {name} deleted from cache" };
export const invalidate: Route = {
  kind: "invalidate",
  line: "DELETE /delete/{name}",
  replies: [
    ["done", 200, deleted],
    ["none", ...error(404, "Item not found in cache")],
  ],
};

export const toystore: Wire = {
  firstNumber: 0,
  clients: [
    // The original caches only the quantity.
    { ...lookUp, replies: [...lookUp.replies, ["hit", 200, { name: "{name}", qty: "{quantity}" }], crashed] },
    { ...buy, replies: [...buy.replies, crashed] },
    { ...query, replies: [...query.replies, crashed] },
  ],
  frontend: [
    invalidate,
    get("who-leads", "/send_leader_info", [
      ["server", 200, "Leader Order Port: {port}"],
      ["none", 200, "Leader Order Port: None"],
    ]),
  ],
  catalog: [
    lookUp,
    post("trade", "/decrement_stock/{name}", { qty: "{quantity}" }, [
      ["traded", 200, { message: "Stock decremented successfully" }],
      ...refusals,
    ]),
    acceptLeader,
  ],
  order: [
    buy,
    query,
    get("ping", "/check_heartbeat", [["done", 200, "Leader is alive."]]),
    acceptLeader,
    post("record", "/replicate_order", orderLine, [["done", 200, "Wrote data to replica"]]),
    get("missed", "/missed_orders/{after}", [["orders", 200, new Each("orders", orderLine, "dictionary")]]),
  ],
  orderFile: {
    name: (id) => `order_data_${id}.csv`,
    record: "number: {number}, name: {csvName}, qty: {quantity}",
  },
};
