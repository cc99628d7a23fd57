/** Decides whether an order meets the conditions of a filter. A store's indexes only propose the orders to examine. */
import { fulfillmentOf, orderUnits } from "../../market/changes/order-units.ts";
import { currentMetadata, currentTracking } from "../../market/changes/shown-order.ts";
import { partsOf } from "../../market/tables/order-line.ts";
import type { OrderHistory, OrderRow } from "../../market/tables/rows.ts";
import { isSameCustomer } from "../../market/values/customer-key.ts";
import type { OrderFilter } from "./port.ts";

/** Checks the conditions that do not depend on the order's later changes. */
export function matchesFilter(order: OrderRow, filter: OrderFilter): boolean {
  const { item, uses, customer, reference, after, before, since, until } = filter;
  return (
    (before === undefined || order.number < before) &&
    (after === undefined || order.number > after) &&
    (since === undefined || order.at >= since) &&
    (until === undefined || order.at < until) &&
    (customer === undefined || isSameCustomer(order.customer, customer)) &&
    (reference === undefined ||
      order.reference === reference ||
      order.details?.holdReference === reference) &&
    (item === undefined || order.lines.some(({ id }) => id === item)) &&
    (uses === undefined || partsOf(order.lines).some(({ id }) => id === uses))
  );
}

/** Checks the other conditions, except for `status`. */
export function matchesHistory(history: OrderHistory, filter: OrderFilter): boolean {
  const { search, fulfillment, uses, shippingMissed } = filter;
  const state = fulfillment && fulfillmentOf(history);
  return (
    (fulfillment === undefined || (state !== undefined && fulfillment.includes(state))) &&
    (search === undefined || matchesSearch(history, search)) &&
    (uses === undefined || !shippingMissed || isShippingMissed(history, uses))
  );
}

function matchesSearch(history: OrderHistory, { text, items }: NonNullable<OrderFilter["search"]>): boolean {
  const { order } = history;
  const hasText = (value: string | undefined): boolean => value?.toLowerCase().includes(text) === true;
  return (
    `${order.number}` === text ||
    [order.customer, order.reference, order.details?.holdReference].some(hasText) ||
    order.lines.some(({ id, name }) => items.has(id) || hasText(name)) ||
    (currentMetadata(history) ?? []).some(({ value }) => hasText(value)) ||
    [...currentTracking(history).values()].some(hasText)
  );
}

/** Whether the buyer has units that would have been committed, had the item required shipping when they were sold. */
function isShippingMissed(history: OrderHistory, item: number): boolean {
  const { order, cancellation } = history;
  if (order.side === "sell" || cancellation !== undefined) return false;
  const isKept = orderUnits(history).map((units) => units.unfulfilled.length + units.fulfilled.length > 0);
  return order.lines.some((line, i) => {
    const committed = order.details?.shipping?.find((each) => each.line === i)?.items ?? [];
    const parts = partsOf([line]).filter(({ id }) => line.id === item || id === item);
    return isKept[i] && parts.some(({ id, isUnstocked }) => !isUnstocked && !committed.includes(id));
  });
}

/** Whether the filter selects by numbers only. Then no order has to be decoded. */
export function takesEveryOrder(filter: OrderFilter): boolean {
  const { item, uses, customer, reference, since, until, search, fulfillment } = filter;
  const conditions = [item, uses, customer, reference, since, until, search, fulfillment];
  return conditions.every((value) => value === undefined);
}
