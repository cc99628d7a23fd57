/** Builds small .xlsx workbooks for tests. */
import { zipSync } from "fflate";

const relationshipsNamespace = "http://schemas.openxmlformats.org/officeDocument/2006/relationships";

/** A test cell: a string for a text cell, or a pair of the cell's XML attributes and its value. */
type Cell = string | readonly [attributes: string, value: string];

export const numericCell = (stored: string): Cell => ["", stored];

export function sheetXml(rows: readonly (readonly Cell[])[]): string {
  const xml = rows.map((cells, i) => {
    const all = cells.map((cell, column) => {
      const start = `<c r="${String.fromCharCode(65 + column)}${i + 1}"`;
      if (typeof cell === "string") return `${start} t="inlineStr"><is><t>${cell}</t></is></c>`;
      return `${start} ${cell[0]}><v>${cell[1]}</v></c>`;
    });
    return `<row r="${i + 1}">${all.join("")}</row>`;
  });
  return `<worksheet><sheetData>${xml.join("")}</sheetData></worksheet>`;
}

/**
 * Builds an .xlsx file from the XML of its sheets. Cell style 1 pads numbers with zeros, style 2 shows them as dates,
 * style 3 as yen, style 4 with an exponent, style 5 with two decimals, and style 6 as a code such as `A-007`.
 * `states` has the sheets' attribute `state`.
 */
export function buildWorkbook(
  sheets: Readonly<Record<string, string>>,
  settings = "",
  strings = "",
  states: Readonly<Record<string, string>> = {},
): Uint8Array {
  const each = (xml: (name: string, n: number) => string): string =>
    Object.keys(sheets)
      .map((name, i) => xml(name, i + 1))
      .join("");
  const parts = {
    "xl/workbook.xml": `<workbook xmlns:r="${relationshipsNamespace}"><sheets>${each((name, n) => `<sheet name="${name}" sheetId="${n}"${states[name] ? ` state="${states[name]}"` : ""} r:id="s${n}"/>`)}</sheets>${settings}</workbook>`,
    "xl/_rels/workbook.xml.rels": `<Relationships><Relationship Id="f" Type="${relationshipsNamespace}/styles" Target="styles.xml"/>${each((_, n) => `<Relationship Id="s${n}" Type="${relationshipsNamespace}/worksheet" Target="worksheets/${n}.xml"/>`)}</Relationships>`,
    "xl/sharedStrings.xml": `<sst>${strings}</sst>`,
    "xl/styles.xml":
      '<styleSheet><numFmts><numFmt numFmtId="164" formatCode="00000"/><numFmt numFmtId="165" formatCode="[$¥-411]#,##0"/><numFmt numFmtId="166" formatCode="&quot;A-&quot;000"/></numFmts><cellXfs><xf numFmtId="0"/><xf numFmtId="164"/><xf numFmtId="14"/><xf numFmtId="165"/><xf numFmtId="11"/><xf numFmtId="2"/><xf numFmtId="166"/></cellXfs></styleSheet>',
    ...Object.fromEntries(Object.values(sheets).map((xml, i) => [`xl/worksheets/${i + 1}.xml`, xml])),
  };
  return zipSync(Object.fromEntries(Object.entries(parts).map(([name, xml]) => [name, Buffer.from(xml)])));
}
