/**
 * Indexes a family of items by their options (size, colour), so that an imported row finds its variant quickly. A
 * family is all the items that came from spreadsheet rows with the same name, and may have thousands of members.
 */
import type { ItemRow } from "../../../market/tables/rows.ts";
import type { Pair } from "../cells/pair-list.ts";

/**
 * The items whose options do not contradict a row's options. For a row with size=M and color=red:
 * - An item with size=M and color=red is in `withSameOptions`.
 * - An item with size=M, color=red and material=wool is in `withMoreOptions`.
 * - An item with only size=M, or with size=M and material=wool, is in `lackingAnOption`.
 * - An item with size=M and colour=red is in `withSameOptions` too, because only the name of an option differs.
 * - An item with size=L contradicts the row, and is in none of these groups.
 */
export interface ItemsByOptionsMatch {
  readonly withSameOptions?: readonly ItemRow[];
  readonly withMoreOptions?: readonly ItemRow[];
  readonly lackingAnOption?: readonly ItemRow[];
}

type OptionsMatch = keyof ItemsByOptionsMatch | "contradicting";

const optionValue = (options: readonly Pair[], name: string): string | undefined =>
  options.find((option) => option.name === name)?.value;

function compareOptions(rowOptions: readonly Pair[], itemOptions: readonly Pair[]): OptionsMatch {
  // This list has the item's value for each option of the row, or `undefined` if the item has no option of that name.
  const itemValues = rowOptions.map(({ name }) => optionValue(itemOptions, name));
  if (rowOptions.some(({ value }, i) => itemValues[i] !== undefined && itemValues[i] !== value))
    return "contradicting";
  if (rowOptions.length < itemOptions.length && !itemValues.includes(undefined)) return "withMoreOptions";
  // The column may have been renamed, so that the row has Colour=red where the item has Color=red. An option whose name
  // the item lacks is therefore compared with the item's option at the same position.
  const valuesAgree = rowOptions.every(({ value }, i) => (itemValues[i] ?? itemOptions[i]?.value) === value);
  return valuesAgree && rowOptions.length === itemOptions.length ? "withSameOptions" : "lackingAnOption";
}

export class ItemFamily {
  readonly items: ReadonlySet<ItemRow>;
  readonly #optionsOf: (item: ItemRow) => readonly Pair[];
  /**
   * The items, indexed by option name and then by option value. The items that lack the option are under the value
   * `undefined`. The index of an option name is built when a row first needs it.
   */
  readonly #itemsByOptionValue = new Map<string, ReadonlyMap<string | undefined, readonly ItemRow[]>>();

  constructor(items: readonly ItemRow[], optionsOf: (item: ItemRow) => readonly Pair[]) {
    this.items = new Set(items);
    this.#optionsOf = optionsOf;
  }

  /** Returns the family's items whose options do not contradict `rowOptions`, grouped by how well they fit. */
  findCompatibleItems(rowOptions: readonly Pair[]): ItemsByOptionsMatch {
    // A compatible item must fit every option of the row. So it is enough to compare the items that fit one option,
    // and the option that the fewest items fit is the cheapest choice.
    const count = ([equal, lacking]: CompatibleItems): number => equal.length + lacking.length;
    const [fewestItems] = rowOptions
      .map((option) => this.#itemsCompatibleWith(option))
      .sort((a, b) => count(a) - count(b));
    // `fewestItems` is `undefined` if the row has no options. All items are then compared.
    const itemsToCompare = fewestItems?.flat() ?? this.items;
    return Object.groupBy(itemsToCompare, (item) => compareOptions(rowOptions, this.#optionsOf(item)));
  }

  #itemsCompatibleWith({ name, value }: Pair): CompatibleItems {
    const index =
      this.#itemsByOptionValue.get(name) ??
      Map.groupBy(this.items, (item) => optionValue(this.#optionsOf(item), name));
    this.#itemsByOptionValue.set(name, index);
    return [index.get(value) ?? [], index.get(undefined) ?? []];
  }
}

/** For one option of a row, such as size=M: the items that have the same value, and the items that lack that option. */
type CompatibleItems = readonly [equal: readonly ItemRow[], lacking: readonly ItemRow[]];
