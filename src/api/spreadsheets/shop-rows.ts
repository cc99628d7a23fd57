/**
 * Converts the records of a shop platform's export to item cells. Such platforms allow things that a market does not:
 * long names, names of only digits, and two items with the same name or sku. Those texts are changed, with a warning.
 */
import { foldName } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import type { Note } from "./cells/file-notes.ts";
import { shortenText, textOfHtml } from "./cells/fitted-text.ts";
import { writePairs } from "./cells/pair-list.ts";
import type { ColumnCells } from "./columns/item-columns.ts";
import {
  type CodedNames,
  corruptedTextPattern,
  optionsLabel,
  type RowCells,
  shortenWithNote,
  type TableVariant,
  variantName,
} from "./columns/item-row.ts";
import type { NamedColumns } from "./columns/named-columns.ts";
import { restrictedCells } from "./columns/restrictions.ts";
import { FileSources } from "./file-sources.ts";
import {
  ignoreNote,
  possibleNames,
  scannedCharactersMax,
  storedName,
  tidyText,
  withCode,
  withSuffix,
} from "./item-names.ts";
import type { ShopFormat, ShopItem, ShopReader, ShopRow } from "./shops/shop-format.ts";
import { parseIntegerCell } from "./shops/shop-format.ts";
import type { ShopHeader } from "./shops/shop-header.ts";
import type { TableHeader } from "./table-header.ts";
import { tableSystem, tableVariant } from "./table-variant.ts";
import { withoutNumberMarker } from "./xlsx/workbook-cells.ts";

const { optionsPerItem } = requestLimits;

/** Makes names unique. The first item keeps its name. A code is appended to duplicates, and to names that have only digits. */
class UniqueNames {
  readonly #owners = new Map<string, string>();

  claim(name: string, owner: string, hint: string, note: Note): string {
    const key = foldName(name);
    if (!this.#owners.has(key)) this.#owners.set(key, owner);
    const isDigits = /^\d+$/.test(name);
    if (hint === "" || (this.#owners.get(key) === owner && !isDigits)) return name;
    note(
      `The name ${isDigits ? "has only digits" : "is also used by an earlier row"}, so a code is added to it.`,
    );
    return withCode(name, hint, note);
  }
}

/** Identifies the variant in a row of a generic table: by the row's own name, or else by its product's name. */
function variantOf(
  { variant, options = [], beside }: ShopItem,
  { name }: ColumnCells,
  handle: string,
): TableVariant | undefined {
  if (variant === undefined)
    return name ? { ...tableVariant(name, options, handle), ...(beside && { beside }) } : undefined;
  return tableVariant(name || variant.product, variant.options, name ? handle : variant.productId);
}

export class ShopRows {
  /** The indexes of the columns that the shop format's reader has accessed. They are not reported as ignored. */
  readonly placesRead = new Set<number>();
  readonly sources: FileSources;
  readonly #shop: ShopHeader;
  readonly #restrictions: TableHeader["restrictions"];
  readonly #values: readonly (readonly [keyof ColumnCells, NonNullable<ShopFormat["values"]>["name"]])[];
  readonly #committed: readonly string[];
  readonly #reader: ShopReader;
  /** A second reader, for the `addSource` pass. A reader may remember the previous row, so passes cannot share one. */
  readonly #sourceReader: ShopReader;
  readonly #products = new UniqueNames();
  readonly #items = new UniqueNames();
  readonly #skuOwners = new Map<string, string>();
  /** Caches the last description that was converted from HTML, because variants repeat their product's description. */
  #description = { html: "", text: "" };

  constructor(header: TableHeader, shop: ShopHeader, named: NamedColumns) {
    this.#shop = shop;
    this.#restrictions = header.restrictions;
    this.sources = new FileSources(shop.format);
    const { values = {}, committed = [] } = shop.format;
    this.#committed = named.has("quantity") ? [] : committed;
    this.#values = [...header.columns.keys()]
      .filter((one) => !named.has(one))
      .map((one) => [one, values[one]]);
    this.#reader = shop.format.open();
    this.#sourceReader = shop.format.open();
  }

  /**
   * The first pass: lets the format's readers see a record. Must be called for all records before the first call of
   * `read`.
   */
  survey(record: readonly string[], cells: ColumnCells): void {
    const row = this.#row(record);
    const own = this.#translate(record, cells, ignoreNote);
    for (const reader of [this.#reader, this.#sourceReader]) reader.survey?.(row, own);
  }

  /**
   * The second pass: records the identity of a record's item. Must be called for all records after `survey`, and before
   * the first call of `read`.
   */
  addSource(record: readonly string[], cells: ColumnCells): void {
    const row = this.#row(record);
    const own = this.#translate(record, cells, ignoreNote);
    const item = this.#sourceReader.item(row, own, ignoreNote);
    if (typeof item !== "string") this.sources.add(item, { ...own, ...item.cells });
  }

  /** Returns the cells of the record's item, or the reason why the record is skipped. */
  read(record: readonly string[], given: RowCells, note: Note): RowCells | string {
    const { format } = this.#shop;
    const row = this.#row(record);
    const own = this.#translate(record, given.cells, note);
    const item = this.#reader.item(row, own, note);
    if (typeof item === "string") return item;
    const cells = { ...own, ...item.cells };
    const identity = this.sources.of(item, cells);
    const source = identity && { ...identity, ...possibleNames(item, cells) };
    const variant = format.name === tableSystem ? variantOf(item, cells, row("Handle")) : undefined;
    const coded = this.#name(cells, item, note);
    if (cells.title) cells.title = this.#title(cells.title, note);
    if (cells.topic) cells.topic = tidyText(cells.topic);
    const stores = given.stores.map(({ location, cell }) => ({
      location,
      cell: format.storeValue?.(cell, location, row, note) ?? cell,
    }));
    const committed = parseIntegerCell(row(...this.#committed));
    return {
      cells,
      stores,
      ...(Number.isInteger(committed) && committed > 0 && { committed }),
      identity: {
        ...(coded && { coded }),
        ...(source && { source }),
        ...(variant && { variant }),
        ...(item.otherName && { otherName: storedName(item.otherName) }),
        ...(item.isPool && { isPool: true }),
        ...(item.pool && { usesPool: true }),
      },
    };
  }

  #row(record: readonly string[]): ShopRow {
    return (...headings) => {
      for (const heading of headings) {
        const place = this.#shop.placeOf(heading);
        if (place === undefined) continue;
        this.placesRead.add(place);
        return withoutNumberMarker(record[place] ?? "");
      }
      return "";
    };
  }

  #translate(record: readonly string[], given: Readonly<ColumnCells>, note: Note): ColumnCells {
    const row = this.#row(record);
    const cells = { ...given };
    for (const [column, value] of this.#values)
      if (value) cells[column] = value(cells[column] ?? "", row, note);
    return Object.assign(cells, restrictedCells(record, this.#restrictions, note));
  }

  /**
   * Writes the item's final name, sku, product and components into `cells`. Returns the names that the item would get
   * if an earlier row had the same name.
   */
  #name(cells: ColumnCells, item: ShopItem, note: Note): CodedNames | undefined {
    const { id: given, hint = given, variant, pool } = item;
    const id = given || cells.sku || "";
    if (cells.sku && (this.#skuOwners.get(cells.sku) ?? id) !== id) {
      note("The sku is also used by an earlier row, so this item gets no sku.");
      cells.sku = "";
    }
    if ([...(cells.sku ?? "")].length > requestLimits.skuCodePoints) {
      note("The sku is too long, so this item gets no sku.");
      cells.sku = "";
    }
    if (cells.sku) this.#skuOwners.set(cells.sku, id);
    const own = shortenWithNote(tidyText(cells.name ?? ""), "name", note);
    const asVariant = variant && this.#variant(cells, variant, note);
    if (pool !== undefined) {
      const used = this.#items.claim(shortenText(tidyText(pool.name)), pool.id, pool.hint, ignoreNote);
      cells.uses = writePairs([{ name: used, value: "1" }]);
    }
    const name = own || asVariant?.name || "";
    const code = cells.sku || hint;
    cells.name = name && this.#items.claim(name, id, code, note);
    if (own === "" && asVariant?.coded !== undefined) return asVariant.coded;
    return name === "" || code === "" ? undefined : { name: withCode(name, code, ignoreNote) };
  }

  /**
   * Writes a variant's product and options into `cells`. Returns the variant's default name, which is built from both.
   */
  #variant(
    cells: ColumnCells,
    { productId, product: given, options: all, label }: NonNullable<ShopItem["variant"]>,
    note: Note,
  ): { readonly name: string; readonly coded?: CodedNames } {
    const plain = shortenWithNote(tidyText(given), "name", note);
    const product = this.#products.claim(plain, productId, productId, note);
    if (all.length > optionsPerItem) note(`Only the first ${optionsPerItem} options are kept.`);
    const options = all.slice(0, optionsPerItem).map(({ name, value }) => ({
      name: shortenWithNote(tidyText(name), "option", note),
      value: shortenWithNote(tidyText(value), "option", note),
    }));
    const { isInventory } = this.#shop.format;
    if (!isInventory) Object.assign(cells, { product, options: writePairs(options) });
    const ending = variantName("", tidyText(label ?? optionsLabel(options)));
    const name = withSuffix(product, ending, cells.name ? ignoreNote : note);
    if (productId === given) return { name };
    const coded = withCode(plain, productId, ignoreNote);
    return {
      name,
      coded: { name: withSuffix(coded, ending, ignoreNote), ...(!isInventory && { product: coded }) },
    };
  }

  #title(html: string, note: Note): string {
    if (html !== this.#description.html)
      this.#description = { html, text: tidyText(textOfHtml(html.slice(0, scannedCharactersMax))) };
    const title = shortenWithNote(this.#description.text, "title", note);
    if (!corruptedTextPattern.test(title)) return title;
    note("The description is left out, because a wrong encoding has damaged it.");
    return "";
  }
}
