/**
 * Keeps late payments from skipping a sale's queue. A late payment needs no ticket, but only if that sale had admitted
 * its hold.
 */
import { type Market, rowsOf } from "../../market/state/market.ts";
import type { RetakeCheck } from "../holds/payments.ts";
import { holdRules } from "../holds/requests.ts";
import type { HoldRow } from "../holds/tables.ts";
import { salesCoveringItem } from "./gate.ts";
import { isPaused, type SaleRow, usedAdmissionsTable } from "./tables.ts";

/**
 * Whether the sale had admitted this hold. A hold from rules version 8 does not list its sales, so the used admissions
 * are scanned for it. That is cheap enough, because a late payment retakes a hold at most once.
 */
function wasHoldAdmitted(market: Market, sale: SaleRow, hold: HoldRow): boolean {
  if (hold.marks?.sales?.includes(sale.id)) return true;
  for (const use of rowsOf(market, usedAdmissionsTable).groups.get(sale.id)?.values() ?? [])
    if (use.position === hold.position) return true;
  return false;
}

export const newerQueuesFirst: RetakeCheck = (market, lines, hold) => {
  if (!holdRules.of(market).retakesOnlyAsHeld) return undefined;
  const sales = lines.flatMap(({ item }) => salesCoveringItem(market, item));
  const passesQueue = [...new Set(sales)].some(
    (sale) => (isPaused(sale) || sale.hasQueue) && !wasHoldAdmitted(market, sale, hold),
  );
  return passesQueue ? { reason: "not-admitted" } : undefined;
};
