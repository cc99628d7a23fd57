/** Reads a table of order numbers and tracking texts, as a label program or a spreadsheet saves it. */
import { setImmediate } from "node:timers/promises";
import { type OrderNumber, orderNumber } from "../../../lib/units.ts";
import { describeValue } from "../../http/request/problem.ts";
import { text } from "../../http/schemas/fields.ts";
import { object, optional, readValue } from "../../http/schemas/reader.ts";
import type { FileProblem } from "../../spreadsheets/cells/file-problem.ts";
import { restoreFormulas } from "../../spreadsheets/cells/formula-text.ts";
import { isCorruptedCode } from "../../spreadsheets/cells/spoiled-codes.ts";
import { readRecords, type TableRecord } from "../../spreadsheets/cells/table-records.ts";
import { decodeText, detectEncoding } from "../../spreadsheets/cells/text-encoding.ts";
import { isWorkbook, readWorkbook } from "../../spreadsheets/xlsx/workbook.ts";
import { lineUnitsFields } from "../orders/return-fields.ts";

export const parcelRowsMax = 10_000;
/** How many rows to search for the header. A title and notes may come before the table. */
const headerRowsMax = 20;

export interface ParcelRow {
  readonly fileLine: number;
  readonly order: OrderNumber;
  /** The parcel's tracking number. Absent if the row's units have not been shipped yet. */
  readonly tracking?: string;
  readonly location?: string;
  /** If absent, the row covers all of the order's unshipped units. */
  readonly units?: { readonly line: number; readonly quantity: number };
}

/** The accepted headings for each column, in order of preference. They are in lower case, with letters only. */
const acceptedHeadings = {
  order: ["ordernumber", "orderno", "order", "orderid"],
  tracking: ["trackingnumber", "trackingno", "trackingcode", "trackingid", "tracking"],
  location: ["location"],
  line: ["line"],
  quantity: ["quantity", "qty"],
};
type Columns = ReadonlyMap<string, number>;

const rowTextsSchema = object("a row", { tracking: optional(text), location: optional(text) });
const rowUnitsSchema = object("a row", lineUnitsFields);

function findColumns({ cells }: TableRecord): Columns {
  const found = cells.map((cell) => cell.toLowerCase().replace(/\P{L}/gu, ""));
  return new Map(
    Object.entries(acceptedHeadings).flatMap(([column, names]) => {
      const name = names.find((each) => found.includes(each));
      return name === undefined ? [] : [[column, found.indexOf(name)]];
    }),
  );
}

const isHeader = (record: TableRecord): boolean =>
  ["order", "tracking"].every((column) => findColumns(record).has(column));

/** Parses a row, or returns an error message. */
function readRow({ line: fileLine, cells, isUnclosed }: TableRecord, columns: Columns): ParcelRow | string {
  if (isUnclosed) return "A quotation mark has no counterpart. Add or remove one.";
  const given = [...columns].map(([column, i]) => [column, restoreFormulas(cells[i] ?? "").trim()] as const);
  const {
    order = "",
    line,
    quantity,
    ...others
  } = Object.fromEntries(given.filter(([, cell]) => cell !== ""));
  if (!/^#?\d{1,15}$/.test(order))
    return `${describeValue(order)} is not an order number. Write it as 17 or #17.`;
  if (isCorruptedCode(others.tracking ?? ""))
    return `A spreadsheet has turned the tracking text into the number ${describeValue(others.tracking)}. Format the column as text, and paste it again.`;
  const texts = readValue(rowTextsSchema, others);
  if ("status" in texts) return texts.message;
  const row = { fileLine, order: orderNumber(Number(order.replace("#", ""))), ...texts.value };
  if ((line ?? quantity) === undefined || row.tracking === undefined) return row;
  if (![line, quantity].every((cell) => /^\d+$/.test(cell ?? "")))
    return "To ship a part of an order, give both line and quantity as integers. To ship all of it, leave both out.";
  const units = readValue(rowUnitsSchema, { line: Number(line), quantity: Number(quantity) });
  return "status" in units ? units.message : { ...row, units: units.value };
}

async function readRows(
  records: Iterable<TableRecord>,
  header: TableRecord,
): Promise<readonly (ParcelRow | FileProblem)[]> {
  const rows: (ParcelRow | FileProblem)[] = [];
  const columns = findColumns(header);
  let count = 0;
  for (const record of records) {
    if (++count % 256 === 0) await setImmediate();
    if (record.line <= header.line) continue;
    if (!record.isUnclosed && record.cells.every((cell) => cell.trim() === "")) continue;
    const row = readRow(record, columns);
    if (rows.push(typeof row === "string" ? { line: record.line, problem: row } : row) > parcelRowsMax)
      return [
        {
          problem: `The table has more than ${parcelRowsMax} rows. Split it, and keep each order's rows together.`,
        },
      ];
  }
  return rows;
}

/**
 * Parses a CSV or Excel file into parcel rows and problems. In a workbook, the first sheet with both required columns
 * is read.
 */
export async function readParcelFile(file: Uint8Array): Promise<readonly (ParcelRow | FileProblem)[]> {
  const sheets = isWorkbook(file) ? await readWorkbook(file) : [{ bytes: file }];
  if ("problem" in sheets) return [sheets];
  for (const { bytes } of sheets.filter((sheet) => sheet.bytes.length > 0)) {
    const encoding = await detectEncoding(bytes, undefined, () => setImmediate());
    if ("problem" in encoding) return [encoding];
    const [start = ""] = decodeText(bytes, encoding);
    for (const separator of ",;\t|") {
      const header = [...readRecords([start], separator)].slice(0, headerRowsMax).find(isHeader);
      if (header) return await readRows(readRecords(decodeText(bytes, encoding), separator), header);
    }
  }
  return [
    {
      problem:
        'No row has the column names "order" and "tracking". Put them above the order numbers and the tracking texts.',
    },
  ];
}
