/** Parses the reports. The sums of a sales report may be too large for safe integers. */
import type { Parser } from "./fields.ts";
import * as generated from "./parsers.generated.ts";
import type { CashBookRow, SalesReport } from "./sale-types.ts";

export const parseSalesReport: Parser<SalesReport> = generated.parseSalesReport;
export const parseCashBookRow: Parser<CashBookRow> = generated.parseCashBookRow;
