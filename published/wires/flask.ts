/**
 * The routes and files of the stock bazaar on Flask, as its design document lists them. The order server's `/leader`,
 * the body of `/sync` and the lines of the files are as its programs write them.
 */
import { error, get, post, type Wire } from "./codec/wire.ts";

const stock = { stock_name: "{name}", price: "{price}", trade_volume: "{volume}", quantity: "{quantity}" };
const order = {
  order_no: "{number}",
  stock_name: "{name}",
  trade_type: "{spelledSide}",
  quantity: "{quantity}",
};

export const flask: Wire = {
  frontend: [
    get("invalidate", "/rm?stock_name={name}", [
      ["done", 200, { stock_name: "{name}", message: "removed successfully" }],
      ["none", 200, { message: "this stock isn't exist in cache" }],
    ]),
  ],
  catalog: [
    get("look-up", "/query?stock_name={name}", [
      ["item", 200, { data: stock }],
      ["none", ...error(404, "Stock not found")],
    ]),
    post("trade", "/trade", { stock_name: "{name}", type: "{Side}", quantity: "{quantity}" }, [
      ["traded", 200, { message: "order had been trade successfully!" }],
      ["insufficient-stock", 404, { message: "Trade failed!" }],
      ["item-not-found", 404, { message: "Stock not found!" }],
    ]),
  ],
  order: [
    get("query", "/query?order_no={number}", [
      ["order", 200, { data: order }],
      ["none", ...error(404, "order not found")],
    ]),
    get("trade", "/trade?stock_name={name}&trade_type={spelledSide}&quantity={quantity}", [
      ["traded", 200, { order_no: "{number}" }],
      ["insufficient-stock", 404, { order_no: -1, message: "Trade failed!" }],
      ["item-not-found", 404, { order_no: -1, message: "Stock not found!" }],
    ]),
    post("record", "/sync", order, [["done", 200, ""]]),
    get("ping", "/ping", [["done", 200, { "alive order server": "{ownId}", port: "{ownPort}" }]]),
    get("leader-is", "/leader?leader={port}", [["done", 200, { message: "received leader id" }]]),
  ],
  catalogFile: { name: () => "catalog.txt", record: "{name} {price} {volume} {quantity}" },
  orderFile: { name: (id) => `order_log${id}.txt`, record: "{number} {name} {spelledSide} {quantity}" },
};
