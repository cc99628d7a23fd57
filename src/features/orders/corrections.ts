/**
 * A correction names a refund, and says what is right. It withdraws that refund and records its replacement in one step.
 * Later refunds stand: what they would have had more is a further refund of the same command.
 */
import { choice, constant, flag, optional, type RecordOf, varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { refundCorrected } from "../../market/changes/event-changes.ts";
import { affectsNoItems, command, excludeFromRetryHash } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import type { BalanceStep } from "../../market/money/allocation/order-balances.ts";
import {
  nextRefundId,
  type RefundStep,
  refundableAmount,
  refundSteps,
} from "../../market/money/order-amounts.ts";
import { RefundAllocator } from "../../market/money/refund-allocator.ts";
import { refusal } from "../../market/state/reply.ts";
import { loadOrderState, recordEvent, type Transaction } from "../../market/state/transaction.ts";
import { type RefundTarget, refundableParts, refundTarget } from "../../market/tables/order-events.ts";
import { paidElsewhereField } from "../../market/tables/refund-allocation.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { orderFields } from "../../market/values/field-codecs.ts";
import { allocationsSince, recordedFactsSince, safeDefaultsSince } from "../../market/versions.ts";
import {
  afterCancellationField,
  checkEventLimit,
  erasureFieldsFor,
  eventCommandDefaults,
  lineNotFound,
  namedRefundRefusals,
} from "./amendments.ts";
import { checkHandBack, handBackRefusals } from "./hand-back.ts";
import { ifRevisionField } from "./if-revision.ts";
import { orderRules } from "./order-request.ts";
import { contextField, loadPurchase, purchaseCommandDefaults, purchaseOrders } from "./purchase-command.ts";
import { refundTooLarge, toOrderStateReply } from "./replies.ts";

/** What the request leaves out stays as it was, except that the amount of a reversed refund becomes its debt. */
const correctionBody = {
  order: varint<OrderNumber>(),
  refundId: varint(),
  refundMinor: optional(1, varint()),
  /** Whether the buyer already has the money that the correction frees. */
  freedPaidElsewhere: flag(2),
  reference: orderFields.reference,
  of: optional(16, choice([...refundableParts, "order"])),
  line: refundTarget.line,
  ...paidElsewhereField(64),
  reallocate: optional(256, constant(true)),
  ...ifRevisionField,
  /** The `purchaseVersion` that the caller saw. */
  purchaseVersion: optional(512, varint()),
  /** Release 2.0 sent the purchase's orders here, instead of in `context`. */
  purchase: excludeFromRetryHash(optional(1024, purchaseOrders)),
  ...contextField(2048),
};
type CorrectionRequest = RecordOf<typeof correctionBody>;

const stepWithId = (steps: readonly RefundStep[], id: number | undefined): RefundStep | undefined =>
  steps.find(({ refundId }) => refundId === id);

/** Whether the refund began as one that the shop gave for a part of its choice, rather than for certain units. */
function hasChosenPart(steps: readonly RefundStep[], step: RefundStep): boolean {
  const earlier = stepWithId(steps, step.corrects);
  return earlier === undefined
    ? step.kind === "refund" && step.freedBy === undefined
    : hasChosenPart(steps, earlier);
}

function correctedTarget(old: RefundTarget, request: CorrectionRequest): RefundTarget {
  const { of, line } = (request.of ?? request.line) === undefined ? old : request;
  return { ...(of !== undefined && of !== "order" && { of }), ...(line !== undefined && { line }) };
}

function decideCorrection(transaction: Transaction, state: OrderState, request: CorrectionRequest) {
  const [{ order, refundId, line }, steps] = [request, refundSteps(state)];
  const old = stepWithId(steps, refundId);
  if (old === undefined || state.order.side !== "buy")
    return { reason: "refund-not-found", refundId } as const;
  if (old.exchangedFor !== undefined) return { reason: "refund-exchanged", order: old.exchangedFor } as const;
  const correctedBy = steps.find(({ corrects }) => corrects === refundId)?.refundId;
  if (correctedBy !== undefined) return { reason: "already-corrected", refundId, correctedBy } as const;
  if ((request.of ?? line) !== undefined && !hasChosenPart(steps, old))
    return { reason: "refund-has-no-part" } as const;
  if (line !== undefined && line >= state.order.lines.length)
    return { reason: "line-not-found", line } as const;
  const allocator = new RefundAllocator(state.order, steps, steps.length);
  const reversal = steps.find((step) => step.kind === "reversal" && step.refundId === refundId);
  // A reversed refund can be corrected only to settle its own debt.
  const owedMinor = allocator.owedByRefund.get(refundId);
  if (reversal && owedMinor === undefined) return { reason: "already-reversed", refundId } as const;
  const wasPaidElsewhere = old.isPaidElsewhere === true;
  const { refundMinor = owedMinor ?? old.refundMinor, paidElsewhere = wasPaidElsewhere } = request;
  const available = refundableAmount(state) + (reversal ? 0 : old.refundMinor);
  if (refundMinor > available)
    return { reason: "refund-too-large", requested: refundMinor, available } as const;

  const allocate = (step: BalanceStep, isPaidElsewhere: boolean) => ({
    refundMinor: Math.abs(step.refundMinor),
    paidElsewhere: isPaidElsewhere,
    allocation: allocator.allocate({ ...step, isExplicit: true }),
  });
  const [id, target] = [nextRefundId(steps), correctedTarget(old, request)];
  const anew = request.reallocate && { reallocate: request.reallocate };
  const withdrawn =
    !reversal && allocate({ kind: "reversal", refundId, refundMinor: -old.refundMinor }, wasPaidElsewhere);
  const replacement = allocate(
    { kind: "refund", refundId: id, refundMinor, ...target, ...anew, corrects: refundId },
    paidElsewhere,
  );
  const { freedMinor } = allocator;
  const freed =
    freedMinor > 0 &&
    allocate(
      { kind: "refund", refundId: id + 1, refundMinor: freedMinor, freedBy: id },
      request.freedPaidElsewhere,
    );
  const outMinor = (refund: typeof freed): number =>
    refund !== false && refund.paidElsewhere ? refund.refundMinor : 0;
  const refused = checkHandBack(
    transaction,
    request,
    outMinor(replacement) + outMinor(freed) - outMinor(withdrawn),
    wasPaidElsewhere || reversal ? 0 : Math.min(outMinor(replacement), old.refundMinor),
  );
  if (refused !== undefined) return refused;
  // The old reference describes the old way of paying, and must not escape an erasure that is under way.
  const { customer } = state.order;
  const keepsReference = paidElsewhere === wasPaidElsewhere && old.texts?.customer === customer;
  const reference = request.reference ?? (keepsReference ? old.texts?.reference : undefined);
  return toOrderStateReply(
    recordEvent(transaction, state, {
      ...({ kind: "refund-corrected", order, refundId } as const),
      ...(withdrawn && { withdrawn }),
      replacement,
      ...(reference !== undefined && { texts: { ...erasureFieldsFor(transaction, customer), reference } }),
      ...target,
      ...anew,
      ...(freed && { freed }),
      ...afterCancellationField(state),
      ...(orderRules.of(transaction.market).keepsBook && { keepsMethod: true }),
    }),
  );
}

const withContext = ({ purchase: orders = [], ...request }: CorrectionRequest) => ({
  context: { orders },
  ...request,
});

const correctRefund = command({
  ...eventCommandDefaults,
  kind: "correct-refund",
  code: 243,
  since({ purchase, purchaseVersion, context }) {
    if (context !== undefined) return recordedFactsSince;
    return (purchase ?? purchaseVersion) === undefined ? allocationsSince : safeDefaultsSince;
  },
  body: correctionBody,
  loads: (request) => purchaseCommandDefaults.loads(withContext(request)),
  work: (request) => purchaseCommandDefaults.work(withContext(request)),
  affects: affectsNoItems,
  refusals: [
    ...namedRefundRefusals,
    refundTooLarge,
    lineNotFound,
    ...handBackRefusals,
    refusal("already-corrected", 203, { refundId: varint(), correctedBy: varint() }),
    refusal("refund-has-no-part", 204, {}),
  ],
  changes: [refundCorrected],
  decide(transaction, request) {
    const state = loadOrderState(transaction, request.order);
    if (state === undefined) return { reason: "order-not-found", order: request.order } as const;
    if (request.purchaseVersion !== undefined && loadPurchase(transaction, withContext(request)).reason)
      return { reason: "purchase-changed" } as const;
    return checkEventLimit(state, "refund-corrected") ?? decideCorrection(transaction, state, request);
  },
  describe: ({ order, refundId }) => `correct refund ${refundId} of order ${order}`,
});

export const corrections = {
  name: "corrections",
  tables: [],
  commands: [correctRefund],
  queries: [],
} as const satisfies Feature;
