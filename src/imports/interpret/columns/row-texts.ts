/** Reads the text cells of one row of an imported item file, such as its name and sku, in a form that items accept. */

import { cleanName } from "../../../market/values/names.ts";
import { cellText, corruptedTextPattern, formulaProblem } from "../../cells/cell-text.ts";
import { shortenText, toSingleLine } from "../../cells/fitted-text.ts";
import { Finding, finding, type Phrase, phrase } from "../../findings/finding.ts";
import type { AddRowWarning } from "../../findings/warning-collector.ts";
import { canonicalHeading, type FieldTexts } from "./item-fields.ts";

/** Maximum length of a text cell, far above what an item can have. It bounds the size of bulk lookups. */
export const textCharactersMax = 1_000;

/** Maximum length of a cell with `name=value` pairs. It is several times the length of the longest valid list. */
const pairCharactersMax = 20_000;

const pairFields = ["options", "productTerms", "uses"] as const;
const textFields = ["name", "sku", "description", "category", "product", "location", ...pairFields] as const;
type TextField = (typeof textFields)[number];
type RowTexts = Partial<Record<TextField, string>>;

/** Returns the texts of the filled cells, or the error of the first unusable one. */
export function readTexts(cells: FieldTexts, warn: AddRowWarning): RowTexts | Finding {
  const texts: RowTexts = {};
  for (const field of textFields) {
    const cell = cells[field] ?? "";
    if (cell === "") continue;
    const text = readText(field, cell, warn);
    if (text instanceof Finding) return text;
    texts[field] = text;
  }
  return texts;
}

function readText(field: TextField, wholeCell: string, warn: AddRowWarning): string | Finding {
  // The description and the category identify nothing, so cutting them is harmless.
  const mayBeShortened = field === "description" || field === "category";
  const cell = mayBeShortened ? wholeCell.slice(0, textCharactersMax) : wholeCell;
  const heading = canonicalHeading(field);
  const problem = formulaProblem(heading, cell);
  if (problem !== undefined) return problem;
  const lengthMax = pairFields.some((one) => one === field) ? pairCharactersMax : textCharactersMax;
  if (cell.length > lengthMax)
    return finding.invalidValue`${describeCell(heading, cell)}… has ${cell.length} characters, which is too long. Check whether a quotation mark is missing.`;
  if (toSingleLine(cell) !== cell)
    warn(finding.adjustedValue`Line breaks and tabs in the ${heading} are read as spaces.`);
  const text = cellText(cell).normalize("NFC");
  const kept = mayBeShortened ? shortenWithWarning(text, heading, warn) : text;
  if (corruptedTextPattern.test(kept))
    return finding.damagedValue`${describeCell(heading, cell)} was damaged when the file was opened in a wrong encoding. Start again from the original.`;
  return kept;
}

const describeCell = (heading: string, cell: string): Phrase =>
  phrase`The ${heading} ${{ cell: cell.slice(0, 60) }}`;

/** Shortens a text to fit an item's field, with a warning if it was too long. */
export function shortenWithWarning(text: string, what: string, warn: AddRowWarning): string {
  const clean = cleanName(text);
  const short = shortenText(clean);
  if (short === clean) return text;
  warn(finding.adjustedValue`The ${what} is too long, and is shortened.`);
  return short;
}
