/**
 * Decides an order: all of its lines are filled, or none. All checks come before the first change, so a refused order
 * changes nothing. Holds and exchanges use the same checks.
 */

import { present } from "../../lib/assert.ts";
import type { ValueOf } from "../../lib/codec.ts";
import { orderLeftUnpaid, paymentImplied } from "../../market/changes/event-changes.ts";
import { remainingCommittedParts } from "../../market/changes/order-units.ts";
import type { Side } from "../../market/definition/definition.ts";
import { type ItemReference, referenceText } from "../../market/items/item-reference.ts";
import { isUnassignedIncludedTax } from "../../market/money/allocation/payment-parts.ts";
import { adjustmentsProblem } from "../../market/money/order-amounts.ts";
import { type Item, type Market, resolveItem } from "../../market/state/market.ts";
import { newOrderNumber } from "../../market/state/order-numbers.ts";
import type { OneOf } from "../../market/state/reply.ts";
import { recordChange, recordOrder, type Transaction } from "../../market/state/transaction.ts";
import {
  changeCommittedUnits,
  checkDefaultStockChange,
  moveLineAndAddVolume,
} from "../../market/stock/ledger.ts";
import type { OrderDetails } from "../../market/tables/order-details.ts";
import type { OrderLine } from "../../market/tables/order-line.ts";
import type { Mutable, OrderRow } from "../../market/tables/rows.ts";
import { countTowardsLimits } from "../customers/limit-counts.ts";
import { allocateUnits } from "./allocate.ts";
import { checkTermsOfSale, type ExistingUnits } from "./check-terms-of-sale.ts";
import { type LineRequest, type LinesRequest, type OrderRequest, orderRules } from "./order-request.ts";
import type { invalidAdjustments, lineRefusals } from "./replies.ts";
import { shippingLines } from "./shipping-lines.ts";
import { soldLines } from "./sold-lines.ts";

type Refusal = OneOf<typeof lineRefusals>;
export type InvalidAdjustments = ValueOf<typeof invalidAdjustments>;

/**
 * Places or refuses an order. Other features, such as waiting lists and sales, have already run their checks
 * (app/policies.ts). A refusal comes from the first check that fails, and names the first failing line.
 */
export function placeOrder(
  transaction: Transaction,
  request: OrderRequest,
): PlacedDecision | Refusal | InvalidAdjustments {
  const { side, customer } = request;
  const lines = checkAndAllocateLines(transaction.market, side, request);
  if ("reason" in lines) return lines;
  const invalid = adjustmentsRefusal(lines, request);
  if (invalid !== undefined) return invalid;
  for (const line of lines) {
    if (side === "sell") moveLineAndAddVolume(transaction, line, "customers", "free");
    else moveLineAndAddVolume(transaction, line, "free", "customers");
  }
  if (side === "buy") countTowardsLimits(transaction, lines, customer, 1, transaction.market.position);
  return addOrder(transaction, side, request, lines, totalPriceOf(lines));
}

export function adjustmentsRefusal(
  lines: readonly OrderLine[],
  { adjustments }: Pick<OrderRequest, "adjustments">,
): InvalidAdjustments | undefined {
  const why = adjustments && adjustmentsProblem({ lines, totalMinor: totalPriceOf(lines) }, adjustments);
  return why && { reason: "invalid-adjustments", why };
}

export interface PlacedDecision {
  readonly kind: "placed";
  readonly order: OrderRow;
}

/** Returns the order's lines with current prices and allocated units, or a refusal if any line cannot be filled. */
export function checkAndAllocateLines(
  market: Market,
  side: Side,
  request: LinesRequest,
  basket?: ExistingUnits,
): readonly OrderLine[] | Refusal {
  const { sides } = present(market.definition, "a bootstrapped market's definition");
  if (!sides.includes(side)) return { reason: "side-not-allowed", side };
  const { lines: requests, customer, sourcing } = request;
  // Allocated at its final size: a growing array reserves space for many elements, and most orders have one line.
  const items = new Array<Item>(requests.length);
  let isPlain = sourcing === undefined && basket === undefined;
  for (let i = 0; i < requests.length; i++) {
    const line = requests[i] as LineRequest;
    const item = resolveItem(market, line.item);
    if (item === undefined) return itemNotFound(i, line);
    if (side === "sell" && item.links?.hasNoStock)
      return { reason: "no-own-stock", line: i, id: item.id, name: item.name };
    isPlain &&= item.places === undefined && item.links?.uses === undefined;
    items[i] = item;
  }
  const priced = pricedLines(market, items, requests);
  // A sell order adds its units to the item's own stock at the default location.
  const isAllocated = side === "buy" && !isPlain;
  const lines = isAllocated ? allocateUnits(market, priced, sourcing, basket) : priced;
  if ("reason" in lines) return lines;
  // Several lines may name the same item, so its stock is checked against their total quantity.
  for (let i = 0; i < items.length; i++)
    (items[i] as Item).requested += (requests[i] as LineRequest).quantity;
  const refusal =
    checkLines(market, side, items, requests, isAllocated, basket) ??
    checkTerms(market, side, items, lines, customer, basket);
  for (const item of items) item.requested = 0;
  if (refusal !== undefined) return refusal;
  return totalPriceOf(lines) > orderRules.of(market).totalMinorMax
    ? { reason: "out-of-range", what: "total" }
    : lines;
}

function itemNotFound(line: number, request: LineRequest): Refusal {
  return { reason: "item-not-found", line, item: referenceText(request.item) };
}

function checkLines(
  market: Market,
  side: Side,
  items: readonly Item[],
  lines: readonly LineRequest[],
  isAllocated: boolean,
  basket: ExistingUnits | undefined,
): Refusal | undefined {
  for (let i = 0; i < items.length; i++) {
    const item = items[i] as Item;
    const { requested } = item;
    const refusal =
      (isAllocated
        ? undefined
        : checkDefaultStockChange(market, item, side === "buy" ? -requested : requested, i)) ??
      checkQuantity(market, item, i, basket) ??
      checkPrice(side, item, lines[i] as LineRequest, i);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

function checkTerms(
  market: Market,
  side: Side,
  items: readonly Item[],
  lines: readonly OrderLine[],
  customer: string | undefined,
  basket: ExistingUnits | undefined,
): Refusal | undefined {
  for (let i = 0; i < items.length; i++) {
    const { terms, links } = items[i] as Item;
    const refusal = (terms ?? links) && checkTermsOfSale(market, { side, customer, lines, basket }, i);
    if (refusal !== undefined) return refusal;
  }
  return undefined;
}

function checkQuantity(
  market: Market,
  item: Item,
  line: number,
  basket: ExistingUnits | undefined,
): Refusal | undefined {
  const { id, name } = item;
  const kept = basket?.kept.reduce((sum, each) => (each.id === id ? sum + each.quantity : sum), 0) ?? 0;
  const requested = item.requested + kept;
  const maxPerOrder = market.definition?.maxPerOrder;
  if (maxPerOrder !== undefined && requested > maxPerOrder) {
    return { reason: "max-quantity-exceeded", line, id, name, requested, available: maxPerOrder };
  }
  if (item.volume + item.held + item.requested > Number.MAX_SAFE_INTEGER)
    return { reason: "out-of-range", what: "volume" };
  return undefined;
}

function checkPrice(side: Side, item: Item, request: LineRequest, line: number): Refusal | undefined {
  const { limitMinor } = request;
  if (limitMinor === undefined) return undefined;
  const { id, name, priceMinor } = item;
  if (side === "buy" ? priceMinor <= limitMinor : priceMinor >= limitMinor) return undefined;
  return { reason: "price-changed", line, id, name, priceMinor, limitMinor };
}

/**
 * Sums the prices of the lines. The floating-point sum is exact up to `totalMinorMax`. That limit has the form 2^n − 1,
 * so a larger total is never rounded down to it, and callers can safely compare with it.
 */
export function totalPriceOf(lines: readonly OrderLine[]): number {
  let sum = 0;
  for (const { priceMinor, quantity } of lines) sum += priceMinor * quantity;
  return sum;
}

function pricedLines(
  market: Market,
  items: readonly Item[],
  requests: readonly LineRequest[],
): readonly OrderLine[] {
  const lines = new Array<OrderLine>(items.length);
  for (let i = 0; i < items.length; i++) {
    const item = items[i] as Item;
    const { item: reference, quantity } = requests[i] as LineRequest;
    const name = orderLineName(market, item, reference);
    lines[i] = { id: item.id, name, quantity, priceMinor: item.priceMinor };
  }
  return lines;
}

/**
 * Returns the item name that an order line stores: the canonical name, so that reports do not split an item by
 * spelling. Rules version 1 stored the caller's spelling.
 */
function orderLineName(market: Market, item: Item, reference: ItemReference): string {
  return orderRules.of(market).ordersUseCanonicalNames || reference.kind !== "name"
    ? item.name
    : reference.name;
}

type RequestedDetails = {
  readonly [Name in Exclude<keyof OrderDetails, "shipping">]?: OrderDetails[Name] | undefined;
};

function buildOrderDetails(
  { adjustments, metadata, holdReference, exchange, paidElsewhere, unpaid }: RequestedDetails,
  shipping: OrderDetails["shipping"],
): OrderDetails | undefined {
  if (
    (adjustments ?? metadata ?? holdReference ?? exchange ?? shipping ?? paidElsewhere ?? unpaid) ===
    undefined
  )
    return undefined;
  const all = Object.entries({
    adjustments,
    metadata,
    holdReference,
    exchange,
    shipping,
    paidElsewhere,
    unpaid,
  });
  return Object.fromEntries(all.filter(([, value]) => value !== undefined));
}

/**
 * Records a new order, and marks the units that need shipping as committed. The caller has already moved the stock and
 * validated the request.
 */
export function addOrder(
  transaction: Transaction,
  side: Side,
  request: Pick<LinesRequest, "shape"> & ReferenceAndCustomer & RequestedDetails,
  lines: readonly OrderLine[],
  totalMinor: number,
): PlacedDecision {
  const order: Mutable<OrderRow> = {
    number: newOrderNumber(transaction.market),
    position: transaction.market.position,
    side,
    shape: request.shape,
    lines: soldLines(transaction.market, lines),
    totalMinor,
    at: transaction.at,
  };
  copyReferenceAndCustomer(order, request);
  const details = buildOrderDetails(
    request,
    side === "buy" ? shippingLines(transaction.market, lines) : undefined,
  );
  if (details !== undefined) {
    const spreadsIncludedTax =
      details.adjustments?.some(isUnassignedIncludedTax) &&
      orderRules.of(transaction.market).spreadsIncludedTax;
    order.details = spreadsIncludedTax ? { ...details, spreadsIncludedTax } : details;
    changeCommittedUnits(transaction, remainingCommittedParts({ order }), 1);
  }
  recordOrder(transaction, order);
  if (request.unpaid) recordChange(transaction, orderLeftUnpaid, { order: order.number });
  if (details?.paidElsewhere && details.exchange === undefined)
    recordChange(transaction, paymentImplied, { order: order.number, paid: "elsewhere" });
  return { kind: "placed", order };
}

interface ReferenceAndCustomer {
  readonly reference?: string | undefined;
  readonly customer?: string | undefined;
}

/** Copies `reference` and `customer` to a row, without creating properties for absent ones. */
export function copyReferenceAndCustomer(
  row: Pick<Mutable<OrderRow>, "reference" | "customer">,
  { reference, customer }: ReferenceAndCustomer,
): void {
  if (reference !== undefined) row.reference = reference;
  if (customer !== undefined) row.customer = customer;
}
