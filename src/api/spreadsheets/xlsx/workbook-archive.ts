/**
 * Prepares a workbook for `read-excel-file`, which has no limits of its own, reads errors such as `#REF!` as empty cells,
 * and ignores formats that show 423 as `00423`. The library gets a new archive, so it sees only what was counted here.
 */
import { zipSync } from "fflate";
import { fromBufferPromise } from "yauzl";
import { workbookLimits } from "./workbook-limits.ts";

/** The parts with XML. Sizes in the archive's directory may be wrong, so the bytes are counted as they come. */
async function unpack(bytes: Uint8Array): Promise<Map<string, Buffer> | string> {
  const file = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
  const archive = await fromBufferPromise(file, { validateEntrySizes: false });
  if (archive.entryCount > workbookLimits.parts)
    return `The workbook has more than ${workbookLimits.parts} parts.`;
  const parts = new Map<string, Buffer>();
  let size = 0;
  for await (const entry of archive.eachEntry()) {
    if (!/\.(?:xml|rels)$/.test(entry.fileName)) continue;
    const chunks: Buffer[] = [];
    for await (const chunk of (await archive.openReadStreamPromise(entry)) as AsyncIterable<Buffer>) {
      size += chunk.length;
      if (size > workbookLimits.unpackedBytes)
        return `The workbook is larger than ${workbookLimits.unpackedBytes / 2 ** 20} MiB when it is unpacked.`;
      chunks.push(chunk);
    }
    parts.set(entry.fileName, Buffer.concat(chunks));
  }
  return parts;
}

const attribute = (name: string): ((tag: string) => string | undefined) => {
  const pattern = new RegExp(`\\s${name}\\s*=\\s*(["'])(.*?)\\1`);
  return (tag) => pattern.exec(tag)?.[2];
};
const formatIdOf = attribute("numFmtId");
const formatCodeOf = attribute("formatCode");
const referenceOf = attribute("r");
const styleOf = attribute("s");
const typeOf = attribute("t");

const tags = (xml: string, name: string): readonly string[] =>
  xml.match(new RegExp(`<(?:\\w+:)?${name}\\b[^<>]*>`, "g")) ?? [];

/** For each style of cells, the digits to which it fills a whole number with zeros. */
function paddedWidths(styles: string): readonly (number | undefined)[] {
  const codes = new Map(tags(styles, "numFmt").map((tag) => [formatIdOf(tag), formatCodeOf(tag) ?? ""]));
  const [, ofCells = ""] = styles.split("cellXfs");
  return tags(ofCells, "xf").map((tag) => /^0{2,15}$/.exec(codes.get(formatIdOf(tag)) ?? "")?.[0].length);
}

/** The start of a row or cell, and the cell's whole number. */
const rowOrCell = /(<(?:\w+:)?(c|row)\s[^<>]*>)(?:(<(?:\w+:)?v>)(\d+)(?=<))?/g;

/** The start of a cell with a formula, and what follows the formula if no value was saved. */
const unsavedFormula = /(<c\s[^<>]*)><f\b[^<>]*>(?:[^<]*<\/f>)?(?:<v\s*\/>|<v><\/v>)?(?=<\/c>)/g;

/** Programs that write formulas often do not compute them. Such a cell must not pass for an empty one. */
const markUnsavedFormulas = (xml: string): string =>
  xml.replace(unsavedFormula, (all, start: string) =>
    (typeOf(start) ?? "n") === "n" ? `${start.replace(/\st="n"/, "")} t="e"><v>#N/A</v>` : all,
  );

/** Makes errors and padded codes readable for the library. `cells`: how many it will allocate. */
function prepareSheet(xml: string, widths: readonly (number | undefined)[]): { xml: string; cells: number } {
  let [rows, filledRows, columns] = [0, 0, 1];
  const prepared = markUnsavedFormulas(xml).replace(
    rowOrCell,
    (all, tag: string, name: string, open?: string, digits?: string) => {
      const [, letters = "", row = ""] = /^([A-Z]*)(.*)$/s.exec(referenceOf(tag) ?? "") ?? [];
      rows = Math.max(rows + (name === "row" ? 1 : 0), Number(row));
      // Formatted cells without a value may reach to the last column. The library allocates only their rows.
      if (name === "row" || tag.endsWith("/>")) return all;
      filledRows = rows;
      let column = 0;
      for (const letter of letters) column = column * 26 + letter.charCodeAt(0) - 64;
      columns = Math.max(columns, column);
      const type = typeOf(tag) ?? "n";
      if (type === "e") return all.replace(/(\st\s*=\s*["'])e/, "$1str");
      const width = digits === undefined || type !== "n" ? undefined : widths[Number(styleOf(tag))];
      return width === undefined ? all : `${tag}${open}${digits?.padStart(width, "0")}`;
    },
  );
  return { xml: prepared, cells: rows + filledRows * columns };
}

/** Returns the archive for the library, or what is wrong, as a sentence. */
export async function checkedWorkbook(bytes: Uint8Array): Promise<Uint8Array | string> {
  const parts = await unpack(bytes);
  if (typeof parts === "string") return parts;
  if (!parts.has("xl/workbook.xml"))
    return "The file is an archive or a workbook such as .ods, but not .xlsx.";
  // Latin-1 keeps every byte, and the patterns have only ASCII.
  const widths = paddedWidths(parts.get("xl/styles.xml")?.toString("latin1") ?? "");
  let cells = 0;
  for (const [name, part] of parts) {
    if (!part.includes("sheetData")) continue;
    const sheet = prepareSheet(part.toString("latin1"), widths);
    cells += sheet.cells;
    if (!(cells <= workbookLimits.cells))
      return `The workbook's sheets span more than ${workbookLimits.cells} cells. Delete what is far from the table.`;
    parts.set(name, Buffer.from(sheet.xml, "latin1"));
  }
  return zipSync(Object.fromEntries(parts), { level: 0, mtime: "2000-01-01" });
}
