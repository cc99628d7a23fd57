/** Parses a sales report. Its sums may be too large for safe integers. */
import type { Parser } from "./fields.ts";
import * as generated from "./parsers.generated.ts";
import type { SalesReport } from "./sale-types.ts";

export const parseSalesReport: Parser<SalesReport> = generated.parseSalesReport;
