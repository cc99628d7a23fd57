import { choice, optional, type RecordOf, varint } from "../../../lib/codec.ts";
import { command } from "../../../market/core/command.ts";
import { sum } from "../../../market/money/allocation/line-shares.ts";
import type { Book } from "../../../market/money/book/book.ts";
import { isOutside, isPayment, total } from "../../../market/money/book/movements.ts";
import {
  chargedAmount,
  isErased,
  referenceDigest,
  statedAmount,
  statedWay,
} from "../../../market/money/order-payment.ts";
import type { Transaction } from "../../../market/state/transaction.ts";
import { type PaymentWay, paymentWays } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { orderFields } from "../../../market/values/field-codecs.ts";
import { checkHandBack, refuse } from "../hand-back.ts";
import { type LoadedPurchase, withBook } from "../purchase-command.ts";
import { addMovement, newDraft } from "./draft.ts";
import { ownPaymentOf, recordMovements, staffDefaults, staffFields, takeBackAll } from "./staff-command.ts";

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
      : recordMovements(draft);

  const received = book.standing.filter(
    (row) => row.amountMinor > 0 && row.method !== "assumed" && row.method !== "written-off",
  );
  // A further payment cannot be meant if everything has been paid, or if the provider's id is the same.
  const ofOrder = received.filter(({ order }) => order === named.order.number);
  const isOpen = book.debtMinor > 0 || total(ofOrder) < chargedAmount(named);
  const mayAdd = isOpen && ofOrder.some(({ isOwn }) => paid === "elsewhere" || isOwn);
  if (amountMinor > 0 && mayAdd && !(paid === "provider" && isSamePayment))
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
  return recordMovements(draft);
}

export const statePayment = command({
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
