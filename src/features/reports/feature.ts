/** Reports of sales. They have no state: order replicas derive them from their stores (market/sales-report.ts). */
import type { Feature } from "../../market/feature.ts";

export const reports = { name: "reports", tables: [], commands: [], queries: [] } as const satisfies Feature;
