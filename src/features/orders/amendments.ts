/**
 * The commands that amend an order without moving units: refunds without a return, reversals of refunds, and metadata
 * changes.
 */

import { varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { orderChanged, orderRefunded, refundReversed } from "../../market/changes/event-changes.ts";
import { currentMetadata, metadataOwner } from "../../market/changes/shown-order.ts";
import { affectsNoItems, command } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { markOf, refundableAmount, refundSteps } from "../../market/money/order-amounts.ts";
import { owedAmount } from "../../market/money/purchase.ts";
import { refusal } from "../../market/state/reply.ts";
import { loadOrderState, recordEvent, type Transaction } from "../../market/state/transaction.ts";
import { eventsOfKind, type OrderEvent, refundTarget } from "../../market/tables/order-events.ts";
import { paidElsewhereField } from "../../market/tables/refund-allocation.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { lineIndex, orderFields } from "../../market/values/field-codecs.ts";
import {
  type Metadata,
  mergeMetadata,
  metadataChange,
  metadataProblem,
} from "../../market/values/metadata.ts";
import { unknownLinesWork } from "../../market/values/work.ts";
import {
  allocationsSince,
  correctionsSince,
  integritySince,
  recordedFactsSince,
} from "../../market/versions.ts";
import { checkHandBack, handBackRefusals } from "./hand-back.ts";
import { ifRevisionField } from "./if-revision.ts";
import { allocationField, orderRules } from "./order-request.ts";
import { contextField, loadsPurchase } from "./purchase-command.ts";
import {
  fieldRequired,
  missingOrCancelledRefusals,
  orderStateReply,
  refundTooLarge,
  toOrderStateReply,
  tooManyEvents,
} from "./replies.ts";

/**
 * Maximum number of events of one kind, such as refunds, per order. A limit is needed because a reply lists all events
 * of the order.
 */
export const eventsOfKindMax = 100;

export const lineNotFound = refusal("line-not-found", 245, { line: lineIndex });
export const metadataTooLarge = refusal("metadata-too-large", 220, {});

export const checkEventLimit = (state: OrderState, kind: OrderEvent["kind"]) =>
  eventsOfKind(state, kind).length < eventsOfKindMax ? undefined : ({ reason: "too-many-changes" } as const);

/**
 * Returns the fields that tie an order event to its customer. With them, erasing the customer's personal data also
 * erases the event's texts.
 */
export const erasureFieldsFor = ({ market }: Transaction, customer: string | undefined) => ({
  position: market.position,
  ...(customer !== undefined && { customer }),
});

export const eventCommandDefaults = {
  since: integritySince,
  from: "client",
  loads: loadsPurchase,
  work: unknownLinesWork,
  replies: [orderStateReply],
} as const;

export const afterCancellationField = ({ cancellation }: OrderState) =>
  cancellation && ({ afterCancellation: true } as const);

const refundCommand = command({
  ...eventCommandDefaults,
  kind: "refund",
  code: 200,
  since({ of, line, paidElsewhere, context }) {
    if (context !== undefined) return recordedFactsSince;
    if (paidElsewhere !== undefined) return allocationsSince;
    return (of ?? line) === undefined ? integritySince : correctionsSince;
  },
  body: {
    order: varint<OrderNumber>(),
    refundMinor: varint(),
    reference: orderFields.reference,
    ...refundTarget,
    ...paidElsewhereField(64),
    ...contextField(256),
    ...ifRevisionField,
  },
  affects: affectsNoItems,
  refusals: [
    ...missingOrCancelledRefusals,
    refundTooLarge,
    tooManyEvents,
    lineNotFound,
    fieldRequired,
    ...handBackRefusals,
  ],
  changes: [orderRefunded],
  decide(transaction, request) {
    const { order, refundMinor, reference, of, line, paidElsewhere } = request;
    const state = loadOrderState(transaction, order);
    if (state === undefined) return { reason: "order-not-found", order } as const;
    const available = state.order.side === "buy" ? refundableAmount(state) : 0;
    // A cancellation refunds the whole amount. So a cancelled order has something left to refund only if a refund was
    // reversed since.
    if (state.cancellation && available === 0) return { reason: "already-cancelled", order } as const;
    if (line !== undefined && line >= state.order.lines.length)
      return { reason: "line-not-found", line } as const;
    if (refundMinor > available)
      return { reason: "refund-too-large", requested: refundMinor, available } as const;
    // A restore repeats old refunds as they were.
    const mustSayHow =
      orderRules.of(transaction.market).requiresRefundWay && transaction.actor?.carriedFrom === undefined;
    if (mustSayHow && reference !== undefined && paidElsewhere === undefined)
      return { reason: "field-required", field: "paidElsewhere" } as const;
    const texts = reference !== undefined && {
      texts: { ...erasureFieldsFor(transaction, state.order.customer), reference },
    };
    const details = {
      ...texts,
      ...(of && { of }),
      ...(line !== undefined && { line }),
      ...(paidElsewhere !== undefined && { paidElsewhere }),
      ...afterCancellationField(state),
    };
    const allocation = allocationField(transaction.market, state, {
      ...details,
      ...markOf(details),
      kind: "refund",
      refundMinor,
    });
    // Without that field, a refund can count as the correction of a larger reversed one, and end its debt.
    if (
      mustSayHow &&
      paidElsewhere === undefined &&
      allocation &&
      owedAmount(state) - (allocation.allocation.owedMinor ?? 0) > refundMinor
    )
      return { reason: "field-required", field: "paidElsewhere" } as const;
    const event = { kind: "order-refunded", order, refundMinor, ...details, ...allocation } as const;
    const isRest = available > 0 && refundMinor === available;
    return (
      (isRest ? undefined : checkEventLimit(state, event.kind)) ??
      checkHandBack(transaction, request, refundMinor) ??
      toOrderStateReply(recordEvent(transaction, state, event))
    );
  },
  describe: ({ order, refundMinor }) => `refund ${refundMinor} of order ${order}`,
});

const refundIdFields = { refundId: varint() };

/** The refusals of a command that names a refund. */
export const namedRefundRefusals = [
  missingOrCancelledRefusals[0],
  refusal("refund-not-found", 242, refundIdFields),
  refusal("already-reversed", 243, refundIdFields),
  refusal("refund-exchanged", 244, { order: varint<OrderNumber>() }),
  tooManyEvents,
] as const;

/** No route submits this command. Stored logs contain it, and a restore carries their reversals over with it. */
const reverseRefund = command({
  ...eventCommandDefaults,
  kind: "reverse-refund",
  code: 242,
  since: correctionsSince,
  body: { order: varint<OrderNumber>(), ...refundIdFields },
  later: { code: 84, body: ifRevisionField },
  affects: affectsNoItems,
  refusals: namedRefundRefusals,
  changes: [refundReversed],
  decide(transaction, { order, refundId }) {
    const state = loadOrderState(transaction, order);
    if (state === undefined) return { reason: "order-not-found", order } as const;
    const last = refundSteps(state).findLast((step) => step.refundId === refundId);
    if (last === undefined || state.order.side !== "buy")
      return { reason: "refund-not-found", refundId } as const;
    if (last.kind === "reversal") return { reason: "already-reversed", refundId } as const;
    const { refundMinor, exchangedFor } = last;
    if (exchangedFor !== undefined) return { reason: "refund-exchanged", order: exchangedFor } as const;
    const event = {
      kind: "refund-reversed",
      order,
      refundId,
      refundMinor,
      ...afterCancellationField(state),
      ...(orderRules.of(transaction.market).refundsFollowBalances && { restoresBalances: true as const }),
      ...(last.isExplicit && last.isPaidElsewhere && { paidElsewhere: true }),
      ...allocationField(transaction.market, state, {
        kind: "reversal",
        refundId,
        refundMinor: -refundMinor,
        restoresBalances: true,
      }),
    } as const;
    return checkEventLimit(state, event.kind) ?? toOrderStateReply(recordEvent(transaction, state, event));
  },
  describe: ({ order, refundId }) => `reverse refund ${refundId} of order ${order}`,
});

/**
 * Whether a patch of an order's or hold's metadata is answered without being recorded. Otherwise a receiver of changes
 * that writes a value back would trigger itself forever. A note is stored with a change, so it needs one.
 */
export function isRedundantPatch(
  { market, actor }: Transaction,
  before: Metadata = [],
  after: Metadata = [],
): boolean {
  return (
    orderRules.of(market).skipsRedundantPatches &&
    actor?.note === undefined &&
    before.length === after.length &&
    before.every(({ key, value }, i) => key === after[i]?.key && value === after[i].value)
  );
}

const annotateCommand = command({
  ...eventCommandDefaults,
  kind: "annotate-order",
  code: 220,
  body: { order: varint<OrderNumber>(), metadata: metadataChange },
  later: { code: 85, body: ifRevisionField },
  affects: affectsNoItems,
  refusals: [missingOrCancelledRefusals[0], metadataTooLarge, tooManyEvents],
  changes: [orderChanged],
  decide(transaction, { order, metadata: change }) {
    const state = loadOrderState(transaction, order);
    if (state === undefined) return { reason: "order-not-found", order } as const;
    const before = currentMetadata(state);
    const metadata = mergeMetadata(before, change);
    if (isRedundantPatch(transaction, before, metadata)) return toOrderStateReply(state);
    if (metadata && metadataProblem(metadata)) return { reason: "metadata-too-large" } as const;
    const texts = { ...erasureFieldsFor(transaction, metadataOwner(state)), ...(metadata && { metadata }) };
    const event = { kind: "order-changed", order, texts } as const;
    return checkEventLimit(state, event.kind) ?? toOrderStateReply(recordEvent(transaction, state, event));
  },
  describe: ({ order }) => `change the metadata of order ${order}`,
});

export const amendments = {
  name: "amendments",
  tables: [],
  commands: [refundCommand, annotateCommand, reverseRefund],
  queries: [],
} as const satisfies Feature;
