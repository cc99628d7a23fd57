/**
 * Determines which items an entry may change, when the leader appends it (market/core/write-set.ts). Only the store knows the items
 * of an order, so they are looked up before a command that names one is proposed.
 */

import { schema } from "../../app/schema.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import type { ItemId } from "../../lib/units.ts";
import type { AnyCommand } from "../../market/core/command.ts";
import type { Unapplied } from "../../market/core/write-set.ts";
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
   * Looks up the order that the command names, and resolves whether or not it exists. Returns `undefined` if the command
   * names none.
   */
  load(command: AnyCommand): Promise<void> | undefined {
    const order = schema.kindOf(command).loads(command).orders?.[0];
    if (order === undefined) return undefined;
    // `order` would queue behind clients' lookups; `ordersNumbered` does not.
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

  /** The item of each part of the order that the command names; `undefined` if the items are unknown. */
  readonly itemsOfOrder = (command: AnyCommand): readonly ItemId[] | undefined =>
    this.#itemsOfOrder.get(command);
}

/** The write set of one entry's `commands`, which will be applied to `market` after the `earlier` ones. */
export function writeSetOf<C extends AnyCommand>(
  market: Market,
  commands: readonly C[],
  earlier: Unapplied,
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
 * The items that a front-end must have claimed to cover the entry. Returns `undefined` if no claim can cover it,
 * because a front-end could not tell from its cached rows alone which of them the entry outdates.
 */
export function itemsToClaim(writeSet: WriteSet): readonly ClaimableItem[] | undefined {
  if (writeSet.all || writeSet.lists) return undefined;
  // Pending entries may change the names of these items, or which other items use them.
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
export function invalidationOf({ all, lists, items }: WriteSet): InvalidationScope {
  return all ? { kind: "all" } : { kind: lists ? "lists" : "items", items: [...items] };
}
