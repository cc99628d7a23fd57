/** Keeps the idempotency keys of carried changes, so that a client's retry does not ship or refund a second time. */

import type { Hash128 } from "../../../lib/hash128.ts";
import type { Position } from "../../../lib/units.ts";
import type { Store } from "../../store/port.ts";
import { readRange } from "../../store/row-ranges.ts";

const rangeBytes = 1024 * 1024;

/** The hashes by which the market recognises a repeated request. */
export interface KeyedRequest {
  readonly key: Hash128;
  readonly body: Hash128;
}

/** Finds the requests that were decided at these ascending positions. Those without a client's own key are absent. */
export async function keyedRequestsAt(
  store: Store,
  positions: readonly Position[],
): Promise<ReadonlyMap<Position, KeyedRequest>> {
  const requests = new Map<Position, KeyedRequest>();
  if (positions.length === 0) return requests;
  const requested = new Set(positions);
  const snapshot = await store.openSnapshot();
  try {
    let readThrough = 0;
    for (const next of positions) {
      if (next <= readThrough) continue;
      const range = await snapshot.rows("answers", next - 1, rangeBytes);
      readThrough = readRange("answers", range, next - 1, ({ id, body, position }) => {
        if (id.kind === "key" && requested.has(position)) requests.set(position, { key: id.key, body });
      });
      if (readThrough < next) break;
    }
  } finally {
    await snapshot.close();
  }
  return requests;
}
