/** The formats of exports, and what a route provides to export a table. */

import type { Renderer } from "../../../market/changes/renderer.ts";
import type { TableReads } from "./table-reads.ts";

export interface ExportOptions {
  readonly format: "csv" | "jsonl";
}

/** Generates a table's text in chunks. `market` identifies the market in exported files. */
export type TableTextGenerator<Options> = (
  reads: TableReads,
  renderer: Renderer,
  options: Options & ExportOptions,
  market: string,
) => AsyncGenerator<string, void>;

export const exportMediaTypes = {
  csv: "text/csv; charset=utf-8",
  jsonl: "application/jsonl; charset=utf-8",
} as const;
