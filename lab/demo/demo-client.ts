/**
 * The demo's client, which speaks the API of one published course system. It is the market's only client, so it knows
 * what each item's stock must be, and throws at any reply that says otherwise.
 */
import { dialects as servers } from "../../src/api/dialects/all.ts";
import { eventsOfKind } from "../../src/cli/output/request-traces.ts";
import type { Side } from "../../src/client/types.ts";
import { present } from "../../src/lib/assert.ts";
import { builtinMarkets } from "../../src/market/definition/builtin-markets.ts";
import type { ItemDefinition, MarketDefinition } from "../../src/market/definition/definition.ts";
import type { DialectName } from "../../src/protocol/dialects.ts";
import { dialects } from "../shopper/dialects/all.ts";
import type { Dialect, DialectCall } from "../shopper/dialects/dialect.ts";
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

export class DemoClient {
  readonly dialect: Dialect;
  /** The orders that were acknowledged. */
  readonly orders: DemoOrder[] = [];
  readonly dialectName: DialectName;
  readonly definition: MarketDefinition;
  readonly #market: TracedMarket;
  /** For each item, the net change of its stock since the market started. */
  readonly #stockChangeByItem = new Map<string, number>();

  constructor(name: DialectName, market: TracedMarket) {
    this.dialect = dialects[name];
    this.dialectName = name;
    this.#market = market;
    this.definition = present(builtinMarkets.get(servers[name].market), "the dialect's market");
  }

  /**
   * Returns the item's definition in the initial market. Here and in the other methods, `item` is an item's name or id.
   */
  itemDefinition(item: string): ItemDefinition {
    return present(
      this.definition.items.find(({ name }, i) => name === item || `${i + 1}` === item),
      item,
    );
  }

  expectedStock(item: string): number {
    return this.itemDefinition(item).quantity + (this.#stockChangeByItem.get(item) ?? 0);
  }

  addStock(item: string, units: number): void {
    this.#stockChangeByItem.set(item, (this.#stockChangeByItem.get(item) ?? 0) + units);
  }

  /**
   * Sends one API call and returns the traced answer. `value` is the parsed body, or undefined unless the status is
   * 200. `reason` is set if the request was refused.
   */
  async sendCall<About, Value>({ ask, read }: DialectCall<About, Value>, about: About) {
    const answer = await this.#market.send(ask(about));
    const reason = eventsOfKind(answer.steps, "request-answered")[0]?.event.reason;
    return { ...answer, reason, value: answer.status === 200 ? read(answer.body) : undefined };
  }

  async lookUp(item: string): Promise<CacheActivity> {
    const answer = await this.sendCall(this.dialect.item, item);
    this.#checkStock(item, answer.value);
    return cacheActivity(answer.steps);
  }

  /** Searches for books with the same topic as `item`, and checks the stock that the result shows for `item`. */
  async search(item: string): Promise<CacheActivity> {
    const { name, quantity, topic } = this.itemDefinition(item);
    const answer = await this.sendCall(present(this.dialect.search, "a search"), { name, quantity, topic });
    this.#checkStock(
      item,
      answer.value?.find((book) => book.name === item),
    );
    return cacheActivity(answer.steps);
  }

  #checkStock(item: string, shown: Pick<ReportedItem, "quantity"> | undefined): void {
    const expected = this.expectedStock(item);
    if (shown?.quantity === expected) return;
    const { name } = this.itemDefinition(item);
    throw new Error(
      `The demo expected the stock of "${name}" to be ${expected}, but the reply shows ${shown?.quantity ?? "none"}.`,
    );
  }

  /** Orders `units` of the item, capped at the published system's maximum per order, and checks the order number. */
  async order(item: string, units: number, side: Side = "buy"): Promise<PlacedOrder> {
    const quantity = Math.min(units, this.dialect.quantityMax ?? units);
    const request = { name: item, quantity, type: side };
    return this.noteOrder(request, await this.sendCall(this.dialect.order, request));
  }

  /** Notes an order that was sent with `sendCall`. Throws unless it was accepted with the next order number. */
  noteOrder(
    { name: item, quantity, type: side }: OrderRequest,
    { value, steps }: Pick<TracedAnswer, "steps"> & { readonly value: ReportedOrder | string | undefined },
  ): PlacedOrder {
    const number = this.orders.length;
    if (typeof value !== "object")
      throw new Error("The demo expected this order to succeed, but the market did not accept it.");
    if ((value.number ?? number) !== number)
      throw new Error(`The demo expected order number ${number}, but the reply shows ${value.number}.`);
    this.orders.push({ number, side, quantity, name: this.itemDefinition(item).name });
    this.addStock(item, side === "buy" ? -quantity : quantity);
    return { number, steps };
  }

  async invalidate(item: string): Promise<void> {
    const { method, path } = publishedSystems[this.dialectName].invalidation;
    await this.#market.send({ method, path: path + item });
  }
}
