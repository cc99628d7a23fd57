/**
 * Builds the questions that an import asks if a workbook has hidden rows, hidden columns or a hidden sheet: the file's
 * author does not see them, so should they be read? A function named `…Question` returns undefined if nothing relevant
 * is hidden.
 */

import { type Finding, finding } from "../findings/finding.ts";
import type { FoundTable } from "./found-table.ts";

export function hiddenRowsQuestion({ sheet, header }: FoundTable): Finding | undefined {
  const line = [...(sheet?.hiddenLines ?? [])].find((one) => one > header.line);
  if (line === undefined) return undefined;
  return finding.hiddenRows`The sheet has hidden rows, perhaps because of a filter. Should those rows be read?`.with(
    {
      line,
      choices: [
        { answer: "hidden=skip", label: "Only the visible rows" },
        { answer: "hidden=read", label: "The hidden rows too" },
      ],
    },
  );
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
