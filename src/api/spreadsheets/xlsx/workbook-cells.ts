/**
 * The cells of a workbook as those of a text file, so that one reader serves both. A row stays one line, and a number
 * keeps its point, whatever mark the texts around it have.
 */

/** Marks a cell as a number whose decimal mark is certainly a point. No text ends with it, because XML forbids it. */
const numberSign = "\uffff";

/** Spreadsheets show so many digits. The others are noise: 0.1 + 0.2 is stored as 0.30000000000000004. */
const digitsKept = 15;

/** `stored`: a number as the workbook has it. */
export function numberCell(stored: string): string {
  if (/^\d{1,15}$/.test(stored)) return stored;
  const number = Number(Number(stored).toPrecision(digitsKept));
  if (!Number.isFinite(number)) return stored;
  // A code of this length has lost digits, which its reader sees by the exponent.
  if (Math.abs(number) >= 10 ** digitsKept) return number.toExponential().toUpperCase();
  return Number.isInteger(number) ? String(number) : `${number}${numberSign}`;
}

export const withoutNumberSign = (cell: string): string =>
  cell.endsWith(numberSign) ? cell.slice(0, -1) : cell;

/** A workbook's times have no zone. */
function dateCell(date: Date): string {
  if (Number.isNaN(date.getTime())) return "#VALUE!";
  return date.toISOString().slice(0, -5).replace("T00:00:00", "").replace("T", " ");
}

export function rowLine(cells: readonly unknown[]): string {
  const texts = cells.map((cell) => {
    if (cell instanceof Date) return dateCell(cell);
    if (typeof cell === "boolean") return cell ? "TRUE" : "FALSE";
    if (typeof cell !== "string") return "";
    // A vertical tab is white space like a line break, but does not count as a line.
    return /[",\r\n]/.test(cell) ? `"${cell.replaceAll('"', '""').replace(/[\r\n]/g, "\v")}"` : cell;
  });
  return `${texts.slice(0, texts.findLastIndex((text) => text !== "") + 1).join(",")}\n`;
}
