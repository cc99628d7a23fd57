/**
 * Finds and stores the idempotency keys that a restore keeps: those of the changes that it carries over, and those of the
 * shipped orders that it drops. These keys keep a client's retry after the restore from causing a second shipment or
 * refund.
 */

import { equalHash, type Hash128 } from "../../lib/hash128.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import { batchOrderKey } from "../../market/core/idempotency-keys.ts";
import type { BatchMember } from "../../market/values/request-id.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import type { ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import type { Store } from "../../storage/store/port.ts";
import { readRange } from "../../storage/store/row-ranges.ts";
import { applyRestoreCommand } from "./protecting-commands.ts";

const bytesPerRead = 1024 * 1024;

/** The hashes of a request's idempotency key and body, by which the market recognises a repetition of that request. */
export interface KeyedRequest {
  readonly key: Hash128;
  readonly body: Hash128;
  readonly batch?: BatchMember;
}

export interface ShippedOrder {
  readonly order: OrderNumber;
  /** The hold that became the order. */
  readonly hold?: Hash128 | undefined;
  /** The request that placed the order, if the order did not come from a hold. */
  readonly request?: KeyedRequest | undefined;
}

/**
 * Finds the client requests whose commands are at these positions, which must be ascending. Requests for which the
 * client sent no idempotency key are left out.
 */
export async function findKeyedRequests(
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
      const range = await snapshot.rows("answers", next - 1, bytesPerRead);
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

/**
 * Finds the idempotency keys of the requests that placed the orders at these positions.
 *
 * For an order in a batch that began after position `shared`, it returns the batch's key instead of the order's own
 * derived key. A derived key works only while the market stores the reply to the batch's first order
 * (market/core/idempotency-keys.ts).
 */
export async function findOrderRequests(
  store: Store,
  positions: readonly Position[],
  shared: Position,
): Promise<ReadonlyMap<Position, KeyedRequest>> {
  const requests = new Map(await findKeyedRequests(store, positions));
  // Each order of a batch has its own key, derived from the batch's idempotency key and the order's index. The batch's
  // size is not stored, so the loop below tries every possible index. It finds keys by their first 32 bits, because
  // formatting each key as a string would be too slow.
  const byFirstWord = Map.groupBy(requests, ([, { key }]) => key[0]);
  const last = [...requests.keys()].at(-1);
  if (last === undefined) return requests;
  const snapshot = await store.openSnapshot();
  try {
    for (let after: number = shared; after < last; ) {
      const range = await snapshot.rows("answers", after, bytesPerRead);
      after = readRange("answers", range, after, ({ id, body: content, position }) => {
        if (id.kind !== "key" || id.place === undefined) return;
        for (let place = 0; place < requestLimits.ordersPerBatch; place++) {
          const stored = place === id.place ? id.key : batchOrderKey(id.key, place);
          for (const [at, { key, body }] of byFirstWord.get(stored[0]) ?? [])
            if (at >= position && equalHash(key, stored))
              requests.set(at, { key: id.key, body, batch: { place, content } });
        }
      });
    }
  } finally {
    await snapshot.close();
  }
  return requests;
}

/**
 * Handles orders that were shipped, but that the restore drops. It stores a refusal for each order's request, so that a
 * retry does not place the order again. If the request's idempotency key already has a stored reply, that reply stays.
 * The commands are in features/holds/shipped-orders.ts.
 */
export async function refuseShippedRequests(
  restored: ReplayedMarket,
  parcels: readonly ShippedOrder[],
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
