/** Reports of sales. They have no state: order replicas derive them from their stores (market/revenue/revenue-report.ts). */
import type { Feature } from "../../market/core/feature.ts";

export const reports = { name: "reports", tables: [], commands: [], queries: [] } as const satisfies Feature;
