/**
 * Lists items sorted by name, stock or sales. No index is kept for this: computing a page takes one pass over all
 * items, in short steps. Stocks can change between steps, so a page may mix values from different moments.
 */
import { firstIndexWhere } from "../../lib/binary-search.ts";
import type { ItemId } from "../../lib/units.ts";
import { type ItemFilter, ItemSearch, passesVisibilityFilter } from "./item-search.ts";
import { availableUnits, type StockedItem } from "./item-stock.ts";
import type { ItemTable, NamedItem } from "./item-table.ts";

export type ItemSortOrder = "id" | "name" | "stock" | "sales";

export interface ItemRankingQuery extends Omit<ItemFilter, "after"> {
  /** `stock` sorts by lowest stock first, and `sales` by highest volume first. */
  readonly sort: ItemSortOrder;
  /** Selects only items with at most this many available units. */
  readonly maxQuantity?: number;
  /** Selects only items that sort after this one, for fetching the next page. */
  readonly after?: ItemRank;
}

/** An item's place in a list: the value by which it is sorted, then its id. */
export interface ItemRank {
  readonly value: string | number;
  readonly id: ItemId;
}

export type RankableItem = NamedItem & StockedItem & { readonly volume: number };

export function itemRankOf(
  sort: ItemSortOrder,
  item: Pick<RankableItem, "id" | "name" | "quantity" | "volume">,
): ItemRank {
  const values = { id: item.id, name: item.name.toLowerCase(), stock: item.quantity, sales: -item.volume };
  return { value: values[sort], id: item.id };
}

function isBefore(a: ItemRank, b: ItemRank): boolean {
  return a.value === b.value ? a.id < b.id : a.value < b.value;
}

/** Items examined between two calls of `isTimeUp`. */
const itemsPerTimeCheck = 1_000;

interface RankedEntry<I> {
  readonly rank: ItemRank;
  readonly item: I;
}

/** Computes a sorted page of items in steps, between which the table may change. */
export class ItemRanking<I extends RankableItem> {
  readonly table: ItemTable<I>;
  readonly #query: ItemRankingQuery;
  readonly #search: ItemSearch<I> | undefined;
  #candidates: readonly I[] | undefined;
  #nextCandidateIndex = 0;
  /** The best-ranked items found so far, in order, and at most `limit` of them. */
  readonly #topItems: RankedEntry<I>[] = [];

  constructor(table: ItemTable<I>, query: ItemRankingQuery) {
    this.table = table;
    this.#query = query;
    const { after: _, ...filter } = query;
    if ((filter.topic ?? filter.q ?? filter.product) !== undefined)
      this.#search = new ItemSearch(table, { ...filter, limit: Number.POSITIVE_INFINITY });
  }

  /**
   * Computes the page. Returns `undefined` if it paused because `isTimeUp` returned true; call it again to continue.
   */
  run(isTimeUp: () => boolean = () => false): I[] | undefined {
    this.#candidates ??= this.#search === undefined ? this.table.items : this.#search.run(isTimeUp);
    if (this.#candidates === undefined) return undefined;
    while (this.#nextCandidateIndex < this.#candidates.length) {
      const end = Math.min(this.#candidates.length, this.#nextCandidateIndex + itemsPerTimeCheck);
      for (; this.#nextCandidateIndex < end; this.#nextCandidateIndex++)
        this.#insertIfOnPage(this.#candidates[this.#nextCandidateIndex] as I);
      if (end < this.#candidates.length && isTimeUp()) return undefined;
    }
    return this.#topItems.map(({ item }) => item);
  }

  #insertIfOnPage(item: I): void {
    const { sort, maxQuantity, after, limit } = this.#query;
    if (!passesVisibilityFilter(this.#query, item)) return;
    const quantity = availableUnits(this.table.items, item);
    if (maxQuantity !== undefined && quantity > maxQuantity) return;
    const rank = itemRankOf(sort, quantity === item.quantity ? item : { ...item, quantity });
    if (after !== undefined && !isBefore(after, rank)) return;
    const last = this.#topItems.at(-1);
    const isFull = this.#topItems.length >= limit;
    if (isFull && last !== undefined && !isBefore(rank, last.rank)) return;
    const low = firstIndexWhere(
      0,
      this.#topItems.length,
      (i) => !isBefore((this.#topItems[i] as RankedEntry<I>).rank, rank),
    );
    if (isFull) this.#topItems.pop();
    this.#topItems.splice(low, 0, { rank, item });
  }
}
