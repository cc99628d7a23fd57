/** Runs the rules on a temporary market that has only one order, its items and the locations. */
import { orderNumber, type Position, position } from "../lib/units.ts";
import type { MarketDefinition } from "../market/definition/definition.ts";
import { insertItem } from "../market/state/market.ts";
import { noStoredRows } from "../market/state/stored-rows.ts";
import { beginTransaction } from "../market/state/transaction.ts";
import { createLocation, type Location } from "../market/stock/locations.ts";
import type { ItemRow, OrderState } from "../market/tables/rows.ts";
import { type Decision, emptyMarket, rulesOf, schema } from "./schema.ts";

/** The commands that need nothing but an `OrderCopy` to be decided. */
export type RefundingKind = "refund" | "correct-refund" | "return-units" | "cancel";

/** The rows, as queries return them. `state` is undefined if there is no such order. */
export interface OrderCopy {
  readonly position: Position;
  readonly state: OrderState | undefined;
  readonly items: readonly ItemRow[];
  readonly locations: readonly Location[];
}

export function decideOnCopy(
  copy: OrderCopy,
  { definition, rules, at }: { definition: MarketDefinition; rules: number; at: number },
  command: { readonly kind: RefundingKind },
): Decision {
  const market = emptyMarket();
  market.definition = definition;
  market.rules = rulesOf(rules);
  market.position = position(copy.position + 1);
  market.nextOrder = orderNumber((copy.state?.order.number ?? -1) + 1);
  for (const row of copy.items.toSorted((a, b) => a.id - b.id)) {
    // Items are indexed by id, so the other items leave gaps.
    market.items.length = row.id - 1;
    // A query shows a bundle with the stock that its components allow.
    const { own: quantity = row.quantity, ...links } = row.links ?? {};
    insertItem(market, { ...row, quantity, ...(row.links && { links }) });
  }
  const transaction = beginTransaction(market, at, { ...noStoredRows, order: () => copy.state });
  for (const location of copy.locations) if (location.id > 0) createLocation(transaction, location);
  const result = schema.kindOf(command).decide(transaction, command);
  const reply = result && "kind" in result ? result : { kind: "refused", refusal: result };
  return { ...reply, position: market.position } as Decision;
}
