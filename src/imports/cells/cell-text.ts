/** Reads the text of a cell in any imported table: what it says, or that a spreadsheet left no usable value. */

import { type Finding, finding } from "../findings/finding.ts";
import { toSingleLine } from "./fitted-text.ts";
import { restoreFormulas } from "./formula-text.ts";

/** Matches UTF-8 text that was at some point wrongly decoded as Windows-1252, and the Unicode replacement character. */
export const corruptedTextPattern = /[ÃÂ][\u0080-\u00bfŒœŠšŸŽžƒˆ˜–—‘’‚“”„†‡•…‰‹›€™]|â€|\ufffd/;

/**
 * The names in a spreadsheet's error values, such as `#REF!`, in several languages. A general pattern would also match
 * ordinary texts, such as `#SALE!`.
 */
const errorNames = [
  "REF NAME VALUE DIV/0 NUM NULL SPILL CALC FIELD BLOCKED CONNECT BUSY UNKNOWN ERROR",
  "BEZUG WERT ZAHL ÜBERLAUF KALK NOM VALEUR NOMBRE NUL VALOR NULO NÚM RIF NOME VALORE",
  "VERW NAAM WAARDE GETAL LEEG DEEL/0",
].flatMap((names) => names.split(" "));
/** Also matches `#N/A`, the `####` of a column that is too narrow, and LibreOffice's `Err:502`. */
const errorValuePattern = new RegExp(
  `^(?:#[¡¿]?(?:${errorNames.join("|")})[!?]|#(?:N/[ABD]|NV|GETTING_DATA)|#{4,}|(?:Err|Fehler) ?:5\\d\\d)$`,
);

/** The text of a workbook's formula cell whose value was not saved. */
export const uncomputedFormula = "#FORMULA!";

export const isErrorValue = (cell: string): boolean => errorValuePattern.test(cell);

/**
 * Returns a cell's text on one line, without what programs have added: the `="…"` that keeps the zeros of `="00423"`,
 * and the apostrophe that keeps `'=1+1` from being a formula.
 */
export function cellText(cell: string): string {
  const line = toSingleLine(cell);
  return restoreFormulas(/^="(.*)"$/.exec(line)?.[1] ?? line);
}

/** Returns a finding if a formula has left no value in the cell. `what` names the cell, as in `price`. */
export function formulaProblem(what: string, cell: string): Finding | undefined {
  if (cell.includes(uncomputedFormula))
    return finding.damagedValue`The row has a formula that was not computed. Open the workbook in a spreadsheet, recalculate it, and save it.`;
  if (!isErrorValue(cell)) return undefined;
  return finding.damagedValue`The ${what} ${{ cell }} is a spreadsheet's error value. Fix the formula in that cell.`;
}

/** A cell that says yes, or no, in several languages. */
export const saysYesPattern = /^(?:yes|y|true|1(?:[.,]0+)?|x|ja|j|wahr|oui|vrai|sí|si|verdadero|vero)$/i;
export const saysNoPattern = /^(?:no|n|false|0(?:[.,]0+)?|nein|falsch|non|faux|falso)$/i;
