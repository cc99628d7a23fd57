/**
 * Sums up how the columns of an imported table are read, for the later stages and for the user: which heading supplies
 * which item field, which columns are ignored, and what the quantities mean. `ItemFile` documents each property.
 *
 * `header.shop` is set if a shop platform, such as Shopify, exported the table. The `conversion` turns each row into
 * texts by item field, and notes which columns it has read.
 */

import type { Finding } from "../findings/finding.ts";
import { unanswered } from "../findings/job.ts";
import { type ColumnTable, describeColumns } from "../map/column-question.ts";
import { normalizeHeading } from "../map/heading-key.ts";
import type { Doubt } from "../map/mapping.ts";
import { type FoundTable, unreadSheetWarnings } from "../read/found-table.ts";
import { hiddenColumnsQuestion, hiddenSheetQuestion } from "../read/hidden-parts.ts";
import { nameKey } from "./columns/exported-item.ts";
import { inferQuantityMeaning } from "./columns/quantity-meaning.ts";
import type { ColumnField, UserColumnMapping } from "./columns/user-column-mapping.ts";
import type { ItemFile, ItemFileOptions } from "./item-file.ts";
import type { ConversionOptions, RowConversion } from "./row-conversion.ts";
import type { TableHeader } from "./table-header.ts";

/** `alsoRead` has the columns that a shop's format reads. They are known only after a pass over the rows. */
export function describeItemColumns(
  table: FoundTable<TableHeader>,
  doubts: readonly Doubt<ColumnField>[],
  alsoRead: Iterable<number> = [],
): Promise<ColumnTable> {
  const { vocabulary, mapping, perLocationColumns, restrictions, shop } = table.header;
  const otherMeanings = new Map([
    ...Array.from(alsoRead, (i) => [i, shop?.format.name ?? "parent"] as const),
    ...restrictions.filter(({ read }) => read).map(({ columnIndex }) => [columnIndex, "status"] as const),
    ...perLocationColumns.map(
      ({ columnIndex, name }) => [columnIndex, `quantity @ ${name.slice(0, 100)}`] as const,
    ),
  ]);
  return describeColumns(table, vocabulary, mapping, doubts, otherMeanings);
}

/** `questions` are those about the table that the caller has found. */
export function describeTable(
  table: FoundTable<TableHeader>,
  conversion: RowConversion,
  options: ItemFileOptions & ConversionOptions,
  questions: readonly Finding[],
): Omit<ItemFile, "rows" | "rowWarnings" | "columnTable"> {
  const { header } = table;
  const { job, userColumnMapping } = options;
  const columns = new Map(
    Array.from(header.columns, ([field, i]) => [field, header.headings[i] || `${i + 1}`]),
  );
  const ignoredColumns = (): string[] => {
    const isIgnored = createIgnoredTest(header, conversion);
    return header.headings.filter((_, i) => isIgnored(i));
  };
  return {
    table,
    shop: header.shop?.format,
    groupsRowsIntoProducts: conversion.groupsRowsIntoProducts,
    sources: conversion.sources,
    columns,
    perLocationColumns: header.perLocationColumns,
    ignoredColumns,
    skusAreProductIds:
      !userColumnMapping.has("sku") && /product ?id/.test(normalizeHeading(columns.get("sku") ?? "")),
    quantityMeaningAt: quantityMeaningByLocation(header, userColumnMapping),
    warnings: () => unreadSheetWarnings(table),
    questions: () => [...questions, ...unanswered(job, hiddenSheetAndColumnQuestions(table, conversion))],
  };
}

function hiddenSheetAndColumnQuestions(table: FoundTable<TableHeader>, conversion: RowConversion) {
  const mustBeVisible = new Set(conversion.columnIndexesRead());
  // Staff do not edit the column `as exported` of Bazaar's export, so they may safely hide it.
  const exportedIndex = table.header.columns.get("exported");
  if (exportedIndex !== undefined) mustBeVisible.delete(exportedIndex);
  return [hiddenSheetQuestion(table), hiddenColumnsQuestion(table, mustBeVisible)];
}

/** Returns a function that tells whether the column at an index has a heading, but has not been read so far. */
function createIgnoredTest({ headings }: TableHeader, conversion: RowConversion): (i: number) => boolean {
  const indexesRead = conversion.columnIndexesRead();
  return (i) => headings[i] !== "" && !indexesRead.has(i);
}

function quantityMeaningByLocation(
  { headings, columns, perLocationColumns, shop }: TableHeader,
  userColumnMapping: UserColumnMapping,
): ItemFile["quantityMeaningAt"] {
  // A shop's quantity excludes the *committed* units, which are sold but still on the shelf. If the file has
  // a column for them, the `plan` stage adds them to the quantity. The sum is the units on hand.
  const hasCommitted = shop?.format.committedHeadings?.some((one) => shop.columnIndexOf(one) !== undefined);
  const quantityIndex = columns.get("quantity");
  const quantityHeading = quantityIndex === undefined ? "" : (headings[quantityIndex] ?? "");
  const mainColumnMeaning =
    hasCommitted && !userColumnMapping.has("quantity")
      ? "onHand"
      : inferQuantityMeaning(quantityHeading, headings);
  // In a heading such as `On hand @ north`, the text before the `@` says what the quantity means.
  const meaningByLocation = new Map(
    perLocationColumns.map(({ name, heading }) => [
      nameKey(name),
      inferQuantityMeaning(/^(.*?)@/.exec(heading)?.[1] ?? "", headings),
    ]),
  );
  return (location) => meaningByLocation.get(nameKey(location)) ?? mainColumnMeaning;
}
