/**
 * Builds the view of an order for warehouse staff. Its fields are listed one by one, so that this view never includes
 * an amount of money.
 */
import { defaultLocation } from "../items/item-stock.ts";
import { amountsPaidPerLine } from "../money/allocation/line-shares.ts";
import { grandTotal, refundableAmount } from "../money/order-amounts.ts";
import type { OrderLine } from "../tables/order-line.ts";
import type { OrderHistory } from "../tables/rows.ts";
import { metadataForApi } from "../values/metadata.ts";
import { revisionForApi } from "./order-revision.ts";
import { committedParts, fulfillmentStateOf, unitsByLine } from "./order-units.ts";
import { currentMetadata, fulfillmentsForApi, lineUnitsForApi } from "./shown-order.ts";

/**
 * Whether the buyer has got the whole payment back. Returns false in two cases where the order should still ship: it
 * cost nothing, or its paid lines were exchanged and only a free gift remains.
 */
function isFullyRefunded(history: OrderHistory): boolean {
  const { order, returns = [] } = history;
  if (grandTotal(order) === 0 || refundableAmount(history) > 0) return false;
  if (returns.every(({ exchangedFor }) => exchangedFor === undefined)) return true;
  const shares = amountsPaidPerLine(order);
  return unshippedParts(history).some(({ line }) => shares[line] !== 0);
}

const nameAndSku = ({ name, sku }: Pick<OrderLine, "name" | "sku">): { name: string; sku?: string } =>
  sku ? { name, sku } : { name };

/**
 * Returns the units that the order still has to ship, per line, item and location. Bundles are broken down into their
 * components.
 */
function unshippedParts(history: OrderHistory) {
  const { order, cancellation } = history;
  const units = cancellation ? [] : unitsByLine(history);
  return order.lines.flatMap((ordered, line) =>
    committedParts(order, line, units[line]?.unfulfilled ?? []).map(
      ({ id, quantity, location = defaultLocation }) => ({
        line,
        id,
        ...nameAndSku(ordered.uses?.find((use) => use.id === id) ?? ordered),
        quantity,
        location,
      }),
    ),
  );
}

export function packingOrder(history: OrderHistory) {
  const { number, at, customer, lines } = history.order;
  const units: readonly { readonly unfulfilled?: number }[] = lineUnitsForApi(history);
  return {
    number,
    at: new Date(at).toISOString(),
    customer,
    metadata: metadataForApi(currentMetadata(history)),
    lines: lines.map((ordered, line) => ({
      id: ordered.id,
      ...nameAndSku(ordered),
      quantity: ordered.quantity,
      ...units[line],
    })),
    parts: unshippedParts(history),
    fullyRefunded: isFullyRefunded(history),
    fulfillment: fulfillmentStateOf(history),
    fulfillments: fulfillmentsForApi(history),
    revision: revisionForApi(history),
  };
}

export type PackingOrder = ReturnType<typeof packingOrder>;
