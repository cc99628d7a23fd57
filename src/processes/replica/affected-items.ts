/**
 * Determines, when the leader appends an entry, which items the entry may change (market/core/write-set.ts). Only the
 * store knows the items of an existing order. So before the leader proposes a command that refers to an order, it looks
 * up that order's items.
 */

import { schema } from "../../app/schema.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import type { ItemId } from "../../lib/units.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { UnappliedEntries } from "../../market/core/write-set.ts";
import { WriteSet } from "../../market/core/write-set.ts";
import type { ClaimableItem } from "../../market/items/claimed-items.ts";
import type { Market } from "../../market/state/market.ts";
import { partsOf } from "../../market/tables/order-line.ts";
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
    // Use `ordersNumbered`, because the store's `order` method would queue behind clients' look-ups.
    return this.#store.ordersNumbered([order]).then(
      ([state]) => {
        if (state !== undefined)
          this.#itemsOfOrder.set(
            command,
            partsOf(state.order.lines).map(({ id }) => id),
          );
      },
      (error) => {
        // The store is overloaded or closed, so the order stays unknown.
        if (!(error instanceof OperatingFailure)) throw error;
      },
    );
  }

  /**
   * Returns the ids of the items whose stock the command's order took, as found by `load`, or `undefined` if they are
   * unknown.
   */
  readonly itemsOfOrder = (command: AnyCommand): readonly ItemId[] | undefined =>
    this.#itemsOfOrder.get(command);
}

/**
 * Computes the write set of one entry: the items that its `commands` may change. `earlier` describes the entries that
 * are appended before it and not yet applied to `market`.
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
 * Returns the items that a front-end must have claimed (acknowledged in advance) so that the leader need not wait for
 * it to acknowledge this entry. Returns `undefined` if no claim is enough, because a front-end could not tell from its
 * cached rows alone which of them the entry makes stale.
 */
export function itemsToClaim(writeSet: WriteSet): readonly ClaimableItem[] | undefined {
  if (writeSet.all || writeSet.lists) return undefined;
  // Unapplied entries may change the names of these items, or which bundles draw on their stock.
  if (writeSet.isPending("renames") || writeSet.isPending("relinks") || writeSet.isPending("additions"))
    return undefined;
  const { items, users } = writeSet.market;
  const changed: ClaimableItem[] = [];
  for (const id of writeSet.items) {
    const item = items[id - 1];
    if (item === undefined || users.has(id)) return undefined;
    changed.push(item);
  }
  return changed;
}

/** Converts a write set to the invalidation that is sent to lease holders. */
export function toInvalidationScope({ all, lists, items }: WriteSet): InvalidationScope {
  return all ? { kind: "all" } : { kind: lists ? "lists" : "items", items: [...items] };
}
