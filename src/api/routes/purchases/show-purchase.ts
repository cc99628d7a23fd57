/** Shows a purchase, with its movements and the market's settings. */
import { purchaseForApi } from "../../../features/orders/money/shown-purchase.ts";
import type { CardRefunder } from "../../../features/orders/operation.ts";
import { isPayment } from "../../../market/money/movements.ts";
import type { TableReads } from "../../http/exports/table-reads.ts";
import { readMethods } from "../orders/reading/read-methods.ts";
import type { FoundPurchase } from "../orders/reading/read-purchase.ts";

export interface PurchaseSettings {
  readonly currency: string;
  readonly cardRefunds?: CardRefunder | undefined;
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
  return { ...purchaseForApi(purchase, book), ...settings, sharedWith, movements };
}
