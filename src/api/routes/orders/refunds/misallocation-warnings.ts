/** After a correction, names the refunds that had to take from other parts, and could now take from their own. */
import type { Position } from "../../../../lib/units.ts";
import { refundSteps } from "../../../../market/money/order-amounts.ts";
import { RefundAllocator } from "../../../../market/money/refund-allocator.ts";
import { eventsOfKind } from "../../../../market/tables/order-events.ts";
import type { OrderHistory } from "../../../../market/tables/rows.ts";

/** The reply's added fields, if the command at `position` was a correction that left such refunds. */
export function misallocationWarnings(history: OrderHistory, position: Position) {
  if (eventsOfKind(history, "refund-corrected").at(-1)?.position !== position) return undefined;
  const steps = refundSteps(history);
  const allocator = new RefundAllocator(history.order, steps, steps.length, "ignored");
  const withdrawn = new Set(steps.flatMap(({ kind, refundId }) => (kind === "reversal" ? refundId : [])));
  const misallocated = steps.flatMap(({ refundId, exchangedFor }) => {
    const amountMinor = withdrawn.has(refundId) ? 0 : allocator.misallocatedAmount(refundId);
    return amountMinor > 0 ? { refundId, amountMinor, exchangedFor } : [];
  });
  const warnings = misallocated.map(({ refundId, amountMinor, exchangedFor }) => {
    const advice =
      exchangedFor === undefined
        ? `To move that back, correct refund ${refundId} with "reallocate": true. Its amount stays.`
        : "It is an exchange's credit, which cannot be corrected, so name the refundMinor when you refund those parts.";
    return `Refund ${refundId} has taken ${amountMinor} from other parts of the order than it was for, so those refund too little. ${advice}`;
  });
  return warnings.length === 0 ? undefined : { warnings, misallocated };
}
