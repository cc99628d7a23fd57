/**
 * Decides whether an order meets the conditions of a filter. A store's indexes only narrow down the candidates, and
 * these checks make the final decision.
 */

import { fulfillmentStateOf, unitsByLine } from "../../market/changes/order-units.ts";
import { currentMetadata, currentTracking } from "../../market/changes/shown-order.ts";
import { namedDigestsOf } from "../../market/money/book/movements.ts";
import { bookEventsOf, currentReference, referenceDigest } from "../../market/money/order-payment.ts";
import { hasMoneyChanges, owedAmount } from "../../market/money/purchase.ts";
import { linePartsOf, type OrderLine } from "../../market/tables/order-line.ts";
import type { OrderHistory, OrderRow, OrderState } from "../../market/tables/rows.ts";
import { isSameCustomer } from "../../market/values/customer-key.ts";
import { foldForSearch, searchPattern } from "../../market/values/search-text.ts";
import type { OrderFilter } from "./port.ts";

/**
 * Checks the conditions of an order filter that do not depend on the order's later changes, such as its time, customer
 * and items.
 */
export function matchesFilter(order: OrderRow, filter: OrderFilter): boolean {
  const { item, uses, customer, after, before, since, until } = filter;
  return (
    (before === undefined || order.number < before) &&
    (after === undefined || order.number > after) &&
    (since === undefined || order.at >= since) &&
    (until === undefined || order.at < until) &&
    (customer === undefined || isSameCustomer(order.customer, customer)) &&
    (item === undefined || order.lines.some(({ id }) => id === item)) &&
    (uses === undefined || linePartsOf(order.lines).some(({ id }) => id === uses))
  );
}

/**
 * Checks the conditions of an order filter that depend on what happened after the order was placed: `fulfillment`,
 * `search`, `unsettled`, `owed` and `shippingMissed`. The caller checks `status`.
 */
export function matchesHistory(history: OrderState, filter: OrderFilter): boolean {
  const { search, fulfillment, uses, shippingMissed, owed } = filter;
  const state = fulfillment && fulfillmentStateOf(history);
  return (
    (fulfillment === undefined || (state !== undefined && fulfillment.includes(state))) &&
    (!owed || owedAmount(history) > 0) &&
    (!filter.unsettled || filter.mayNeedStaff || hasMoneyChanges(history)) &&
    (search === undefined || matchesSearch(history, search)) &&
    (uses === undefined || !shippingMissed || hasUnitsSoldWithoutShipping(history, uses))
  );
}

const referencesOf = (history: OrderHistory): readonly (string | undefined)[] => [
  currentReference(history),
  history.order.reference,
  history.order.details?.holdReference,
  ...bookEventsOf(history).flatMap(({ texts }) => texts.references ?? []),
];

/** Pass the whole history, also beyond `asOf`: an erasure there has already replaced the reference by its digest. */
export function matchesReference(
  history: OrderHistory,
  { reference, isPayment, digest }: OrderFilter,
): boolean {
  if (!isPayment) return reference === undefined || referencesOf(history).includes(reference);
  const sought = reference === undefined ? digest : referenceDigest(reference);
  return namedDigestsOf(history).some((named) => named === (sought ?? named));
}

function matchesSearch(history: OrderHistory, { text, items }: NonNullable<OrderFilter["search"]>): boolean {
  const { order } = history;
  const pattern = searchPattern(text);
  const hasText = (value: string | undefined): boolean =>
    value !== undefined && pattern.test(foldForSearch(value));
  return (
    `${order.number}` === text ||
    [order.customer, ...referencesOf(history)].some(hasText) ||
    order.lines.some(({ id, name }) => items.has(id) || hasText(name)) ||
    (currentMetadata(history) ?? []).some(({ value }) => hasText(value)) ||
    [...currentTracking(history).values()].some(hasText)
  );
}

/** The items that a line sold without requiring shipping. A bundle counts if its own stock or a component does. */
export function itemsSoldWithoutShipping(
  { details }: OrderRow,
  line: OrderLine,
  i: number,
): readonly number[] {
  const committed = details?.shipping?.find((each) => each.line === i)?.items ?? [];
  const parts = linePartsOf([line]).filter(({ id, isUnstocked }) => !isUnstocked && !committed.includes(id));
  return parts.length === 0 ? [] : [line.id, ...parts.map(({ id }) => id)];
}

/** Whether the buyer still has such units of this item. Cancelled and returned units do not count. */
function hasUnitsSoldWithoutShipping(history: OrderHistory, item: number): boolean {
  const { order, cancellation } = history;
  if (order.side === "sell" || cancellation !== undefined) return false;
  const isKept = unitsByLine(history).map((units) => units.unfulfilled.length + units.fulfilled.length > 0);
  return order.lines.some((line, i) => isKept[i] && itemsSoldWithoutShipping(order, line, i).includes(item));
}

/**
 * Whether the filter needs nothing from an order's content, only its number and status. Orders can then be listed
 * without decoding them.
 */
export function needsNoOrderContent(filter: OrderFilter): boolean {
  const { item, uses, customer, reference, since, until, search, fulfillment, owed } = filter;
  const conditions = [
    item,
    uses,
    customer,
    reference,
    since,
    until,
    search,
    fulfillment,
    owed,
    filter.unsettled,
    filter.isPayment,
  ];
  return conditions.every((value) => value === undefined);
}
