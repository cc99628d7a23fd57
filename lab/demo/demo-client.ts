/**
 * The demo's client, which speaks the API of one published course system. It is the market's only client, so it knows
 * what each item's stock must be, and throws at any reply that says otherwise.
 */
import { dialects as servers } from "../../src/api/dialects/all.ts";
import { eventsOfKind } from "../../src/cli/output/request-traces.ts";
import type { Side } from "../../src/client/types.ts";
import { present } from "../../src/lib/assert.ts";
import { builtinMarkets } from "../../src/market/definition/builtin-markets.ts";
import type { ItemDefinition } from "../../src/market/definition/definition.ts";
import type { DialectName } from "../../src/protocol/dialects.ts";
import { dialects } from "../shopper/dialects/all.ts";
import type { DialectCall } from "../shopper/dialects/dialect.ts";
import type { OrderRequest, ReportedItem, ReportedOrder } from "../shopper/port/service.ts";
import { publishedSystems } from "./systems.ts";
import { type CacheActivity, cacheActivity } from "./trace-facts.ts";
import type { TracedAnswer, TracedMarket } from "./traced-market.ts";

export interface DemoOrder {
  readonly number: number;
  readonly side: Side;
  readonly quantity: number;
  /** The item's name in the market. */
  readonly name: string;
}

export interface PlacedOrder extends Pick<TracedAnswer, "steps"> {
  readonly number: number;
}

export function createDemoClient(dialectName: DialectName, market: TracedMarket) {
  /** The orders that were acknowledged. */
  const orders: DemoOrder[] = [];
  /** For each item, the net change of its stock since the market started. */
  const stockChangeByItem = new Map<string, number>();
  const dialect = dialects[dialectName];
  const definition = present(builtinMarkets.get(servers[dialectName].market), "the dialect's market");

  /**
   * Returns the item's definition in the initial market. Here and in the other methods, `item` is an item's name or id.
   */
  function itemDefinition(item: string): ItemDefinition {
    return present(
      definition.items.find(({ name }, i) => name === item || `${i + 1}` === item),
      item,
    );
  }

  function expectedStock(item: string): number {
    return itemDefinition(item).quantity + (stockChangeByItem.get(item) ?? 0);
  }

  function addStock(item: string, units: number): void {
    stockChangeByItem.set(item, (stockChangeByItem.get(item) ?? 0) + units);
  }

  /**
   * Sends one API call and returns the traced answer. `value` is the parsed body, or undefined unless the status is
   * 200. `reason` is set if the request was refused.
   */
  async function sendCall<About, Value>({ ask, read }: DialectCall<About, Value>, about: About) {
    const answer = await market.send(ask(about));
    const reason = eventsOfKind(answer.steps, "request-answered")[0]?.event.reason;
    return { ...answer, reason, value: answer.status === 200 ? read(answer.body) : undefined };
  }

  function checkStock(item: string, shown: Pick<ReportedItem, "quantity"> | undefined): void {
    const expected = expectedStock(item);
    if (shown?.quantity === expected) return;
    const { name } = itemDefinition(item);
    throw new Error(
      `The demo expected the stock of "${name}" to be ${expected}, but the reply shows ${shown?.quantity ?? "none"}.`,
    );
  }

  /** Notes an order that was sent with `sendCall`. Throws unless it was accepted with the next order number. */
  function noteOrder(
    { name: item, quantity, type: side }: OrderRequest,
    { value, steps }: Pick<TracedAnswer, "steps"> & { readonly value: ReportedOrder | string | undefined },
  ): PlacedOrder {
    const number = orders.length;
    if (typeof value !== "object")
      throw new Error("The demo expected this order to succeed, but the market did not accept it.");
    if ((value.number ?? number) !== number)
      throw new Error(`The demo expected order number ${number}, but the reply shows ${value.number}.`);
    orders.push({ number, side, quantity, name: itemDefinition(item).name });
    addStock(item, side === "buy" ? -quantity : quantity);
    return { number, steps };
  }

  return {
    noteOrder,
    sendCall,
    addStock,
    expectedStock,
    itemDefinition,
    definition,
    dialectName,
    orders,
    dialect,

    async lookUp(item: string): Promise<CacheActivity> {
      const answer = await sendCall(dialect.item, item);
      checkStock(item, answer.value);
      return cacheActivity(answer.steps);
    },

    /** Searches for books with the same topic as `item`, and checks the stock that the result shows for `item`. */
    async search(item: string): Promise<CacheActivity> {
      const { name, quantity, topic } = itemDefinition(item);
      const answer = await sendCall(present(dialect.search, "a search"), { name, quantity, topic });
      checkStock(
        item,
        answer.value?.find((book) => book.name === item),
      );
      return cacheActivity(answer.steps);
    },

    /** Orders `units` of the item, capped at the published system's maximum per order, and checks the order number. */
    async order(item: string, units: number, side: Side = "buy"): Promise<PlacedOrder> {
      const quantity = Math.min(units, dialect.quantityMax ?? units);
      const request = { name: item, quantity, type: side };
      return noteOrder(request, await sendCall(dialect.order, request));
    },

    async invalidate(item: string): Promise<void> {
      const { method, path } = publishedSystems[dialectName].invalidation;
      await market.send({ method, path: path + item });
    },
  };
}
export type DemoClient = ReturnType<typeof createDemoClient>;
