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

export function adaptFrontEnd(frontEnd: FrontEnd, settings: MarketReplySettings) {
  async function item(name: string, trace: Trace): Promise<Answer> {
    const reply = await frontEnd.item(name, trace);
    if (reply.kind !== "item") return { ...unknownItemAnswer(name), cache: reply.cache };
    return dataAnswer(renderItem(reply.item, settings), reply);
  }

  return {
    item,

    get leader(): number | undefined {
      return frontEnd.router.leader;
    },

    async order(wish: OrderRequest, trace: Trace): Promise<Answer> {
      const reply = await frontEnd.order(wish, trace);
      if (reply.kind === "refused") return refusalAnswer(reply, wish.side, wish);
      if (reply.kind !== "traded") throw new NoAnswer("the order server got no answer from the catalog");
      const { number, changedPriceMinor } = reply;
      const order = renderOrder({ ...reply.wish, changedPriceMinor }, settings);
      return dataAnswer({ order_number: number, transaction_number: number, ...order }, reply);
    },

    async orderByNumber(number: number, trace: Trace): Promise<Answer> {
      const reply = await frontEnd.orderByNumber(number, trace);
      if (reply.kind !== "order") return errorAnswer(404, "order-not-found", `There is no order ${number}.`);
      return dataAnswer({ number, ...renderOrder(reply.order, settings) }, reply);
    },

    /** Lists all items, or those of a topic. */
    async list(topic: string | undefined, trace: Trace): Promise<Answer> {
      const reply = await (topic === undefined
        ? frontEnd.askCatalog({ kind: "list" }, trace)
        : frontEnd.search(topic, trace));
      if (reply.kind !== "items") throw new NoAnswer("the catalog lists nothing");
      return dataAnswer(
        reply.items.map((item) => renderItem(item, settings)),
        reply,
      );
    },

    async update(name: string, update: ItemUpdate, trace: Trace): Promise<Answer> {
      const change = { name, ...update, traded: 0 };
      const reply = await frontEnd.askCatalog({ kind: "update", change, isChecked: true }, trace);
      if (reply.kind === "refused")
        return refusalAnswer(reply, update.delta < 0 ? "remove" : "add", {
          name,
          quantity: Math.abs(update.delta),
        });
      if (reply.kind === "item") return dataAnswer(renderItem(reply.item, settings), reply);
      // The document's `update` takes no price, and does not return the item.
      if (update.priceMinor === undefined) return await item(name, trace);
      return errorAnswer(
        501,
        "unsupported",
        `This catalog cannot change a price. It has changed the stock by ${update.delta}.`,
      );
    },
  };
}
export type FrontEndAdapter = ReturnType<typeof adaptFrontEnd>;
