/**
 * Determines which items a log entry may change (market/core/write-set.ts), so that the leader can invalidate them in
 * the caches. A command may refer to an existing order, whose items only the store knows. The leader looks up those
 * items before it proposes the command.
 */

import { schema } from "../../app/schema.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import type { ItemId } from "../../lib/units.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import { type UnappliedEntries, WriteSet } from "../../market/core/write-set.ts";
import type { AnnounceableItem } from "../../market/items/announced-items.ts";
import type { Market } from "../../market/state/market.ts";
import { linePartsOf } from "../../market/tables/order-line.ts";
import type { InvalidationScope } from "../../protocol/lease.ts";
import type { Store } from "../../storage/store/port.ts";

export class OrderItemLookup {
  readonly #store: Pick<Store, "ordersNumbered">;
  readonly #itemsOfOrder = new WeakMap<AnyCommand, readonly ItemId[]>();

  constructor(store: Pick<Store, "ordersNumbered">) {
    this.#store = store;
  }

  /**
   * Loads the items of the order that the command refers to. The promise resolves even if that order does not exist.
   * Returns `undefined` if the command refers to no order.
   */
  load(command: AnyCommand): Promise<void> | undefined {
    const order = schema.kindOf(command).loads(command).orders?.[0];
    if (order === undefined) return undefined;
    // Use `ordersNumbered`, because the store's `order` method would wait in the same queue as clients' look-ups.
    return this.#store.ordersNumbered([order]).then(
      ([state]) => {
        if (state !== undefined)
          this.#itemsOfOrder.set(
            command,
            linePartsOf(state.order.lines).map(({ id }) => id),
          );
      },
      (error) => {
        // An `OperatingFailure` means that the store is overloaded or closed. Ignore it, and leave the order's items
        // unknown.
        if (!(error instanceof OperatingFailure)) throw error;
      },
    );
  }

  /**
   * Returns the ids of the items in the order that the command refers to, as found by `load`. Returns `undefined` if
   * they are unknown.
   */
  readonly itemsOfOrder = (command: AnyCommand): readonly ItemId[] | undefined =>
    this.#itemsOfOrder.get(command);
}

/**
 * Computes the write set of one entry: the items that its `commands` may change. `earlier` describes the preceding
 * entries that have not been applied to `market` yet.
 */
export function computeWriteSet<C extends AnyCommand>(
  market: Market,
  commands: readonly C[],
  earlier: UnappliedEntries,
  itemsOfOrder: (command: C) => readonly ItemId[] | undefined,
): WriteSet {
  let current: C | undefined;
  const writeSet = new WriteSet(market, earlier, () => current && itemsOfOrder(current));
  for (const handler of schema.onStockReleased) handler.affects(writeSet);
  for (current of commands) schema.kindOf(current).affects(current, writeSet);
  for (const handler of schema.onStockReleased) handler.affects(writeSet);
  return writeSet;
}

/**
 * Returns the items that a log entry invalidates. If a front-end has announced them all (acknowledged their invalidation
 * in advance), the leader need not wait for it. Returns `undefined` if announcements cannot be used, because the entry may
 * also make other cached replies stale, such as lists or bundles.
 */
export function itemsToAnnounce(writeSet: WriteSet): readonly AnnounceableItem[] | undefined {
  if (writeSet.all || writeSet.lists) return undefined;
  // Earlier entries that are not applied yet may rename items, add them, or change the components of bundles. The
  // affected items then cannot be named reliably.
  if (writeSet.isPending("renames") || writeSet.isPending("relinks") || writeSet.isPending("additions"))
    return undefined;
  const { items, users } = writeSet.market;
  const changed: AnnounceableItem[] = [];
  for (const id of writeSet.items) {
    const item = items[id - 1];
    if (item === undefined || users.has(id)) return undefined;
    changed.push(item);
  }
  return changed;
}

/** Converts a write set (the items that an entry may change) to the cache invalidation that is sent to front-ends. */
export function toInvalidationScope({ all, lists, items }: WriteSet): InvalidationScope {
  return all ? { kind: "all" } : { kind: lists ? "lists" : "items", items: [...items] };
}
