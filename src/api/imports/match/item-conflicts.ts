/** Finds the rows of a delivery or count whose cells name different items, such as one item's sku and another's name. */

import type { ItemRow } from "../../../market/tables/rows.ts";
import { type Finding, finding, type Phrase, phrase } from "../findings/finding.ts";
import { importLimits } from "../findings/limits.ts";
import { quoteCellText } from "../findings/quote-cell-text.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { appendCodeToName } from "../interpret/item-names.ts";
import { isSameName } from "./item-likeness.ts";
import type { CandidateItemIndex } from "./source-lookup.ts";

export interface ItemConflict {
  readonly line: number;
  /** The item that each cell names, keyed by the cell's heading. Only the first may name none. */
  readonly items: ReadonlyMap<string, ItemRow | undefined>;
}

const describes = (text: string, { name, sku = "", title, links }: ItemRow): boolean =>
  [name, title, links?.product?.name].some((own) => own !== undefined && isSameName(own, text)) ||
  isSameName(name, appendCodeToName(text, sku));

/**
 * Suppliers have their own names and codes, so text that names no item is no conflict. It is one only if the row would
 * be unknown (`isUnknown`), although a later cell names an item.
 */
export function findItemConflict(
  { line, labels = [] }: ItemFileRow,
  found: CandidateItemIndex,
  isUnknown = false,
): ItemConflict | undefined {
  const items = new Map<string, ItemRow | undefined>(
    isUnknown && labels[0] ? [[labels[0].heading, undefined]] : [],
  );
  for (const { heading, text } of labels) {
    const item = found.withSku(text) ?? found.withName(text);
    const [first] = items.values();
    // A variant's row may have the name of its product, which is also that of the product's shared stock.
    if (item) items.set(heading, first && first !== item && describes(text, first) ? first : item);
  }
  return new Set(items.values()).size > 1 ? { line, items } : undefined;
}

/**
 * Finds the item of a stock job's row where its sku and name do not suffice, or the conflict to ask about. Returns
 * undefined if the row is matched as any other. `answer` is the heading that decides a conflict.
 */
export function matchByLabels(
  row: ItemFileRow,
  found: CandidateItemIndex,
  answer = "",
): ItemRow | ItemConflict | undefined {
  const { sku, name = "", variant } = row;
  const isUnknown = !variant?.options.length && !found.withSku(sku ?? "") && !found.withName(name);
  const conflict = findItemConflict(row, found, isUnknown);
  if (conflict) return conflict.items.has(answer) ? conflict.items.get(answer) : conflict;
  // A column such as `Item` may have skus as well as names.
  return isUnknown && sku === undefined && !row.source ? found.withSku(name) : undefined;
}

export function describeItemConflict({ items }: ItemConflict): Phrase {
  const named = Array.from(
    items,
    ([heading, item]) =>
      `${item ? quoteCellText(item.name) : "an unknown one"} under ${quoteCellText(heading)}`,
  );
  const facts = {
    headings: [...items.keys()],
    items: Array.from(items.values(), (item) => item?.name ?? ""),
  };
  return { ...phrase`The row names different items: ${named.join(", and ")}.`, facts };
}

/** Asks once about all conflicts of a file. */
export function itemConflictQuestion([first, ...others]: readonly ItemConflict[]): Finding | undefined {
  if (first === undefined) return undefined;
  const { line, items } = first;
  const lines = others.slice(0, importLimits.listed).map((other) => other.line);
  const more =
    lines.length === 0
      ? ""
      : ` So ${lines.length === 1 ? "does line" : "do lines"} ${lines.join(", ")}${others.length > lines.length ? ", and more" : ""}.`;
  const question =
    finding.itemConflict`${describeItemConflict(first)}${more} Correct the file, or choose the column that decides in all such rows.`.at(
      line,
    );
  const choices = Array.from(items.keys(), (label) => ({ answer: `item=${label}`, label }));
  return question.with({ choices });
}
