/** A small service in memory with the public API. Tests can make it fail or return wrong data. */
import {
  type FakeAnswer,
  type FakeHttp,
  type Fault,
  type SeenRequest,
  startFakeHttp,
} from "./fake-http.test-support.ts";
import {
  type FakeItem,
  FakeMarket,
  type FakeMarketOptions,
  type FakeOrder,
  type FakeRefusal,
} from "./fake-market.test-support.ts";

export interface FakeOptions extends FakeMarketOptions {
  readonly fault?: (request: SeenRequest) => Fault | undefined;
  /** Falsifies the reply to an order lookup. If it returns `undefined`, the order is reported as not found. */
  readonly lie?: (order: Record<string, unknown>) => Record<string, unknown> | undefined;
  /** Overrides the log position that the reply to an item lookup reports. */
  readonly readPosition?: (item: FakeItem) => number;
  readonly listPosition?: (position: number) => number;
}

export interface FakeService extends FakeHttp {
  readonly market: FakeMarket;
}

function itemBody({ position: _, priceMinor, ...item }: FakeItem): object {
  return { ...item, price: priceMinor / 100, priceMinor, currency: "USD" };
}

function orderBody({
  item,
  side,
  quantity,
  priceMinor,
  status,
  returns,
}: FakeOrder): Record<string, unknown> {
  const price = priceMinor / 100;
  return {
    type: side,
    status,
    lines: [{ id: item.id, name: item.name, quantity, price, priceMinor }],
    name: item.name,
    quantity,
    total: (priceMinor * quantity) / 100,
    totalMinor: priceMinor * quantity,
    currency: "USD",
    at: "2026-01-02T03:04:05.006Z",
    ...(returns !== undefined && { returns }),
    ...(status === "cancelled" && { cancelledAt: "2026-01-02T03:04:06.007Z" }),
  };
}

function changeBody(order: FakeOrder): object {
  const { number, position, item, quantity } = order;
  return {
    id: `${position}-order-placed-${number}`,
    position,
    at: "2026-01-02T03:04:05.006Z",
    kind: "order-placed",
    stock: [{ id: item.id, quantity: -quantity }],
    order: { number, ...orderBody(order) },
  };
}

function refusalReply({ status, reason, ...facts }: FakeRefusal): FakeAnswer {
  return { status, body: { error: { code: status, reason, message: reason, ...facts } } };
}

const notFoundReply = refusalReply({ status: 404, reason: "not-found" });

/** Builds a reply body with the first page of `rows`, and a `next` cursor if there are more. */
function renderPage<Row>(
  rows: readonly Row[],
  query: URLSearchParams,
  nameOf: (row: Row) => string,
  render: (row: Row) => object,
): object {
  const page = rows.slice(0, Number(query.get("limit") ?? 100));
  const last = page.length < rows.length ? page.at(-1) : undefined;
  return { data: page.map(render), ...(last !== undefined && { next: nameOf(last) }) };
}

/** The cursor for a page that begins after this item. Not a number, so that clients do not rely on its form. */
const itemCursor = ({ id }: FakeItem): string => `i${id}`;

interface OrderBody {
  readonly name: string;
  readonly quantity: number;
  readonly type?: string;
}

/** Implements the public API. */
class FakeApi {
  readonly #market: FakeMarket;
  readonly #options: FakeOptions;
  readonly #answersByKey = new Map<string, FakeAnswer>();

  constructor(market: FakeMarket, options: FakeOptions) {
    this.#market = market;
    this.#options = options;
  }

  answer(seen: SeenRequest, body: string): FakeAnswer {
    const url = new URL(seen.path, "http://fake");
    const [api, ...path] = url.pathname.split("/").slice(1).map(decodeURIComponent);
    if (api !== "api") return notFoundReply;
    if (seen.method === "GET") return this.#handleRead(path, url.searchParams);
    const known = seen.key === undefined ? undefined : this.#answersByKey.get(seen.key);
    if (known !== undefined) return { ...known, headers: { "idempotent-replayed": "true" } };
    const answer = this.#handleWrite(seen.method, path, body === "" ? undefined : JSON.parse(body));
    if (seen.key !== undefined) this.#answersByKey.set(seen.key, answer);
    return answer;
  }

  #handleWrite(method: string, [first, second, third]: readonly string[], content: unknown): FakeAnswer {
    const market = this.#market;
    if (first === "orders") {
      if (third === "cancel") return this.#orderAnswer(market.cancel(Number(second)));
      if (third === "return")
        return this.#orderAnswer(
          market.takeBack(Number(second), content as Parameters<FakeMarket["takeBack"]>[1]),
        );
      if (second !== "batch") return this.#placeOrder(content as OrderBody);
      const { orders } = content as { readonly orders: readonly OrderBody[] };
      const slots = orders.map((order) => this.#placeOrder(order).body);
      return { status: 200, position: market.position, body: { data: slots } };
    }
    if (first === "customers") {
      const { after } = content as { readonly after: string };
      const data = after === "0" ? { orders: 2, unshipped: [4], next: "9" } : { orders: 1 };
      return { status: 200, position: market.position, body: { data } };
    }
    if (first !== "stocks") return notFoundReply;
    const item =
      method === "PATCH" && second !== undefined
        ? market.change(second, content as { readonly delta?: number })
        : market.add(content as FakeItem);
    if ("reason" in item) return { ...refusalReply(item), position: market.position };
    return { status: 200, position: market.position, body: { data: itemBody(item) } };
  }

  #placeOrder({ name, quantity, type = "buy" }: OrderBody): FakeAnswer {
    return this.#orderAnswer(this.#market.place(name, type, quantity));
  }

  #orderAnswer(order: FakeOrder | FakeRefusal): FakeAnswer {
    const { position } = this.#market;
    if ("reason" in order) return { ...refusalReply(order), position };
    const { number } = order;
    const data = { order_number: number, transaction_number: number, ...orderBody(order) };
    return { status: 200, position, body: { data } };
  }

  #handleRead([first, second]: readonly string[], query: URLSearchParams): FakeAnswer {
    const { items, orders, position } = this.#market;
    switch (first) {
      case "leader":
        return { status: 200, body: { data: { leader: "order-3", id: 3, port: 1, term: 2 } } };
      case "cluster": {
        const processes = [{ name: "order-3", role: "order", id: 3, up: true }];
        return { status: 200, body: { data: { market: "stocks", leader: "order-3", term: 2, processes } } };
      }
      case "orders": {
        if (second !== undefined) return this.#orderLookupAnswer(orders[Number(second)]);
        const of = query.get("name");
        const after = Number(query.get("after") ?? -1);
        const before = Number(query.get("before") ?? Number.POSITIVE_INFINITY);
        const chosen = orders
          .filter(
            ({ item, number }) => (of === null || item.name === of) && number > after && number < before,
          )
          .reverse();
        const render = (order: FakeOrder) => ({ number: order.number, ...orderBody(order) });
        return {
          status: 200,
          position,
          body: renderPage(chosen, query, ({ number }) => `${number}`, render),
        };
      }
      case "changes": {
        const after = Number(query.get("after") ?? 0);
        const changes = orders.filter((order) => order.position > after).map(changeBody);
        return { status: 200, position, body: { data: changes, next: `${position}` } };
      }
      case "stocks": {
        if (second !== undefined) return this.#itemAnswer(this.#market.item(second));
        const topic = query.get("topic");
        const q = query.get("q") ?? "";
        const after = items.findIndex((item) => itemCursor(item) === query.get("after"));
        const chosen = items
          .slice(after + 1)
          .filter((item) => (topic === null || item.topic === topic) && item.name.includes(q));
        const told = this.#options.listPosition?.(position) ?? position;
        return { status: 200, position: told, body: renderPage(chosen, query, itemCursor, itemBody) };
      }
      default:
        return notFoundReply;
    }
  }

  #itemAnswer(item: FakeItem | undefined): FakeAnswer {
    if (item === undefined) return refusalReply({ status: 404, reason: "item-not-found" });
    const position = this.#options.readPosition?.(item) ?? item.position;
    return { status: 200, position, body: { data: itemBody(item) } };
  }

  #orderLookupAnswer(order: FakeOrder | undefined): FakeAnswer {
    const { lie = (said) => said } = this.#options;
    const told = order && lie({ number: order.number, ...orderBody(order) });
    if (order === undefined || told === undefined)
      return refusalReply({ status: 404, reason: "order-not-found" });
    return { status: 200, position: order.position, body: { data: told } };
  }
}

export async function startFakeService(options: FakeOptions = {}): Promise<FakeService> {
  const market = new FakeMarket(options);
  const api = new FakeApi(market, options);
  const http = await startFakeHttp((seen, body) => api.answer(seen, body), options.fault);
  return { ...http, market };
}
