/**
 * Asks whether the user has chosen the right *job* for an imported file. There are three jobs: `edit` changes items,
 * `receive` adds a delivery to the stock, and `count` replaces the stock.
 *
 * For example, the user has chosen `count` for a file with the column `Qty received`. The file is probably a delivery,
 * but the import would replace the stock instead of adding to it. A *hint* is a text that suggests a job: such a
 * heading, a title above the table, or the sheet's name.
 */

import { type Finding, finding, phrase } from "../findings/finding.ts";
import { jobRemedy } from "../findings/remedies.ts";
import type { FoundTable } from "../read/found-table.ts";
import {
  isLineAmountHeading,
  isPriceHeading,
  namesDocument,
  saysCounted,
  saysDelivered,
  saysStock,
} from "./columns/stock-headings.ts";
import { isExport, isOwnExport, type TableHeader } from "./table-header.ts";

const jobWords = {
  edit: { file: "a list of items", action: "edit the items", effect: "edits the items" },
  receive: { file: "a delivery", action: "add its units to the stock", effect: "adds to the stock" },
  count: { file: "a count of the stock", action: "replace the stock", effect: "replaces the stock" },
} as const;

/** If the table has a quantity, a price and a total for each row, as an invoice does, returns the total's heading. */
function invoiceAmountHeading(header: TableHeader): string | undefined {
  const { headings } = header;
  const quantityIndex = header.columns.get("quantity");
  const quantityHeading = quantityIndex === undefined ? undefined : headings[quantityIndex];
  // A list of the stock may have prices and totals too. So an export, or a table with `In stock`, is no invoice.
  if (quantityHeading === undefined || saysStock(quantityHeading) || isExport(header)) return undefined;
  const amountHeading = headings.find((one) => one !== quantityHeading && isLineAmountHeading(one));
  const hasPriceColumn = headings.some((one) => one !== amountHeading && isPriceHeading(one));
  return hasPriceColumn ? amountHeading : undefined;
}

type ItemJob = keyof typeof jobWords;
/** For each job, a heading or title that suggests it, if any. */
type JobHints = Readonly<Partial<Record<ItemJob, string | undefined>>>;

/** Finds the headings that suggest a job. `job` is the job that the user has chosen. */
function hintsFromColumns(job: ItemJob, header: TableHeader, quantityHeadings: readonly string[]): JobHints {
  // The columns of an invoice suggest a delivery. If the user has chosen a delivery, this hint is left out. Otherwise
  // it would confirm the user's choice, and so suppress the question even if the table has a column such as `Counted`.
  const invoiceHeading = job === "receive" ? undefined : invoiceAmountHeading(header);
  // A heading such as `In stock` shows that the file lists the whole stock, and an export always lists it. If the user
  // has chosen a delivery, such a file suggests a count.
  const listsStockInDelivery = (one: string) => job === "receive" && (saysStock(one) || isExport(header));
  // Bazaar's own export records each item's original values under `as exported`, so that an import can find the edited
  // cells. If a count does not read that column, it ignores the user's edits. The heading then suggests an edit.
  const exportHeading = header.headings.find((one) => one === "as exported");
  const ignoresExportedValues = job === "count" && !isOwnExport(header);
  return {
    receive: quantityHeadings.find(saysDelivered) ?? invoiceHeading,
    count: quantityHeadings.find((one) => saysCounted(one) || listsStockInDelivery(one)),
    edit: ignoresExportedValues ? exportHeading : undefined,
  };
}

/**
 * Returns a question if the table suggests another job than `job`, which the user has chosen. `quantityHeadings` are
 * the headings of the columns that may hold the quantity. For an edit, the caller passes all of the table's headings.
 */
export function otherJobQuestion(
  job: ItemJob,
  { header, sheet }: FoundTable<TableHeader>,
  quantityHeadings: readonly string[],
): Finding | undefined {
  // `namesDocument` tests whether a text names a kind of document, such as `Delivery note`. In a delivery or count,
  // the headings are tested too, because a heading such as `Count date` also says what kind of file it is.
  const titles = [...header.titles, sheet?.name ?? "", ...(job === "edit" ? [] : header.headings)];
  const byTitle: JobHints = {
    receive: titles.find(namesDocument.receive),
    count: titles.find(namesDocument.count),
  };
  // The hints from columns and those from titles are judged separately. Either group causes the question if it has a
  // hint at another job, and no hint at the chosen job.
  const contraryHints = [hintsFromColumns(job, header, quantityHeadings), byTitle].find(
    (hints) => hints[job] === undefined && Object.values(hints).some((one) => one !== undefined),
  );
  const jobs = ["receive", "count", "edit"] as const;
  const suggestedJob = jobs.find((one) => contraryHints?.[one] !== undefined);
  if (suggestedJob === undefined) return undefined;
  const hint = contraryHints?.[suggestedJob] ?? "";
  const hintSentence = phrase`The ${header.headings.includes(hint) ? "column" : "title"} ${{ sign: [hint] }} suggests ${jobWords[suggestedJob].file}`;
  const advice = phrase`To ${jobWords[suggestedJob].action}, use ${jobRemedy(suggestedJob)}.`;
  // If a delivery was wrongly imported as a count, receiving it afterwards would add its units to a wrong stock.
  const restoreFirst = job === "count" ? " If the stock was already replaced, restore it first." : "";
  // An edit is suggested only if the user imports Bazaar's own export as a count. An exported quantity excludes the
  // units that are reserved for buyers. If a count still has that quantity, those units are deducted a second time.
  // "If so" refers to the sentence before it in the message: "Do you want to replace the stock anyway?"
  const caution = suggestedJob === "edit" ? " If so, first empty the quantities that you did not count." : "";
  return finding.otherJob`${hintSentence}. Do you want to ${jobWords[job].action} anyway?${caution} ${advice}`.with(
    {
      line: header.line,
      choices: [{ answer: `job=${job}`, label: `Yes, ${jobWords[job].action}` }],
      // A request without the parameter `job` is not asked this question, and gets this warning instead.
      warningIfNotAsked: phrase`${hintSentence}, but this import ${jobWords[job].effect}. ${advice}${restoreFirst}`,
    },
  );
}
