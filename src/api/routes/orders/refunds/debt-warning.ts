/** Warns if the rules took a refund for the correction of a reversed one, and so dropped a part of the buyer's claim. */
import type { Position } from "../../../../lib/units.ts";
import { refundSteps } from "../../../../market/money/order-amounts.ts";
import { withAllocations } from "../../../../market/money/refund-breakdown.ts";
import { eventsOfKind } from "../../../../market/tables/order-events.ts";
import type { OrderHistory } from "../../../../market/tables/rows.ts";

/** The warning for the command at `position`, if any. A correction has none, because it says what is right. */
export function debtWarning(history: OrderHistory, position: Position): string | undefined {
  if (eventsOfKind(history, "refund-reversed").length === 0) return undefined;
  const [before, last] = withAllocations(history.order, refundSteps(history)).slice(-2);
  if (last?.position !== position || last.kind === "reversal" || last.corrects || last.freedBy)
    return undefined;
  const closed = (before?.allocation.owedMinor ?? 0) - (last.allocation.owedMinor ?? 0);
  if (closed <= last.refundMinor) return undefined;
  return `Refund ${last.refundId} pays ${last.refundMinor}, but lowers owedMinor by ${closed}, because it counts as the correction of a reversed refund. If the buyer is still owed the other ${closed - last.refundMinor}, refund that too. To leave debts open, send paidElsewhere.`;
}
