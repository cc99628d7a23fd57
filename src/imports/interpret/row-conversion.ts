/**
 * Chooses the converter that turns each row of an imported table into cells for Bazaar's item fields. The meaning of a
 * row may depend on later rows, so this file also shows all rows to the converter before any row is converted.
 *
 * - A shop platform's export is converted by `ShopRowConverter`, with the *format* that describes the shop's columns.
 * - A table in which some rows are variants of others, such as `Shirt, S` and `Shirt, M`, is also converted by
 *   `ShopRowConverter`. Its format is made up from the table's headings.
 * - Any other table is converted row by row, by `GenericRowConverter`.
 */

import { isReceiveOrCount, type Job } from "../findings/job.ts";
import type { TableRecord } from "../read/table-records.ts";
import { onHandAtExportHeading } from "./columns/quantity-meaning.ts";
import type { UserColumnMapping } from "./columns/user-column-mapping.ts";
import { pickCells } from "./file-rows.ts";
import type { FileSources } from "./file-sources.ts";
import { GenericTablePrescan } from "./generic-prescan.ts";
import { GenericRowConverter } from "./generic-rows.ts";
import { ShopRowConverter } from "./shop-rows.ts";
import { isOwnExport, type TableHeader } from "./table-header.ts";
import { detectTableLayout } from "./table-layout.ts";

export interface RowConversion {
  readonly converter: ShopRowConverter | GenericRowConverter;
  /** False if the table is converted row by row. */
  readonly groupsRowsIntoProducts: boolean;
  /** Tells which of the shop's items the file lists. Undefined if the table is converted row by row. */
  readonly sources: FileSources | undefined;
  /** The columns that have been read so far. A format may look at a column only for some rows. */
  columnIndexesRead(): ReadonlySet<number>;
}

export interface ConversionOptions {
  readonly job: Job;
  readonly userColumnMapping: UserColumnMapping;
  /** Whether the `plan` stage adds up each item's rows. If so, rows with the same name are not made into variants. */
  readonly addsUpRows: boolean;
}

/** Each call of `records` must start a new pass over the table. */
export async function prepareRowConversion(
  records: () => AsyncIterable<TableRecord>,
  header: TableHeader,
  { job, userColumnMapping, addsUpRows }: ConversionOptions,
): Promise<RowConversion> {
  const prescan = async (scanner: Pick<ShopRowConverter, "prescan">): Promise<void> => {
    for await (const { cells } of records()) scanner.prescan(cells, pickCells(cells, header).cells);
  };
  const isShopExport = header.shop !== undefined;
  const layout = detectTableLayout(header, job.answers.get("product-row") === "item");
  const isGenericTable = !isShopExport && !isOwnExport(header);
  // The indexes of the columns that count as read, whichever converter is chosen.
  const alwaysRead = [
    ...header.columns.values(),
    header.headings.indexOf(onHandAtExportHeading),
    ...(header.mapping.byField.get("bin") ?? []),
    ...(isGenericTable ? layout.variantColumnIndexes : []),
    ...header.perLocationColumns.map(({ columnIndex }) => columnIndex),
    // A *restriction* is a column that limits an item's sale, such as `Published`. Only a restriction with a `read`
    // rule sets a field of the item. The others just cause warnings.
    ...header.restrictions.filter(({ read }) => read).map(({ columnIndex }) => columnIndex),
  ];

  let { shop } = header;
  if (shop === undefined) {
    const firstPass = new GenericTablePrescan(header, layout);
    await prescan(firstPass);
    if (addsUpRows || !firstPass.impliesVariants()) {
      const generic = new GenericRowConverter(header, layout, firstPass, isReceiveOrCount(job));
      const columnIndexesRead = () => new Set(alwaysRead);
      return {
        converter: generic,
        groupsRowsIntoProducts: false,
        sources: undefined,
        columnIndexesRead,
      };
    }
    // The table has variants, so it is converted like a shop's export.
    shop = layout.madeUpShop;
  }
  const converter = new ShopRowConverter(header, shop, userColumnMapping);
  await prescan(converter);
  // A further pass fills `converter.sources`. It can identify each row's item only after the prescan has ended.
  for await (const { cells } of records()) converter.addSource(cells, pickCells(cells, header).cells);
  const columnIndexesRead = () => new Set([...alwaysRead, ...converter.columnIndexesRead]);
  return {
    converter,
    groupsRowsIntoProducts: true,
    sources: converter.sources,
    columnIndexesRead,
  };
}
