/** What the request and the market say about how a file of items is read. */

import type { DecimalMark } from "../cells/numbers.ts";
import type { TableOptions } from "../read/found-table.ts";
import type { UserColumnMapping } from "./columns/user-column-mapping.ts";

export interface ItemFileOptions extends TableOptions {
  /** The market's currency. */
  readonly currency: string;
  /** The columns that the user has chosen. The others are detected from the headings. */
  readonly userColumnMapping?: UserColumnMapping;
  /** Number of decimal places in the market's prices. */
  readonly decimals: number;
  /** Whether the market has other locations than `default`. */
  readonly hasLocations?: boolean;
  /** The names of the market's locations. */
  readonly locationNames?: readonly string[];
  /** Looks up the market's items that have these skus. */
  itemsWithSkus?(
    skus: readonly string[],
  ): Promise<readonly { readonly name: string; readonly sku?: string | undefined }[]>;
  /** The decimal mark, if the user specified it. Otherwise it is detected from the file's numbers. */
  readonly decimalMark?: DecimalMark;
  /** The location that the user gave for the file's quantities. */
  readonly location?: string;
  /**
   * Whether the import skips the rows whose item the market does not have. If so, a row with an unreadable cell is
   * still yielded as a row, because its error does not matter if its item turns out to be unknown.
   */
  readonly skipUnknown?: boolean;
}
