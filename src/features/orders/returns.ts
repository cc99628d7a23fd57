/**
 * Decides returns: a buyer gives back some units of an order, for all named lines or for none. Like a cancellation, a
 * return does not change the order's row or the items' traded volumes. Units that cannot be sold again are written off.
 * The others go back to the location that they came from, or to the one that the request names.
 */

import { choice, flag, list, optional, type RecordOf, varint } from "../../lib/codec.ts";
import type { ItemId, OrderNumber } from "../../lib/units.ts";
import { unitsReturned, withLaterChanges } from "../../market/changes/order-changes.ts";
import {
  committedParts,
  countUnits,
  type LineUnits,
  sliceLineByRanges,
  splitUnits,
  unitsByLine,
} from "../../market/changes/order-units.ts";
import { command } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { defaultLocation, locationName } from "../../market/items/item-stock.ts";
import { sum } from "../../market/money/allocation/line-shares.ts";
import { amountsOfReturn, markOf, refundableAmount } from "../../market/money/order-amounts.ts";
import { itemWithId } from "../../market/state/market.ts";
import { type OneOf, refusal } from "../../market/state/reply.ts";
import { recordReturn, type Transaction } from "../../market/state/transaction.ts";
import { changeCommittedUnits, moveLine, moveUnits } from "../../market/stock/ledger.ts";
import { findLocation, type Location, stockMovementAt } from "../../market/stock/locations.ts";
import { outOfRange, quantityRefusalFields, unknownLocation } from "../../market/stock/stock-refusals.ts";
import { lineQuantities } from "../../market/tables/order-events.ts";
import { isPlainLine, linePartsOf, type OrderLine } from "../../market/tables/order-line.ts";
import { paidElsewhereField } from "../../market/tables/refund-allocation.ts";
import type { OrderState, ReturnRow } from "../../market/tables/rows.ts";
import { lineIndex } from "../../market/values/field-codecs.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { unknownLinesWork } from "../../market/values/work.ts";
import {
  allocationsSince,
  balancesSince,
  correctionsSince,
  integritySince,
  journalSince,
  recordedFactsSince,
  stockSince,
} from "../../market/versions.ts";
import { countTowardsLimits } from "../customers/limit-counts.ts";
import { findUncancelledOrder } from "./cancel-order.ts";
import { checkHandBack, handBackRefusals } from "./hand-back.ts";
import { ifRevisionField } from "./if-revision.ts";
import { allocationField, orderRules } from "./order-request.ts";
import {
  checkWriteOff,
  hasUnclearOrigin,
  restockAtParcelOrigin,
  writeOffAtShelf,
  writeOffTooLarge,
} from "./parcels.ts";
import { contextField, loadsPurchase } from "./purchase-command.ts";
import {
  fieldRequired,
  missingOrCancelledRefusals,
  orderStateReply,
  refundTooLarge,
  returnedReply,
  toOrderStateReply,
} from "./replies.ts";
import { isDownload } from "./shipping-lines.ts";

/**
 * Refuses a return of too many units. `available` is the number of the line's units that have not been returned yet.
 */
const returnTooLarge = refusal(
  "return-too-large",
  23,
  { line: lineIndex, ...quantityRefusalFields },
  ({ requested, line, available }) => `${requested} of line ${line}, ${available} left`,
);

/**
 * Refuses a return from a line that has both shipped and unshipped units, if the request does not say which kind is
 * returned.
 */
const returnAmbiguous = refusal("return-ambiguous", 191, {
  line: lineIndex,
  fulfilled: varint(),
  unfulfilled: varint(),
});

export const returnRefusals = [
  returnTooLarge,
  returnAmbiguous,
  fieldRequired,
  refundTooLarge,
  writeOffTooLarge,
  unknownLocation,
  outOfRange,
] as const;

export const returnBody = {
  lines: lineQuantities,
  /** Whether the returned units go back into stock. If not, they are written off. */
  restock: flag(1),
  /**
   * The location that receives the units. By default they go back to where they came from. For a write-off, it is the
   * location whose shelf lacks the unshipped units.
   */
  location: optional(2, locationName),
  /** The amount to refund. The default is what is left of the payment for the returned units. */
  refundMinor: optional(4, varint()),
  /** For each of `lines`, whether shipped or unshipped units are returned. The default is `any`. */
  states: optional(
    8,
    list(choice(["any", "unfulfilled", "fulfilled"]), 1, requestLimits.linesPerOrder, "a number of lines"),
  ),
};
export type ReturnRequest = RecordOf<typeof returnBody>;

export const hasDuplicateLine = (lines: ReturnRequest["lines"]): boolean =>
  new Set(lines.map(({ line }) => line)).size < lines.length;

export function validateReturnRequest({ lines, states }: ReturnRequest): string | undefined {
  if (states !== undefined && states.length !== lines.length)
    return "a return must have one state for each line";
  return hasDuplicateLine(lines) ? "a return lists the same line twice" : undefined;
}

interface PlannedLine
  extends Pick<ReturnRow["lines"][number], "line" | "fulfilled" | "uncommitted" | "leftMinor"> {
  /** The returned units, with their components and locations. */
  readonly given: OrderLine;
  /** If they were shipped: their numbers and parcels. */
  readonly shipped?: LineUnits["fulfilled"];
}

/** A return that has passed all checks. */
export interface ReturnPlan {
  readonly state: OrderState;
  readonly lines: readonly PlannedLine[];
  readonly restock: boolean;
  readonly target: Location | undefined;
  readonly refundMinor: number;
}

const noUnits: Pick<LineUnits, "fulfilled" | "unfulfilled"> = { fulfilled: [], unfulfilled: [] };

function planReturnLines(
  state: OrderState,
  { lines, states = [] }: ReturnRequest,
): readonly PlannedLine[] | OneOf<typeof returnRefusals> {
  const { order } = state;
  // A sell order has no units that can be returned.
  const all = order.side === "buy" ? unitsByLine(state) : [];
  const planned: PlannedLine[] = [];
  for (const [i, { line, quantity: requested }] of lines.entries()) {
    const units = all[line] ?? noUnits;
    const counts = { fulfilled: countUnits(units.fulfilled), unfulfilled: countUnits(units.unfulfilled) };
    const named = states[i] ?? "any";
    if (named === "any" && counts.fulfilled > 0 && counts.unfulfilled > 0)
      return { reason: "return-ambiguous", line, ...counts };
    const only = counts.fulfilled > 0 ? "fulfilled" : "unfulfilled";
    const meant = named === "any" ? only : named;
    const available = counts[meant];
    if (requested > available) return { reason: "return-too-large", line, requested, available };
    const [, ranges] = splitUnits(units[meant], available - requested);
    const given = sliceLineByRanges(order, line, ranges);
    const uncommitted = committedParts(order, line, ranges);
    if (meant === "fulfilled") planned.push({ line, given, fulfilled: true, shipped: ranges });
    else planned.push({ line, given, ...(uncommitted.length > 0 && { uncommitted }) });
  }
  return planned;
}

/**
 * Whether every line of the return takes back either all shipped or all unshipped units of its order line. Such a
 * return is exempt from the size limit `returnedPartsPerOrder`, because cancelling the order is no substitute for it.
 */
function returnsAllRemainingUnits(state: OrderState, lines: readonly PlannedLine[]): boolean {
  const units = unitsByLine(state);
  return lines.every(
    ({ line, fulfilled, uncommitted, given }) =>
      (fulfilled ?? uncommitted) !== undefined &&
      given.quantity === countUnits(units[line]?.[fulfilled ? "fulfilled" : "unfulfilled"] ?? []),
  );
}

/**
 * Validates a return and computes its effects, without changing anything. The caller must have checked that the order
 * is not cancelled.
 */
export function planReturn(
  { market, actor }: Transaction,
  state: OrderState,
  request: ReturnRequest,
): ReturnPlan | OneOf<typeof returnRefusals> {
  const { restock, location } = request;
  const { returns = [] } = state;
  const lines = planReturnLines(state, request);
  if ("reason" in lines) return lines;
  const parts = returns
    .flatMap((row) => row.lines)
    .reduce((total, { moved = [], uncommitted = [] }) => total + moved.length + uncommitted.length, 0);
  if (parts >= requestLimits.returnedPartsPerOrder && !returnsAllRemainingUnits(state, lines))
    return { reason: "out-of-range", what: "returns" };
  const target = location === undefined ? undefined : findLocation(market, location);
  if (location !== undefined && target === undefined) return { reason: "location-not-found", location };
  const { refundsFollowBalances, requiresReturnLocation } = orderRules.of(market);
  // A return that a restore from backup records again has really happened.
  const isNew = actor?.carriedFrom === undefined;
  const lacking = isNew && !restock && target && checkWriteOff(market, lines, target.name);
  if (lacking) return lacking;
  if (requiresReturnLocation && isNew && restock && !target && hasUnclearOrigin(state, lines))
    return { reason: "field-required", field: "location" };
  const amounts = amountsOfReturn(state, request);
  const due = amounts.map(({ paidMinor, leftMinor }) => (refundsFollowBalances ? leftMinor : paidMinor));
  const available = refundableAmount(state);
  const { refundMinor = Math.min(sum(due), available) } = request;
  if (refundMinor > available) return { reason: "refund-too-large", requested: refundMinor, available };
  if (!refundsFollowBalances) return { state, lines, restock, target, refundMinor };
  const valued = lines.map((line, i) => ({ ...line, leftMinor: due[i] ?? 0 }));
  return { state, lines: valued, restock, target, refundMinor };
}

/**
 * Applies a validated return, and returns the order's new state. In an exchange, `exchangedFor` is the new order, to
 * which the refund is credited.
 */
export function applyReturn(
  transaction: Transaction,
  plan: ReturnPlan,
  { exchangedFor, ...mark }: Pick<ReturnRow, "exchangedFor" | "paidElsewhere">,
): OrderState {
  const { state, restock, target, refundMinor } = plan;
  const { order } = state;
  const missingAt = restock ? undefined : target?.name;
  const lines = plan.lines.map(({ given, shipped: _, ...line }) => {
    if (missingAt !== undefined) writeOffAtShelf(transaction, line.uncommitted ?? [], missingAt);
    changeCommittedUnits(transaction, line.uncommitted ?? [], -1);
    return {
      ...line,
      id: given.id,
      quantity: given.quantity,
      ...(missingAt !== undefined && { location: missingAt }),
      ...moveReturnedUnits(transaction, order, given, restock, target),
    };
  });
  countTowardsLimits(
    transaction,
    plan.lines.map(({ given }) => given),
    order.customer,
    -1,
    order.position,
  );
  if (restock && target === undefined) restockAtParcelOrigin(transaction, state, plan.lines);
  const row = {
    order: order.number,
    position: transaction.market.position,
    at: transaction.at,
    lines,
    restocked: restock,
    ...(orderRules.of(transaction.market).returnsRecordRefunds && { refundMinor }),
    ...(exchangedFor !== undefined && { exchangedFor }),
    ...(mark.paidElsewhere !== undefined && { paidElsewhere: mark.paidElsewhere }),
    ...allocationField(transaction.market, state, { kind: "return", lines, refundMinor, ...markOf(mark) }),
  };
  recordReturn(transaction, row);
  return withLaterChanges(state, { returns: [row] });
}

/**
 * Moves the returned units of one order line into stock, or writes them off. The result has the fields to store with
 * the return: the stock movements and the receiving location.
 */
function moveReturnedUnits(
  transaction: Transaction,
  { details }: OrderState["order"],
  line: OrderLine,
  restock: boolean,
  target: Location | undefined,
): Pick<ReturnRow["lines"][number], "moved" | "location"> {
  if (!restock || target === undefined) moveLine(transaction, line, "customers", restock ? "free" : "supply");
  if (!restock || (target === undefined && isPlainLine(line))) return {};
  // A download that went to a location that sells would be on a shelf for good.
  const staysOffShelf = (id: ItemId): boolean =>
    target?.sells === true &&
    isDownload(transaction.market, itemWithId(transaction.market, id)) &&
    !details?.shipping?.some(({ items }) => items.includes(id));
  const parts = linePartsOf([line]).map((part) => ({
    ...part,
    to: staysOffShelf(part.id) ? undefined : target,
  }));
  if (target !== undefined)
    for (const { id, quantity: units, location = defaultLocation, isUnstocked, to } of parts) {
      const item = itemWithId(transaction.market, id);
      const isBack = (to === undefined || location === to.name) && !isUnstocked;
      moveUnits(transaction, item, "customers", isBack ? "free" : "supply", units, location);
      if (!isBack && !isUnstocked) moveUnits(transaction, item, "supply", "free", units, target.name);
    }
  const moved = parts.map(({ id, quantity: units, location: name = defaultLocation, isUnstocked, to }) => {
    const { held: _, ...movement } = isUnstocked
      ? { id, quantity: 0, held: 0 }
      : stockMovementAt(id, to ?? { name, sells: true }, units);
    return movement;
  });
  return { moved, ...(target && { location: target.name }) };
}

const returnUnitsCommand = command({
  kind: "return-units",
  code: 18,
  since({ restock, location, refundMinor, states, exchangedFor, paidElsewhere, context }) {
    if (context !== undefined) return recordedFactsSince;
    if (paidElsewhere !== undefined) return allocationsSince;
    if (!restock && location !== undefined) return balancesSince;
    if (exchangedFor !== undefined) return correctionsSince;
    if ((refundMinor ?? states) !== undefined) return integritySince;
    return location === undefined ? journalSince : stockSince;
  },
  from: "client",
  body: {
    order: varint<OrderNumber>(),
    ...returnBody,
    /**
     * The number of an exchange's replacement order. It is set only by a restore from backup that keeps the exchange's
     * return, but drops the replacement order.
     */
    exchangedFor: optional(16, varint<OrderNumber>()),
    ...paidElsewhereField(32),
    ...contextField(256),
    ...ifRevisionField,
  },
  problem: validateReturnRequest,
  loads: loadsPurchase,
  affects: ({ order }, writeSet) => writeSet.addItemsOfOrder(order),
  work: unknownLinesWork,
  replies: [returnedReply, orderStateReply],
  refusals: [...missingOrCancelledRefusals, ...returnRefusals, ...handBackRefusals],
  changes: [unitsReturned],
  decide(transaction, request) {
    const before = findUncancelledOrder(transaction, request.order);
    if ("reason" in before) return before;
    const plan = planReturn(transaction, before, request);
    if ("reason" in plan) return plan;
    const refused = checkHandBack(transaction, request, plan.refundMinor);
    if (refused !== undefined) return refused;
    const state = applyReturn(transaction, plan, request);
    const { order, returns = [], events } = state;
    return events === undefined ? ({ kind: "returned", order, returns } as const) : toOrderStateReply(state);
  },
  describe: ({ order, lines }) =>
    `return ${lines.map((each) => `${each.quantity} of line ${each.line}`).join(", ")} of order ${order}`,
});

export const returns = {
  name: "returns",
  tables: [],
  commands: [returnUnitsCommand],
  queries: [],
} as const satisfies Feature;
