/** Looks up the purchase of the order in a request's path, because the rules can read only the orders that a command lists. */
import type { PurchaseContext } from "../../../../features/orders/purchase-command.ts";
import type { OrderNumber } from "../../../../lib/units.ts";
import type { Purchase } from "../../../../market/money/book/book.ts";
import { numbersOf } from "../../../../market/money/purchase.ts";
import { TableReads } from "../../../http/exports/table-reads.ts";
import { failureResponder } from "../../../http/handler-failure.ts";
import { readTimedOut } from "../../../http/request/problem.ts";
import type { Call, NewCommand, StaffEntries } from "../../../http/route.ts";
import { type FoundPurchase, readPurchase } from "../reading/read-purchase.ts";
import { type DryRunCommand, submitOrDryRun } from "./dry-run.ts";

/** The purchase has no orders if the named one does not exist. */
export function withPurchase(
  call: Call<OrderNumber, unknown, unknown>,
  use: (purchase: FoundPurchase, reads: TableReads) => void | Promise<void>,
): void {
  void TableReads.open(call.context)
    .then(async (reads) => await use(await readPurchase(reads, call.parameter), reads))
    .catch(failureResponder(call, readTimedOut));
}

export const contextOf = ({ states, isShared = false, restoredAt }: Purchase): PurchaseContext => ({
  orders: numbersOf(states),
  isShared,
  ...(restoredAt !== undefined && { restoredAt }),
});

type MoneyCall<Body> = Call<OrderNumber, { readonly dryRun?: boolean }, Body & StaffEntries>;
type MoneyCommand = Exclude<DryRunCommand, { readonly kind: "place" }>;

/** A short form needs its purchase only if money leaves the till or the bank. So a card refund loads one order. */
export function submitShortForm(
  call: MoneyCall<unknown>,
  command: MoneyCommand & { readonly paidElsewhere?: boolean },
): void {
  if (command.paidElsewhere)
    withPurchase(call, (purchase) => submitOrDryRun(call, { ...command, context: contextOf(purchase) }));
  else submitOrDryRun(call, command);
}

/** Submits the body's fields as a command of this kind. */
export function submitMoneyChange<Kind extends MoneyCommand["kind"]>(
  call: MoneyCall<
    Omit<Extract<NewCommand, { readonly kind: Kind }>, "kind" | "order" | "context"> & {
      readonly version?: number;
    }
  >,
  kind: Kind,
): void {
  const { note: _, movement: __, version, ...fields } = call.body;
  const command = {
    ...fields,
    kind,
    order: call.parameter,
    ...(version !== undefined && { purchaseVersion: version }),
  };
  withPurchase(call, (purchase) =>
    submitOrDryRun(call, { ...command, context: contextOf(purchase) } as MoneyCommand),
  );
}
