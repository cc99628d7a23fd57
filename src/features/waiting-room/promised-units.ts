/**
 * Counts the units that a sale must keep free for its admitted buyers. In a sale with `unitsPerBuyer`, the leader keeps
 * enough for everything that those buyers may still take.
 */
import { type Market, rowsOf, tableIndexOf } from "../../market/state/market.ts";
import { holdsTable } from "../holds/tables.ts";
import { countOpenPresaleAdmissions, issuedAdmissionsTable } from "./presale.ts";
import { countSaleUnits } from "./sale-units.ts";
import { missedRankThreshold, type SaleRow, usedAdmissionsTable } from "./tables.ts";

/** Counts the admissions from the queue that are neither used nor expired, according to the replicated state. */
function countUnusedQueueAdmissions(market: Market, sale: SaleRow): number {
  let count = 0;
  for (const [i, { expires }] of sale.waves.entries())
    if (expires > market.ticks) count += sale.waveCounts?.[i] ?? 0;
  if (count === 0) return 0;
  const missed = missedRankThreshold(sale, market.ticks);
  for (const rank of tableIndexOf(market, usedAdmissionsTable).bySale.get(sale.id)?.ranks ?? [])
    if (rank >= missed) count--;
  return count;
}

/** Yields the positions of the orders and holds that were made with an admission that has not expired yet. */
function* positionsOfRecentBaskets(market: Market, sale: SaleRow): Iterable<number> {
  const missed = missedRankThreshold(sale, market.ticks);
  for (const { rank, position } of rowsOf(market, usedAdmissionsTable).groups.get(sale.id)?.values() ?? [])
    if (rank >= missed) yield position;
  for (const { expires, position } of rowsOf(market, issuedAdmissionsTable).groups.get(sale.id)?.values() ??
    [])
    if (expires > market.ticks && position !== undefined) yield position;
}

/**
 * Counts the units that admitted buyers may still take or add to their holds.
 *
 * `shoppers` is the number of admitted buyers without a purchase, as the front-ends report it. The replicated state has
 * its own count, and the higher of the two is used. Either can be too low: the reports miss the buyers of a dead
 * front-end, and the state misses buyers who were not polling when they were admitted.
 */
export function promisedUnits(
  market: Market,
  sale: SaleRow,
  unitsPerBuyer: number,
  shoppers: number,
): number {
  const open =
    Math.max(shoppers, countUnusedQueueAdmissions(market, sale)) + countOpenPresaleAdmissions(market, sale);
  let units = unitsPerBuyer * open;
  for (const position of positionsOfRecentBaskets(market, sale)) {
    const hold = tableIndexOf(market, holdsTable).active.byPosition.get(position);
    if (hold === undefined) continue;
    // In the admission mode `scarcest`, the units that a buyer already holds are not deducted, because the buyer can
    // still swap them all for the item with the least stock.
    const taken = sale.pacing === "scarcest" ? 0 : countSaleUnits(market, sale, hold.lines);
    units += Math.max(0, unitsPerBuyer - taken);
  }
  return units;
}
