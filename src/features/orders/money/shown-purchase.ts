/** A purchase's figures for the API. Undefined fields are not serialized. */
import { balanceOf, needOf, unpaidByOrder } from "../../../market/money/balance.ts";
import { type Book, type Purchase, paymentDigestsOf } from "../../../market/money/book.ts";
import { isPayment, shownPayment } from "../../../market/money/movements.ts";
import { currentReference, paymentAmount, paymentWay } from "../../../market/money/order-payment.ts";
import { numbersOf, parentOf, purchaseVersion } from "../../../market/money/purchase.ts";

export function purchaseForApi({ states, missingOrders }: Purchase, book: Book) {
  const balance = balanceOf(book);
  const unpaidAmounts = unpaidByOrder(states, balance);
  const payments = states.map((state) => {
    const [unpaid, { paid, amountMinor }] = [unpaidAmounts.get(state.order.number), shownPayment(state)];
    return {
      order: state.order.number,
      amountMinor: amountMinor ?? paymentAmount(state),
      paid: paid ?? paymentWay(state, parentOf(states, state)) ?? ("unstated" as const),
      reference: currentReference(state),
      unpaidMinor: unpaid === "unknown" ? undefined : unpaid,
      unpaidUnknown: unpaid === "unknown" || undefined,
    };
  });
  const unreferenced = book.standing.filter(
    (row) => row.method === "assumed" || (isPayment(row) && !book.references.has(row.digest)),
  );
  return {
    orders: numbersOf(states),
    references: paymentDigestsOf(book).flatMap((digest) => book.references.get(digest) ?? []),
    unreferencedOrders: [...new Set(unreferenced.map(({ order }) => order))],
    missingOrders,
    version: purchaseVersion(states),
    chargeMinor: book.chargeMinor,
    balance,
    need: needOf(balance),
    payments,
  };
}
