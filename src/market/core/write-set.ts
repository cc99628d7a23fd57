/**
 * A write set lists the items that a log entry may change, and is computed before the entry is applied. Front-ends and
 * catalogs with a cache lease must drop these items from their caches before the entry is committed. So a write set may
 * include too much, but never too little.
 */
import type { ItemId, OrderNumber } from "../../lib/units.ts";
import type { ItemReference } from "../items/item-reference.ts";
import { lookUpByCleanName, lookUpItem } from "../items/item-table.ts";
import type { Market } from "../state/market.ts";
import { newOrderNumber } from "../state/order-numbers.ts";

/** The possible effects of commands that are appended but not yet applied to the market. */
export interface PendingEffects {
  ticks: number;
  /** The number of commands that may add items, or give an item a sku. */
  additions: number;
  /** The number of commands that may rename an item. */
  renames: number;
  /** The number of commands that may change which items depend on each other, for example by editing `uses`. */
  relinks: number;
  /**
   * The holds whose lines may be changed by the unapplied commands. Each is identified by the first 32 bits of its id.
   */
  readonly revised: number[];
  /** The number of commands that may create an order. */
  orders: number;
  /**
   * The unapplied commands may start timers that change stock, such as a hold's expiry. This is the shortest of them in
   * ticks, or infinity if there is none.
   */
  shortestTimer: number;
}

/** What is known about the earlier log entries that are not applied yet. */
export interface UnappliedEntries extends Readonly<PendingEffects> {
  /**
   * Returns the write sets of the unapplied entries, if known. An array here would keep all earlier write sets from
   * being garbage-collected.
   */
  readonly writeSets?: () => readonly WriteSet[];
}

export function combinePendingEffects(forecasts: Iterable<Readonly<PendingEffects>>): PendingEffects {
  const counts = { ticks: 0, additions: 0, renames: 0, relinks: 0, orders: 0 };
  const sum: PendingEffects = { ...counts, revised: [], shortestTimer: Number.POSITIVE_INFINITY };
  for (const { ticks, additions, renames, relinks, revised, orders, shortestTimer } of forecasts) {
    sum.relinks += relinks;
    for (const row of revised) sum.revised.push(row);
    sum.ticks += ticks;
    sum.additions += additions;
    sum.renames += renames;
    sum.orders += orders;
    sum.shortestTimer = Math.min(sum.shortestTimer, shortestTimer);
  }
  return sum;
}

export class WriteSet {
  /** The market's applied state, without this entry and the other unapplied ones. */
  readonly market: Market;
  /** The possible effects of the commands in this log entry that have been examined so far. */
  readonly forecast: PendingEffects = combinePendingEffects([]);
  readonly items = new Set<ItemId>();
  /**
   * Whether the log entry may change which items exist or appear in a list, so that cached lists must be invalidated.
   */
  lists = false;
  /** Whether the log entry may change any item at all, so that all cached items must be invalidated. */
  all = false;
  readonly #earlierEntries: UnappliedEntries;
  readonly #itemsOfOrder: (order: OrderNumber) => readonly ItemId[] | undefined;

  /** `itemsOfOrder` returns `undefined` if the order's items are unknown. */
  constructor(
    market: Market,
    earlier: UnappliedEntries,
    itemsOfOrder: (order: OrderNumber) => readonly ItemId[] | undefined,
  ) {
    this.market = market;
    this.#earlierEntries = earlier;
    this.#itemsOfOrder = itemsOfOrder;
  }

  /** The tick that the market will have reached when the current command is applied. */
  get tick(): number {
    return this.market.ticks + this.#earlierEntries.ticks + this.forecast.ticks;
  }

  /** The shortest timeout, in ticks, that any earlier command will start when it is applied. */
  get shortestTimer(): number {
    return Math.min(this.#earlierEntries.shortestTimer, this.forecast.shortestTimer);
  }

  /**
   * Whether an earlier command that is not applied yet may add items, rename items, or change their product or bundle
   * links, depending on `what`.
   */
  isPending(what: "additions" | "renames" | "relinks"): boolean {
    return this.#earlierEntries[what] + this.forecast[what] > 0;
  }

  /**
   * Whether an earlier, unapplied command may change the lines of a hold. `row` identifies the hold: it is the first 32
   * bits of the hold's id.
   */
  mayHoldBeChanged(row: number): boolean {
    return this.#earlierEntries.revised.includes(row) || this.forecast.revised.includes(row);
  }

  /**
   * Adds the referenced item and its components to the write set. Sets `all` instead if earlier, unapplied commands
   * could change which item the reference means:
   * - If they add items, only an id or an exact name is reliable. A new item could match an inexact name better, or
   *   take the SKU.
   * - If they rename items, only an id is reliable.
   */
  addItem(reference: ItemReference): void {
    if (this.isPending("relinks")) this.all = true;
    if (this.all) return;
    const mayBeRenamed = this.isPending("renames");
    const mayBeNew = mayBeRenamed || this.#earlierEntries.additions + this.forecast.additions > 0;
    const isUncertain = reference.kind === "sku" ? mayBeNew : reference.kind === "name" && mayBeRenamed;
    const item = isUncertain
      ? undefined
      : (mayBeNew ? lookUpItem : lookUpByCleanName)(this.market, reference);
    if (item !== undefined) this.items.add(item.id);
    else if (mayBeNew) this.all = true;
    if (item?.links?.uses !== undefined) for (const { id } of item.links.uses) this.items.add(id);
  }

  /** Adds every item that earlier, unapplied commands may change or create. */
  addUnappliedItems(): void {
    const earlier = this.#earlierEntries.writeSets?.();
    if (earlier === undefined || [this, ...earlier].some(({ all, lists }) => all || lists)) this.all = true;
    else for (const { items } of earlier) for (const item of items) this.items.add(item);
  }

  /**
   * Adds the items of an order to the write set. `order` must be the first order that the command loads from the store
   * (see the command's `loads` function).
   */
  addItemsOfOrder(order: OrderNumber): void {
    // This order number will still be unassigned when the command is applied, so the command changes no item.
    if (order >= newOrderNumber(this.market) + this.#earlierEntries.orders + this.forecast.orders) return;
    const items = this.#itemsOfOrder(order);
    if (items === undefined) this.all = true;
    else for (const item of items) this.items.add(item);
  }
}
