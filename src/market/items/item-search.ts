/** Searches items by topic and by a part of their name or title, ignoring case (search-text.ts). */
import { present } from "../../lib/assert.ts";
import type { ItemId } from "../../lib/units.ts";
import { normalizeForSearch } from "../values/search-text.ts";
import { type ItemTable, isHidden, isRetired, type NamedItem, variantsOf } from "./item-table.ts";
import {
  itemsPerBlock,
  makeTextBlock,
  matchingItemsMask,
  prepareTextQuery,
  type TextBlock,
  type TextQuery,
} from "./text-block.ts";

/** A filter for items. An item matches only if it meets all given conditions. */
export interface ItemFilter {
  readonly topic?: string;
  readonly product?: string;
  /** The text to search for in the item's name or title. */
  readonly q?: string;
  /** Search for `q` in the sku too. */
  readonly searchSkus?: boolean;
  /** Search for each word of `q` by itself. An item must have them all, in any order. */
  readonly searchWords?: boolean;
  /** Selects only items with a higher id. */
  readonly after?: ItemId;
  readonly limit: number;
  /** List retired items instead of active items. */
  readonly retired?: boolean;
  /** Leave hidden items out. */
  readonly isPublic?: boolean;
}

export const passesVisibilityFilter = (
  { retired = false, isPublic }: Omit<ItemFilter, "after">,
  item: NamedItem,
): boolean => isRetired(item) === retired && !(isPublic && isHidden(item));

/**
 * The number of blocks searched between two calls of `isTimeUp`. That takes half a millisecond, even if all of them
 * must be built first.
 */
const blocksPerTimeCheck = 16;

/**
 * An item search that can pause while the table changes. Its result is correct for the moment at which it finishes,
 * because blocks of items that changed in the meantime are searched again.
 */
export class ItemSearch<I extends NamedItem> {
  readonly table: ItemTable<I>;
  readonly #filter: ItemFilter;
  /** An item must match all of these. Undefined if no item can match. */
  readonly #queries: readonly TextQuery[] | undefined;
  /**
   * The blocks of items searched so far, in order of id, beginning where the filter's `after` cursor points. For each
   * block, `#matchMasks` has a bit mask of its matching items.
   */
  readonly #searchedBlocks: TextBlock[] = [];
  readonly #matchMasks: number[] = [];

  constructor(table: ItemTable<I>, filter: ItemFilter) {
    this.table = table;
    this.#filter = filter;
    const { topic, q, searchWords } = filter;
    const parts = searchWords && q ? [...new Set(normalizeForSearch(q).split(" "))] : [q];
    const queries = (topic ?? q) === undefined ? [] : parts.map((part) => prepareTextQuery(part, topic));
    this.#queries = queries.every((query) => query !== undefined) ? queries : undefined;
  }

  /**
   * Returns the first matching items, ascending by id, in their current state. Returns `undefined` if the search paused
   * because `isTimeUp` returned true; call it again to continue.
   */
  run(isTimeUp: () => boolean = () => false): I[] | undefined {
    const { items, textBlocks } = this.table;
    const { after = 0, limit, topic, q, product } = this.#filter;
    const isListed = (item: NamedItem): boolean => passesVisibilityFilter(this.#filter, item);
    if (product !== undefined) {
      const isFound = (item: I): boolean => item.id > after && isListed(item) && this.#matchesTextQuery(item);
      return firstMatchingItems(variantsOf(this.table, product), isFound, 0, limit);
    }
    if (topic === undefined && q === undefined) return firstMatchingItems(items, isListed, after, limit);
    if (this.#queries === undefined) return [];
    const found: I[] = [];
    const first = Math.floor(after / itemsPerBlock);
    let searched = 0;
    for (let i = 0; (first + i) * itemsPerBlock < items.length && found.length < limit; i++) {
      const start = (first + i) * itemsPerBlock;
      let block = textBlocks[first + i];
      if (block === undefined || block !== this.#searchedBlocks[i]) {
        if (searched === blocksPerTimeCheck) {
          if (isTimeUp()) return undefined;
          searched = 0;
        }
        searched++;
        block ??= makeTextBlock(items.slice(start, start + itemsPerBlock));
        textBlocks[first + i] = block;
        this.#searchedBlocks[i] = block;
        this.#matchMasks[i] = this.#matchMask(block);
      }
      for (let matches = this.#matchMasks[i] as number; matches !== 0; matches &= matches - 1) {
        const item = present(items[start + 31 - Math.clz32(matches & -matches)], "an item of a block");
        if (item.id > after && found.length < limit && isListed(item)) found.push(item);
      }
    }
    return found;
  }

  #matchesTextQuery(item: I): boolean {
    return this.#queries?.length === 0 || this.#matchMask(makeTextBlock([item])) !== 0;
  }

  #matchMask(block: TextBlock): number {
    const { searchSkus } = this.#filter;
    return (
      this.#queries?.reduce(
        (mask, query) => mask && mask & matchingItemsMask(block, query, searchSkus),
        -1,
      ) ?? 0
    );
  }
}

function firstMatchingItems<I>(
  items: readonly I[],
  isListed: (item: I) => boolean,
  after: number,
  limit: number,
): I[] {
  const found: I[] = [];
  for (let i = after; i < items.length && found.length < limit; i++) {
    const item = items[i] as I;
    if (isListed(item)) found.push(item);
  }
  return found;
}
