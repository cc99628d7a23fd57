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
