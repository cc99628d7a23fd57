/**
 * Finds the row with the column names in an imported table of items. A title or notes may come first, so each of the
 * first rows is scored by how many of its cells name an item field, as `Qty` names the field `quantity`.
 */

import { type Finding, finding } from "../findings/finding.ts";
import { isReceiveOrCount, type Job } from "../findings/job.ts";
import { findHeadingRow, type HeadingRow } from "../read/heading-row.ts";
import { meaningsInDelivery } from "./columns/delivery-columns.ts";
import { createHeadingRecognizer, type HeadingMeaning } from "./columns/heading-meaning.ts";
import { meaningsInStockFile } from "./columns/stock-headings.ts";
import { parseLocationHeading } from "./columns/store-columns.ts";
import { columnRemedy, findHeadingIndexes, type UserColumnMapping } from "./columns/user-column-mapping.ts";
import { recognizeShop } from "./shops/shop-header.ts";
/** What the request contributes to reading the headings. */
export interface HeaderRequest {
  /** The market's currency. */
  readonly currency: string;
  /** The headings that the user has chosen for some fields. */
  readonly userColumnMapping: UserColumnMapping;
  readonly job: Job;
}

/** The item field that each heading of a row names, by column index. */
type Meanings = (HeadingMeaning | undefined)[];

/**
 * Finds the row that has a shop's headings, or else the row whose cells name the most item fields. `firstText` is the
 * beginning of the file's text. `isSheet` says that it was converted from a workbook's sheet.
 */
export function findBestHeadingRow(
  firstText: string,
  isSheet: boolean,
  meaningsOf: (headings: readonly string[]) => Meanings,
  userColumnMapping: UserColumnMapping,
): HeadingRow | Finding {
  // If no heading row is found, the error offers the cells of the longest row as headings to choose from.
  let widest: readonly string[] = [];
  const headingRow = findHeadingRow(firstText, isSheet, (cells) => {
    if (cells.length > widest.length) widest = cells;
    if (recognizeShop(cells) !== undefined) return Number.POSITIVE_INFINITY;
    return countRecognizedFields(cells, meaningsOf(cells), userColumnMapping);
  });
  if (headingRow === undefined)
    return finding.missingColumn`No row has column names. The first row should have names such as name, sku, price and quantity, one in each cell. If the file uses other headings, map them to fields, as in ${columnRemedy("name")}.`.withHeadingsToChoose(
      widest,
    );
  return headingRow;
}

/** Returns a function that gives the meanings of a row's headings. Deliveries and counts have their own rules. */
export function createMeaningsReader({ currency, userColumnMapping, job }: HeaderRequest) {
  const meaningOf = createHeadingRecognizer(currency);
  return (headings: readonly string[]): Meanings => {
    const meanings = headings.map(meaningOf);
    if (isReceiveOrCount(job)) return meaningsInStockFile(headings, meanings, userColumnMapping);
    return job.kind === "receive-without-questions" ? meaningsInDelivery(headings, meanings) : meanings;
  };
}

/** How many item fields a row would supply as the heading row. All per-location quantities count as one. */
function countRecognizedFields(
  headings: readonly string[],
  meanings: Meanings,
  userColumnMapping: UserColumnMapping,
): number {
  const fields = new Set(meanings.flatMap((meaning) => meaning?.field ?? []));
  for (const [field, heading] of userColumnMapping)
    if (findHeadingIndexes(heading, headings).length > 0) fields.add(field);
  const hasPerLocationColumn = headings.some((heading) => parseLocationHeading(heading) !== undefined);
  return fields.size + (hasPerLocationColumn ? 1 : 0);
}
