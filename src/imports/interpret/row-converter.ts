/**
 * Converts each row of a table to the texts of an item's fields, and to the clues by which `match` finds that item. A
 * shop's format, or the mapped columns of options, say which rows are the variants of one product.
 */

import { corruptedTextPattern, saysNoPattern, saysYesPattern } from "../cells/cell-text.ts";
import {
  htmlToPlainText,
  removeInvisibleCharacters,
  shortenText,
  toSingleLine,
} from "../cells/fitted-text.ts";
import { writePairs } from "../cells/pair-list.ts";
import type { TableRecord } from "../cells/table-records.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { AddRowWarning } from "../findings/finding-list.ts";
import { changesOnlyStock, type Job } from "../findings/job.ts";
import { nameKey } from "./columns/exported-item.ts";
import type { FieldTexts, ItemField } from "./columns/item-fields.ts";
import type { RowCells, RowIdentity } from "./columns/item-row.ts";
import { shortenWithWarning, textCharactersMax } from "./columns/read-item-row.ts";
import { applyRestrictions } from "./columns/restrictions.ts";
import {
  appendCodeToName,
  cleanCellText,
  discardWarning,
  possibleNames,
  scannedCharactersMax,
  toStoredName,
  uniqueNameWriter,
} from "./item-names.ts";
import { buildOptionColumnsIdentity, FileSources, findShopKeys } from "./item-source.ts";
import { groupedRows } from "./shops/grouped-rows.ts";
import { mappedOptions } from "./shops/option-columns.ts";
import {
  meets,
  parseIntegerCell,
  type ShopItem,
  type ShopRow,
  warnAboutDiscount,
} from "./shops/shop-format.ts";
import { columnFinder } from "./shops/shop-header.ts";
import { isOwnExport, type TableHeader } from "./table-header.ts";

/** Pass all records to `scan`, then all to `rescan`, and then each to `convert`. */
export interface RowConverter {
  readonly sources: FileSources;
  /** The columns that have been looked up by heading so far. */
  readonly indexesRead: ReadonlySet<number>;
  scan(record: TableRecord): void;
  /** Whether `rescan` has anything to do. A table whose rows have nothing in common keeps none of them in memory. */
  needsRescan(): boolean;
  /** Collects the products of a table, or the sources of a shop's items. */
  rescan(record: TableRecord): void;
  /** A text completes "The row is skipped, because …". */
  convert(record: TableRecord, warn: AddRowWarning): RowCells | string | Finding;
}

const htmlTagPattern = /<\/(?:p|div|span|li|ul|b|i|a|strong|em|h\d|td)>|<(?:p|br ?\/?)>/i;
const plainText = (html: string): string => htmlToPlainText(html.slice(0, scannedCharactersMax));
const comparableName = (name: string): string =>
  shortenText(nameKey(toSingleLine(name.slice(0, textCharactersMax))));

/** `addsUpRows` says that `plan` adds up an item's rows, so that rows of one name are not made into variants. */
export function createRowConverter(header: TableHeader, job: Job, addsUpRows: boolean): RowConverter {
  const { shop, columns, mapping, restrictions, parentIndex } = header;
  const format = shop?.format;
  const headings = header.readableHeadings.map((heading, i) => heading || `Column ${i + 1}`);
  const indexOf = shop?.columnIndexOf ?? columnFinder(headings);
  // The column `options` beside a column `product` is read as a field.
  const optionIndexes = (mapping.byField.get("options") ?? []).filter((i) => i !== columns.get("options"));
  const layout = mappedOptions(optionIndexes, headings, indexOf);
  const isOwn = isOwnExport(header);
  const hasVariantColumns =
    !isOwn && !columns.has("product") && (optionIndexes.length > 0 || parentIndex !== undefined);
  const parent = parentIndex === undefined ? [] : [headings[parentIndex] ?? ""];
  const table = { parent, productRowsAreItems: job.answers.get("product-row") === "item" };
  const groups = hasVariantColumns && !addsUpRows && columns.has("name");
  const reader =
    format?.createReader() ?? (groups ? groupedRows({ ...layout, handle: ["Handle"], table }) : undefined);
  const isNamed = (field: ItemField): boolean => mapping.named.byField.has(field);
  const hasStatusColumn = format?.columns.retired?.some((one) => indexOf(one) !== undefined);
  const hasStatus = hasStatusColumn && !isNamed("retired") && !isNamed("hidden");
  const skipped = Object.entries(format?.skipped ?? {});
  const writeNames = uniqueNameWriter(format?.listsOnlyStock === true);
  const keepsTexts = changesOnlyStock(job) || format?.listsOnlyStock;
  const sources = new FileSources();
  const indexesRead = new Set<number>();
  /** `null` for a name that several skus have. */
  const skuByName = new Map<string, string | null>();
  let mayHaveProducts = groups && (parentIndex ?? indexOf("Handle")) !== undefined;
  /** Variants repeat their product's description. */
  let described = { html: "", text: "" };

  function toRow({ line, cells: record }: TableRecord, warn = discardWarning): ShopRow {
    const cell = (...wanted: readonly string[]): string => {
      const index = wanted.map(indexOf).find((i) => i !== undefined);
      if (index === undefined) return "";
      indexesRead.add(index);
      return record[index] ?? "";
    };
    const cells: FieldTexts = {};
    const row = { line, cell, cells, warn };
    for (const [field, index] of columns) {
      const [text = "", convert] = [record[index], isNamed(field) ? undefined : format?.converters?.[field]];
      cells[field] = convert instanceof RegExp ? text.replace(convert, "") : (convert?.(text, row) ?? text);
    }
    if (hasStatus && saysYesPattern.test(cells.retired ?? "")) cells.hidden = "yes";
    if (hasStatus && saysNoPattern.test(cells.retired ?? "")) cells.published = "yes";
    // A supplier's `Active` publishes no draft, because it does not say what this shop wants to show.
    applyRestrictions(record, restrictions, row, format !== undefined);
    return row;
  }
  const skipReason = (row: ShopRow) => skipped.find(([, condition]) => meets(row, condition))?.[0];

  /** Adjusts a row that needs no other row. Its name is changed only if the market would refuse it. */
  function adjustPlainRow(row: ShopRow): RowIdentity {
    const { cells, warn } = row;
    const { name = "", sku, description = "" } = cells;
    if (htmlTagPattern.test(description)) {
      warn(finding.adjustedValue`The description is HTML, of which only the text is read.`);
      cells.description = removeInvisibleCharacters(plainText(description));
    }
    const options = optionIndexes.length > 0 ? layout.options(row) : [];
    if (columns.has("product") && options.length > 0)
      cells.options = [cells.options, writePairs(options)].filter(Boolean).join("; ");
    if (name === "") return sku && hasVariantColumns ? { optionsOfNamelessRow: options } : {};
    // Such a name suggests a missing quotation mark, and is refused.
    if (name.length > textCharactersMax) return {};
    const isShared = sku && skuByName.get(comparableName(name)) === null;
    if (isShared)
      warn(finding.adjustedValue`Rows with different skus have this name, so the sku is added to it.`);
    cells.name = isShared
      ? appendCodeToName(toSingleLine(name), sku, warn)
      : shortenWithWarning(name, "name", warn);
    const identity = isShared ? { nameWithoutSku: shortenText(toSingleLine(name)) } : {};
    if (!hasVariantColumns) return identity;
    const optionColumnsIdentity = buildOptionColumnsIdentity(name, options, row.cell("Handle"));
    return { ...identity, optionColumnsIdentity };
  }

  /** An identity depends on no other row, so it is taken before the names are made unique. */
  function identify(row: ShopRow, item: ShopItem): RowIdentity {
    const [{ variant, possibleProductRow }, { name }] = [item, row.cells];
    if (format) {
      const keys = findShopKeys(format, item, row.cells);
      return keys ? { shopExportIdentity: { ...keys, ...possibleNames(item, row.cells) } } : {};
    }
    // A variant with a name of its own, such as `Tall mug`, is known by that name.
    const identity =
      variant && !name
        ? buildOptionColumnsIdentity(variant.product, variant.options, variant.productId)
        : buildOptionColumnsIdentity(name ?? "", variant?.options ?? layout.options(row), row.cell("Handle"));
    return { optionColumnsIdentity: { ...identity, ...(possibleProductRow && { possibleProductRow }) } };
  }

  function adjustGroupedRow(row: ShopRow, item: ShopItem): RowIdentity {
    const { cells, warn } = row;
    const identity = identify(row, item);
    const fallbackNames = writeNames(cells, item, warn);
    if (cells.category) cells.category = cleanCellText(cells.category);
    if (cells.description) {
      const html = cells.description;
      if (html !== described.html) described = { html, text: cleanCellText(plainText(html)) };
      cells.description = shortenWithWarning(described.text, "title", warn);
      if (corruptedTextPattern.test(cells.description)) {
        warn(finding.adjustedValue`The description is left out, because a wrong encoding has damaged it.`);
        cells.description = "";
      }
    }
    return {
      ...identity,
      ...(fallbackNames && { fallbackNames }),
      ...(fallbackNames?.product && { isNamedAfterProduct: true }),
      ...(item.possibleFormerName && { possibleFormerName: toStoredName(item.possibleFormerName) }),
      ...(item.isPool && { isPool: true }),
      ...(item.pool && { usesPool: true }),
    };
  }

  return {
    sources,
    indexesRead,
    scan(record) {
      if (format) {
        const row = toRow(record);
        if (!skipReason(row)) reader?.scan?.(row);
        return;
      }
      const [name, sku = ""] = (["name", "sku"] as const).map(
        (field) => record.cells[columns.get(field) ?? -1],
      );
      mayHaveProducts ||= groups && !name;
      if (!name || isOwn || !(sku || groups)) return;
      const key = comparableName(name);
      const known = skuByName.get(key);
      mayHaveProducts ||= groups && known !== undefined;
      skuByName.set(key, known === null || (known && sku && known !== sku) ? null : known || sku);
    },
    needsRescan: () => format !== undefined || mayHaveProducts,
    rescan(record) {
      const row = toRow(record);
      if (!format) reader?.scan?.(row);
      const item = format && (skipReason(row) ?? reader?.read(row));
      if (!format || typeof item !== "object" || item instanceof Finding) return;
      const cells = { ...row.cells, ...item.cells };
      sources.add(findShopKeys(format, item, cells), cells.sku);
    },
    convert(record, warn) {
      const given = toRow(record, warn);
      const item = format || mayHaveProducts ? (skipReason(given) ?? reader?.read(given)) : undefined;
      if (typeof item === "string" || item instanceof Finding) return item;
      for (const heading of format?.discounts ?? []) warnAboutDiscount(given, heading);
      const row = item ? { ...given, cells: { ...given.cells, ...item.cells } } : given;
      // A file that changes no texts adjusts them only to find its items.
      const adjusted = keepsTexts
        ? { ...row, warn: (one: Finding) => void (one.code === "adjusted-value" || warn(one)) }
        : row;
      // The texts of Bazaar's own export came from a market, so they need no adjustment.
      const identity = item ? adjustGroupedRow(adjusted, item) : isOwn ? {} : adjustPlainRow(adjusted);
      const locationCells = header.perLocationColumns.map(({ name: location, columnIndex }) => {
        const cell = record.cells[columnIndex] ?? "";
        return { location, cell: format?.convertLocationCell?.(cell, row, location) ?? cell };
      });
      const committed = isNamed("quantity") ? undefined : format?.committedHeadings;
      const units = committed ? parseIntegerCell(row.cell(...committed)) : 0;
      const deducted = Number.isInteger(units) && units > 0 && { deductedByShop: units };
      return { cells: row.cells, locationCells, identity, ...deducted };
    },
  };
}
