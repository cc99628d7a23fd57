/** What the planners of all jobs work with. */

import type { FindingList } from "../findings/finding-list.ts";
import type { Job } from "../findings/job.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import type { ImportLocations } from "../match/import-locations.ts";
import type { RowQuestions } from "../match/row-questions.ts";
import type { DeliveryNote } from "./delivery-note.ts";

export interface PlanOptions {
  readonly job: Job;
  /** The id that marks this market's own exports. */
  readonly market: string;
  /** The number of decimal places in the market's prices. */
  readonly decimals: number;
  /** The maximum stock of one item, and the maximum number of items in the market. */
  readonly maxStock: number;
  readonly itemsMax: number;
  /** Where the user says that the rows without a location belong. */
  readonly location?: string | undefined;
  /** What the user has said about the rows that match no item. */
  readonly skipUnknown?: boolean;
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
}
