/**
 * Adjusts the rows of a generic table (one that is not a known shop platform's export) so that a market accepts them.
 * For example, two rows named `Mug` with the skus A and B become `Mug (A)` and `Mug (B)`, with a warning. A name is
 * changed only if the market would refuse it, and the new name does not depend on the rows' order.
 *
 * A *record* is the list of a row's texts, and `cells` are the same texts by item field. A row's *identity* has the
 * clues, besides its name and sku, by which the stage `match` finds the row's item in the market.
 *
 * `header` says which column has which item field, and `layout` says which columns describe variants. `prescan` is the
 * result of a first pass over all rows.
 */

import {
  htmlToPlainText,
  removeInvisibleCharacters,
  shortenText,
  toSingleLine,
} from "../cells/fitted-text.ts";
import { writePairs } from "../cells/pair-list.ts";
import { finding } from "../findings/finding.ts";
import type { AddRowWarning } from "../findings/warning-collector.ts";
import type { RowCells } from "./columns/item-row.ts";
import { applyRestrictions } from "./columns/restrictions.ts";
import { shortenWithWarning, textCharactersMax } from "./columns/row-texts.ts";
import type { GenericTablePrescan } from "./generic-prescan.ts";
import { appendCodeToName, scannedCharactersMax } from "./item-names.ts";
import { readRowOptions } from "./shops/row-layout.ts";
import { isOwnExport, type TableHeader } from "./table-header.ts";
import { createCellLookup, type TableLayout } from "./table-layout.ts";
import { buildOptionColumnsIdentity } from "./table-variant.ts";

const htmlTagPattern = /<\/(?:p|div|span|li|ul|b|i|a|strong|em|h\d|td)>|<(?:p|br ?\/?)>/i;

const unparsableOptionsWarning = finding.unreadColumn`The options are not read, because they are not like "XL" or "size=42; color=red".`;

export class GenericRowConverter {
  /** The columns that are read besides those of the item fields: variant columns such as `Size` or `Parent`. */
  readonly columnIndexesRead: Set<number>;
  readonly #header: TableHeader;
  readonly #layout: TableLayout;
  readonly #prescan: GenericTablePrescan;
  readonly #onlyFindsItems: boolean;

  /**
   * `onlyFindsItems` is set if the file is a delivery or a stock count. Such an import stores no names, so it gives no
   * warning when it appends a sku to a name.
   */
  constructor(
    header: TableHeader,
    layout: TableLayout,
    prescan: GenericTablePrescan,
    onlyFindsItems: boolean,
  ) {
    this.columnIndexesRead = new Set(layout.variantColumnIndexes);
    this.#header = header;
    this.#layout = layout;
    this.#prescan = prescan;
    this.#onlyFindsItems = onlyFindsItems;
  }

  /** Returns the row's adjusted cells and its identity. `original.cells` has the texts of `record` by item field. */
  read(record: readonly string[], original: RowCells, warn: AddRowWarning): RowCells {
    // A column that restricts selling overrides the row's cells. For example, the `Status` `draft` retires the item.
    const cells = { ...original.cells, ...applyRestrictions(record, this.#header.restrictions, warn) };
    // The texts in Bazaar's own export came from a market, so they need no adjustment.
    if (isOwnExport(this.#header)) return { ...original, cells };
    const { name, sku, description = "" } = cells;
    if (this.#header.columns.has("product")) {
      const inColumns = writePairs(readRowOptions(createCellLookup(this.#layout, record), this.#layout));
      if (inColumns !== "") cells.options = [cells.options, inColumns].filter(Boolean).join("; ");
    }
    let identity: RowCells["identity"] = {};
    // A name is adjusted only if it is within this limit. A longer name suggests a missing quotation mark in the file.
    // Such a name stays unchanged, so that the row is refused later.
    if (name && name.length <= textCharactersMax) {
      if (sku && this.#prescan.hasSeveralSkus(name)) {
        if (!this.#onlyFindsItems)
          warn(finding.adjustedValue`Rows with different skus have this name, so the sku is added to it.`);
        const nameWithoutSku = toSingleLine(name);
        identity = { nameWithoutSku: shortenText(nameWithoutSku) };
        cells.name = appendCodeToName(nameWithoutSku, sku, warn);
      } else cells.name = shortenWithWarning(name, "name", warn);
      const optionColumnsIdentity = this.#identityFromOptionColumns(record, name, warn);
      if (optionColumnsIdentity) identity = { ...identity, optionColumnsIdentity };
    } else if (!name && sku && this.#hasVariantColumns()) {
      // A row without a name is matched by its sku. Its options only confirm that the matched item is the right one.
      const cellUnder = createCellLookup(this.#layout, record);
      identity = { optionsOfNamelessRow: readRowOptions(cellUnder, this.#layout) };
    }
    if (htmlTagPattern.test(description)) cells.description = descriptionWithoutHtml(description, warn);
    return { ...original, cells, identity };
  }

  /**
   * Identifies the row's item by its name and its options, such as a size. Returns `undefined` if the table has no
   * variant columns, or if the row's options cannot be parsed.
   */
  #identityFromOptionColumns(record: readonly string[], name: string, warn: AddRowWarning) {
    const cellUnder = createCellLookup(this.#layout, record);
    const options = readRowOptions(cellUnder, this.#layout);
    // `typedOptionsHeadings` are the headings of a column that has all options in one cell: `size=42; color=red`.
    const isOptionsCellUnparsable =
      options.length === 0 && cellUnder(...this.#layout.typedOptionsHeadings) !== "";
    if (isOptionsCellUnparsable) {
      warn(unparsableOptionsWarning);
      return undefined;
    }
    // The column `Handle` has a key that all variants of a product share, such as `mug-2`.
    const productKey = cellUnder(...this.#layout.handle);
    return this.#hasVariantColumns() ? buildOptionColumnsIdentity(name, options, productKey) : undefined;
  }

  #hasVariantColumns(): boolean {
    return this.#layout.variantColumnIndexes.length > 0 && !this.#header.columns.has("product");
  }
}

/** Converts HTML to plain text. Only the start of a very long description is read, to bound the work for one row. */
function descriptionWithoutHtml(html: string, warn: AddRowWarning): string {
  warn(finding.adjustedValue`The description is HTML, of which only the text is read.`);
  return removeInvisibleCharacters(htmlToPlainText(html.slice(0, scannedCharactersMax)));
}
