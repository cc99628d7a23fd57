/** Parses a report of sales, as parse.ts does other replies. Its sums may be too large for safe integers. */
import { type Fields, fields, integer, listOf, number, optionalFields, text } from "./fields.ts";
import type { SalesReport } from "./sale-types.ts";

const sold = (from: Fields) => ({ revenueMinor: number(from, "revenueMinor"), units: number(from, "units") });

const cashFields = {
  discountMinor: number,
  shippingMinor: number,
  feeMinor: number,
  taxMinor: number,
  includedTaxMinor: number,
  paidMinor: number,
  refundedMinor: number,
  netMinor: number,
};

export function parseSalesReport(value: unknown): SalesReport {
  const report = fields(value, "a report");
  const total = fields(report.total, `"total"`);
  return {
    currency: text(report, "currency"),
    since: text(report, "since"),
    until: text(report, "until"),
    total: {
      ...sold(total),
      ...optionalFields(total, cashFields),
      orders: integer(total, "orders"),
      returnedMinor: number(total, "returnedMinor"),
      returnedUnits: number(total, "returnedUnits"),
    },
    periods: listOf((period) => ({
      since: text(period, "since"),
      ...sold(period),
      ...optionalFields(period, cashFields),
      orders: integer(period, "orders"),
    }))(report, "periods"),
    bestSellers: listOf((item) => ({ id: integer(item, "id"), name: text(item, "name"), ...sold(item) }))(
      report,
      "bestSellers",
    ),
  };
}
