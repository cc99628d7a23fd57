/**
 * The routes and files of Asterix. Each PyRO method is a POST with the method's name. Its parameters are the fields of
 * the body, and a result of code and response is the status and the body. The documents name `ping`, `trade`, `lookup`
 * and `update` without their parameters, which are our choice.
 */
import { Each, error, get, post, type Wire } from "./codec/wire.ts";

const stock = { data: { name: "{name}", price: "{price}", quantity: "{quantity}" } };
const wish = { name: "{name}", type: "{side}", quantity: "{quantity}" };
const order = {
  transaction_number: "{number}",
  stock_name: "{name}",
  order_type: "{side}",
  trade_quantity: "{quantity}",
};
const refusals = [
  ["insufficient-stock", ...error(400, "The stock would leave its limits.")],
  ["item-not-found", ...error(404, "There is no such stock.")],
] as const;

export const asterix: Wire = {
  frontend: [
    get("who-leads", "/get_order_leader", [
      ["server", 200, { data: { order_leader: "{port}" } }],
      ["none", ...error(500, "Internal Server Error. Check get_order_leader logs")],
    ]),
    get("invalidate", "/cache_invalid/{name}", [
      ["done", 200, { data: "cache invalidation successful" }],
      ["none", 200, { data: "cache invalidation successful" }],
      ["failed", ...error(500, "Cache Invalidation unsuccessful. Check error log")],
    ]),
  ],
  catalog: [
    post("look-up", "/lookup", { name: "{name}" }, [
      ["item", 200, stock],
      ["none", ...error(404, "There is no such stock.")],
    ]),
    post("update", "/update", { name: "{name}", delta: "{delta}", price: "{price?}" }, [
      ["item", 200, stock],
      ...refusals,
    ]),
  ],
  order: [
    { kind: "ping", line: "POST /ping", replies: [["done", 200, "OK"]] },
    post("trade", "/trade", wish, [
      ["traded", 200, { data: { transaction_number: "{number}" } }],
      ...refusals,
    ]),
    post("query", "/query", { order_number: "{number}" }, [
      ["order", 200, { data: { number: "{number}", ...wish } }],
      ["none", 400, "Bad request. {number} order not found in ORDER LOG"],
    ]),
    post("leader-is", "/leader_notification", { leader_port: "{port}" }, [["done", 200, "OK"]]),
    post("record", "/record_leader_trades", { data: order }, [
      ["done", 200, "OK"],
      ["failed", 200, "ERROR"],
    ]),
    post("missed", "/get_order_log_diff", { rep_txn_num: "{after}" }, [
      ["orders", 200, new Each("orders", order, "dictionary")],
      ["none", 200, null],
    ]),
  ],
  orderFile: {
    // The documents use a replica's usual port as its id.
    name: (id) => `order_log_${9088 + 2 * id}.csv`,
    header: "transaction_number,stock_name,order_type,trade_quantity",
    record: "{number},{csvName},{side},{quantity}",
  },
};
