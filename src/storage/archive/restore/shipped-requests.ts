/** Makes a restored market refuse the requests of dropped orders that were shipped (features/holds/shipped-orders.ts). */

import type { DroppedParcel } from "./dropped-parcels.ts";
import type { ReplayedMarket } from "./replay.ts";
import { runAsRestorer } from "./rewind.ts";

/** Records the shipped orders' requests as refused. An idempotency key that already has an answer keeps that answer. */
export async function refuseShippedRequests(
  restored: ReplayedMarket,
  parcels: readonly DroppedParcel[],
): Promise<void> {
  // Go in order of number: a batch's first answer must be stored first, because it has only the hash of the whole
  // batch.
  for (const { order: number, hold, request } of parcels.toSorted((a, b) => a.order - b.order)) {
    if (hold !== undefined) await runAsRestorer(restored, { kind: "keep-shipped-hold", hold, number });
    else if (request !== undefined) {
      const { body, ...keyed } = request;
      const id = { kind: "client", ...keyed, earlier: [] } as const;
      await runAsRestorer(restored, { kind: "keep-shipped-key", id, number }, { body });
    }
  }
}
