/** What the planners of all jobs work with. */

import type { FindingList } from "../findings/finding-list.ts";
import type { RowQuestions } from "../findings/row-questions.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import type { ItemFileOptions } from "../interpret/table-header.ts";
import type { ImportLocations } from "../match/import-locations.ts";
import type { DeliveryNote } from "./delivery-note.ts";
import type { RecentStockMovements } from "./recent-stock-movements.ts";

export interface PlanOptions extends Pick<ItemFileOptions, "job" | "decimals" | "location" | "skipUnknown"> {
  /** The id that marks this market's own exports. */
  readonly market: string;
  /** The maximum stock of one item, and the maximum number of items in the market. */
  readonly maxStock: number;
  readonly itemsMax: number;
  /** Whether the user has said that the rows which match no item are new. */
  readonly areItemsNew?: boolean;
  readonly delivery?: DeliveryNote | undefined;
}

export interface PlanContext extends PlanOptions {
  readonly file: ItemFile;
  readonly locations: ImportLocations;
  readonly questions: RowQuestions;
  readonly findings: FindingList;
  /** The locations that stock any item whose count names no location. */
  readonly possibleLocations: Set<string>;
  readonly stockMovements: RecentStockMovements;
  /** Counts the row as skipped. `reason` completes "The row is skipped, because …". */
  skip(row: { readonly line: number }, reason: string): void;
}
