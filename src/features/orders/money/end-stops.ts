/** The commands that end the stops of a purchase. A write-off also ends its debt. */
import { present } from "../../../lib/assert.ts";
import { command } from "../../../market/core/command.ts";
import type { Book } from "../../../market/money/book/book.ts";
import type { Transaction } from "../../../market/state/transaction.ts";
import { movementRefused, refuse } from "../hand-back.ts";
import { type LoadedPurchase, withBook } from "../purchase-command.ts";
import { addMovement, changeState, type Draft, newDraft } from "./draft.ts";
import { bookRefusals, recordByStaff, recordMovements, staffDefaults, staffFields } from "./staff-command.ts";

/** Staff have looked at the provider. No program can read an erased payment, so their look also ends its pending refunds. */
function draftAfterLook(transaction: Transaction, purchase: LoadedPurchase, book: Book): Draft {
  const draft = newDraft(transaction, purchase, present(purchase.states[0], "the first order"));
  for (const { id, state } of book.isReadable ? [] : book.standing)
    if (state === "pending" && id !== book.claim?.id) changeState(draft, { id, state: "done" });
  return draft;
}

export const writeOffDebt = command({
  ...staffDefaults,
  kind: "write-off-debt",
  code: 82,
  refusals: [...bookRefusals, movementRefused],
  body: staffFields,
  retriedAs: (request) => ({ ...request, kind: "settle-by-hand" }),
  decide: (transaction, request) =>
    withBook(transaction, request, (purchase, book) => {
      const draft = draftAfterLook(transaction, purchase, book);
      addMovement(draft, { amountMinor: book.debtMinor, method: "written-off" });
      return book.claim === undefined ? recordMovements(draft) : refuse("open-claim");
    }),
  describe: ({ order }) => `write off the debt for the purchase of order ${order}`,
});

export const resumePurchase = command({
  ...staffDefaults,
  kind: "resume-purchase",
  code: 83,
  refusals: bookRefusals,
  body: staffFields,
  decide: (transaction, request) =>
    withBook(transaction, request, (purchase, book) => {
      const draft = draftAfterLook(transaction, purchase, book);
      draft.book.resumed = true;
      return recordByStaff(draft);
    }),
  describe: ({ order }) => `end the stops of the purchase of order ${order}`,
});
