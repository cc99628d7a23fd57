/**
 * Builds the questions that an import asks if a workbook has hidden rows, hidden columns or a hidden sheet: the file's
 * author does not see them, so should they be read? A function named `…Question` returns undefined if nothing relevant
 * is hidden.
 *
 * A question has `choices` for the user. In a file of quantities, a choice's `units` is the total that it would import.
 */

import { type Finding, finding, phrase } from "../findings/finding.ts";
import type { Job } from "../findings/job.ts";
import { jobRemedy } from "../findings/remedies.ts";
import type { FoundTable } from "./found-table.ts";

export const formatUnits = (units: number): string => `${units} ${units === 1 ? "unit" : "units"}`;

/**
 * How to repair an import that read too much, for each kind of import: a delivery, a stock count, an edit of items, or
 * a tracking table. A delivery must not be received again, because that would add its units twice.
 */
export const adviceIfImportWasWrong = {
  receive: "If that is wrong and the units were added, correct the stock by the difference.",
  count: phrase`If that is wrong, use ${jobRemedy("count")} with the right units of each changed item.`,
  edit: "To leave them out, import a copy of the visible rows.",
  track: "If their parcels have not left, undo them on the orders' pages.",
} as const;

/**
 * Asks about hidden rows below the headings. `sums` is given if the file has one column of quantities. `sums.units` is
 * the total of all rows, and `sums.hiddenUnits` is the part of that total in hidden rows.
 */
export function hiddenRowsQuestion(
  _job: Job,
  { sheet, header }: FoundTable,
  sums?: { readonly units: number; readonly hiddenUnits?: number },
): Finding | undefined {
  const line = [...(sheet?.hiddenLines ?? [])].find((one) => one > header.line);
  if (line === undefined) return undefined;
  const hiddenUnits = sums?.hiddenUnits ?? 0;
  const whatIsHidden = sums ? `${formatUnits(hiddenUnits)} in hidden rows` : "hidden rows";
  const question = finding.hiddenRows`The sheet has ${whatIsHidden}, perhaps because of a filter. Should those rows be read?`;
  return question.at(line).with({
    choices: [
      {
        answer: "hidden=skip",
        label: "Only the visible rows",
        ...(sums && { units: sums.units - hiddenUnits }),
      },
      { answer: "hidden=read", label: "The hidden rows too", ...(sums && { units: sums.units }) },
    ],
  });
}

/** Asks only about those hidden columns that the import would read. */
export function hiddenColumnsQuestion(
  { sheet, header }: FoundTable,
  indexesRead: Iterable<number>,
): Finding | undefined {
  const headings = [...indexesRead]
    .filter((columnIndex) => sheet?.hiddenColumns.has(columnIndex))
    .map((columnIndex) => header.headings[columnIndex] ?? "")
    .filter((heading) => heading !== "");
  if (headings.length === 0) return undefined;
  return finding.hiddenColumns`These columns are hidden: ${{ headings }}. Should they be read?`.with({
    line: header.line,
    choices: [
      { answer: "hidden-columns=skip", label: "Only the visible columns" },
      { answer: "hidden-columns=read", label: "The hidden columns too" },
    ],
  });
}

export function hiddenSheetQuestion({ sheet }: FoundTable): Finding | undefined {
  if (!sheet?.isHidden) return undefined;
  const skip = { answer: "hidden-sheet=skip", label: "Only the visible sheets" };
  const read = { answer: "hidden-sheet=read", label: "Yes, read the hidden sheet" };
  return finding.hiddenSheet`The table is on the hidden sheet ${{ sheet: sheet.name }}. Should it be read?`.with(
    {
      choices: sheet.others.some(({ isHidden }) => !isHidden) ? [skip, read] : [read],
    },
  );
}
