/** The export of all orders. */
import type { ExportTable } from "../../http/exports/export-table.ts";
import type { Period } from "../../http/exports/table-reads.ts";
import { parameter, toggle } from "../../http/schemas/url.ts";
import { csvHeader, csvRows } from "./orders-csv.ts";

export const exportOptions = {
  revenue: parameter(
    "With `format=csv`: add a last column whose sum is the revenue of `GET /reports/sales`.",
    toggle,
  ),
};

export async function* exportOrders(
  ...[reads, renderer, { format, revenue, ...period }]: Parameters<
    ExportTable<Period & { readonly revenue?: boolean | undefined }>
  >
): AsyncGenerator<string, void> {
  const hasLocations = format === "csv" && (await reads.hasLocations());
  const allColumns = { hasSkus: true, hasReturns: true, hasLocations, hasRevenue: revenue === true };
  if (format === "csv") yield csvHeader(allColumns);
  for await (const orders of reads.orders(period)) {
    if (format === "jsonl") {
      yield orders.map((state) => `${renderer.order(state)}\n`).join("");
      continue;
    }
    const items = await reads.itemsWithIds(
      new Set(orders.flatMap(({ order }) => order.lines.map(({ id }) => id))),
    );
    const skus = new Map(Array.from(items.values(), ({ id, sku = "" }) => [id, sku] as const));
    yield orders.map(csvRows(renderer.currency, { ...allColumns, skus, decimals: renderer.digits })).join("");
  }
}
