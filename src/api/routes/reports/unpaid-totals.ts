/** Adds up what is unpaid for the sales report. No replica stores these sums, because they depend on whole purchases. */
import { present } from "../../../lib/assert.ts";
import { quarterHourMs } from "../../../lib/iso-time.ts";
import { type PeriodBounds, periodIndexOf } from "../../../market/revenue/revenue-report.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { TableReads, TableUnavailable } from "../../http/exports/table-reads.ts";
import type { ReadServices } from "../../http/reads/read-services.ts";
import { exportLimits } from "../../http/request/limits.ts";
import { readUnpaid } from "../orders/reading/read-unpaid.ts";

interface UnpaidSum {
  unpaidMinor: number;
  unpaidUnknown: number;
}

export interface UnpaidTotals {
  readonly total: UnpaidSum;
  readonly periods: readonly UnpaidSum[];
}

const zeroSum = (): UnpaidSum => ({ unpaidMinor: 0, unpaidUnknown: 0 });

/** An order counts in the period in which it was placed. Throws `TableUnavailable` if the search takes too long. */
export async function readUnpaidTotals(services: ReadServices, bounds: PeriodBounds): Promise<UnpaidTotals> {
  const deadlineMs = services.now() + requestTimeouts.readDeadlineMs;
  const [total, periods] = [zeroSum(), bounds.slice(1).map(zeroSum)];
  const reads = await TableReads.open(services);
  const timeOf = (i: number): number => present(bounds.at(i), "a bound") * quarterHourMs;
  const selection = {
    unsettled: true,
    // A purchase with an unpaid order always needs staff.
    mayNeedStaff: true,
    time: { since: timeOf(0), until: timeOf(-1) },
  } as const;
  for await (const { orders, next } of reads.newestOrders(selection, exportLimits.rowsPerPage)) {
    if (next !== undefined && services.now() >= deadlineMs) throw new TableUnavailable();
    const found = await readUnpaid(reads, orders);
    for (const { order } of orders) {
      const unpaid = found.get(order.number) ?? 0;
      const period = periods[periodIndexOf(bounds, Math.floor(order.at / quarterHourMs))];
      for (const sum of [total, present(period, "an order's period")]) {
        if (unpaid === "unknown") sum.unpaidUnknown++;
        else sum.unpaidMinor += unpaid;
      }
    }
  }
  return { total, periods };
}
