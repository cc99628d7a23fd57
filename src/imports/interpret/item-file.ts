/** An uploaded table of items whose columns are settled. */

import type { Finding } from "../findings/finding.ts";
import type { WarningCollector } from "../findings/warning-collector.ts";
import type { ColumnTable } from "../map/column-question.ts";
import type { FoundTable } from "../read/found-table.ts";
import type { ItemField } from "./columns/item-fields.ts";
import type { QuantityMeaning } from "./columns/quantity-meaning.ts";
import type { FileRow } from "./file-rows.ts";
import type { FileSources } from "./file-sources.ts";
import type { ShopFormat } from "./shops/shop-format.ts";
import type { TableHeader } from "./table-header.ts";

export interface ItemFile {
  readonly table: FoundTable<TableHeader>;
  /** The format of the shop that exported the file, if any. */
  readonly shop: ShopFormat | undefined;
  /** Tells which of the shop's items have a row in the file. */
  readonly sources: FileSources;
  /** Maps each item field that the file supplies to its column's heading. */
  readonly columns: ReadonlyMap<ItemField, string>;
  /** The stock locations that have their own quantity column in the file, such as `north` for `quantity @ north`. */
  readonly perLocationColumns: TableHeader["perLocationColumns"];
  /** Tells whether the file's quantities at a location are units on hand or available units. */
  readonly quantityMeaningAt: (location: string) => QuantityMeaning;
  /** The headings that were ignored. Complete only after all rows have been read. */
  ignoredColumns(): readonly string[];
  /** Every column, with its first cells and what it is read as. */
  readonly columnTable: ColumnTable;
  /** Warnings about ignored data that may have been meant for import. Complete only after all rows have been read. */
  warnings(): readonly Finding[];
  /** The unanswered questions about the table as a whole. Complete only after all rows have been read. */
  questions(changesPrices: boolean): readonly Finding[];
  /** Collects the warnings about single rows. `warnings` has those about the whole file. */
  readonly rowWarnings: WarningCollector;
  /** Whether the sku column was detected by a heading such as `Product ID`. Another system may reuse such ids. */
  readonly skusAreProductIds: boolean;
  /** The parsed rows. They can be iterated only once. */
  readonly rows: AsyncIterable<FileRow> | Iterable<FileRow>;
}
