/**
 * The HTTP API of the published course system "stock bazaar on Flask". Its server differs from its documents: it
 * accepts only the spellings `Buy` and `Sell`, answers a refused order and an unknown order number with status 200, and
 * returns an order's quantity as a string.
 */
import { dialectFromMapping } from "./mapped-dialect.ts";

/** The items of Bazaar's built-in market `stocks`, so that this dialect also works against that market. */
const bazaarItems = ["FishCo", "BoarCo", "MenhirCo", "GameStart"];

const tradeTemplate = { stock_name: "{name}", trade_type: "{type}", quantity: "{quantity}" };

export const flask = dialectFromMapping("flask", {
  items: [...Array.from({ length: 10 }, (_, i) => `Stock${i + 1}`), ...bazaarItems],
  types: { buy: "Buy", sell: "Sell" },
  lookup: {
    request: "GET /stocks?stock_name={name}",
    reply: { quantity: "{quantity}", trade_volume: "{volume}", price: "{price}" },
  },
  order: {
    request: "POST /orders",
    json: tradeTemplate,
    reply: { order_no: "{number}" },
    refused: [{ status: 200, reply: { order_no: -1, message: "{reason}" } }],
  },
  query: {
    request: "GET /orders?order_no={number}",
    reply: { data: { order_no: "{number}", ...tradeTemplate } },
    missing: [{ status: 200, reply: { error: { code: 404 } } }],
  },
});
