/** Shows a purchase, with its movements and the market's settings. Undefined fields are not serialized. */

import type { CardRefunder } from "../../../features/orders/operation.ts";
import { balanceOf, needOf, unpaidByOrder } from "../../../market/money/book/balance.ts";
import { paymentDigestsOf } from "../../../market/money/book/book.ts";
import { isPayment, shownPayment } from "../../../market/money/book/movements.ts";
import { currentReference, paymentAmount, paymentWay } from "../../../market/money/order-payment.ts";
import { numbersOf, parentOf, purchaseVersion } from "../../../market/money/purchase.ts";
import type { TableReads } from "../../http/exports/table-reads.ts";
import { readMethods } from "../orders/reading/read-methods.ts";
import type { FoundPurchase } from "../orders/reading/read-purchase.ts";

export interface PurchaseSettings {
  readonly currency: string;
  readonly cardRefunds?: CardRefunder | undefined;
}

function figuresOf({ states, missingOrders, book }: FoundPurchase) {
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

export async function showPurchase(reads: TableReads, purchase: FoundPurchase, settings: PurchaseSettings) {
  const { book, sharedWith } = purchase;
  const movements = (await readMethods(reads, book.movements)).map((row) => {
    const { id, order, amountMinor, method, state, takesBack, takenBackBy, refundId } = row;
    return {
      ...{ id, order, at: new Date(row.at), amountMinor, method, state, takesBack, takenBackBy, refundId },
      reference: row.reference ?? book.references.get(row.digest),
      of:
        row.of === undefined
          ? undefined
          : book.movements.findLast((each) => isPayment(each) && each.digest === row.of)?.id,
      claim: id === book.claim?.id || undefined,
    };
  });
  return { ...figuresOf(purchase), ...settings, sharedWith, movements };
}
