/**
 * Defines the change-feed records that tell the shop to refund a payment for a hold. A refund cannot be undone, so a
 * point-in-time restore keeps these records even if they come after its target time.
 */

import { type Codec, type CodecValue, optional, record, type ValueOf } from "../../lib/codec.ts";
import { ticks } from "../../lib/units.ts";
import { type ChangeKind, change } from "../../market/changes/change.ts";
import { withoutCustomer } from "../../market/changes/erased-rows.ts";
import { refusedPaymentIndexed } from "../../market/changes/refused-payment.ts";
import { affectsAllItems, command, loadsNothing } from "../../market/core/command.ts";
import type { IrreversibleChange } from "../../market/core/feature.ts";
import { referenceDigest } from "../../market/money/order-payment.ts";
import { type Market, tableIndexOf } from "../../market/state/market.ts";
import { putRow, recordChange, type Transaction } from "../../market/state/transaction.ts";
import { personalText } from "../../market/values/field-codecs.ts";
import { workPerTurn } from "../../market/values/work.ts";
import { integritySince } from "../../market/versions.ts";
import { hasFinalOutcome } from "./payment-outcomes.ts";
import { describeHold, holdEnded, holdFromJournalChange, keyedByHold, renderHoldChange } from "./replies.ts";
import { holdRules } from "./requests.ts";
import { evictOldestEndedHolds, expireHold, storeEndedHold } from "./rules.ts";
import {
  type HoldEnd,
  type HoldRow,
  holdRow,
  holdsTable,
  type RefusedPayment,
  refusedPayment,
} from "./tables.ts";

export const refundDue = keyedByHold(
  change({
    kind: "refund-due",
    code: 121,
    fields: { hold: holdRow },
    personal: "hold",
    refusedHold: ({ hold }) => (hold.reference === undefined ? undefined : hold.hold),
    stockMovements: () => [],
    show(shown, renderer) {
      const { number, details } = renderHoldChange(shown, renderer);
      return { number, details: { ...details, cause: shown.hold.marks?.refundCause ?? "" } };
    },
  }),
);

const paymentReference = record("a payment", { payment: optional(1, personalText("a reference")) });

/**
 * Encodes a hold together with a payment's reference. The reference is part of the hold's row, so that erasing the
 * customer removes it too.
 */
export const holdWithPayment: Codec<HoldRow & { readonly payment?: string }> = {
  write(writer, row) {
    holdRow.write(writer, row);
    paymentReference.write(writer, row);
  },
  read: (reader) => ({ ...holdRow.read(reader), ...paymentReference.read(reader) }),
};

/**
 * The change-feed record of a refused payment, which the shop must refund. It does not change the state of the hold
 * itself.
 */
export const paymentRefused = keyedByHold(
  change({
    kind: "payment-refused",
    code: 160,
    fields: { hold: holdWithPayment },
    personal: "hold",
    refusedHold: ({ hold }) => (hold.payment === undefined ? undefined : hold.hold),
    stockMovements: () => [],
    show(shown, renderer) {
      const { number, details } = renderHoldChange(shown, renderer);
      const { payment: reference = "", marks } = shown.hold;
      return { number, details: { ...details, reference, cause: marks?.refused?.at(-1)?.cause ?? "" } };
    },
  }),
);

/** How long after a hold has ended a late payment can still buy its units: 30 days. */
const latePaymentTicksMax = 30 * 24 * 60 * 60;

export const latePaymentDeadline = ({ marks }: HoldRow, end: HoldEnd): number =>
  marks?.retakeBefore ?? end.tick + latePaymentTicksMax + 1;

/**
 * Returns a hold's `end` with the market's current position and tick. Ended holds are evicted oldest first, so this
 * keeps the hold in memory as if it had just ended.
 */
export const holdEndMovedToNow = (market: Market, end: HoldEnd): HoldEnd => ({
  ...end,
  position: market.position,
  tick: market.ticks,
});

const hasRecordedPayment = (hold: HoldRow | undefined, { payment }: RefusedPayment): boolean =>
  hold?.marks?.payment === payment || hold?.marks?.refused?.some((each) => each.payment === payment) === true;

function withRefusedPayment(hold: HoldRow, payments: readonly RefusedPayment[] = []): HoldRow {
  const added = payments.filter((each) => !hasRecordedPayment(hold, each));
  if (added.length === 0) return hold;
  return { ...hold, marks: { ...hold.marks, refused: [...(hold.marks?.refused ?? []), ...added] } };
}

/** Stores a hold that has recorded a payment, and reports that payment. The deadline for late payments does not move. */
export function storeHoldWithPayment(
  transaction: Transaction,
  kind: ChangeKind<{ kind: string; hold: CodecValue<typeof holdWithPayment> }>,
  hold: HoldRow,
  reference: string | undefined,
): void {
  const { end, marks } = hold;
  const renewed = end && {
    end: holdEndMovedToNow(transaction.market, end),
    marks: { ...marks, retakeBefore: latePaymentDeadline(hold, end) },
  };
  const stored = { ...hold, ...renewed };
  putRow(transaction, holdsTable, stored);
  recordChange(transaction, kind, {
    hold: reference === undefined ? stored : { ...stored, payment: reference },
  });
  evictOldestEndedHolds(transaction);
}

function indexRefusedPayment(transaction: Transaction, reference: string | undefined): void {
  if (reference !== undefined && holdRules.of(transaction.market).recordsDoubts)
    recordChange(transaction, refusedPaymentIndexed, { digest: referenceDigest(reference) });
}

/** Ends the hold for good, because the payment that its `reference` names must be refunded. */
export function storeRefundDue(transaction: Transaction, hold: Parameters<typeof storeEndedHold>[2]): void {
  storeEndedHold(transaction, refundDue, hold);
  indexRefusedPayment(transaction, hold.reference);
}

/**
 * Records that a payment for the hold was refused, and must be refunded. Until the deadline for late payments, another
 * payment can still turn the hold into an order.
 */
export function refusePayment(
  transaction: Transaction,
  hold: HoldRow,
  refused: RefusedPayment,
  reference: string | undefined,
): void {
  storeHoldWithPayment(transaction, paymentRefused, withRefusedPayment(hold, [refused]), reference);
  indexRefusedPayment(transaction, reference);
}

/**
 * Adjusts a hold's position and tick for a restored market, where no row may be newer than the market's own position
 * and tick. If `tick` moves back, `expires` is adjusted so that the expiry time shown to clients (`expiresAt`) stays
 * the same.
 */
function adjustHoldForRestore(market: Market, hold: HoldRow, position = market.position): HoldRow {
  const ahead = Math.max(0, hold.tick - market.ticks);
  const expires = ticks(Math.max(0, hold.expires - (hold.extended === undefined ? ahead : 0)));
  return { ...hold, position, tick: ticks(hold.tick - ahead), expires };
}

/**
 * Records again that a refund is due, after a point-in-time restore has dropped the original record. In the restored
 * market, the hold may be active, ended, evicted from memory, or not yet created.
 */
export const keepRefund = command({
  kind: "keep-refund",
  code: 127,
  since: integritySince,
  from: "leader",
  body: {
    /**
     * The hold as it was in the `refund-due` change that the restore dropped. If `refused` is set, this is only a
     * fallback for when the restored market does not have the hold.
     */
    refunded: holdRow,
    /** The payment and its reference, from a `payment-refused` change that the restore dropped. */
    refused: optional(1, refusedPayment),
    reference: optional(2, personalText("a reference")),
  },
  problem: ({ refunded: { end, marks }, refused }) =>
    end === undefined ||
    (refused === undefined && (end.order !== undefined || marks?.refundCause === undefined))
      ? "a keep-refund command names a hold for which no refund is due"
      : undefined,
  loads: loadsNothing,
  affects: affectsAllItems,
  work: workPerTurn,
  replies: [],
  refusals: [],
  changes: [holdEnded, refundDue, paymentRefused, refusedPaymentIndexed],
  decide(transaction, { refunded, refused, reference }) {
    const { market } = transaction;
    const known = tableIndexOf(market, holdsTable).find(refunded.hold);
    const restored = adjustHoldForRestore(market, refunded, known?.position);
    if (refused !== undefined) {
      if (!hasRecordedPayment(known, refused))
        refusePayment(transaction, known ?? restored, refused, reference);
      return;
    }
    if (hasFinalOutcome(known)) return;
    if (known !== undefined && known.end === undefined) expireHold(transaction, known);
    const end = holdEndMovedToNow(market, refunded.end as HoldEnd);
    storeRefundDue(transaction, withRefusedPayment({ ...restored, end }, known?.marks?.refused));
  },
  describe: ({ refunded }) => `keep the refund for ${describeHold(refunded.hold)}`,
});

export const refundKeptByRestore: IrreversibleChange<ValueOf<typeof refundDue>> = {
  change: refundDue,
  keep: ({ hold }, own) =>
    own.some((each) => hasFinalOutcome(holdFromJournalChange(each)))
      ? undefined
      : { kind: keepRefund.name, refunded: hold },
};

/**
 * Returns a released version of a hold that was created after the restore point. It is kept only to record its refused
 * payments: no later payment can turn it into an order.
 */
function placeholderForDroppedHold(hold: HoldRow): HoldRow {
  const { position, at, tick } = hold.end ?? hold;
  return { ...hold, end: { how: "released", position, at, tick }, marks: { retakeBefore: 0 } };
}

export const refusedPaymentKeptByRestore: IrreversibleChange<ValueOf<typeof paymentRefused>> = {
  change: paymentRefused,
  keep({ hold: { payment: reference, ...hold } }, own) {
    const refused = hold.marks?.refused?.at(-1);
    const last = own.map(holdFromJournalChange).at(-1);
    if (refused === undefined || hasRecordedPayment(last, refused)) return undefined;
    const row = last?.end === undefined ? placeholderForDroppedHold(hold) : last;
    // If the customer's data was erased after the restore point, do not bring it back.
    const refunded = row.customer === hold.customer ? row : withoutCustomer(row);
    return { kind: keepRefund.name, refunded, refused, ...(reference !== undefined && { reference }) };
  },
};
