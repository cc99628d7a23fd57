/** The questions about a workbook's hidden rows, columns and sheet, which its author does not see. */

import { type Choice, type Finding, finding } from "../findings/finding.ts";
import type { FoundTable } from "./found-table.ts";

const choicesFor = (id: string, parts: string): Choice[] => [
  { answer: `${id}=skip`, label: `Only the visible ${parts}` },
  { answer: `${id}=read`, label: `The hidden ${parts} too` },
];

export function hiddenRowsQuestion({ sheet, header }: FoundTable): Finding | undefined {
  const line = [...(sheet?.hiddenLines ?? [])].find((one) => one > header.line);
  if (line === undefined) return undefined;
  const question = finding.hiddenRows`The sheet has hidden rows, perhaps because of a filter. Should those rows be read?`;
  return question.with({ line, choices: choicesFor("hidden", "rows") });
}

/** Asks only about those hidden columns that the import would read. */
export function hiddenColumnsQuestion(
  { sheet, header }: FoundTable,
  read: Iterable<number>,
): Finding | undefined {
  const headings = [...read].flatMap((i) => (sheet?.hiddenColumns.has(i) && header.headings[i]) || []);
  if (headings.length === 0) return undefined;
  const question = finding.hiddenColumns`These columns are hidden: ${{ headings }}. Should they be read?`;
  return question.with({ line: header.line, choices: choicesFor("hidden-columns", "columns") });
}

export function hiddenSheetQuestion({ sheet }: FoundTable): Finding | undefined {
  if (!sheet?.isHidden) return undefined;
  const skip = { answer: "hidden-sheet=skip", label: "Only the visible sheets" };
  const read = { answer: "hidden-sheet=read", label: "Yes, read the hidden sheet" };
  const question = finding.hiddenSheet`The table is on the hidden sheet ${{ sheet: sheet.name }}. Should it be read?`;
  return question.with({ choices: sheet.others.some(({ isHidden }) => !isHidden) ? [skip, read] : [read] });
}
