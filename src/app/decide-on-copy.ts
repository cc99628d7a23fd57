/** Runs the rules on a temporary market that has only the orders of one purchase, the items of one of them, and the locations. */
import { type OrderNumber, orderNumber, type Position, position } from "../lib/units.ts";
import type { Actor } from "../market/changes/actor.ts";
import type { MarketDefinition } from "../market/definition/definition.ts";
import { numbersOf, type PurchaseOrders } from "../market/money/purchase.ts";
import { insertItem } from "../market/state/market.ts";
import { noStoredRows } from "../market/state/stored-rows.ts";
import { beginTransaction, loadOrderState, putRow } from "../market/state/transaction.ts";
import { createLocation, type Location } from "../market/stock/locations.ts";
import type { ItemRow, OrderState } from "../market/tables/rows.ts";
import { skippedOrdersTable } from "../market/tables/skipped-orders.ts";
import { type Decision, emptyMarket, rulesOf, schema } from "./schema.ts";

/** The commands that need nothing but an `OrderCopy` to be decided. */
export type DryRunKind =
  | "refund"
  | "correct-refund"
  | "return-units"
  | "cancel"
  | "state-payment"
  | "record-movement"
  | "write-off-debt"
  | "resume-purchase";

/** The rows, as queries return them. The purchase has no orders if the named one does not exist. */
export interface OrderCopy {
  readonly position: Position;
  readonly purchase: PurchaseOrders;
  readonly items: readonly ItemRow[];
  readonly locations: readonly Location[];
}

/** Returns the reply, and the orders as the command leaves them. */
export function decideOnCopy(
  copy: OrderCopy,
  { definition, rules, at }: { definition: MarketDefinition; rules: number; at: number },
  command: { readonly kind: DryRunKind; readonly by?: Actor },
): { readonly reply: Decision; readonly states: readonly OrderState[] } {
  const { states, missingOrders } = copy.purchase;
  const market = emptyMarket();
  market.definition = definition;
  market.rules = rulesOf(rules);
  market.position = position(copy.position + 1);
  market.nextOrder = orderNumber((states.at(-1)?.order.number ?? -1) + 1);
  for (const row of copy.items.toSorted((a, b) => a.id - b.id)) {
    // Items are indexed by id, so the other items leave gaps.
    market.items.length = row.id - 1;
    // A query shows a bundle with the stock that its components allow.
    const { own: quantity = row.quantity, ...links } = row.links ?? {};
    insertItem(market, { ...row, quantity, ...(row.links && { links }) });
  }
  const order = (number: OrderNumber) => states.find((state) => state.order.number === number);
  const transaction = beginTransaction(market, at, { ...noStoredRows, order });
  for (const first of missingOrders)
    putRow(transaction, skippedOrdersTable, { first, next: orderNumber(first + 1) });
  for (const location of copy.locations) if (location.id > 0) createLocation(transaction, location);
  transaction.actor = command.by;
  const result = schema.kindOf(command).decide(transaction, command);
  const reply = result && "kind" in result ? result : { kind: "refused", refusal: result };
  return {
    reply: { ...reply, position: market.position } as Decision,
    states: numbersOf(states).flatMap((number) => loadOrderState(transaction, number) ?? []),
  };
}
