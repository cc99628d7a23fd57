/**
 * Converts the rows of a shop platform's export, such as Shopify's, to the cells of Bazaar's item fields. A *generic
 * table*, which no platform exported, is converted in the same way if it has variants. For example:
 *
 *     Handle  Title  Option1 Name  Option1 Value
 *     mug     Mug    Size          S
 *     mug                          L
 *
 * The file format's `ShopReader` says what item a row describes: the second row is the variant `Size=L` of `Mug`.
 * The converter then gives that item a name, cleans its texts, and adds an `identity`, by which a later stage finds the
 * item in the market. An identity has the names that the item may have there. It may also have *sources*: digests of
 * the file's keys for the item, here `mug` and `L`, which an earlier import may have stored with the item.
 *
 * A *record* is the list of a row's texts, and `cells` are the same texts by item field.
 */

import { corruptedTextPattern } from "../cells/cell-text.ts";
import { htmlToPlainText } from "../cells/fitted-text.ts";
import { saysNoPattern, saysYesPattern } from "../cells/yes-no.ts";
import { finding } from "../findings/finding.ts";
import type { AddRowWarning } from "../findings/warning-collector.ts";
import type { FieldTexts, ItemField } from "./columns/item-fields.ts";
import type { RowCells } from "./columns/item-row.ts";
import { applyRestrictions, saysPublished } from "./columns/restrictions.ts";
import type { OptionColumnsIdentity } from "./columns/row-identity.ts";
import { shortenWithWarning } from "./columns/row-texts.ts";
import type { UserColumnMapping } from "./columns/user-column-mapping.ts";
import { FileSources } from "./file-sources.ts";
import {
  cleanCellText,
  discardWarning,
  possibleNames,
  scannedCharactersMax,
  toStoredName,
} from "./item-names.ts";
import { type CellByHeading, parseIntegerCell, type ShopItem, type ShopReader } from "./shops/shop-format.ts";
import type { ShopHeader } from "./shops/shop-header.ts";
import type { TableHeader } from "./table-header.ts";
import { buildOptionColumnsIdentity, genericTableSystem } from "./table-variant.ts";
import { UniqueNameWriter } from "./unique-name-writer.ts";

/**
 * Makes three passes over a file. The caller passes all records to `prescan`, then all to `addSource`, and then all to
 * `read`, which returns the converted rows.
 */
export class ShopRowConverter {
  /** The indexes of the columns that the shop format's reader has accessed. They are not reported as ignored. */
  readonly columnIndexesRead = new Set<number>();
  /** Computes an item's sources, and remembers the sources of all items in the file. */
  readonly sources: FileSources;
  readonly #shop: ShopHeader;
  /** The columns that restrict selling, such as `Published`. */
  readonly #restrictions: TableHeader["restrictions"];
  /** The item fields to which the format's `cellConverters` apply: all except those whose column the user chose. */
  readonly #platformFields: readonly ItemField[];
  /**
   * The possible headings of the column with the sold but unshipped units. The shop has already deducted those units
   * from its quantity column. The list is empty if the user has chosen the quantity column.
   */
  readonly #deductedHeadings: readonly string[];
  /** Whether `retired` is read from the platform's status of a product, which also says whether it is published. */
  readonly #hasStatus: boolean;
  readonly #reader: ShopReader;
  /** `addSource` makes its own pass, and so needs its own reader, because a reader may remember the previous row. */
  readonly #sourceReader: ShopReader;
  readonly #nameWriter: UniqueNameWriter;
  /** Caches the last description that was converted from HTML, because variants repeat their product's description. */
  #lastDescription = { html: "", text: "" };

  constructor(header: TableHeader, shop: ShopHeader, userMapping: UserColumnMapping) {
    this.#shop = shop;
    this.#restrictions = header.restrictions;
    this.sources = new FileSources(shop.format);
    this.#nameWriter = new UniqueNameWriter(shop.format);
    this.#platformFields = [...header.columns.keys()].filter((field) => !userMapping.has(field));
    this.#deductedHeadings = userMapping.has("quantity") ? [] : (shop.format.committedHeadings ?? []);
    this.#hasStatus =
      !userMapping.has("retired") &&
      !userMapping.has("hidden") &&
      (shop.format.columns.retired ?? []).some((heading) => shop.columnIndexOf(heading) !== undefined);
    this.#reader = shop.format.createReader();
    this.#sourceReader = shop.format.createReader();
  }

  /** The first pass shows each record to the readers, because the meaning of a row may depend on later rows. */
  prescan(record: readonly string[], cells: FieldTexts): void {
    const cellUnder = this.#cellLookup(record);
    const converted = this.#convertCells(record, cells, discardWarning);
    for (const reader of [this.#reader, this.#sourceReader]) reader.prescan?.(cellUnder, converted);
  }

  /** The second pass collects the sources of all items. */
  addSource(record: readonly string[], cells: FieldTexts): void {
    const cellUnder = this.#cellLookup(record);
    const converted = this.#convertCells(record, cells, discardWarning);
    const item = this.#sourceReader.readItem(cellUnder, converted, discardWarning);
    const isSkipped = typeof item === "string";
    if (!isSkipped) this.sources.add(item, { ...converted, ...item.cells });
  }

  /**
   * The third pass returns the cells of the record's item, or the reason why the record is skipped. `unconverted` has
   * the record's texts by item field, as they stand in the file.
   */
  read(
    record: readonly string[],
    unconverted: RowCells,
    warn: AddRowWarning,
  ): RowCells | { readonly skipReason: string } {
    const { format } = this.#shop;
    const cellUnder = this.#cellLookup(record);
    const converted = this.#convertCells(record, unconverted.cells, warn);
    const item = this.#reader.readItem(cellUnder, converted, warn);
    if (typeof item === "string") return { skipReason: item };
    if (item.problem !== undefined) return { ...unconverted, problem: item.problem };
    const cells = { ...converted, ...item.cells };
    const identity = this.#identifyAndName(item, cells, cellUnder, warn);
    if (cells.description) cells.description = this.#toPlainDescription(cells.description, warn);
    if (cells.category) cells.category = cleanCellText(cells.category);
    // These are the quantities of a file that has one column for each stock location.
    const locationCells = unconverted.locationCells.map(({ location, cell }) => ({
      location,
      cell: format.convertLocationCell?.(cell, location, cellUnder, warn) ?? cell,
    }));
    const deducted = parseIntegerCell(cellUnder(...this.#deductedHeadings));
    return {
      cells,
      locationCells,
      ...(Number.isInteger(deducted) && deducted > 0 && { unitsDeductedByShop: deducted }),
      identity,
    };
  }

  /** Returns the item's identity, and writes the item's final name and sku into `cells`. */
  #identifyAndName(
    item: ShopItem,
    cells: FieldTexts,
    cellUnder: CellByHeading,
    warn: AddRowWarning,
  ): NonNullable<RowCells["identity"]> {
    // A row of a shop's export is identified by the shop's keys, and a row of a generic table by its name and options.
    const sources = this.sources.identify(item, cells);
    const shopExportIdentity = sources && { ...sources, ...possibleNames(item, cells) };
    const isGenericTable = this.#shop.format.name === genericTableSystem;
    const optionColumnsIdentity = isGenericTable && identifyByOptionColumns(item, cells, cellUnder("Handle"));
    // Naming comes second, because the final name depends on other rows, and the two identities above must not.
    // The result has fallback names, such as `Mug (M-2)`, in case another item of the market has the final name.
    const fallbackNames = this.#nameWriter.writeNames(cells, item, warn);
    return {
      ...(fallbackNames && { fallbackNames }),
      ...(fallbackNames?.product && { isNamedAfterProduct: true }),
      ...(shopExportIdentity && { shopExportIdentity }),
      ...(optionColumnsIdentity && { optionColumnsIdentity }),
      // An earlier import may have called the item `Mug - Regular`, while `Mug` still had further variants.
      ...(item.possibleFormerName && {
        possibleFormerName: toStoredName(item.possibleFormerName),
      }),
      // A pool is an item that holds the stock which a product's variants share.
      ...(item.isPool && { isPool: true }),
      ...(item.pool && { usesPool: true }),
    };
  }

  /**
   * Returns the function `cellUnder` for a record. `cellUnder("Qty", "Stock")` gives the record's cell under the first
   * of these headings that the file has. It gives "" if the file has none of them.
   */
  #cellLookup(record: readonly string[]): CellByHeading {
    return (...headings) => {
      for (const heading of headings) {
        const columnIndex = this.#shop.columnIndexOf(heading);
        if (columnIndex === undefined) continue;
        this.columnIndexesRead.add(columnIndex);
        return record[columnIndex] ?? "";
      }
      return "";
    };
  }

  /**
   * Converts a row's cells from the platform's conventions to Bazaar's. The columns that restrict selling may then
   * override fields such as `retired` and `maxPerOrder`.
   */
  #convertCells(
    record: readonly string[],
    unconverted: Readonly<FieldTexts>,
    warn: AddRowWarning,
  ): FieldTexts {
    const cellUnder = this.#cellLookup(record);
    const cells = { ...unconverted };
    for (const field of this.#platformFields) {
      const convert = this.#shop.format.cellConverters?.[field];
      if (convert) cells[field] = convert(cells[field] ?? "", cellUnder, warn);
    }
    if (this.#hasStatus && saysYesPattern.test(cells.retired ?? "")) cells.hidden = "yes";
    if (this.#hasStatus && saysNoPattern.test(cells.retired ?? "")) cells.published = "yes";
    // Only a shop's export publishes a draft. A supplier's `Active` does not say what this shop wants to show.
    if (this.#shop.format.name !== genericTableSystem && saysPublished(record, this.#restrictions))
      cells.published = "yes";
    return Object.assign(cells, applyRestrictions(record, this.#restrictions, warn));
  }

  #toPlainDescription(html: string, warn: AddRowWarning): string {
    if (html !== this.#lastDescription.html)
      this.#lastDescription = {
        html,
        text: cleanCellText(htmlToPlainText(html.slice(0, scannedCharactersMax))),
      };
    const description = shortenWithWarning(this.#lastDescription.text, "title", warn);
    if (!corruptedTextPattern.test(description)) return description;
    warn(finding.adjustedValue`The description is left out, because a wrong encoding has damaged it.`);
    return "";
  }
}

/**
 * Identifies a row of a generic table by its name and its options, such as `Mug` and `Size=L`. `handle` is a key such
 * as `mug-2`, which tells products with equal names apart.
 */
function identifyByOptionColumns(
  { variant, options = [], possibleProductRow }: ShopItem,
  { name }: FieldTexts,
  handle: string,
): OptionColumnsIdentity | undefined {
  if (variant !== undefined) {
    // A variant that has a name of its own, such as `Tall mug`, is known by that name, and not by its product's.
    if (name) return buildOptionColumnsIdentity(name, variant.options, handle);
    return buildOptionColumnsIdentity(variant.product, variant.options, variant.productId);
  }
  if (!name) return undefined;
  // A row that is no variant may still have options, as when `Mug` is listed in only one size.
  const identity = buildOptionColumnsIdentity(name, options, handle);
  // `possibleProductRow` marks a `Mug` without a size that may be either an item or the product of the other mugs.
  return possibleProductRow ? { ...identity, possibleProductRow } : identity;
}
