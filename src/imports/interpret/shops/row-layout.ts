/**
 * Defines `RowLayout`, which declares the columns by which an imported file groups its rows into products and their
 * variants, such as a shirt and its sizes. It describes either a shop platform's export or a generic table: a
 * spreadsheet from no known platform that has columns such as `Size` or `Parent`. The functions apply it to one row.
 *
 * A list of headings names one column: the first of those headings that the file has. Only `discounts` names several
 * columns. The parameter `cellUnder` of the functions returns the row's cell under such a list of headings.
 */

import { type Pair, readPairs } from "../../cells/pair-list.ts";
import type { CellByHeading } from "./shop-format.ts";

/** A condition on a row. It is true if the pattern matches the row's cell under the headings. */
type RowCondition = readonly [pattern: RegExp, ...headings: string[]];

export interface RowLayout {
  /** Whether the user has said that a row without options, beside its variants, is an item of its own. */
  readonly productRowsAreItems?: boolean;
  /**
   * The column whose value all rows of one product share, such as `blue-shirt`. By default it is the name column. A row
   * with neither a handle nor a name belongs to the product of the previous row.
   */
  readonly handle?: readonly string[];
  /** The column in which a variant gives the sku, id or name of its product. Set only for generic tables. */
  readonly parent?: readonly string[];
  /** Matches rows that are variants of the product of the previous row, whatever their name and handle are. */
  readonly isChild?: RowCondition;
  /** Matches product rows, whose option columns list all available choices instead of one variant's values. */
  readonly isProduct?: RowCondition;
  /**
   * The options that have columns of their own. In `["Option1 Name", "Option1 Value"]`, the first column has the
   * name (`Size`), and the second the value (`XL`). In `["", "Size"]`, no column has the name. If the file gives no
   * name, the option is named after the heading of its value column.
   */
  readonly options?: readonly (readonly [nameHeading: string, valueHeading: string])[];
  /** A column in which a person has typed further options, like `size=42; color=red` or `XL`. */
  readonly typedOptionsHeadings?: readonly string[];
  /**
   * A column with all of a variant's options in the platform's own syntax. The pattern captures each option's name and
   * value. If this is set, no options are read from `options` or `typedOptionsHeadings`.
   */
  readonly optionsByPattern?: readonly [nameAndValue: RegExp, ...headings: string[]];
  /** The column with the amount that a variant adds to its product's price. */
  readonly surcharge?: string;
  /**
   * The column that says how the platform tracks a product's stock. "no" or `none` means not at all, and `product`
   * means that its variants share one stock.
   */
  readonly stockTracking?: readonly string[];
  /** The columns with discounts. They are not applied, so a filled one causes a warning. */
  readonly discounts?: readonly string[];
  /** The conditions under which rows are skipped, keyed by the reason. */
  readonly skipped?: Readonly<Record<string, RowCondition>>;
  /**
   * Matches a product's row that says that the product has variants. If the file has no rows for those variants, the
   * product becomes one item, with a warning.
   */
  readonly declaresVariants?: RowCondition;
}

/** Only this many characters of a cell with several options are parsed. */
const parsedCharactersMax = 1_000;
/** Matches an empty cell, and the values that platforms write for a product without options. */
const noOptionPattern = /^(?:default (?:title|option value))?$/i;
/** Matches the code that may precede a colour's name, as in `#ffffff:white`. */
const colourCodePattern = /^(?:#\w+|rgb\(.*?\)):/i;

export const isGenericTable = (layout: RowLayout): boolean => layout.parent !== undefined;

/** Whether the row meets the condition. Returns false if the layout has no such condition. */
export function matchesCondition(cellUnder: CellByHeading, condition: RowCondition | [] = []): boolean {
  const [pattern, ...headings] = condition;
  if (pattern === undefined) return false;
  return pattern.test(cellUnder(...headings));
}

export const findSkipReason = (cellUnder: CellByHeading, { skipped = {} }: RowLayout): string | undefined =>
  Object.entries(skipped).find(([, condition]) => matchesCondition(cellUnder, condition))?.[0];

/**
 * Returns the options of a variant's row, such as size=XL. A product's row has none. `productOptionNames` are the
 * option names in the product's first row. They stand in for the names that this row leaves blank.
 */
export function readRowOptions(
  cellUnder: CellByHeading,
  layout: RowLayout,
  productOptionNames: readonly string[] = [],
): readonly Pair[] {
  if (matchesCondition(cellUnder, layout.isProduct)) return [];
  if (layout.optionsByPattern !== undefined) {
    const [pattern, ...headings] = layout.optionsByPattern;
    const cell = cellUnder(...headings).slice(0, parsedCharactersMax);
    return Array.from(cell.matchAll(pattern), ([, name = "", value = ""]) => ({ name, value }));
  }
  const columnOptions = (layout.options ?? []).flatMap(([nameHeading, valueHeading], i) => {
    const value = cellUnder(valueHeading).replace(colourCodePattern, "");
    if (noOptionPattern.test(value)) return [];
    if (isGenericTable(layout) && nameHeading === "" && /^[^=]+=./.test(value))
      return parseTypedOptions(value.slice(0, parsedCharactersMax));
    const nameInRow = nameHeading === "" ? "" : cellUnder(nameHeading);
    return [{ name: nameInRow || productOptionNames[i] || valueHeading, value }];
  });
  const typedCell = cellUnder(...(layout.typedOptionsHeadings ?? [])).slice(0, parsedCharactersMax);
  return [...columnOptions, ...parseTypedOptions(typedCell)];
}

/**
 * Parses `name=value` pairs, or one value. A list, or a text of more than two words, is assumed to be a description,
 * and gives no options.
 */
function parseTypedOptions(cell: string): readonly Pair[] {
  if (cell.includes("=")) return readPairs(cell).filter(({ name, value }) => name !== "" && value !== "");
  return /^[^\s,;|]+(?:\s[^\s,;|]+)?$/.test(cell) ? [{ name: "Option", value: cell }] : [];
}
