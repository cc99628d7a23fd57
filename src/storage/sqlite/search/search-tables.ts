/**
 * The search index is a compact copy of the data that searches and erasures need. It is scanned without decoding any
 * order. An inverted index of substrings would be faster to query, but would cost more to write than the order itself.
 *
 * - `order_texts` has a row for each block of consecutive orders. Its `items` and `texts` have one line for each order.
 * - `event_texts` has the tracking texts, corrected references and changed metadata, even if since replaced.
 * - `journal_customers` has a hash of each customer mentioned in a journal row.
 * - `search_mark` records the last journal row that `event_texts` and `journal_customers` cover.
 *
 * Texts are stored in lower case. A search folds them further as it reads them (search-text.ts), so the stored index
 * does not depend on how texts are compared, and never needs to be rebuilt.
 *
 * Rows with texts are only appended. Inserting between them would make SQLite move rows, leaving stale copies that an
 * erasure would miss.
 *
 * The index is not part of the market's state, and may lag behind it. Readers examine the unindexed rows one by one.
 *
 * SQLite's full-text index of words finds no substrings, and its index of trigrams costs too much for each order of a
 * load peak.
 */

import type { DatabaseSync } from "node:sqlite";
import type { OrderEvent } from "../../../market/tables/order-events.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { customerKey } from "../../../market/values/customer-key.ts";
import type { Metadata } from "../../../market/values/metadata.ts";
import { hashOfText } from "../indexes/order-hashes.ts";
import { prepare } from "../tables/statements.ts";

/** Replaces line breaks and NUL characters with spaces. */
const toSingleLine = (text: string): string => text.replace(/[\n\0]/g, " ");

function metadataText(metadata: Metadata = []): string {
  let text = "";
  for (const { value } of metadata) text += `\t${value}`;
  return text;
}

/** An order's searchable texts as one line of the column `order_texts.texts`, before conversion to lower case. */
export function orderSearchText({ customer, reference, details, lines }: OrderRow): string {
  let text = customer ?? "";
  if (reference !== undefined) text += `\t${reference}`;
  if (details !== undefined) text += `\t${details.holdReference ?? ""}${metadataText(details.metadata)}`;
  for (const { name } of lines) text += `\t${name}`;
  return toSingleLine(text);
}

/**
 * Formats an order's item ids for the search column `order_texts.items`, which has one line of text per order. The ids
 * of bundles' components are included, and each id is preceded by a space.
 */
export function orderItemIdsText({ lines }: OrderRow): string {
  let ids = "";
  for (const { id, uses } of lines) {
    ids += ` ${id}`;
    if (uses !== undefined) for (const use of uses) ids += ` ${use.id}`;
  }
  return ids;
}

/** An order event's searchable text, for the table `event_texts`. An event whose text is empty gets no row there. */
export function eventSearchText(event: OrderEvent): string {
  if (event.kind === "payment-changed") return (event.texts.reference ?? "").toLowerCase();
  if ("book" in event) return (event.texts.references ?? []).join("\n").toLowerCase();
  const { tracking = "", metadata } = "texts" in event ? event.texts : {};
  return (tracking + metadataText(metadata)).toLowerCase();
}

export const customerHash = (customer: string): number => hashOfText("customer", customerKey(customer)) | 0;

export interface SearchIndexCoverage {
  /** The search index covers all orders with a number below this one. */
  readonly nextOrder: number;
  /** The journal is indexed up to this position. */
  readonly position: number;
}

export function searchIndexCoverageReader(database: DatabaseSync): () => SearchIndexCoverage {
  const select = prepare(
    database,
    "SELECT ifnull((SELECT next FROM order_texts ORDER BY first DESC LIMIT 1), 0) AS nextOrder, " +
      "ifnull((SELECT position FROM search_mark), 0) AS position",
  );
  return () => select.get() as SearchIndexCoverage;
}
