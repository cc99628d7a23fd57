/**
 * Adds the waiting-room simulation's orders and cancellations to the history of all simulated clients. Without them,
 * the general history checkers would find gaps in the order numbers, and unexplained cancellations.
 */
import type { Operation } from "../../check/history.ts";
import { scarceItems } from "./model-goods.ts";
import type { Recording } from "./model-recording.ts";

const scarceGoodsClientId = 5_000_000;

export function scarceOrdersAsOperations({ feed, calls }: Recording): readonly Operation[] {
  const writes = calls.filter(
    ({ kind, data }) => ["claim", "pay", "cancel"].includes(kind) && data !== undefined,
  );
  const byPosition = Map.groupBy(writes, ({ position }) => position);
  return feed.flatMap(({ kind, order, position }): Operation[] => {
    if (order === undefined || !order.lines.some(({ name }) => name in scarceItems)) return [];
    const lines = order.lines.map(({ name: item, quantity }) => ({ item, quantity }));
    const asked = {
      client: scarceGoodsClientId,
      op: kind === "order-placed" ? "order" : "cancel",
      side: "buy",
      lines,
    } as const;
    // Several requests may report this position, because a repeated payment callback returns the same order. Take the
    // earliest request, which is the one that placed the order.
    const [call] = byPosition.get(position)?.toSorted((a, b) => a.start - b.start) ?? [];
    if (call === undefined) return [{ ...asked, start: 0, end: null, status: null }];
    const [start, end] = [Math.floor(call.start * 1e6), Math.floor(call.end * 1e6)];
    return [{ ...asked, start, end, status: 200, position, number: order.number }];
  });
}
