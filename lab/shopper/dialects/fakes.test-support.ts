/**
 * In-memory fakes of the published systems, written from their documentation and independently of our client code, so
 * that the two do not share a mistake. The flask fake behaves like flask's real server, which differs from its
 * documents.
 */
import type { FakeAnswer, SeenRequest } from "../../../src/client/fake-http.test-support.ts";
import type {
  FakeItem,
  FakeMarket,
  FakeMarketOptions,
} from "../../../src/client/fake-market.test-support.ts";
import type { DialectName } from "./all.ts";

export interface FakeSystem {
  readonly market: FakeMarketOptions;
  readonly answer: (market: FakeMarket, seen: SeenRequest, body: string) => FakeAnswer;
}

const okAnswer = (body: unknown): FakeAnswer => ({ status: 200, body });
const errorAnswer = (code: number, message: string): FakeAnswer => ({
  status: code,
  body: { error: { code, message } },
});

/**
 * Splits a request such as `GET /orders/7?a=1` into `"GET /orders/"`, the last path segment `"7"`, and the query
 * parameters.
 */
function splitRequest({ method, path }: SeenRequest): readonly [string, string, URLSearchParams] {
  const { pathname, searchParams } = new URL(path, "http://fake");
  const end = pathname.lastIndexOf("/") + 1;
  return [`${method} ${pathname.slice(0, end)}`, decodeURIComponent(pathname.slice(end)), searchParams];
}

const stockMarketOptions: FakeMarketOptions = { names: ["FishCo", "BoarCo", "MenhirCo", "GameStart"] };

const asterix: FakeSystem = {
  market: stockMarketOptions,
  answer: (market, seen, body) => {
    const [call, last] = splitRequest(seen);
    if (call === "GET /stocks/") {
      const stock = market.item(last);
      if (stock === undefined) return errorAnswer(404, "stock not found");
      return okAnswer({
        data: { name: stock.name, price: stock.priceMinor / 100, quantity: stock.quantity },
      });
    }
    if (call === "GET /orders/") {
      const order = market.orders[Number(last)];
      if (order === undefined) return errorAnswer(400, `Bad request. ${last} order not found in ORDER LOG`);
      const { number, item, side: type, quantity } = order;
      return okAnswer({ data: { number, name: item.name, type, quantity } });
    }
    const { name, quantity, type } = JSON.parse(body);
    const trade = market.place(name, type, quantity);
    if ("reason" in trade) return errorAnswer(400, "Bad request. Not enough stock");
    return okAnswer({ data: { transaction_number: trade.number } });
  },
};

const toystore: FakeSystem = {
  market: { names: ["tux", "whale", "fox", "lego"], sides: ["buy"], quantity: 100 },
  answer: (market, seen, body) => {
    const [call, last] = splitRequest(seen);
    if (call === "GET /products/") {
      const toy = market.item(last);
      if (toy === undefined) return errorAnswer(404, "product not found");
      const { name, quantity: qty, priceMinor, volume } = toy;
      // Omit the price from some replies, as the real toy store does when it answers from its cache.
      return okAnswer(volume % 2 === 0 ? { name, qty, cost: priceMinor / 100 } : { name, qty });
    }
    if (call === "GET /orders/") {
      const order = market.orders[Number(last)];
      if (order === undefined) return errorAnswer(404, "order not found");
      return okAnswer({ number: order.number, name: order.item.name, qty: order.quantity });
    }
    const { name, qty } = JSON.parse(body);
    const order = market.place(name, "buy", qty);
    return "reason" in order
      ? errorAnswer(400, "out of stock")
      : okAnswer({ data: { order_number: order.number } });
  },
};

const toBookJson = ({ id, name: title, topic, priceMinor, quantity: stock }: FakeItem): object => {
  return { id, title, topic, cost: priceMinor / 100, stock };
};

const pygmy: FakeSystem = {
  market: {
    names: [
      "RPCs for Dummies",
      "Xen and the Art of Surviving Graduate School",
      "Spring in the Pioneer Valley",
    ],
    topics: ["ds", "gs", "gs"],
    sides: ["buy"],
    quantity: 20,
  },
  answer: (market, seen) => {
    const [, call, query] = splitRequest(seen);
    const id = query.get("item");
    if (call === "search") {
      const topic = query.get("topic");
      return okAnswer({ books: market.items.filter((book) => book.topic === topic).map(toBookJson) });
    }
    if (call === "lookup")
      return okAnswer({ books: market.items.filter((book) => String(book.id) === id).map(toBookJson) });
    const order = market.place(id ?? "", "buy", 1);
    return okAnswer("reason" in order ? "Out of Stock" : `Bought ${order.item.name}`);
  },
};

const flask: FakeSystem = {
  market: { names: Array.from({ length: 10 }, (_, i) => `Stock${i + 1}`) },
  answer: (market, seen, body) => {
    const [, call, query] = splitRequest(seen);
    if (call === "stocks") {
      const stock = market.item(query.get("stock_name") ?? "");
      if (stock === undefined) return errorAnswer(404, "Stock not found");
      const { name: stock_name, priceMinor, volume: trade_volume, quantity } = stock;
      return okAnswer({ stock_name, price: priceMinor / 100, trade_volume, quantity });
    }
    if (seen.method === "GET") {
      const order = market.orders[Number(query.get("order_no"))];
      if (order === undefined) return okAnswer(errorAnswer(404, "order not found").body);
      const { number: order_no, item, side, quantity } = order;
      const trade_type = side === "buy" ? "Buy" : "Sell";
      return okAnswer({ data: { order_no, stock_name: item.name, trade_type, quantity: String(quantity) } });
    }
    const { stock_name, trade_type, quantity } = JSON.parse(body);
    const isKnown = trade_type === "Buy" || trade_type === "Sell";
    const trade = isKnown ? market.place(stock_name, trade_type.toLowerCase(), quantity) : undefined;
    if (trade === undefined || "reason" in trade) return okAnswer({ order_no: -1, message: "Trade failed!" });
    return okAnswer({ order_no: trade.number });
  },
};

export const fakeSystems: Readonly<Record<DialectName, FakeSystem>> = { asterix, toystore, pygmy, flask };
