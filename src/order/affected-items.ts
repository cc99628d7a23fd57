/**
 * Determines which items an entry may change, when the leader appends it (market/scope.ts). Only the store knows the items
 * of an order, so they are looked up before a command that names one is proposed.
 */

import { OperatingFailure } from "../base/failure.ts";
import type { ItemId } from "../base/units.ts";
import { schema } from "../features/schema.ts";
import type { ClaimableItem } from "../market/claimed-items.ts";
import type { AnyCommand } from "../market/command.ts";
import type { Market } from "../market/market.ts";
import { partsOf } from "../market/order-line.ts";
import type { Forecast } from "../market/scope.ts";
import { Scope } from "../market/scope.ts";
import type { Store } from "../store/port.ts";
import type { InvalidationScope } from "../wire/lease.ts";

export class OrderItems {
  readonly #store: Pick<Store, "ordersNumbered">;
  readonly #itemsOfOrder = new WeakMap<AnyCommand, readonly ItemId[]>();

  constructor(store: Pick<Store, "ordersNumbered">) {
    this.#store = store;
  }

  /** `undefined`: the command names no order. Otherwise resolves when the look-up is over, whether or not it found it. */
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

  /** One for each part of the order. `undefined`: they are unknown. */
  readonly itemsOfOrder = (command: AnyCommand): readonly ItemId[] | undefined =>
    this.#itemsOfOrder.get(command);
}

/** `commands` are those of one entry, which will be applied to `market` after the `earlier` ones. */
export function scopeOf<C extends AnyCommand>(
  market: Market,
  commands: readonly C[],
  earlier: Forecast,
  itemsOfOrder: (command: C) => readonly ItemId[] | undefined,
): Scope {
  let current: C | undefined;
  const scope = new Scope(market, earlier, () => current && itemsOfOrder(current));
  for (const { sequel } of schema.features) sequel?.affects(scope);
  for (current of commands) schema.kindOf(current).affects(current, scope);
  for (const { sequel } of schema.features) sequel?.affects(scope);
  return scope;
}

/**
 * The items that a front-end must have claimed to cover the entry. `undefined`: no claim covers it, because a front-end
 * could not tell from its cached rows alone which of them the entry outdates.
 */
export function itemsToClaim(scope: Scope): readonly ClaimableItem[] | undefined {
  if (scope.all || scope.lists) return undefined;
  // The market does not show yet what these items are called then, or what uses them.
  if (scope.isPending("renames") || scope.isPending("relinks") || scope.isPending("additions"))
    return undefined;
  const { items, users } = scope.market;
  const changed: ClaimableItem[] = [];
  for (const id of scope.items) {
    const item = items[id - 1];
    if (item === undefined || users.has(id)) return undefined;
    changed.push(item);
  }
  return changed;
}

/** As lease holders are told. */
export function invalidationOf({ all, lists, items }: Scope): InvalidationScope {
  return all ? { kind: "all" } : { kind: lists ? "lists" : "items", items: [...items] };
}
