/**
 * A point-in-time restore cannot undo a shipment or a refund that happened after its target time. So it "carries over"
 * such changes: this file turns each recorded change of an order back into a command for the restored market. Amounts
 * and units are copied, never recomputed.
 *
 * The restored order can differ from the original, if two markets have changed it or the operator has undone a change.
 * The command then applies as much of the change as still fits, so that less remains to ship or to refund.
 */

import type { amendments } from "../features/orders/amendments.ts";
import type { corrections } from "../features/orders/corrections.ts";
import type { orders } from "../features/orders/feature.ts";
import type { fulfillments } from "../features/orders/fulfillments.ts";
import type { movements } from "../features/orders/legacy/movements.ts";
import type { payouts } from "../features/orders/legacy/payouts.ts";
import { carryBook } from "../features/orders/money/carry-book.ts";
import type { money } from "../features/orders/money/feature.ts";
import { checkParcelStock, findMismatchedLine, packParcel } from "../features/orders/parcels.ts";
import type { returns } from "../features/orders/returns.ts";
import { unitsWrittenOff } from "../features/orders/write-off.ts";
import type { ValueOf } from "../lib/codec.ts";
import type { OrderNumber, Position } from "../lib/units.ts";
import type { AnyChange, PersonalRow } from "../market/changes/change.ts";
import type { orderCancelled, unitsReturned } from "../market/changes/order-changes.ts";
import { countUnits, hasReturnedUnits, unitsByLine } from "../market/changes/order-units.ts";
import { erasedReference } from "../market/changes/shown-order.ts";
import type { BalanceStep } from "../market/money/allocation/order-balances.ts";
import {
  nextRefundId,
  refundableAmount,
  refundOfReturn,
  refundSteps,
} from "../market/money/order-amounts.ts";
import { numbersOf } from "../market/money/purchase.ts";
import { RefundAllocator } from "../market/money/refund-allocator.ts";
import type { Market } from "../market/state/market.ts";
import { hasOrder } from "../market/state/order-numbers.ts";
import type { OneOf } from "../market/state/reply.ts";
import { findLocation, withCanonicalLocations } from "../market/stock/locations.ts";
import { eventsOfKind, type RecordedEvent } from "../market/tables/order-events.ts";
import type { OrderState } from "../market/tables/rows.ts";
import { allocationsSince, balancesSince, connectorsSince, recordedFactsSince } from "../market/versions.ts";

/** The groups of changes that `restore --undo` accepts. */
export const changeGroups = [
  "cancellations",
  "returns",
  "refunds",
  "payments",
  "movements",
  "fulfillments",
] as const;
export type ChangeGroup = (typeof changeGroups)[number];

/**
 * The changes of an order that a restore applies again. Metadata edits are left out: they move neither goods nor money.
 * So are the outcomes of an older payout program, which describe other figures than those of the restored market.
 */
export type CarriedChange =
  | Exclude<
      RecordedEvent,
      { readonly kind: "order-changed" | "cancellation-refunded" | "payment-erased" | "payout-recorded" }
    >
  | ValueOf<typeof unitsReturned | typeof orderCancelled>;

type WithoutId<Command> = Command extends unknown ? Omit<Command, "id"> : never;
type OrderCommand = WithoutId<
  OneOf<
    (
      | typeof orders
      | typeof returns
      | typeof amendments
      | typeof corrections
      | typeof fulfillments
      | typeof payouts
      | typeof movements
      | typeof money
    )["commands"]
  >
>;

interface CarryOverContext {
  /** The restored market. `state` is the order's current state in that market. */
  readonly market: Market;
  readonly state: OrderState;
  /** The orders of its purchase in the restored market. */
  readonly purchase: readonly OrderState[];
  /** The order in the market that recorded the change. */
  readonly source: OrderState;
  /** The orders of its purchase, and the position of the change, in that market. */
  readonly sourcePurchase: readonly OrderState[];
  readonly sourcePosition: Position;
  /** All changes that the original command recorded, including the one that is being copied. */
  readonly changes: readonly AnyChange[];
  /**
   * A change may refer to an earlier one, as a reversal refers to a refund. This is the earlier change's log position
   * in the restored market, or undefined if it does not exist there.
   */
  readonly target: Position | undefined;
}

interface CopiedCommand {
  /** Absent if no part of the change can be applied to the restored order. */
  readonly command?: OrderCommand | undefined;
  /** Whether `command` reproduces the original change completely. */
  readonly isExact: boolean;
  /** The rules version that gives the copy the original's breakdown and stock, if older rules would not. */
  readonly rules?: number;
}

interface CarryOverHandler<Change> {
  readonly group: ChangeGroup;
  /**
   * Returns the position of the earlier change that `change` refers to, such as the refund that it reverses. `source`
   * is the order in the market that recorded both changes.
   */
  target?(change: Change, source: OrderState): Position | undefined;
  /** Returns the name of the stock location that the copied command refers to, if any. */
  location?(change: Change): string | undefined;
  copy(change: Change, context: CarryOverContext): CopiedCommand;
}

const erasureCount = (state: OrderState): number => eventsOfKind(state, "payment-erased").length;

/**
 * Returns an event's personal texts, such as a tracking text, or undefined if the restored market has erased the
 * customer. Texts without a customer are dropped if the restored order has an erasure that its `source` lacks.
 */
export const textsUnlessErased = <Texts extends PersonalRow>(
  texts: Texts | undefined,
  state: OrderState,
  source: OrderState,
): Texts | undefined =>
  texts?.customer === state.order.customer && erasureCount(state) <= erasureCount(source) ? texts : undefined;

const hasUnits = ({ quantity }: { readonly quantity: number }): boolean => quantity > 0;

function copyFulfillment(
  change: RecordedEvent<"order-fulfilled">,
  { market, state, source }: CarryOverContext,
): CopiedCommand {
  const units = unitsByLine(state);
  const fitting = change.lines.map(({ line, quantity }) => ({
    line,
    quantity: Math.min(quantity, countUnits(units[line]?.unfulfilled ?? [])),
  }));
  const lines = fitting.filter(hasUnits);
  if (lines.length === 0) return { isExact: false };
  const tracking = textsUnlessErased(change.texts, state, source)?.tracking;
  // Keep the parcel's original locations only if they have enough stock, which the restore may have reduced by
  // undoing a delivery. Otherwise ship from the locations where the order's units are committed.
  const location = change.location && findLocation(market, change.location)?.name;
  const named = change.parts && withCanonicalLocations(market, change.parts);
  const parts =
    named && !("reason" in named) && findMismatchedLine(state.order, lines, named) === undefined
      ? named
      : undefined;
  const isThere =
    (location ?? parts) !== undefined &&
    !checkParcelStock(market, packParcel(market, state, lines, location, parts));
  return {
    command: {
      kind: "fulfill",
      order: change.order,
      lines,
      ...(tracking !== undefined && { tracking }),
      ...(isThere && location && { location }),
      ...(isThere && parts && { parts }),
    },
    isExact:
      (isThere || (change.location ?? change.parts) === undefined) &&
      fitting.every(({ quantity }, i) => quantity === change.lines[i]?.quantity),
  };
}

function copyFulfillmentUndo(
  { order }: RecordedEvent<"fulfillment-cancelled">,
  { state, target }: CarryOverContext,
): CopiedCommand {
  const shipped = eventsOfKind(state, "order-fulfilled").find(({ position }) => position === target);
  return {
    command: shipped && { kind: "cancel-fulfillment", order, fulfillment: shipped.id },
    isExact: true,
    ...(shipped && hasReturnedUnits(state, shipped.id) && { rules: balancesSince }),
  };
}

function copyTracking(
  { order, texts }: RecordedEvent<"tracking-changed">,
  { state, source, target }: CarryOverContext,
): CopiedCommand {
  const shipped = eventsOfKind(state, "order-fulfilled").find(({ position }) => position === target);
  const tracking = textsUnlessErased(texts, state, source)?.tracking;
  return {
    command: shipped && {
      kind: "change-tracking",
      order,
      fulfillment: shipped.id,
      ...(tracking !== undefined && { tracking }),
    },
    isExact: true,
  };
}

const positionOfFulfillment = ({ id }: { readonly id: number }, source: OrderState) =>
  eventsOfKind(source, "order-fulfilled")[id - 1]?.position;

const markField = ({ paidElsewhere }: { readonly paidElsewhere?: boolean }) =>
  paidElsewhere !== undefined && { paidElsewhere };

const refundWithId = (state: OrderState, id: number) =>
  refundSteps(state).find(({ refundId }) => refundId === id);

const positionOfRefund = ({ refundId }: { readonly refundId: number }, source: OrderState) =>
  refundWithId(source, refundId)?.position;

/** Finds the restored order's copy of a refund. A correction has up to two refunds at its position. */
function restoredRefund(refundId: number, { state, source, target }: CarryOverContext) {
  const refunds = refundSteps(state).filter(
    ({ position, kind }) => position === target && kind !== "reversal",
  );
  return refunds[refundWithId(source, refundId)?.freedBy === undefined ? 0 : 1];
}

function copyCorrection(change: RecordedEvent<"refund-corrected">, context: CarryOverContext): CopiedCommand {
  const [{ order, of, line, replacement, freed }, { state, source }] = [change, context];
  const old = restoredRefund(change.refundId, context);
  if (old === undefined) return { isExact: false };
  const [{ refundId }, before] = [old, refundSteps(state)];
  const stands = !before.some((step) => step.kind === "reversal" && step.refundId === refundId);
  const refundMinor = Math.min(
    replacement.refundMinor,
    refundableAmount(state) + (stands ? old.refundMinor : 0),
  );
  const reference = textsUnlessErased(change.texts, state, source)?.reference;
  const part = line === undefined ? { of: of ?? ("order" as const) } : { line };
  // What a correction frees is decided again, from the refunds before it.
  const steps: BalanceStep[] = [...before];
  if (stands) steps.push({ kind: "reversal", refundId, refundMinor: -old.refundMinor, isExplicit: true });
  steps.push({
    ...change,
    kind: "refund",
    refundId: nextRefundId(before),
    refundMinor,
    corrects: refundId,
    isExplicit: true,
  });
  const { freedMinor } = new RefundAllocator(state.order, steps, steps.length, "ignored");
  return {
    command: {
      ...({ kind: "correct-refund", order, refundId, refundMinor } as const),
      paidElsewhere: replacement.paidElsewhere,
      freedPaidElsewhere: freed?.paidElsewhere === true,
      ...(reference !== undefined && { reference }),
      ...((of !== old.of || line !== old.line) && part),
      ...(change.reallocate && { reallocate: true }),
    },
    isExact: refundMinor === replacement.refundMinor && freedMinor === (freed?.refundMinor ?? 0),
    rules: change.keepsMethod ? recordedFactsSince : change.reallocate ? connectorsSince : allocationsSince,
  };
}

function copyRefund(
  change: RecordedEvent<"order-refunded">,
  { state, source }: CarryOverContext,
): CopiedCommand {
  const refundMinor = Math.min(change.refundMinor, refundableAmount(state));
  const isExact = refundMinor === change.refundMinor;
  if (refundMinor === 0 && !isExact) return { isExact };
  const reference =
    change.texts && (textsUnlessErased(change.texts, state, source)?.reference ?? erasedReference);
  const { order, of, line } = change;
  const purpose = { ...(of && { of }), ...(line !== undefined && { line }) };
  return {
    command: {
      kind: "refund",
      order,
      refundMinor,
      ...purpose,
      ...markField(change),
      ...(reference !== undefined && { reference }),
    },
    isExact,
  };
}

function copyRefundReversal(
  { order, refundId, refundMinor, restoresBalances }: RecordedEvent<"refund-reversed">,
  context: CarryOverContext,
): CopiedCommand {
  const refund = restoredRefund(refundId, context);
  return {
    command: refund && { kind: "reverse-refund", order, refundId: refund.refundId },
    isExact: refund?.refundMinor === refundMinor,
    ...(restoresBalances && { rules: balancesSince }),
  };
}

interface ReturnedUnits {
  readonly line: number;
  readonly quantity: number;
  readonly state: "fulfilled" | "unfulfilled";
}

/**
 * Builds a `return-units` command, or a `refund` command if no units come back. Returns undefined if there is no money
 * to refund either.
 */
function buildReturnOrRefundCommand(
  units: readonly ReturnedUnits[],
  fields: {
    readonly order: OrderNumber;
    readonly refundMinor: number;
    readonly restock: boolean;
    readonly paidElsewhere?: boolean;
  },
): OrderCommand | undefined {
  const { order, refundMinor } = fields;
  const returned = units.filter(hasUnits);
  if (returned.length === 0)
    return refundMinor === 0 ? undefined : { kind: "refund", order, refundMinor, ...markField(fields) };
  const lines = returned.map(({ line, quantity }) => ({ line, quantity }));
  return { kind: "return-units", ...fields, lines, states: returned.map(({ state }) => state) };
}

function copyReturn(
  change: ValueOf<typeof unitsReturned>,
  { market, state }: CarryOverContext,
): CopiedCommand {
  const all = unitsByLine(state);
  const units = change.lines.map(({ line, quantity, fulfilled }): ReturnedUnits => {
    // Units that were shipped in the original market count as unshipped here if their fulfillment has been undone.
    const isShipped = fulfilled && (all[line]?.fulfilled.length !== 0 || all[line]?.returned.length !== 0);
    const meant = isShipped ? "fulfilled" : "unfulfilled";
    return { line, quantity: Math.min(quantity, countUnits(all[line]?.[meant] ?? [])), state: meant };
  });
  const { order, exchangedFor } = change;
  const paidMinor = refundOfReturn(state.order, change);
  const refundMinor = Math.min(paidMinor, refundableAmount(state));
  const location = change.lines[0]?.location;
  // Do not restock if the return's location no longer exists. It may have held units that were not for sale, and
  // restocking them elsewhere would put them on sale.
  const hasLocation = location === undefined || findLocation(market, location) !== undefined;
  // The return may be part of an exchange, and link to its replacement order. Drop the link if that order number is
  // already taken in the restored market, which happens if two copies of the market ran at once.
  const keepsExchange = exchangedFor === undefined || !hasOrder(market, exchangedFor);
  const command = buildReturnOrRefundCommand(units, {
    ...{ order, refundMinor, restock: change.restocked && hasLocation, ...markField(change) },
    ...(location !== undefined && hasLocation && { location }),
    ...(exchangedFor !== undefined && keepsExchange && { exchangedFor }),
  });
  const hasAllUnits = units.every(({ quantity }, i) => quantity === change.lines[i]?.quantity);
  // Older rules would round the breakdown differently, and move a download to the return's location.
  const followsBalances = change.lines.some(({ leftMinor }) => leftMinor !== undefined);
  return {
    command,
    isExact: hasAllUnits && refundMinor === paidMinor && hasLocation && keepsExchange,
    ...(followsBalances && { rules: balancesSince }),
  };
}

function copyCancellation(
  change: ValueOf<typeof orderCancelled>,
  { state, changes }: CarryOverContext,
): CopiedCommand {
  const order = change.order.number;
  const writeOff = changes.some(({ kind }) => kind === unitsWrittenOff.name);
  const refundMinor = refundableAmount(state);
  const mark = markField(eventsOfKind(change, "cancellation-refunded")[0] ?? {});
  const all = unitsByLine(state);
  if (all.every(({ fulfilled }) => fulfilled.length === 0))
    return {
      command: { kind: "cancel", order, ...(writeOff && { writeOff }), ...mark },
      isExact: refundMinor === refundableAmount(change),
    };
  // The restored order cannot be cancelled, because some of its units were shipped by another copy of the market.
  // Instead, return the unshipped units, and record the full refund that the buyer received.
  const unshipped = all.map(
    ({ unfulfilled }, line): ReturnedUnits => ({
      line,
      quantity: countUnits(unfulfilled),
      state: "unfulfilled",
    }),
  );
  return {
    command: buildReturnOrRefundCommand(unshipped, { order, refundMinor, restock: !writeOff, ...mark }),
    isExact: false,
  };
}

const copyBook = (
  change: Parameters<typeof carryBook>[0],
  { state, source, purchase }: CarryOverContext,
): CopiedCommand => carryBook(change, textsUnlessErased(change.texts, state, source), purchase);

/** The command passes the reference on to the order's heirs again. */
function copyPayment(
  { order, paid, texts, digest, droppedSharer, amountMinor }: RecordedEvent<"payment-changed">,
  { state, source, purchase }: CarryOverContext,
): CopiedCommand {
  const reference = textsUnlessErased(texts, state, source)?.reference;
  const id = reference === undefined ? digest !== undefined && { digest } : { reference };
  return {
    command: {
      kind: "set-payment",
      order,
      purchase: numbersOf(purchase),
      sharers: [],
      paid: paid ?? "provider",
      ...(paid === "provider" && id),
      ...(droppedSharer !== undefined && { droppedSharer }),
      ...(amountMinor !== undefined && { amountMinor }),
    },
    isExact: true,
  };
}

/** Describes the refunds before a position by what their copies in other markets have in common. */
const refundKeys = (purchase: readonly OrderState[], before = Number.POSITIVE_INFINITY): string[] =>
  purchase.flatMap((state) =>
    refundSteps(state)
      .filter(({ position }) => position < before)
      .map(({ at, refundMinor }) => `${state.order.number} ${at} ${refundMinor}`),
  );

/**
 * A settlement covers all earlier refunds, so its copy is inexact if staff had not seen one of them. It is applied even
 * then, or the payout program would pay again what staff have paid.
 */
function copySettlement(
  { order, failedMinor }: RecordedEvent<"purchase-settled">,
  { purchase, sourcePurchase, sourcePosition }: CarryOverContext,
): CopiedCommand {
  const unseen = refundKeys(purchase);
  for (const seen of refundKeys(sourcePurchase, sourcePosition))
    if (unseen.includes(seen)) unseen.splice(unseen.indexOf(seen), 1);
  return {
    command: { kind: "settle-by-hand", order, purchase: numbersOf(purchase), failedMinor },
    isExact: unseen.length === 0,
  };
}

const copyMovement = (
  change: RecordedEvent<"money-moved">,
  { purchase }: CarryOverContext,
): CopiedCommand => ({
  command: { ...change, kind: "move-money", purchase: numbersOf(purchase), sharers: [], blockedPayments: [] },
  isExact: true,
});

const carryOverHandlers: { readonly [Change in CarriedChange as Change["kind"]]: CarryOverHandler<Change> } =
  {
    "order-fulfilled": { group: "fulfillments", copy: copyFulfillment },
    "fulfillment-cancelled": {
      group: "fulfillments",
      target: positionOfFulfillment,
      copy: copyFulfillmentUndo,
    },
    "tracking-changed": { group: "fulfillments", target: positionOfFulfillment, copy: copyTracking },
    "order-refunded": { group: "refunds", copy: copyRefund },
    "refund-reversed": { group: "refunds", target: positionOfRefund, copy: copyRefundReversal },
    "refund-corrected": { group: "refunds", target: positionOfRefund, copy: copyCorrection },
    "payment-changed": {
      group: "payments",
      copy: (change, context) => (change.book ? copyBook : copyPayment)(change, context),
    },
    "book-changed": { group: "movements", copy: copyBook },
    "book-copied": { group: "movements", copy: copyBook },
    "purchase-settled": { group: "payments", copy: copySettlement },
    "money-moved": { group: "movements", copy: copyMovement },
    "units-returned": { group: "returns", location: ({ lines }) => lines[0]?.location, copy: copyReturn },
    "order-cancelled": { group: "cancellations", copy: copyCancellation },
  };

export const carriedKinds: readonly string[] = Object.keys(carryOverHandlers);

export const isCarried = (change: AnyChange): change is CarriedChange => change.kind in carryOverHandlers;

export const carryOverHandlerFor = ({ kind }: CarriedChange): CarryOverHandler<CarriedChange> =>
  carryOverHandlers[kind];

export const orderNumberOf = ({ order }: CarriedChange): OrderNumber =>
  typeof order === "number" ? order : order.number;
