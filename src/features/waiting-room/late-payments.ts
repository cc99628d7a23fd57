/**
 * Keeps late payments (those that arrive after their hold has ended) from skipping a sale's queue. Such a payment may
 * take the sale's units again only if the sale had admitted the buyer to make that hold.
 */
import { type Market, rowsOf } from "../../market/state/market.ts";
import type { LatePaymentCheck } from "../holds/payments.ts";
import { holdRules } from "../holds/requests.ts";
import type { HoldRow } from "../holds/tables.ts";
import { salesCoveringItem } from "./gate.ts";
import { isPaused, type SaleRow, usedAdmissionsTable } from "./tables.ts";

/**
 * Whether this hold was made with an admission from the sale's queue. Holds made under rules version 8 do not record
 * their sales, so the sale's used admissions are searched too. The cost is acceptable, because an ended hold's units
 * are taken again at most once.
 */
function wasHoldAdmitted(market: Market, sale: SaleRow, hold: HoldRow): boolean {
  if (hold.marks?.sales?.includes(sale.id)) return true;
  for (const use of rowsOf(market, usedAdmissionsTable).groups.get(sale.id)?.values() ?? [])
    if (use.position === hold.position) return true;
  return false;
}

export const checkLatePaymentAgainstQueues: LatePaymentCheck = (market, lines, hold) => {
  if (!holdRules.of(market).retakesOnlyAsHeld) return undefined;
  const sales = lines.flatMap(({ item }) => salesCoveringItem(market, item));
  const passesQueue = [...new Set(sales)].some(
    (sale) => (isPaused(sale) || sale.hasQueue) && !wasHoldAdmitted(market, sale, hold),
  );
  return passesQueue ? { reason: "not-admitted" } : undefined;
};
