/**
 * Collects the existing items that a row may mean, in a table with option columns such as `Size`. These items are the
 * row's *family*: for the row `Mug` in size `Large`, the market's mugs in all sizes.
 *
 * The row's name alone does not find them, because an item's name depends on the other rows of the file that added it:
 *
 *   the earlier file had                               item                  product
 *   no other row `Mug`                                 Mug                   (none)
 *   `Mug` in several sizes                             Mug - Large           Mug
 *   two products `Mug`, this one with the key `mug-2`  Mug (mug-2) - Large   Mug (mug-2)
 *
 * The market keeps options only for the variants of a product. In the first case, the size is therefore kept in the
 * item's *source*, a record with digests of the name (`handle`) and the options of the row that added the item.
 */

import type { ItemRow } from "../../../market/tables/rows.ts";
import type { Pair } from "../cells/pair-list.ts";
import type { Finding } from "../findings/finding.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import type { ItemAndProductNames, OptionColumnsIdentity } from "../interpret/columns/row-identity.ts";
import { genericTableSystem, optionDigests, storedOptionDigests } from "../interpret/table-variant.ts";
import type { CandidateItems } from "./candidate-items.ts";
import { ItemFamily, type ItemsByOptionsMatch } from "./item-family.ts";
import { isSameName } from "./item-likeness.ts";

/** A row, together with the existing items that the row may mean. The examples are for `Mug` in `Large`. */
export interface VariantSearch {
  readonly row: ItemFileRow;
  /**
   * The form of `row.name`, which depends on the current file's other rows: "bare" (`Mug`), "with options"
   * (`Mug - Large`), or "with code" (`Mug (SKU-7)`).
   */
  readonly nameForm: "bare" | "with options" | "with code";
  /** The row's `options`, its `nameWithoutOptions` (`Mug`), and its `source`. */
  readonly identity: OptionColumnsIdentity;
  /** The existing items that were fetched for the current batch of rows. */
  readonly candidates: CandidateItems;
  /** The names that the row's item and product have if the item is a variant: the second or third line above. */
  readonly variantNames: ItemAndProductNames;
  /** The row, renamed as in the third line above if the market has that product. */
  readonly rowWithMarketNames: ItemFileRow;
  /** The market's variants of the row's product. */
  readonly marketVariants: readonly ItemRow[];
  /**
   * Those variants, and the items without a product that earlier imports of a row `Mug` have added (the first line
   * above).
   */
  readonly family: ReadonlySet<ItemRow>;
  /** The family's items whose options do not contradict the row's, grouped by how well their options fit. */
  readonly byOptions: ItemsByOptionsMatch;
}

/** What a row does to its item, once the search has ended. */
export interface TableRowPlan {
  /** The row, with the name, product and options that its item will have. */
  readonly row: ItemFileRow;
  /** Whether the row's source should be stored with the item. */
  readonly wantsSource: boolean;
  /** The existing items that this new row may duplicate. */
  readonly possibleDuplicates?: readonly ItemRow[];
  /** A warning to show only if the row changes something. */
  readonly note?: Finding | undefined;
}

/** The family's items whose options do not contradict the row's, with the closest first. */
export function itemsFittingOptions({ byOptions }: VariantSearch): readonly ItemRow[] {
  const { withSameOptions = [], withMoreOptions = [], lackingAnOption = [] } = byOptions;
  return [...withSameOptions, ...withMoreOptions, ...lackingAnOption];
}

function nameFormOf({ name }: ItemFileRow, identity: OptionColumnsIdentity): VariantSearch["nameForm"] {
  if (isSameName(name, identity.nameWithoutOptions)) return "bare";
  return isSameName(name, identity.plainNames.name) ? "with options" : "with code";
}

/** Builds the searches of one file. It caches families and options, because thousands of rows may share them. */
export class VariantSearchBuilder {
  readonly #optionsByItem = new WeakMap<ItemRow, readonly Pair[]>();
  readonly #families = new WeakMap<CandidateItems, Map<string, ItemFamily>>();

  build(row: ItemFileRow, identity: OptionColumnsIdentity, candidates: CandidateItems): VariantSearch {
    // `plainNames.product` is `Mug`, and `namesWithId.product` is `Mug (mug-2)`.
    const { plainNames, namesWithId, source } = identity;
    const variantsOf = ({ product }: ItemAndProductNames): readonly ItemRow[] =>
      product ? candidates.variantsOf(product) : [];
    const marketHasProductWithId = variantsOf(namesWithId).length > 0;
    const variantNames = marketHasProductWithId ? namesWithId : plainNames;
    const marketVariants = variantsOf(variantNames);
    // The items that earlier imports added as plain `Mug` do not belong to the product `Mug (mug-2)`.
    const itemsOfEarlierRows = marketHasProductWithId ? [] : candidates.withHandleOf(source);
    const familiesOfBatch = this.#families.get(candidates) ?? new Map<string, ItemFamily>();
    const familyKey = `${source.handle} ${variantNames.product}`;
    const family =
      familiesOfBatch.get(familyKey) ??
      new ItemFamily([...marketVariants, ...itemsOfEarlierRows], (item) =>
        this.#optionDigestsOf(item, candidates),
      );
    familiesOfBatch.set(familyKey, family);
    this.#families.set(candidates, familiesOfBatch);
    return {
      row,
      nameForm: nameFormOf(row, identity),
      identity,
      candidates,
      variantNames,
      rowWithMarketNames: marketHasProductWithId ? { ...row, ...namesWithId } : row,
      marketVariants,
      family: family.items,
      byOptions: family.findCompatibleItems(storedOptionDigests(source)),
    };
  }

  /** Returns the item's options as digests, which is the only form in which a source has them. */
  #optionDigestsOf(item: ItemRow, candidates: CandidateItems): readonly Pair[] {
    const cached = this.#optionsByItem.get(item);
    if (cached) return cached;
    const source = candidates.sourceOf(item);
    const ownOptions = item.links?.product?.options ?? [];
    // Options can be read from a source only if it comes from a table that no shop exported.
    const areOptionsInSource = ownOptions.length === 0 && source?.system === genericTableSystem;
    const digests = areOptionsInSource ? storedOptionDigests(source) : optionDigests(ownOptions);
    this.#optionsByItem.set(item, digests);
    return digests;
  }
}
