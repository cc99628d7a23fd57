/**
 * A workbook's cell, and its form in the CSV text in which the reading thread hands over a sheet. That text is far
 * smaller than an object for each cell. Only the read stage sees it: `dataRecords` yields the parsed cells.
 */

/** What a workbook stores beside the text that a cell shows. */
export interface CellValue {
  /** The number, written with a decimal point, whichever decimal mark the sheet's text cells use. */
  readonly number?: string;
  /** The currency that the cell's format shows, such as `€` or `EUR`. */
  readonly currency?: string;
  readonly isDate?: true;
}

export interface SheetCell {
  readonly text: string;
  /** Absent if the text says everything, as for a text cell or a plain integer. */
  readonly value?: CellValue;
}

/** Separates a cell's text from its value's fields. XML forbids this character. */
const separator = "\uffff";

export function writeSheetCell({ text, value }: SheetCell): string {
  // An escape such as `_xFFFF_` can still put the separator into a text.
  const shown = text.replaceAll(separator, "").trim();
  if (value === undefined) return shown;
  return [shown, value.number, value.currency, value.isDate && "date"].join(separator);
}

export function readSheetCell(written: string): SheetCell {
  if (!written.includes(separator)) return { text: written };
  const [text = "", number, currency, isDate] = written.split(separator);
  return {
    text,
    value: { ...(number && { number }), ...(currency && { currency }), ...(isDate && { isDate: true }) },
  };
}

/** Removes the cells' values from a sheet's CSV text. */
export const withoutValues = (csv: string): string => csv.replace(/\uffff[^",\n]*/g, "");

/**
 * Quotes a CSV cell if necessary. Line breaks become vertical tabs, which count as white space but do not shift line
 * numbers.
 */
export const quoteCsvCell = (text: string): string =>
  /[",\r\n]/.test(text) ? `"${text.replaceAll('"', '""').replace(/[\r\n]/g, "\v")}"` : text;
