/**
 * Keeps a client's retry after a restore from causing a second shipment or refund. It finds the idempotency keys of requests
 * from after the restore point, and makes the restored market refuse those of shipped orders that the restore drops.
 * The store's table `answers` holds the stored replies. A reply's `body` is the hash of its request's body, or whole batch.
 */

import { equalHash, type Hash128 } from "../../lib/hash128.ts";
import type { Position } from "../../lib/units.ts";
import { batchOrderKey } from "../../market/core/idempotency-keys.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import type { ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import type { Store } from "../../storage/store/port.ts";
import { readRange } from "../../storage/store/row-ranges.ts";
import type { KeyedRequest, ShippedOrder } from "../plan/later-history.ts";
import { tryApply } from "./apply-to-restored.ts";

const bytesPerRead = 1024 * 1024;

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
      // One read returns many stored replies, and may already have covered this position.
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
 * A batch with the client's key K stores the reply to its first order under K, and the others under keys derived from K
 * (market/core/idempotency-keys.ts). A retry finds the derived keys only through the reply under K. The restore drops that
 * reply if the batch began after `forkPosition`, the last change that the restored state shares with `store`. So each
 * order of such a batch is returned with K itself, and with its index in the batch.
 */
export async function findOrderRequests(
  store: Store,
  positions: readonly Position[],
  forkPosition: Position,
): Promise<ReadonlyMap<Position, KeyedRequest>> {
  const requests = new Map(await findKeyedRequests(store, positions));
  const lastOrderPosition = [...requests.keys()].at(-1);
  if (lastOrderPosition === undefined) return requests;
  // Keys are looked up by their first 32 bits, because formatting each key as a string would be too slow.
  const byKeyPrefix = Map.groupBy(requests, ([, { key }]) => key[0]);
  const snapshot = await store.openSnapshot();
  try {
    for (let readThrough: number = forkPosition; readThrough < lastOrderPosition;) {
      const range = await snapshot.rows("answers", readThrough, bytesPerRead);
      readThrough = readRange(
        "answers",
        range,
        readThrough,
        ({ id, body: batchHash, position: batchPosition }) => {
          // Only a batch's first reply has a `place`, which is its order's index in the batch.
          if (id.kind !== "key" || id.place === undefined) return;
          // A derived key does not reveal its batch, and the batch's size is not stored. So try every possible index.
          for (let index = 0; index < requestLimits.ordersPerBatch; index++) {
            const orderKey = index === id.place ? id.key : batchOrderKey(id.key, index);
            for (const [orderPosition, { key, body }] of byKeyPrefix.get(orderKey[0]) ?? [])
              if (orderPosition >= batchPosition && equalHash(key, orderKey))
                requests.set(orderPosition, {
                  key: id.key,
                  body,
                  batch: { place: index, content: batchHash },
                });
          }
        },
      );
    }
  } finally {
    await snapshot.close();
  }
  return requests;
}

/** The id that a command needs for its reply to be stored under a client's idempotency key. */
export const clientRequestId = <Keyed extends { readonly key: Hash128 }>(keyed: Keyed) =>
  // `earlier` would list the hashes under which older releases stored the same key.
  ({ kind: "client", ...keyed, earlier: [] }) as const;

/**
 * Makes the restored market refuse a retry of each order that was shipped or refunded, but that the restore drops. The commands
 * `keep-shipped-*` (features/holds/shipped-orders.ts) record the refusal under the order's hold, or else under its
 * request's idempotency key. If that key already has a stored reply, that reply stays.
 */
export async function refuseShippedRequests(
  restored: ReplayedMarket,
  orders: readonly ShippedOrder[],
): Promise<void> {
  // Go by ascending order number. The reply to a batch's first order must be stored first, because
  // only that reply holds the hash of the whole batch.
  for (const { order: number, hold, request } of orders.toSorted((a, b) => a.order - b.order)) {
    if (hold !== undefined) await tryApply(restored, { kind: "keep-shipped-hold", hold, number });
    else if (request !== undefined) {
      const { body, ...keyed } = request;
      const id = clientRequestId(keyed);
      await tryApply(restored, { kind: "keep-shipped-key", id, number }, { body });
    }
  }
}
