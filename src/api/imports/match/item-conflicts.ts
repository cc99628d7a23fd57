/**
 * Finds the rows of an imported delivery note or stock count whose cells name different items, such as one item's sku
 * and another's name. The user is then asked which column decides.
 *
 * A row's `labels` are its cells that may name an item (codes, names and descriptions), each with its column's
 * heading.
 */

import type { ItemRow } from "../../../market/tables/rows.ts";
import { type Finding, finding, type Phrase, phrase } from "../findings/finding.ts";
import { importLimits } from "../findings/limits.ts";
import { quoteCellText } from "../findings/quote-cell-text.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { appendCodeToName } from "../interpret/item-names.ts";
import type { CandidateItems } from "./candidate-items.ts";
import { isSameName } from "./item-likeness.ts";

export interface ItemConflict {
  readonly line: number;
  /** The item that each cell names, keyed by the cell's heading. It is undefined for an unknown sku or name. */
  readonly items: ReadonlyMap<string, ItemRow | undefined>;
}

/**
 * Whether `text` is the item's name, description (`title`) or product name. An import may have appended the sku to the
 * item's name, so the text `Mug` also names the item `Mug (SKU-7)`.
 */
const isNameOfItem = (text: string, { name, sku = "", title, links }: ItemRow): boolean =>
  [name, title, links?.product?.name].some((own) => own !== undefined && isSameName(own, text)) ||
  isSameName(name, appendCodeToName(text, sku));

/**
 * Returns a conflict if the row's cells name more than one item. A cell that names no item is normally ignored, because
 * suppliers have their own names and codes.
 *
 * `matchesNoItem` means that neither the row's sku nor its name finds an item. The row's first label (its sku, or else
 * its name) then counts as an unknown item. So a row with the unknown sku `X-1` has a conflict if a further cell, such
 * as its description, names the existing item `Mug`.
 */
export function findItemConflict(
  { line, labels = [] }: ItemFileRow,
  marketItems: CandidateItems,
  matchesNoItem = false,
): ItemConflict | undefined {
  const items = new Map<string, ItemRow | undefined>();
  if (matchesNoItem && labels[0]) items.set(labels[0].heading, undefined);
  for (const { heading, text } of labels) {
    const item = marketItems.withSku(text) ?? marketItems.withName(text);
    if (!item) continue;
    const [firstItem] = items.values();
    // The cells `SHIRT-M` and `Shirt` agree if `Shirt` is that sku's product, even if another item is called `Shirt`.
    const agreesWithFirst = firstItem && firstItem !== item && isNameOfItem(text, firstItem);
    items.set(heading, agreesWithFirst ? firstItem : item);
  }
  return new Set(items.values()).size > 1 ? { line, items } : undefined;
}

/**
 * Matches a row by all its labels. `decidingHeading` names the column that the user chose to decide conflicts.
 * Returns one of:
 * - a conflict to ask about, if the labels disagree and the user has chosen none of their columns;
 * - the item in the chosen column, if the labels disagree and the market has that item;
 * - the item whose sku stands in the row's name cell, if no item has that name, and the row has no sku, has no options
 *   and is not from a shop system's export;
 * - otherwise `undefined`, which tells the caller to match the row by its sku and name as usual.
 */
export function matchByLabels(
  row: ItemFileRow,
  marketItems: CandidateItems,
  decidingHeading = "",
): ItemRow | ItemConflict | undefined {
  const { sku, name = "", optionColumnsIdentity } = row;
  // A row with options, such as a size, may still match by its product and those options.
  const hasOptions = Boolean(optionColumnsIdentity?.options.length);
  const matchesNoItem = !hasOptions && !marketItems.withSku(sku ?? "") && !marketItems.withName(name);
  const conflict = findItemConflict(row, marketItems, matchesNoItem);
  if (conflict) return conflict.items.has(decidingHeading) ? conflict.items.get(decidingHeading) : conflict;
  // A column such as `Item` may have skus as well as names. In a shop system's export, a name is never a sku.
  const nameMayBeSku = matchesNoItem && sku === undefined && !row.shopExportIdentity;
  return nameMayBeSku ? marketItems.withSku(name) : undefined;
}

export function describeItemConflict({ items }: ItemConflict): Phrase {
  const descriptions = Array.from(
    items,
    ([heading, item]) =>
      `${item ? quoteCellText(item.name) : "an unknown one"} under ${quoteCellText(heading)}`,
  );
  // The facts repeat the message's content as data, for clients of the API.
  const facts = {
    headings: [...items.keys()],
    items: Array.from(items.values(), (item) => item?.name ?? ""),
  };
  return { ...phrase`The row names different items: ${descriptions.join(", and ")}.`, facts };
}

/** Asks once about all conflicts of a file. */
export function itemConflictQuestion([first, ...others]: readonly ItemConflict[]): Finding | undefined {
  if (first === undefined) return undefined;
  const { line, items } = first;
  const lines = others.slice(0, importLimits.listLengthMax).map((other) => other.line);
  const otherLinesSentence =
    lines.length === 0
      ? ""
      : ` So ${lines.length === 1 ? "does line" : "do lines"} ${lines.join(", ")}${others.length > lines.length ? ", and more" : ""}.`;
  const question =
    finding.itemConflict`${describeItemConflict(first)}${otherLinesSentence} Correct the file, or choose the column that decides in all such rows.`.at(
      line,
    );
  const choices = Array.from(items.keys(), (heading) => ({ answer: `item=${heading}`, label: heading }));
  return question.with({ choices });
}
