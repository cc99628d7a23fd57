/** The commands with which a shop records money, takes an entry back, writes a debt off, or ends a stop. */
import { present } from "../../../lib/assert.ts";
import { choice, flag, optional, type RecordOf, signed, varint } from "../../../lib/codec.ts";
import { bookChanged, paymentChanged, paymentImplied } from "../../../market/changes/event-changes.ts";
import { command } from "../../../market/core/command.ts";
import { sum } from "../../../market/money/allocation/line-shares.ts";
import { allowsPayingByHand, balanceOf } from "../../../market/money/balance.ts";
import {
  type Book,
  type BookEntry,
  heldByProvider,
  isProviderRefund,
  paymentDigestsOf,
} from "../../../market/money/book.ts";
import { isOutside, isPayment, total } from "../../../market/money/movements.ts";
import {
  chargedAmount,
  isErased,
  referenceDigest,
  statedAmount,
  statedWay,
} from "../../../market/money/order-payment.ts";
import { refusal } from "../../../market/state/reply.ts";
import type { Transaction } from "../../../market/state/transaction.ts";
import { movementId, movementMethods } from "../../../market/tables/book-change.ts";
import { type PaymentWay, paymentWays } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { orderFields } from "../../../market/values/field-codecs.ts";
import { checkEventLimit } from "../amendments.ts";
import { ifRevisionField } from "../if-revision.ts";
import {
  addMovement,
  bookAfter,
  changeState,
  type Draft,
  keepReference,
  newDraft,
  recordDraft,
  takeBack,
} from "./draft.ts";
import { checkHandBack, movementRefused, refuse } from "./hand-back.ts";
import { isClaimExpired } from "./program-commands.ts";
import {
  type LoadedPurchase,
  purchaseCommandDefaults,
  purchaseFields,
  withBook,
} from "./purchase-command.ts";

/** Only older commands give `has-movements`. */
const paymentNotApplicable = refusal("payment-not-applicable", 73, {
  obstacle: choice(["sell-order", "no-reference", "negative-difference", "exceeds-charge", "has-movements"]),
});

export const staffRefusals = [
  ...purchaseCommandDefaults.refusals,
  paymentNotApplicable,
  movementRefused,
  refusal("order-erased", 74, {}),
] as const;

const staffDefaults = {
  ...purchaseCommandDefaults,
  refusals: staffRefusals,
  changes: [bookChanged, paymentChanged, paymentImplied],
} as const;
const staffFields = { ...purchaseFields, ...ifRevisionField };

const sellOrder = { reason: "payment-not-applicable", obstacle: "sell-order" } as const;

const record = (draft: Draft) =>
  draft.state.order.side === "sell"
    ? sellOrder
    : (checkEventLimit(draft.state, draft.statement ? "payment-changed" : "book-changed") ??
      recordDraft(draft));

const ownPaymentOf = ({ standing }: Book, { order }: OrderState): readonly BookEntry[] =>
  standing.filter((row) => row.isOwn && row.order === order.number);

/**
 * Takes entries back. The refunds of a payment go with it, unless the purchase still has that payment or `keptDigest`
 * names it again. They may have reached the buyer or a stranger, so a person must look.
 */
function takeBackAll(draft: Draft, book: Book, rows: readonly BookEntry[], keptDigest?: number) {
  if (book.claim !== undefined && rows.some(isPayment)) return refuse("open-claim");
  for (const row of rows) {
    takeBack(draft, row);
    // Otherwise a program would pay again what staff have paid, and are only about to enter anew.
    if (isOutside(row) && row.amountMinor < 0 && allowsPayingByHand(row.under))
      draft.book.stop = present(row.under, "a stop");
    if (isProviderRefund(row) && row.of !== undefined) draft.book.stop = "unchecked";
    if (
      !isPayment(row) ||
      book.standing.some((other) => other !== row && isPayment(other) && other.digest === row.digest)
    )
      continue;
    const isKept = row.digest === keptDigest;
    for (const other of book.standing)
      if (other.of === row.digest && !(isKept && isProviderRefund(other))) takeBack(draft, other);
    if (!isKept && book.standing.some(isProviderRefund)) draft.book.stop = "unchecked";
  }
  return undefined;
}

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
    return request.amountMinor === 0 ? record(draft) : refuse("stopped");
  }
  if (undone?.isOwn) draft.statement = { paid: chargedAmount(state) > 0 ? "unpaid" : undefined };
  const rows = undone?.isOwn ? ownPaymentOf(book, state) : undone ? [undone] : [];
  const keptDigest = request.reference === undefined ? undefined : referenceDigest(request.reference);
  return (
    takeBackAll(draft, book, rows, keptDigest) ??
    (request.amountMinor === 0
      ? undefined
      : addRequestedMovement(draft, book, request, Math.max(0, total(rows)))) ??
    record(draft)
  );
}

const recordMovement = command({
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
    `record a movement of ${amountMinor} for order ${order}${takesBack ? `, and take back ${takesBack}` : ""}`,
});

/** Why an order cannot have been paid in this way. */
export function checkStatement(
  state: OrderState,
  way: PaymentWay | undefined,
  amountMinor: number | undefined,
) {
  const obstacles = {
    "sell-order": state.order.side !== "buy",
    "no-reference": way === undefined && state.order.details?.exchange === undefined,
    "exceeds-charge": amountMinor !== undefined && amountMinor > chargedAmount(state),
    "negative-difference": way === "unpaid" && chargedAmount(state) < 0,
  };
  const obstacle = (Object.keys(obstacles) as (keyof typeof obstacles)[]).find((each) => obstacles[each]);
  return obstacle && ({ reason: "payment-not-applicable", obstacle } as const);
}

const statementFields = {
  ...staffFields,
  paid: choice(paymentWays),
  reference: orderFields.reference,
  amountMinor: optional(64, varint()),
};

function decideStatement(
  transaction: Transaction,
  request: RecordOf<typeof statementFields>,
  purchase: LoadedPurchase,
  book: Book,
) {
  const [{ named, states }, { reference, amountMinor: statedMinor }] = [purchase, request];
  const digest = reference === undefined ? undefined : referenceDigest(reference);
  const way = request.paid === "provider" && digest === undefined ? undefined : request.paid;
  const obstacle = checkStatement(named, way, statedMinor);
  if (obstacle !== undefined) return obstacle;
  // A payment's id would link the order to its erased customer again.
  if (reference !== undefined && isErased(named)) return { reason: "order-erased" } as const;
  // An exchange's difference is never assumed.
  const paid = way ?? (chargedAmount(named) > 0 ? "unpaid" : undefined);
  const fullMinor = statedMinor ?? statedAmount(named) ?? chargedAmount(named);
  const amountMinor = paid === "elsewhere" ? fullMinor : paid === "provider" ? Math.max(0, fullMinor) : 0;
  const own = ownPaymentOf(book, named);
  const draft = newDraft(transaction, purchase, named);
  draft.statement = { paid, reference, digest, amountMinor: statedMinor };
  const method = transaction.actor?.movement?.method;
  const isSamePayment = own.every((row) => (paid === "provider" ? row.digest === digest : isOutside(row)));
  if (isSamePayment && total(own) === amountMinor && method === undefined)
    return paid === statedWay(named) && amountMinor !== 0 && !transaction.actor?.note
      ? undefined
      : record(draft);

  // A further payment cannot be meant if the buyer owes nothing, or if the provider's id is the same.
  const received = book.standing.filter(
    (row) => row.amountMinor > 0 && row.method !== "assumed" && row.method !== "written-off",
  );
  const mayAdd = received.some(
    (row) => row.order === named.order.number && (paid === "elsewhere" || row.isOwn),
  );
  if (amountMinor > 0 && book.debtMinor > 0 && mayAdd && !(paid === "provider" && isSamePayment))
    return refuse("further-payment", book.debtMinor);
  // The payment may have come before a refund that was set off against the charge, or after one that has left.
  const replaced = book.standing.filter(
    (row) => own.includes(row) || own.some((each) => isPayment(each) && each.digest === row.digest),
  );
  const uncollectedMinor =
    sum(states.map((state) => Math.max(0, chargedAmount(state)))) -
    total(received.filter((row) => !replaced.includes(row)));
  const availableMinor = Math.max(uncollectedMinor, book.debtMinor + total(replaced), total(own));
  if (amountMinor > availableMinor) return refuse("exceeds-debt", availableMinor);
  const outMinor = amountMinor < 0 ? total(own) - amountMinor : 0;
  const refused =
    checkHandBack(transaction, request, outMinor, outMinor) ?? takeBackAll(draft, book, own, digest);
  if (refused !== undefined) return refused;
  const at =
    paid === "provider" && digest !== undefined ? ({ method: paid, digest } as const) : method && { method };
  if (amountMinor !== 0) addMovement(draft, { amountMinor, isOwn: true, ...at });
  return record(draft);
}

const statePayment = command({
  ...staffDefaults,
  kind: "state-payment",
  code: 81,
  body: statementFields,
  retriedAs: (request) => ({ ...request, kind: "set-payment" }),
  problem: ({ paid, reference, amountMinor }) =>
    (reference === undefined ? amountMinor === undefined || paid === "elsewhere" : paid === "provider")
      ? undefined
      : "an amount needs a payment, and only one at the provider has an id",
  decide: (transaction, request) =>
    withBook(transaction, request, (purchase, book) => decideStatement(transaction, request, purchase, book)),
  describe: ({ order, paid, amountMinor }) =>
    `state the payment of order ${order} as "${paid}"${amountMinor === undefined ? "" : `, amount ${amountMinor}`}`,
});

/** Staff have looked at the provider. No program can read an erased payment, so their look also ends its pending refunds. */
function draftAfterLook(transaction: Transaction, purchase: LoadedPurchase, book: Book): Draft {
  const draft = newDraft(transaction, purchase, present(purchase.states[0], "the first order"));
  for (const { id, state } of book.isReadable ? [] : book.standing)
    if (state === "pending" && id !== book.claim?.id) changeState(draft, { id, state: "done" });
  return draft;
}

const writeOffDebt = command({
  ...staffDefaults,
  kind: "write-off-debt",
  code: 82,
  body: staffFields,
  retriedAs: (request) => ({ ...request, kind: "settle-by-hand" }),
  decide: (transaction, request) =>
    withBook(transaction, request, (purchase, book) => {
      const draft = draftAfterLook(transaction, purchase, book);
      addMovement(draft, { amountMinor: book.debtMinor, method: "written-off" });
      return book.claim === undefined ? record(draft) : refuse("open-claim");
    }),
  describe: ({ order }) => `write off the debt for the purchase of order ${order}`,
});

const resumePurchase = command({
  ...staffDefaults,
  kind: "resume-purchase",
  code: 83,
  body: staffFields,
  decide: (transaction, request) =>
    withBook(transaction, request, (purchase, book) => {
      const draft = draftAfterLook(transaction, purchase, book);
      draft.book.resumed = true;
      return record(draft);
    }),
  describe: ({ order }) => `end the stops of the purchase of order ${order}`,
});

export const staffCommands = [recordMovement, statePayment, writeOffDebt, resumePurchase] as const;
