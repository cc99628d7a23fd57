/** A late payment needs no ticket if the sale has admitted its hold. Any other hold must not pass the queue. */
import { type Market, rowsOf } from "../../market/state/market.ts";
import type { RetakeCheck } from "../holds/payments.ts";
import { holdRules } from "../holds/requests.ts";
import type { HoldRow } from "../holds/tables.ts";
import { salesTaken } from "./gate.ts";
import { isPaused, type SaleRow, usesTable } from "./tables.ts";

/** A hold from rules 8 has no marks, but its customer's admission names it. A hold is retaken once at most, so a scan will do. */
function hasAdmitted(market: Market, sale: SaleRow, hold: HoldRow): boolean {
  if (hold.marks?.sales?.includes(sale.id)) return true;
  for (const use of rowsOf(market, usesTable).groups.get(sale.id)?.values() ?? [])
    if (use.position === hold.position) return true;
  return false;
}

export const newerQueuesFirst: RetakeCheck = (market, lines, hold) => {
  if (!holdRules.of(market).retakesOnlyAsHeld) return undefined;
  const sales = lines.flatMap(({ item }) => salesTaken(market, item));
  const passesQueue = [...new Set(sales)].some(
    (sale) => (isPaused(sale) || sale.hasQueue) && !hasAdmitted(market, sale, hold),
  );
  return passesQueue ? { reason: "not-admitted" } : undefined;
};
