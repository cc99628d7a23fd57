/** What a front-end offers to the routes of features. */

import type { Exports } from "../../processes/frontend/exports/exports.ts";
import type { PageRenderer } from "../../processes/frontend/pages/page-renderer.ts";
import type { ItemReads } from "../../processes/frontend/reads/item-reads.ts";
import type { FrontendConfig, ProcessHost } from "../../protocol/process.ts";
import type { HeldLease, ReadServices } from "./reads/read-services.ts";
import type { RowLookups } from "./reads/row-lookups.ts";
import type { ChangeContext } from "./writes/change-context.ts";

export interface RouteContext extends ChangeContext, ReadServices, Pick<ProcessHost, "emit"> {
  /** Also has the features' settings; see `settingsOf`. */
  readonly config: FrontendConfig;
  /** The largest stock that an item may have. */
  readonly maxQuantity: number;
  /** How many connections of clients this front-end serves. */
  readonly connectionsMax: number;
  readonly items: ItemReads;
  readonly lease: HeldLease;
  readonly lookups: RowLookups;
  readonly pages: PageRenderer;
  readonly exports: Exports;
}
