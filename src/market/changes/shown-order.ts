/** Builds an order's optional JSON fields, which come from its details and later changes. Undefined fields are omitted. */

import { isoTime } from "../../lib/iso-time.ts";
import type { BalanceStep } from "../money/allocation/order-balances.ts";
import { shownPayment } from "../money/book/movements.ts";
import { grandTotal, paidElsewhereTotal, refundedTotal, refundSteps } from "../money/order-amounts.ts";
import { currentReference } from "../money/order-payment.ts";
import { withBreakdowns } from "../money/refund-breakdown.ts";
import { eventsOfKind, type RecordedEvent } from "../tables/order-events.ts";
import type { OrderHistory, ReturnRow } from "../tables/rows.ts";
import { type Metadata, metadataForApi } from "../values/metadata.ts";
import { revisionForApi } from "./order-revision.ts";
import { countUnits, fulfillmentStateOf, unitsByLine } from "./order-units.ts";

const undefinedIfEmpty = <T>(all: readonly T[]): readonly T[] | undefined =>
  all.length === 0 ? undefined : all;

/** The order's metadata after its last change. */
export const currentMetadata = (history: OrderHistory): Metadata | undefined =>
  (eventsOfKind(history, "order-changed").at(-1)?.texts ?? history.order.details)?.metadata;

/**
 * Returns the customer who owns the order's current metadata. Erasing that customer must remove the metadata. Partway
 * through an erasure, the customer may be gone from the order but still be named in its last metadata change.
 */
export const metadataOwner = (history: OrderHistory): string | undefined =>
  history.order.customer ?? eventsOfKind(history, "order-changed").at(-1)?.texts.customer;

/** The tracking text of each fulfilment after its last correction, keyed by id. Undone fulfilments are included. */
export function currentTracking({ events = [] }: Pick<OrderHistory, "events">): ReadonlyMap<number, string> {
  const texts = new Map<number, string>();
  for (const event of events) {
    if (event.kind !== "order-fulfilled" && event.kind !== "tracking-changed") continue;
    if (event.texts?.tracking === undefined) texts.delete(event.id);
    else texts.set(event.id, event.texts.tracking);
  }
  return texts;
}

export function returnForApi({
  lines,
  restocked,
  refundMinor,
  exchangedFor,
}: Omit<ReturnRow, "position" | "at">) {
  const units = lines.map(({ line, quantity, fulfilled }) => ({ line, quantity, fulfilled }));
  return { lines: units, restocked, location: lines[0]?.location, refundMinor, exchangedFor };
}

export function fulfillmentForApi({ id, lines, texts, location, parts }: RecordedEvent<"order-fulfilled">) {
  return { id, lines, location, parts, tracking: texts?.tracking };
}

/** Stands for an erased reference. Without it, a chargeback would look like a refund that is still to be paid. */
export const erasedReference = "(erased)";

/** A refund has `texts` only if it was recorded with a reference. */
export const refundReference = (texts: { readonly reference?: string } | undefined): string | undefined =>
  texts && (texts.reference ?? erasedReference);

/** A refund's amount in the feed. Readers from before the mark pay `refundMinor`, so that is 0 if it was paid elsewhere. */
export const amountForFeed = ({
  refundMinor,
  paidElsewhere,
}: Pick<ReturnRow, "refundMinor" | "paidElsewhere">) =>
  paidElsewhere ? { refundMinor: 0, paidElsewhereMinor: refundMinor } : { refundMinor };

const followsOlderRules = ({ kind, lines, restoresBalances, isExplicit }: BalanceStep): boolean =>
  kind === "reversal"
    ? !restoresBalances && !isExplicit
    : kind === "return" && lines?.[0]?.leftMinor === undefined;

/**
 * Returns the id, amount and breakdown of each refund, grouped by whether it belongs to a return, to a cancellation or
 * to neither, and the allocation of the last step.
 */
function refundsForApi(history: OrderHistory) {
  const all = withBreakdowns(history.order, refundSteps(history));
  if (all.length === 0) return {};
  const steps = Map.groupBy(all, ({ kind }) => kind);
  const reversed = new Map(steps.get("reversal")?.map(({ refundId, at }) => [refundId, isoTime(at)]));
  const correctedBy = new Map(steps.get("refund")?.map(({ corrects, refundId }) => [corrects, refundId]));
  const last = all.at(-1)?.allocation;
  const owed = new Map(last?.debts?.map(({ refundId, amountMinor }) => [refundId, amountMinor]));
  const outcomeOf = ({ refundId, breakdown, ...step }: (typeof all)[number]) => ({
    refundId,
    breakdown,
    reversedAt: reversed.get(refundId),
    owedMinor: owed.get(refundId),
    overpaidMinor: step.allocation.overpaidMinor,
    paidElsewhere: step.isPaidElsewhere || undefined,
    correctedBy: correctedBy.get(refundId),
  });
  const [ofReturns, ofCancellation] = (["return", "cancellation"] as const).map((kind) =>
    steps.get(kind)?.map((step) => ({ refundMinor: step.refundMinor, ...outcomeOf(step) })),
  );
  const withoutGoods = steps.get("refund")?.map((step) => {
    const { at, refundMinor, texts, of, line, corrects, freedBy } = step;
    const { overpaidMinor: _, ...outcome } = outcomeOf(step);
    return {
      at: isoTime(at),
      refundMinor,
      reference: refundReference(texts),
      of,
      line,
      ...outcome,
      corrects,
      freedBy,
    };
  });
  const older = 1 + all.findLastIndex(followsOlderRules);
  return {
    ofReturns,
    withoutGoods,
    ofCancellation: ofCancellation?.[0],
    last,
    older,
  };
}

export function fulfillmentsForApi(history: OrderHistory) {
  if (history.events === undefined) return undefined;
  const tracking = currentTracking(history);
  const undone = new Map(
    eventsOfKind(history, "fulfillment-cancelled").map(({ id, at }) => [id, isoTime(at)]),
  );
  return undefinedIfEmpty(eventsOfKind(history, "order-fulfilled"))?.map((event) => ({
    at: isoTime(event.at),
    ...fulfillmentForApi(event),
    tracking: tracking.get(event.id),
    cancelledAt: undone.get(event.id),
  }));
}

export interface LineUnits {
  readonly unfulfilled?: number;
  readonly fulfilled?: number;
}

/**
 * Returns, for each order line that needs shipping, its numbers of unfulfilled and fulfilled units. Other lines get an
 * empty object.
 */
export function lineUnitsForApi(history: OrderHistory): readonly LineUnits[] {
  const shipping = new Set(history.order.details?.shipping?.map(({ line }) => line));
  return unitsByLine(history).map(({ unfulfilled, fulfilled }, line) =>
    shipping.has(line)
      ? { unfulfilled: history.cancellation ? 0 : countUnits(unfulfilled), fulfilled: countUnits(fulfilled) }
      : {},
  );
}

export function historyForApi(history: OrderHistory) {
  const { order, cancellation, returns = [] } = history;
  const cancelledAt = cancellation && isoTime(cancellation.at);
  const revision = revisionForApi(history);
  if (order.side === "sell")
    return { cancelledAt, metadata: metadataForApi(currentMetadata(history)), revision };
  const { adjustments, spreadsIncludedTax, holdReference, exchange } = order.details ?? {};
  const [grandTotalMinor, refundedMinor] = [grandTotal(order), refundedTotal(history)];
  const { ofReturns, withoutGoods, ofCancellation, last, older } = refundsForApi(history);
  const payment = shownPayment(history);

  return {
    cancelledAt,
    returns: undefinedIfEmpty(returns)?.map((row, i) => ({
      at: isoTime(row.at),
      ...returnForApi(row),
      ...ofReturns?.[i],
    })),
    adjustments,
    spreadsIncludedTax,
    grandTotalMinor,
    refundMinor: ofCancellation?.refundMinor,
    refundId: ofCancellation?.refundId,
    refundBreakdown: ofCancellation?.breakdown,
    refundReversedAt: ofCancellation?.reversedAt,
    refundOwedMinor: ofCancellation?.owedMinor,
    refundCorrectedBy: ofCancellation?.correctedBy,
    refundPaidElsewhere: ofCancellation?.paidElsewhere,
    refundedMinor,
    paidElsewhereMinor: (last && paidElsewhereTotal(history)) || undefined,
    returnableMinor: cancellation ? undefined : last?.returnableMinor,
    owedMinor: last?.owedMinor,
    olderRefundSteps: older || undefined,
    refunds: withoutGoods,
    metadata: metadataForApi(currentMetadata(history)),
    holdReference,
    paid: payment.paid,
    paidMinor: payment.amountMinor,
    originalReference: currentReference(history) === order.reference ? undefined : order.reference,
    exchange: exchange && { ...exchange, differenceMinor: grandTotalMinor - exchange.creditMinor },
    fulfillment: fulfillmentStateOf(history),
    fulfillments: fulfillmentsForApi(history),
    revision,
  };
}
