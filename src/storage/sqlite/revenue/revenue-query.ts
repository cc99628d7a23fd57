/**
 * Reads a revenue report from the SQLite database. It combines the stored sums with the newer orders and refunds that
 * are not summed yet.
 */
import type { DatabaseSync } from "node:sqlite";
import { isDeepStrictEqual } from "node:util";
import { present } from "../../../lib/assert.ts";
import { position } from "../../../lib/units.ts";
import {
  type PeriodBounds,
  type RevenueReport,
  RevenueReportBuilder,
} from "../../../market/revenue/revenue-report.ts";
import { prepareColumn, transactional } from "../tables/statements.ts";
import { type RevenueWatermark, storedRevenueReader } from "./revenue-tables.ts";
import {
  createRevenueSummer,
  emptySumsFrom,
  revenueWorkLimits,
  type UnsummedRevenue,
} from "./unsummed-revenue.ts";

/**
 * Returns a function that reads a revenue report. That function returns `undefined` while too many orders and refunds
 * are missing from the stored sums.
 */
export function revenueQuery(database: DatabaseSync): (bounds: PeriodBounds) => RevenueReport | undefined {
  const stored = storedRevenueReader(database);
  const read = createRevenueSummer(database);
  const positionNow = prepareColumn(database, "SELECT position FROM state");
  const nameOf = prepareColumn(database, "SELECT name FROM items WHERE id = +?");
  /** What the last report summed beyond the stored sums. The next one continues it, unless more sums have been stored. */
  let kept: { readonly from: RevenueWatermark | undefined; readonly unsummed: UnsummedRevenue } | undefined;
  return transactional(database, (bounds: PeriodBounds) => {
    const mark = stored.mark();
    const unsummed = kept && isDeepStrictEqual(kept.from, mark) ? kept.unsummed : emptySumsFrom(mark);
    kept = undefined;
    if (!read(unsummed, revenueWorkLimits.report - unsummed.work)) return undefined;
    kept = { from: mark, unsummed };
    const report = new RevenueReportBuilder(bounds);
    report.add(unsummed.sums);
    if (mark !== undefined) {
      for (const [quarter, totals] of stored.totals(report.first, report.end))
        report.addTotals(quarter, totals);
      for (const piece of stored.items(report.first, report.end)) report.addItems(piece);
      for (const [quarter, cash] of stored.cash(report.first, report.end)) report.addCash(quarter, cash);
      report.addTaxes(stored.taxes(report.first, report.end));
    }
    return report.finish(position((positionNow.get() as number | undefined) ?? 0), (id) =>
      present(nameOf.get(id) as string | undefined, `item ${id}`),
    );
  });
}
