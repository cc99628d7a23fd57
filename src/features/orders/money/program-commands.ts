/**
 * The commands of a payout program. A *claim* is a pending refund that the provider has not shown yet. The rules make
 * one only in the command that has copied the provider's records, so a program pays only when both books agree.
 *
 * Every attempt of a claim has the same idempotency key. Assumption: an attempt reaches the provider within an hour of
 * the program's reading there, or never, and the provider remembers a key for a day.
 */
import { present } from "../../../lib/assert.ts";
import { optional, record, varint } from "../../../lib/codec.ts";
import { bookCopied, paymentImplied } from "../../../market/changes/event-changes.ts";
import { command } from "../../../market/core/command.ts";
import {
  type Book,
  heldByProvider,
  type OpenClaim,
  paymentDigestsOf,
} from "../../../market/money/book/book.ts";
import { isPayment } from "../../../market/money/book/movements.ts";
import { referenceDigest } from "../../../market/money/order-payment.ts";
import { reply } from "../../../market/state/reply.ts";
import type { Transaction } from "../../../market/state/transaction.ts";
import { movementId } from "../../../market/tables/book-change.ts";
import { eventsOfKind } from "../../../market/tables/order-events.ts";
import {
  type LoadedPurchase,
  purchaseChanged,
  purchaseCommandDefaults,
  purchaseFields,
  withBook,
} from "../purchase-command.ts";
import { missingOrCancelledRefusals } from "../replies.ts";
import { copyProvider, type ProviderPayment, providerPayments } from "./copy-provider.ts";
import {
  addMovement,
  bookAfter,
  changeState,
  type Draft,
  isTooLarge,
  newDraft,
  recordDraft,
} from "./draft.ts";

const hourMs = 3_600_000;

/** Maximum number of a program's changes of one purchase. It allows several for each refund that an order can have. */
const copiesMax = 1_000;

/** This attempt stands for all later ones, which are recorded only once an hour. So they cannot all be known as refused. */
const manyAttempts = 3;

/** Whether no attempt of the claim can still be on its way. */
export const isClaimExpired = ({ lastAttemptAt }: OpenClaim, { at }: Transaction): boolean =>
  at - lastAttemptAt >= 24 * hourMs;

/** `payment` and `firstPayment` are digests. The front-end finds their ids in the request. */
const copiedReply = reply({
  kind: "copied",
  code: 80,
  fields: {
    claim: optional(
      1,
      record("a claim", {
        ...{ id: movementId, attempt: varint(), amountMinor: varint() },
        ...{ payment: varint(), firstPayment: varint(), keyCount: varint() },
      }),
    ),
  },
  remembered: "reply",
  describe: ({ claim }) => (claim ? `attempt ${claim.attempt} of claim ${claim.id}` : "nothing to ask for"),
});

/** Makes a claim for what the shop owes, as far as the newest payment that has money left allows. */
function makeClaim(draft: Draft, book: Book, payments: readonly ProviderPayment[]): void {
  const of = paymentDigestsOf(book).findLast((digest) => heldByProvider(book, digest) > 0);
  if (book.stop !== undefined || book.debtMinor >= 0 || of === undefined) return;
  const amountMinor = Math.max(book.debtMinor, -heldByProvider(book, of));
  const keyCount = payments.flatMap(({ refunds }) => refunds).length;
  addMovement(draft, { amountMinor, method: "provider", state: "pending", of, keyCount });
}

/** Returns the attempt that the program may make, if the open claim would still be accepted. */
function nextAttempt(draft: Draft, book: Book) {
  const { claim, stop } = book;
  if (claim === undefined) return undefined;
  const { id, attempts, refusedAttempts, of: payment = 0, keyCount = 0 } = claim;
  if (stop !== undefined || refusedAttempts.length > 0 || heldByProvider(book, payment) < 0) {
    if (!isClaimExpired(claim, draft.transaction)) return undefined;
    changeState(draft, { id, state: "failed" });
    draft.book.stop ??= "failed";
    return undefined;
  }
  const attempt = Math.min(attempts + 1, manyAttempts);
  if (attempt > attempts || draft.transaction.at - claim.lastAttemptAt >= hourMs)
    draft.book.attempt = attempt;
  const firstPayment = present(paymentDigestsOf(book)[0], "the first payment");
  return { id, attempt, amountMinor: -claim.amountMinor, payment, firstPayment, keyCount };
}

const programDraft = (transaction: Transaction, purchase: LoadedPurchase): Draft =>
  newDraft(transaction, purchase, present(purchase.states[0], "the first order"), "book-copied");

const isFull = ({ state }: Draft): boolean => eventsOfKind(state, "book-copied").length >= copiesMax;

function decideCopy(draft: Draft, book: Book, payments: readonly ProviderPayment[]) {
  const named = paymentDigestsOf(book);
  const isAssumed = book.standing.some(({ method }) => method === "assumed");
  if (
    draft.purchase.isShared ||
    isAssumed ||
    named.some((digest) => !book.references.has(digest)) ||
    draft.state.order.side === "sell"
  )
    return { kind: "copied" } as const;
  if (isFull(draft)) return { reason: "too-many-changes" } as const;
  const found = payments.map(({ id }) => referenceDigest(id));
  if (named.some((digest) => !found.includes(digest))) {
    if (book.isReadable) recordDraft({ ...draft, book: { stop: "no-payment" } });
    return { kind: "copied" } as const;
  }
  copyProvider(draft, book, payments);
  // A refund at the provider says nothing about what a lost history has paid from the till.
  if (book.stop === "unchecked" && Object.keys(draft.book).length > 0) draft.book.stop = "unchecked";
  const copied = bookAfter(draft);
  if (isTooLarge(draft)) return { reason: "too-many-changes" } as const;
  // Only the next round finds out whether another purchase names a payment that this one has just got.
  const hasNewPayment = draft.book.movements?.some(isPayment);
  if (copied.claim === undefined && copied.isReadable && !hasNewPayment) makeClaim(draft, copied, payments);
  const claim = nextAttempt(draft, bookAfter(draft));
  if (Object.keys(draft.book).length > 0 || !book.isReadable) recordDraft(draft);
  return { kind: "copied", ...(claim && { claim }) } as const;
}

const programDefaults = {
  ...purchaseCommandDefaults,
  replies: [copiedReply, ...purchaseCommandDefaults.replies],
  changes: [bookCopied, paymentImplied],
} as const;

const copyCommand = command({
  ...programDefaults,
  kind: "copy-provider",
  code: 87,
  body: { ...purchaseFields, purchaseVersion: varint(), payments: providerPayments },
  decide: (transaction, request) =>
    withBook(transaction, request, (purchase, book) =>
      decideCopy(programDraft(transaction, purchase), book, request.payments),
    ),
  describe: ({ order, payments }) => `copy ${payments.length} payments for the purchase of order ${order}`,
});

/** Another attempt may still be paid, so a claim fails only once all of them are refused. */
const refuseClaim = command({
  ...programDefaults,
  kind: "refuse-claim",
  code: 88,
  refusals: [missingOrCancelledRefusals[0], purchaseChanged],
  body: { ...purchaseFields, claim: movementId, attempt: varint() },
  decide: (transaction, request) =>
    withBook(transaction, request, (purchase, { claim }) => {
      const { attempt } = request;
      if (
        claim?.id === request.claim &&
        attempt >= 1 &&
        attempt <= claim.attempts &&
        !claim.refusedAttempts.includes(attempt)
      ) {
        const isLast = claim.attempts < manyAttempts && claim.refusedAttempts.length + 1 === claim.attempts;
        const book = isLast
          ? ({ states: [{ id: claim.id, state: "failed" }], stop: "failed" } as const)
          : { refusedAttempt: attempt };
        recordDraft({ ...programDraft(transaction, purchase), book });
      }
      return { kind: "copied" } as const;
    }),
  describe: ({ order, attempt }) => `record the refusal of attempt ${attempt} of a claim for order ${order}`,
});

export const programCommands = [copyCommand, refuseClaim] as const;
