/** Checks the skus in one replica's orders against its journal. The check uses none of the market's business logic. */
import type { MarketDefinition } from "../../../src/market/definition/definition.ts";
import type { ReplicaRows } from "../../sim/market/replica-rows.ts";

/** The law of sold skus: from the first order that stores skus, each line and component has its item's sku of that moment. */
export function findSkuViolation(
  { orders, journal }: ReplicaRows,
  { items }: Pick<MarketDefinition, "items">,
): string | undefined {
  const versions = [
    ...items.map(({ sku }, i) => ({ id: i + 1, sku, position: 0 })),
    ...journal.flatMap(({ position, entries }) =>
      entries.flatMap((change) =>
        change.kind === "item-added" || change.kind === "item-changed"
          ? { id: change.item.id, sku: change.item.sku, position }
          : [],
      ),
    ),
  ];
  let storesSkus = false;
  for (const { number, position, lines } of orders) {
    storesSkus ||= lines.some(({ sku }) => sku !== undefined);
    if (!storesSkus) continue;
    for (const { id, sku } of lines.flatMap((line) => [line, ...(line.uses ?? [])])) {
      const atSale = versions.findLast((each) => each.id === id && each.position < position);
      if (atSale !== undefined && (sku ?? undefined) !== atSale.sku)
        return `order ${number} has the sku ${sku} for item ${id}, which had ${atSale.sku}`;
    }
  }
  return undefined;
}
