/**
 * Prevents CSV injection. A spreadsheet executes a cell that looks like a formula, which could send the sheet's
 * contents to whoever wrote the cell. So an export puts an apostrophe before such text, and an import removes it. Every
 * text survives the round trip, even one that itself begins with an apostrophe.
 *
 * Text after a semicolon is treated like the start of a cell, because in locales with a decimal comma, spreadsheets
 * split cells there, even inside quotes.
 */
const formulaStartPattern = /(^|;)('*)(?=\s*[=+\-@＝＋－＠])/g;
const neutralizedFormulaPattern = /(^|;)'('*)(?=\s*[=+\-@＝＋－＠])/g;

export function neutralizeFormulas(text: string): string {
  return text.replace(formulaStartPattern, "$1'$2");
}

export function restoreFormulas(text: string): string {
  return text.replace(neutralizedFormulaPattern, "$1$2");
}
