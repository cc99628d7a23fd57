/** Looks up the purchase of the order in a request's path, because the rules can read only the orders that a command lists. */
import type { PurchaseContext } from "../../../../features/orders/purchase-command.ts";
import type { OrderNumber } from "../../../../lib/units.ts";
import type { Purchase } from "../../../../market/money/book/book.ts";
import { numbersOf } from "../../../../market/money/purchase.ts";
import { recordedFactsSince } from "../../../../market/versions.ts";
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

const lookUpsMax = 5;

/** Looks the purchase up again if an exchange has overtaken the look-up. A request with a version is refused then. */
function submitWithContext(call: MoneyCall<unknown>, command: MoneyCommand, lookUps = 1): void {
  const hasVersion = "purchaseVersion" in command;
  // Older rules have no book to check against, and refunds must not wait for a replica that is down.
  if ((call.context.replicas.rules?.version ?? recordedFactsSince) < recordedFactsSince && !hasVersion)
    return submitOrDryRun(call, command);
  const mayRepeat = !hasVersion && lookUps < lookUpsMax;
  withPurchase(call, (purchase) =>
    submitOrDryRun(
      call,
      { ...command, context: contextOf(purchase) },
      {
        followUp: ({ reason }) =>
          reason === "purchase-changed" && mayRepeat
            ? () => submitWithContext(call, command, lookUps + 1)
            : undefined,
      },
    ),
  );
}

/** A short form needs its purchase only if money leaves the till or the bank. So a card refund loads one order. */
export function submitShortForm(
  call: MoneyCall<unknown>,
  command: MoneyCommand & { readonly paidElsewhere?: boolean },
): void {
  (command.paidElsewhere ? submitWithContext : submitOrDryRun)(call, command);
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
  submitWithContext(call, command as unknown as MoneyCommand);
}
