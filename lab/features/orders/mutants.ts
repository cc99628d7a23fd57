/** Deliberate bugs in placing and cancelling orders. The simulator must detect each of them. */
import { assertionDisablingEdits, type MutantTable } from "../../sim/mutant.ts";

export const mutants: MutantTable = {
  "time-of-its-own": {
    rule: "the result of applying a command depends only on the log",
    file: "features/orders/place-order.ts",
    from: "at: transaction.at,",
    to: "at: Date.now(),",
  },
  "sku-not-stored": {
    rule: "an order's line has the sku that its item had at the sale",
    file: "features/orders/sold-lines.ts",
    from: "itemWithId(market, id).sku ?? null",
    to: "null",
  },
  "lines-checked-alone": {
    rule: "the stock must suffice for all lines of an item together",
    file: "features/orders/place-order.ts",
    from: "(items[i] as Item).requested += (requests[i] as LineRequest).quantity;",
    to: `{
    const item = items[i] as Item;
    item.requested = Math.max(item.requested, (requests[i] as LineRequest).quantity);
  }`,
  },
  "limit-of-the-first-line-only": {
    rule: "every line's price limit is kept",
    file: "features/orders/place-order.ts",
    from: "checkPrice(side, item, lines[i] as LineRequest, i);",
    to: "(i === 0 ? checkPrice(side, item, lines[i] as LineRequest, i) : undefined);",
  },
  "cancelled-twice": {
    rule: "a cancelled order returns its stock once",
    file: "features/orders/cancel-order.ts",
    from: 'return state.cancellation === undefined ? state : { reason: "already-cancelled", order: number };',
    to: "return state;",
  },
  "cancellations-of-a-batch-not-seen": {
    rule: "a cancelled order returns its stock once, also within what is applied together",
    file: "market/state/stored-rows.ts",
    from: "if (known !== undefined) this.rememberOrder({ ...known, cancellation });",
    to: "",
  },
  "cancellation-returns-the-last-line": {
    rule: "a cancelled order returns all lines of an item",
    file: "features/orders/cancel-order.ts",
    from: "for (const line of remaining)",
    to: "for (const line of remaining.filter((_, i) => items.lastIndexOf(items[i]) === i))",
  },
  "cancellation-returns-the-first-line": {
    rule: "a cancelled order returns all lines of an item",
    file: "features/orders/cancel-order.ts",
    from: "for (const line of remaining)",
    to: "for (const line of remaining.filter((_, i) => items.indexOf(items[i]) === i))",
  },
  "cancellation-returns-the-first-item": {
    rule: "a cancelled order returns all its items",
    file: "features/orders/cancel-order.ts",
    from: "for (const line of remaining)",
    to: "for (const line of remaining.filter((_, i) => items[i] === items[0]))",
  },
  "cancellation-needs-room": {
    rule: "a cancellation is carried out even if the stock exceeds its maximum",
    file: "features/orders/order-request.ts",
    from: "cancellationMayExceedMaximum: true,",
    to: "cancellationMayExceedMaximum: false,",
  },
  "cancelled-items-untold": {
    rule: "a lease holder is told which items a cancellation changes",
    file: "market/core/write-set.ts",
    from: "else for (const item of items) this.items.add(item);",
    to: "",
    without: assertionDisablingEdits.writeSet,
  },
};

/** The simulator has no payment provider, so the histories of test/payouts must detect these. */
export const payoutMutants: MutantTable = {
  "key-for-each-attempt": {
    rule: "all attempts of a claim have one idempotency key",
    file: "features/orders/money/program-commands.ts",
    from: "payment, firstPayment, keyCount }",
    to: "payment, firstPayment, keyCount: keyCount + 100 * (attempt - 1) }",
  },
  "first-refusal-fails-the-claim": {
    rule: "a claim stays open while another attempt may still be paid",
    file: "features/orders/money/program-commands.ts",
    from: "claim.refusedAttempts.length + 1 === claim.attempts",
    to: "true",
  },
  "late-failure-unseen": {
    rule: "a refund that fails after it was done is owed again",
    file: "features/orders/money/copy-provider.ts",
    from: "known?.state === state",
    to: 'known?.state === state || known?.state === "done"',
  },
  "restore-leaves-no-doubt": {
    rule: "a person checks what the shop owed at the point of a restore",
    file: "market/money/book/book.ts",
    from: "restoredAt === undefined ? []",
    to: "true ? []",
  },
  "pending-refund-unlisted": {
    rule: "a purchase is listed while a refund is pending",
    file: "market/money/book/balance.ts",
    from: "pendingMinor === undefined ?",
    to: "true ?",
  },
};
