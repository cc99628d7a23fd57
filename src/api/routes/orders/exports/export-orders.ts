/** Exports orders as CSV or JSON Lines. Also selects the separate exports of payments and of lines to ship. */

import { csvStyleParameters } from "../../../http/exported.ts";
import { csvLineFormatter } from "../../../http/exports/csv-table.ts";
import type { ExportOptions, TableTextGenerator } from "../../../http/exports/export-table.ts";
import { malformed, type Problem } from "../../../http/request/problem.ts";
import { oneOfWords, text } from "../../../http/schemas/fields.ts";
import type { ValuesOf } from "../../../http/schemas/reader.ts";
import { parameter, queryBoolean } from "../../../http/schemas/url.ts";
import { orderConditions, orderConditionsProblem, toOrderSelection } from "../reading/order-conditions.ts";
import { readUnpaid } from "../reading/read-unpaid.ts";
import { exportPayments } from "./export-payments.ts";
import { exportShipping } from "./export-shipping.ts";
import { createOrderCsvFormatter, csvHeader } from "./orders-csv.ts";

export const orderExportParameters = {
  ...orderConditions,
  ...csvStyleParameters,
  payments: parameter(
    "If true, the CSV export has a row for each payment and refund, with discounts, shipping and tax. The period then applies to the time of each row. Money that staff pay out later is a further `refund` row, whose `amount` is 0.",
    queryBoolean,
  ),
  breakdown: parameter(
    "Adds detail to the CSV export of payments (`payments=true`). With `parts`, each refund is split into columns for goods, discount, shipping, fee and tax. With `taxes`, each payment or refund gets one row per tax.",
    oneOfWords("parts", "taxes"),
  ),
  shipping: parameter(
    "If true, the CSV export has a row for each line that is still to ship, with metadata as columns and without amounts. A key with the scope `fulfill` may request this export.",
    queryBoolean,
  ),
  location: parameter("With `shipping=true`: only the units that this location packs.", text),
  revenue: parameter(
    "If true, the CSV export also has the column `revenue`, whose sum is the revenue of `GET /reports/sales`.",
    queryBoolean,
  ),
};

type OrderExportOptions = ValuesOf<typeof orderExportParameters>;

export function orderExportProblem({
  format,
  revenue,
  payments,
  breakdown,
  shipping,
  location,
  ...conditions
}: OrderExportOptions & ExportOptions): Problem | undefined {
  if (breakdown && !payments)
    return malformed("breakdown applies to payments and refunds; add payments=true");
  if (location !== undefined && !shipping)
    return malformed("location applies to the lines that are still to ship; add shipping=true");
  if (shipping && (format !== "csv" || payments || revenue || conditions.fulfillment))
    return malformed(
      "shipping=true selects a separate export; request it with format=csv and without payments, revenue or fulfillment",
    );
  if (payments && (format !== "csv" || revenue))
    return malformed(
      "payments=true selects a separate export; request it with format=csv and without revenue",
    );
  return orderConditionsProblem(conditions);
}

export async function* exportOrders(
  ...[reads, renderer, options]: Parameters<TableTextGenerator<OrderExportOptions>>
): AsyncGenerator<string, void> {
  const { format, revenue, payments, breakdown, shipping, location, decimal, timeZone, raw, ...conditions } =
    options;
  const style = { decimal, timeZone, raw };
  const formatCsvLine = csvLineFormatter(renderer.digits, style);
  if (shipping) return yield* exportShipping(reads, conditions, location, formatCsvLine);
  if (payments)
    return yield* exportPayments(
      reads,
      renderer.currency,
      conditions,
      breakdown ?? "payments",
      formatCsvLine,
    );
  const hasLocations = format === "csv" && (await reads.hasLocations());
  const layout = {
    ...style,
    hasSkus: true,
    hasReturns: true,
    hasLocations,
    hasRevenue: revenue === true,
    hasUnpaid: true,
  };
  if (format === "csv") yield csvHeader(layout);
  for await (const orders of reads.orders(toOrderSelection(conditions))) {
    if (format === "jsonl") {
      yield orders.map((state) => `${renderer.order(state)}\n`).join("");
      continue;
    }
    const items = await reads.itemsWithIds(
      new Set(orders.flatMap(({ order }) => order.lines.map(({ id }) => id))),
    );
    const skus = new Map(Array.from(items.values(), ({ id, sku = "" }) => [id, sku] as const));
    const unpaid = await readUnpaid(reads, orders);
    yield orders
      .map(createOrderCsvFormatter(renderer.currency, { ...layout, skus, unpaid, decimals: renderer.digits }))
      .join("");
  }
}
