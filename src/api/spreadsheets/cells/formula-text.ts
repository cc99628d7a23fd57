/**
 * Texts that a spreadsheet would execute as formulas, which could send the sheet's contents to whoever chose the text.
 * An export puts an apostrophe before them, and an import removes it. Every text comes back as it was, also one that
 * itself begins with an apostrophe.
 *
 * A semicolon counts like the beginning of a text: in locales with a decimal comma, spreadsheets split cells there,
 * even inside quotes.
 */
const formula = /(^|;)('*)(?=\s*[=+\-@＝＋－＠])/g;
const neutralizedFormula = /(^|;)'('*)(?=\s*[=+\-@＝＋－＠])/g;

export function neutralizeFormulas(text: string): string {
  return text.replace(formula, "$1'$2");
}

export function restoreFormulas(text: string): string {
  return text.replace(neutralizedFormula, "$1$2");
}
