/** Calls the front-end, and renders its replies as Bazaar's API does. Each method can reject with `NoAnswer`. */
import { type ItemUpdate, NoAnswer, type OrderRequest, type Reply } from "../protocol/messages.ts";
import type { Trace } from "../protocol/trace.ts";
import type { FrontEnd } from "../tiers/frontend.ts";
import {
  type Answer,
  errorAnswer,
  type MarketReplySettings,
  refusalAnswer,
  renderItem,
  renderOrder,
  unknownItemAnswer,
} from "./rendering.ts";

const dataAnswer = (data: unknown, { cache }: Reply): Answer => ({ status: 200, body: { data }, cache });

export class FrontEndAdapter {
  readonly #frontEnd: FrontEnd;
  readonly #settings: MarketReplySettings;

  constructor(frontEnd: FrontEnd, settings: MarketReplySettings) {
    this.#frontEnd = frontEnd;
    this.#settings = settings;
  }

  get leader(): number | undefined {
    return this.#frontEnd.router.leader;
  }

  async item(name: string, trace: Trace): Promise<Answer> {
    const reply = await this.#frontEnd.item(name, trace);
    if (reply.kind !== "item") return { ...unknownItemAnswer(name), cache: reply.cache };
    return dataAnswer(renderItem(reply.item, this.#settings), reply);
  }

  async order(wish: OrderRequest, trace: Trace): Promise<Answer> {
    const reply = await this.#frontEnd.order(wish, trace);
    if (reply.kind === "refused") return refusalAnswer(reply, wish.side, wish);
    if (reply.kind !== "traded") throw new NoAnswer("the order server got no answer from the catalog");
    const { number, changedPriceMinor } = reply;
    const order = renderOrder({ ...reply.wish, changedPriceMinor }, this.#settings);
    return dataAnswer({ order_number: number, transaction_number: number, ...order }, reply);
  }

  async orderByNumber(number: number, trace: Trace): Promise<Answer> {
    const reply = await this.#frontEnd.orderByNumber(number, trace);
    if (reply.kind !== "order") return errorAnswer(404, "order-not-found", `There is no order ${number}.`);
    return dataAnswer({ number, ...renderOrder(reply.order, this.#settings) }, reply);
  }

  /** Lists all items, or those of a topic. */
  async list(topic: string | undefined, trace: Trace): Promise<Answer> {
    const reply = await (topic === undefined
      ? this.#frontEnd.askCatalog({ kind: "list" }, trace)
      : this.#frontEnd.search(topic, trace));
    if (reply.kind !== "items") throw new NoAnswer("the catalog lists nothing");
    return dataAnswer(
      reply.items.map((item) => renderItem(item, this.#settings)),
      reply,
    );
  }

  async update(name: string, update: ItemUpdate, trace: Trace): Promise<Answer> {
    const change = { name, ...update, traded: 0 };
    const reply = await this.#frontEnd.askCatalog({ kind: "update", change, isChecked: true }, trace);
    if (reply.kind === "refused")
      return refusalAnswer(reply, update.delta < 0 ? "remove" : "add", {
        name,
        quantity: Math.abs(update.delta),
      });
    if (reply.kind === "item") return dataAnswer(renderItem(reply.item, this.#settings), reply);
    // The document's `update` takes no price, and does not return the item.
    if (update.priceMinor === undefined) return await this.item(name, trace);
    return errorAnswer(
      501,
      "unsupported",
      `This catalog cannot change a price. It has changed the stock by ${update.delta}.`,
    );
  }
}
