/**
 * Makes a restored market refuse a retry of any request whose order was shipped and then dropped by the restore
 * (features/holds/shipped-orders.ts).
 */

import type { ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import type { DroppedParcel } from "./dropped-parcels.ts";
import { applyRestoreCommand } from "./protecting-commands.ts";

/**
 * Handles orders that were shipped, but that the restore drops. It stores a refusal for each order's request, so that a
 * retry does not place the order again. If the request's idempotency key already has a stored reply, that reply stays.
 */
export async function refuseShippedRequests(
  restored: ReplayedMarket,
  parcels: readonly DroppedParcel[],
): Promise<void> {
  // Process the parcels by ascending order number. The reply to a batch's first order must be stored first, because
  // only that reply holds the hash of the whole batch.
  for (const { order: number, hold, request } of parcels.toSorted((a, b) => a.order - b.order)) {
    if (hold !== undefined) await applyRestoreCommand(restored, { kind: "keep-shipped-hold", hold, number });
    else if (request !== undefined) {
      const { body, ...keyed } = request;
      const id = { kind: "client", ...keyed, earlier: [] } as const;
      await applyRestoreCommand(restored, { kind: "keep-shipped-key", id, number }, { body });
    }
  }
}
