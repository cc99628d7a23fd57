/**
 * Prevents CSV injection. A spreadsheet executes a cell that looks like a formula, which could send the sheet's
 * contents to whoever wrote the cell. So an export puts an apostrophe before such text, and an import removes it. Every
 * text survives the round trip, even one that itself begins with an apostrophe.
 *
 * A formula may also hide inside a text. A spreadsheet that expects semicolons does not recognize the quotes of a file
 * with commas, so it splits the cell `"a;=1"` and runs `=1`. It also splits at each line break. So the positions after
 * a separator or a line break count as the start of a cell too.
 */

/**
 * The sign that begins a formula, after any spaces, quotes and control characters, which spreadsheets may drop. Tabs
 * and line breaks are not skipped, because each of them starts a cell of its own.
 */
const formulaSign = String.raw`(?:(?![\t\r\n])[\s"\p{Cc}])*[=+\-@＝＋－＠]`;
/** Builds a pattern that matches the pattern `start` if a formula follows it, possibly behind apostrophes. */
const beforeFormula = (start: string): RegExp => new RegExp(`${start}(?='*${formulaSign})`, "gu");

/** The places that need an apostrophe, by the separator of the exported file. */
const formulaStartPatterns = {
  ";": beforeFormula(String.raw`(^|[,;\t\r\n])`),
  // In a file with commas, a spreadsheet that splits at commas also recognizes the quotes, so the text `a,=1` needs no
  // apostrophe. The text `a,'=1` still gets one and becomes `a,''=1`, because an import removes one apostrophe there.
  ",": beforeFormula(String.raw`(^|[;\t\r\n]|,(?='))`),
};
const neutralizedFormulaPattern = beforeFormula(String.raw`(^|[,;\t\r\n])'`);

/** Turns `=1+1` into `'=1+1`, for an export. `separator` is that of the file into which the text is written. */
export function neutralizeFormulas(text: string, separator: "," | ";"): string {
  return text.replace(formulaStartPatterns[separator], "$1'");
}

/** Undoes `neutralizeFormulas`, for an import. */
export function restoreFormulas(text: string): string {
  return text.includes("'") ? text.replace(neutralizedFormulaPattern, "$1") : text;
}
