/** Asterix's PyRO methods as HTTP routes. Each is a POST with the method's name, whose body has the parameters. */
import { order, queryResults, stock, wish } from "../wires/asterix.ts";
import { Each, error, post, type Routes } from "../wires/codec/wire.ts";

const refusals = [
  ["insufficient-stock", ...error(400, "The stock would leave its limits.")],
  ["item-not-found", ...error(404, "There is no such stock.")],
] as const;

export const asterixRoutes: Partial<Routes> = {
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
    post("query", "/query", { order_number: "{number}" }, queryResults),
    post("leader-is", "/leader_notification", { leader_port: "{port}" }, [["done", 200, "OK"]]),
    post("record", "/record_leader_trades", { data: order }, [
      ["done", 200, "OK"],
      ["failed", 200, "ERROR"],
    ]),
    post("missed", "/get_order_log_diff", { rep_txn_num: "{after}" }, [
      ["orders", 200, new Each("orders", order, "dictionary")],
      ["orders", 200, new Each("orders", order, "columns")],
      ["none", 200, null],
    ]),
  ],
};
