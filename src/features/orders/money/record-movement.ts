import { choice, flag, optional, type RecordOf, signed } from "../../../lib/codec.ts";
import { command } from "../../../market/core/command.ts";
import { balanceOf } from "../../../market/money/book/balance.ts";
import { type Book, heldByProvider, paymentDigestsOf } from "../../../market/money/book/book.ts";
import { total } from "../../../market/money/book/movements.ts";
import { chargedAmount, isErased, referenceDigest } from "../../../market/money/order-payment.ts";
import type { Transaction } from "../../../market/state/transaction.ts";
import { movementId, movementMethods } from "../../../market/tables/book-change.ts";
import { orderFields } from "../../../market/values/field-codecs.ts";
import { refuse } from "../hand-back.ts";
import { type LoadedPurchase, withBook } from "../purchase-command.ts";
import { addMovement, bookAfter, changeState, type Draft, keepReference, newDraft } from "./draft.ts";
import { isClaimExpired } from "./program-commands.ts";
import {
  ownPaymentOf,
  recordMovements,
  sellOrder,
  staffDefaults,
  staffFields,
  takeBackAll,
} from "./staff-command.ts";

const movementFields = {
  ...staffFields,
  /** 0 if the command only takes an entry back. */
  amountMinor: signed(1),
  method: optional(2, choice([...movementMethods, "provider"])),
  /** The provider's id. A bank's reference is the actor's. */
  reference: orderFields.reference,
  takesBack: optional(8, movementId),
  overpaid: flag(32),
};
type MovementRequest = RecordOf<typeof movementFields>;

/** Why the movement cannot be added to this book. `dueMinor` is the most that may come in without being a surplus. */
function checkMovement(
  book: Book,
  { amountMinor, method, reference, overpaid }: MovementRequest,
  dueMinor: number,
) {
  if (book.standing.some((row) => row.method === "assumed")) return refuse("assumed");
  if (
    amountMinor > 0 &&
    reference !== undefined &&
    paymentDigestsOf(book).includes(referenceDigest(reference))
  )
    return refuse("payment-recorded");
  if (amountMinor > 0)
    return overpaid || amountMinor <= dueMinor ? undefined : refuse("exceeds-debt", dueMinor);
  const [outMinor, owedMinor] = [-amountMinor, -book.debtMinor];
  if (method === "provider") {
    if (book.claim !== undefined) return refuse("open-claim");
    if (outMinor > heldByProvider(book)) return refuse("exceeds-received", heldByProvider(book));
    return overpaid || outMinor <= owedMinor ? undefined : refuse("exceeds-debt", owedMinor);
  }
  const { byHandMinor = 0, byProviderMinor, pendingMinor, unverified } = balanceOf(book);
  // Staff may find that a history which a restore has lost paid the debt.
  if (outMinor <= (overpaid && book.stop === "unchecked" ? owedMinor : byHandMinor)) return undefined;
  if (unverified) return refuse("stopped");
  return refuse(
    pendingMinor || (byProviderMinor && byHandMinor < owedMinor) ? "provider-refunds" : "exceeds-debt",
    byHandMinor,
  );
}

function addRequestedMovement(draft: Draft, before: Book, request: MovementRequest, replacedMinor: number) {
  const [{ state }, { amountMinor, method, reference }] = [draft, request];
  const book = draft.book.movements ? bookAfter(draft) : before;
  const dueMinor = Math.max(book.debtMinor, replacedMinor);
  const obstacle = checkMovement(book, request, dueMinor);
  if (obstacle !== undefined) return obstacle;
  if (amountMinor > 0 && reference !== undefined && isErased(state))
    return { reason: "order-erased" } as const;
  const digest = reference === undefined ? undefined : keepReference(draft, reference);
  // An order's first payment at the provider becomes its `reference`.
  const isFirst = method === "provider" && ownPaymentOf(book, state).length === 0;
  const isOwn = amountMinor > 0 && chargedAmount(state) > 0 && (draft.statement !== undefined || isFirst);
  if (isOwn)
    draft.statement = { paid: method === "provider" ? method : "elsewhere", reference, digest, amountMinor };
  addMovement(draft, {
    amountMinor,
    ...(method && { method }),
    ...(digest && { digest }),
    ...(isOwn && { isOwn }),
  });
  if (amountMinor > dueMinor) draft.book.stop ??= "overpaid";
  return undefined;
}

function decideMovement(
  transaction: Transaction,
  request: MovementRequest,
  purchase: LoadedPurchase,
  book: Book,
) {
  if (purchase.named.order.side === "sell") return sellOrder;
  const undone = book.standing.find(({ id }) => id === request.takesBack);
  if (request.takesBack !== undefined && undone === undefined) return refuse("not-found");
  if (undone?.refundId !== undefined) return refuse("belongs-to-refund");
  const state = purchase.states.find(({ order }) => order.number === undone?.order) ?? purchase.named;
  const draft = newDraft(transaction, purchase, state);
  if (undone && book.claim && undone.id === book.claim.id) {
    if (!isClaimExpired(book.claim, transaction)) return refuse("open-claim");
    changeState(draft, { id: undone.id, state: "failed" });
    draft.book.stop = "unchecked";
    return request.amountMinor === 0 ? recordMovements(draft) : refuse("stopped");
  }
  if (undone?.isOwn) draft.statement = { paid: chargedAmount(state) > 0 ? "unpaid" : undefined };
  const rows = undone?.isOwn ? ownPaymentOf(book, state) : undone ? [undone] : [];
  const keptDigest = request.reference === undefined ? undefined : referenceDigest(request.reference);
  return (
    takeBackAll(draft, book, rows, keptDigest) ??
    (request.amountMinor === 0
      ? undefined
      : addRequestedMovement(draft, book, request, Math.max(0, total(rows)))) ??
    recordMovements(draft)
  );
}

export const recordMovement = command({
  ...staffDefaults,
  kind: "record-movement",
  code: 80,
  body: movementFields,
  retriedAs: (request) =>
    request.takesBack || request.overpaid || request.method === "provider"
      ? undefined
      : { ...request, kind: "move-money" },
  problem({ amountMinor, method, reference, takesBack }) {
    if (amountMinor === 0 ? takesBack === undefined : method === undefined) return "a movement is incomplete";
    const isNamedRightly =
      method === "provider" ? amountMinor < 0 || reference !== undefined : reference === undefined;
    return isNamedRightly
      ? undefined
      : "only a movement at the provider has an id, and a payment must have one";
  },
  decide: (transaction, request) =>
    withBook(transaction, request, (purchase, book) => decideMovement(transaction, request, purchase, book)),
  describe: ({ order, amountMinor, takesBack }) =>
    `record a movement of ${amountMinor} for order ${order}${takesBack ? ", and take one back" : ""}`,
});
