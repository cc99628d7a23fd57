/** Repeats a change of a book in a restored market. Movements keep their ids, so later changes still find them. */
import { choice, flag, list, optional, record, varint } from "../../../lib/codec.ts";
import {
  bookChanged,
  bookCopied,
  paymentChanged,
  paymentImplied,
} from "../../../market/changes/event-changes.ts";
import { command } from "../../../market/core/command.ts";
import { bookOf, isProviderRefund } from "../../../market/money/book/book.ts";
import { isPayment } from "../../../market/money/book/movements.ts";
import { numbersOf } from "../../../market/money/purchase.ts";
import { type BookChange, bookChange, type MovementRow } from "../../../market/tables/book-change.ts";
import { paymentWays, type RecordedEvent } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { orderFields, personalText } from "../../../market/values/field-codecs.ts";
import { purchaseCommandDefaults, purchaseFields, withBook } from "../purchase-command.ts";
import { newDraft, recordDraft } from "./draft.ts";

const statement = record("a statement", {
  paid: optional(1, choice(paymentWays)),
  reference: orderFields.reference,
  digest: optional(2, varint()),
  amountMinor: optional(8, varint()),
});

/** Only a restore sends this. The money has moved, whatever the restored market would allow, so nothing is checked. */
export const carryCommand = command({
  ...purchaseCommandDefaults,
  kind: "carry-book",
  code: 89,
  body: {
    ...purchaseFields,
    book: bookChange,
    isCopy: flag(1),
    references: list(personalText("a reference")),
    statement: optional(2, statement),
  },
  changes: [bookChanged, bookCopied, paymentChanged, paymentImplied],
  decide: (transaction, request) =>
    withBook(transaction, request, (purchase) =>
      recordDraft({
        ...newDraft(transaction, purchase, purchase.named, request.isCopy ? "book-copied" : "book-changed"),
        book: request.book,
        references: [...request.references],
        statement: request.statement && { paid: undefined, ...request.statement },
      }),
    ),
  describe: ({ order }) => `carry over a change of the book of order ${order}`,
});

type BookRecord = RecordedEvent<"payment-changed" | "book-changed" | "book-copied">;

/**
 * Returns the command for what fits the restored purchase, which is stopped if anything does not. Staff had looked at
 * another book, so their look is not repeated. `texts` are the change's, unless they were erased.
 */
export function carryBook(
  change: BookRecord,
  texts: BookRecord["texts"] | undefined,
  states: readonly OrderState[],
) {
  const { resumed: _, movements = [], states: changedStates = [], ...rest } = change.book ?? {};
  const before = bookOf({ states, missingOrders: [] });
  const isKnown = (id: string): boolean => before.movements.some((row) => row.id === id);
  const stands = (id: string): boolean => before.standing.some((row) => row.id === id);
  // Two copies of the market may each have copied the same refund of the provider, or recorded the same further payment.
  const isRepeated = (row: MovementRow): boolean =>
    !row.isOwn &&
    (isPayment(row) || (row.of !== undefined && isProviderRefund(row))) &&
    row.digest !== undefined &&
    before.movements.some(
      ({ id, digest, of, takenBackBy }) =>
        digest === row.digest &&
        of === row.of &&
        !takenBackBy &&
        !movements.some(({ takesBack }) => takesBack === id),
    );
  const kept = movements.filter((row) =>
    row.takesBack === undefined ? !isRepeated(row) : stands(row.takesBack),
  );
  const keptStates = changedStates.filter(({ id }) => isKnown(id) || kept.some((row) => row.id === id));
  const isExact = kept.length === movements.length && keptStates.length === changedStates.length;
  const book: BookChange = {
    ...rest,
    ...(kept.length > 0 && { movements: kept }),
    ...(keptStates.length > 0 && { states: keptStates }),
    ...(!isExact && { stop: "unchecked" }),
  };
  if (change.kind === "book-changed" && Object.keys(book).length === 0) return { isExact };
  const stated = change.kind === "payment-changed" && { statement: statementOf(change, texts?.reference) };
  const command = {
    ...({
      kind: "carry-book",
      order: change.order,
      context: { orders: numbersOf(states), isShared: false },
    } as const),
    ...{ book, isCopy: change.kind === "book-copied", references: texts?.references ?? [], ...stated },
  };
  return { command, isExact };
}

const statementOf = (
  { paid, digest, amountMinor }: RecordedEvent<"payment-changed">,
  reference: string | undefined,
) => ({
  ...(paid && { paid }),
  ...(reference !== undefined && { reference }),
  ...(digest !== undefined && { digest }),
  ...(amountMinor !== undefined && { amountMinor }),
});
