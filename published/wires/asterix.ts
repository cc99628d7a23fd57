/**
 * The routes, PyRO methods and files of Asterix. The documents name `trade`, `lookup` and `update` without their
 * parameters and refusals, which are as its programs have them.
 */
import { Each, error, get, type Method, post, type RouteReply, type Wire } from "./codec/wire.ts";

export const stock = { data: { name: "{name}", price: "{price}", quantity: "{quantity}" } };
export const wish = { name: "{name}", type: "{side}", quantity: "{quantity}" };
export const order = {
  transaction_number: "{number}",
  stock_name: "{name}",
  order_type: "{side}",
  trade_quantity: "{quantity}",
};

const unknownStock = "Bad request. {name} stock not found in db";
const lookUpResults: readonly RouteReply[] = [
  ["item", 200, stock],
  ["none", 400, unknownStock],
];
const tradeResults: readonly RouteReply[] = [
  ["traded", 200, { data: { transaction_number: "{number}" } }],
  ["insufficient-stock", 500, "Insufficient volume for {name} stock"],
  ["item-not-found", 400, unknownStock],
  // The original has no maximum, but a market file can set one.
  ["max-quantity-exceeded", 400, "Bad request. {name} stock would exceed its maximum"],
];
export const queryResults: readonly RouteReply[] = [
  ["order", 200, { data: { number: "{number}", ...wish } }],
  ["none", 400, "Bad request. {number} order not found in ORDER LOG"],
];

/** The front-end passes a method's result on, and wraps it as an error unless its code is 200. */
const passedOn = (results: readonly RouteReply[]): readonly RouteReply[] =>
  results.map(([meaning, code, response]) =>
    typeof response === "string" ? [meaning, ...error(code, response)] : [meaning, code, response],
  );

const returning =
  (returnsStatus: boolean) =>
  (kind: Method["kind"], line: string, body: Method["body"], replies: Method["replies"]): Method => ({
    kind,
    line,
    body,
    replies,
    returnsStatus,
  });
const [returnsTuple, returnsValue] = [returning(true), returning(false)];

const catalogMethods = [
  returnsTuple("look-up", "lookup", { stock_name: "{name}" }, lookUpResults),
  returnsTuple("update", "update", { stock_name: "{name}", change_in_quantity: "{unitsTraded}" }, [
    ["done", 200, "success"],
    ["item-not-found", 400, "Stock name not found"],
    // The authors' tests expect 500 for a malformed update.
    ["error", 500, "{message}"],
    // Only Bazaar's API asks for this check.
    ["insufficient-stock", 409, "The stock would leave its limits."],
  ]),
];

const orderMethods = [
  returnsValue("ping", "ping", {}, [["done", 200, "OK"]]),
  returnsTuple("trade", "trade", { data: wish }, tradeResults),
  returnsTuple("query", "query", { order_number: "{number}" }, queryResults),
  returnsValue("leader-is", "leader_notification", { leader_port: "{port}" }, [["done", 200, "OK"]]),
  returnsValue("record", "record_leader_trades", { data: order }, [
    ["done", 200, "OK"],
    ["failed", 200, "ERROR"],
    ["error", 200, "ERROR"],
  ]),
  returnsValue("missed", "get_order_log_diff", { rep_txn_num: "{after}" }, [
    ["orders", 200, new Each("orders", order, "columns")],
    ["orders", 200, new Each("orders", order, "dictionary")],
    ["none", 200, null],
    // The authors' program answers this to a replica that is ahead of it. The document has only None.
    ["none", 200, "ABORT"],
  ]),
];

export const asterix: Wire = {
  firstNumber: 1,
  clients: [
    get("look-up", "/stocks/{name}", passedOn(lookUpResults)),
    post("trade", "/orders", wish, passedOn(tradeResults)),
    get("query", "/orders/{number}", passedOn(queryResults)),
  ],
  wrongUrlMessage: "Invalid request url",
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
  catalog: [],
  order: [],
  pyro: {
    catalog: { name: "backend.catalog", methods: catalogMethods },
    order: { name: "backend.order", methods: orderMethods },
  },
  orderFile: {
    // The documents use a replica's usual port as its id.
    name: (id) => `order_log_${9088 + 2 * id}.csv`,
    header: "transaction_number,stock_name,order_type,trade_quantity",
    record: "{number},{csvName},{side},{quantity}",
  },
};
