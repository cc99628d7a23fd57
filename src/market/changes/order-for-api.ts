/** Builds a whole order as the API shows it. Undefined fields are omitted. */

import { currentReference } from "../money/order-payment.ts";
import type { OrderLine } from "../tables/order-line.ts";
import type { OrderChanges, OrderHistory, OrderRow } from "../tables/rows.ts";
import { type Presentation, priceForApi, visibleComponents } from "./presentation.ts";
import { historyForApi, type LineUnits, lineUnitsForApi } from "./shown-order.ts";

function lineForApi(line: OrderLine, { digits, audience }: Presentation, units?: LineUnits) {
  const { id, name, quantity, priceMinor, sku, from, uses } = line;
  return {
    id,
    name,
    quantity,
    price: priceForApi(priceMinor, digits),
    priceMinor,
    sku: sku || undefined,
    from,
    uses: visibleComponents(uses, audience)?.map(({ hidden: _, covered: __, ...use }) => use),
    unfulfilled: units?.unfulfilled,
    fulfilled: units?.fulfilled,
  };
}

/** Builds the fields that orders and holds share. */
export function basketForApi(
  row: Pick<OrderRow, "shape" | "lines" | "totalMinor" | "reference" | "customer" | "at">,
  presentation: Presentation,
  units?: readonly LineUnits[],
) {
  const lines = row.lines.map((line, i) => lineForApi(line, presentation, units?.[i]));
  const single = row.shape === "single" ? lines.at(-1) : undefined;
  return {
    lines,
    name: single?.name,
    quantity: single?.quantity,
    price: single?.price,
    total: priceForApi(row.totalMinor, presentation.digits),
    totalMinor: row.totalMinor,
    currency: presentation.currency,
    reference: row.reference,
    customer: row.customer,
    at: presentation.isoTime(row.at),
  };
}

/** Whether the order has neither details nor later changes, and so none of the fields of `historyForApi`. */
const isPlainOrder = (order: OrderRow, changes: Partial<OrderChanges>): boolean =>
  (order.details ?? changes.cancellation ?? changes.returns ?? changes.events) === undefined;

/** Like `Object.assign`, but skips undefined fields. Copying all that an order can have takes several times as long. */
function assignDefined<Target extends object, Source extends object>(
  target: Target,
  source: Source | undefined,
): Target & Partial<Source> {
  const merged: Partial<Source> = target;
  for (const name in source) if (source[name] !== undefined) merged[name] = source[name];
  return target;
}

/** Only the reply to a new order has a `transactionNumber` and a `secret`. */
function buildOrder<Transaction, Secret>(
  history: OrderHistory,
  presentation: Presentation,
  transactionNumber: Transaction,
  secret: Secret,
) {
  const { order, cancellation } = history;
  const units = order.details?.shipping && lineUnitsForApi(history);
  const { lines, name, quantity, price, total, totalMinor, currency, customer, at } = basketForApi(
    order,
    presentation,
    units,
  );
  // A literal without spreads is the fastest object to build and to serialize.
  const shown = {
    number: order.number,
    order_number: order.number,
    transaction_number: transactionNumber,
    secret,
    type: order.side,
    status: cancellation === undefined ? ("filled" as const) : ("cancelled" as const),
    lines,
    name,
    quantity,
    price,
    total,
    totalMinor,
    currency,
    reference: currentReference(history),
    customer,
    at,
  };
  return assignDefined(shown, isPlainOrder(order, history) ? undefined : historyForApi(history));
}

export const orderForApi = (history: OrderHistory, presentation: Presentation) =>
  buildOrder(history, presentation, undefined, undefined);

/** Builds the reply to a new order. */
export const placedOrderForApi = (history: OrderHistory, presentation: Presentation, secret?: string) =>
  buildOrder(history, presentation, history.order.number, secret);
