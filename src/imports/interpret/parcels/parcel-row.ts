/**
 * Parses one row of an imported table of parcels. A row such as `#17, DHL 0034` says that a parcel of order 17 is
 * shipped. A *label* is a parcel's shipping label, which bears its tracking text.
 *
 * A row's `fileLine` is its line number in the file. The column `line` means an *order line*: one item of an order,
 * with its quantity.
 */

import { formatHash, hash128 } from "../../../lib/hash128.ts";
import { type OrderNumber, orderNumber } from "../../../lib/units.ts";
import { textProblem } from "../../../market/values/names.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { cellText, formulaProblem, saysNoPattern } from "../../cells/cell-text.ts";
import { readInteger, unambiguousNumber } from "../../cells/numbers.ts";
import { isCorruptedCode } from "../../cells/spoiled-codes.ts";
import type { TableRecord } from "../../cells/table-records.ts";
import { type Finding, finding, type Phrase, phrase } from "../../findings/finding.ts";
import type { WarningCollector } from "../../findings/finding-list.ts";
import type { RowQuestions } from "../../findings/row-questions.ts";
import { recordProblem } from "../../read/data-records.ts";
import type { HeadingRow } from "../../read/heading-row.ts";
import { type ParcelField, type StatusColumn, voidWords } from "./parcel-columns.ts";

export interface ParcelRow {
  readonly fileLine: number;
  readonly order: OrderNumber;
  readonly tracking: string;
  readonly location?: string;
  /** The cell under `parts` in Bazaar's export for labels. It says from which locations the units are picked. */
  readonly parts?: string;
  /** `line` is the index of an order line. A row without this field covers all of the order's unshipped units. */
  readonly lineAndQuantity?: { readonly line: number; readonly quantity: number };
  /** The cells under headings such as `SKU` or `Item`. */
  readonly items?: readonly string[];
  /** In a row without a line or a quantity, the cells that are not read. They may name items too. */
  readonly otherCells?: readonly string[];
  /** The quantity of a row that names no order line. It must agree with the order's unshipped units. */
  readonly statedQuantity?: number;
  /** Whether a status column says that the parcel is not shipped, as for a canceled label. */
  readonly isStopped: boolean;
}

interface ParcelTable {
  readonly header: HeadingRow;
  readonly columns: ReadonlyMap<ParcelField, number>;
  /** The columns that may say that a parcel is not shipped, for example because its label was voided. */
  readonly statuses: readonly StatusColumn[];
  /** The indexes of the columns with an item's name or sku. */
  readonly itemColumns: readonly number[];
  readonly unreadColumns: readonly number[];
  readonly rowWarnings: WarningCollector;
  readonly questions: RowQuestions;
}

/** Matches what people, programs and look-up formulas write if there is no label. */
const noLabelPattern = new RegExp(
  `${saysNoPattern.source}|^(?:[-–—?.\\s]+|n/?a|nan|null|none|undefined|tb[ad]|pending|ausstehend|open|offen|missing|not found|error|${voidWords})$`,
  "i",
);

/** Matches a spreadsheet's error value, such as `#REF!` or `#WERT!`, also within other text, as in `DHL #N/A`. */
const errorInTrackingPattern = /#N\/A|#\p{L}+[!?]/iu;

/** Parses a row, or returns a finding. Returns `undefined` if the row has no tracking text. */
export function readParcelRow(record: TableRecord, table: ParcelTable): ParcelRow | Finding | undefined {
  const { line: fileLine, cells } = record;
  const { header, columns, statuses, rowWarnings } = table;
  const cell = (field: ParcelField): string => cellText(cells[columns.get(field) ?? -1] ?? "").trim();
  const value = (field: ParcelField) => record.values?.[columns.get(field) ?? -1];
  /** A workbook may show the number 17 as `ORD-0017`. */
  const number = (field: ParcelField): string => unambiguousNumber(value(field)?.number ?? "") || cell(field);
  const tracking = cell("tracking");
  const malformed = recordProblem(record, header);
  if (malformed !== undefined) return malformed;
  if (tracking === "") return undefined;
  if (noLabelPattern.test(tracking)) {
    const warning = finding.skippedRow`The row is skipped, because ${{ tracking }} is no tracking text. To ship a parcel without a number, write "untracked".`;
    return void rowWarnings.add(fileLine, warning);
  }
  const [formulaError] = [...columns.values(), ...statuses.map(({ columnIndex }) => columnIndex)].flatMap(
    (columnIndex) => formulaProblem(header.headings[columnIndex] ?? "", cells[columnIndex] ?? "") ?? [],
  );
  if (formulaError !== undefined) return formulaError;
  if (errorInTrackingPattern.test(tracking))
    return finding.damagedValue`The tracking text ${{ tracking }} has a spreadsheet's error value. Fix the formula in that cell.`;
  // The text `ORD-0017` is refused, because it may be another system's number.
  const order = readInteger(cellText(number("order")).replace(/^#\s*/, ""));
  if (order === undefined)
    return finding.invalidValue`${{ value: cell("order") }} is not an order number. Write it as 17 or #17.`;
  if (isCorruptedCode(tracking) || value("tracking")?.isDate)
    return finding.damagedValue`A spreadsheet has turned the tracking text into the number or date ${{ tracking }}. Format the column as text, and paste it again.`;
  const location = cell("location").normalize("NFC");
  const texts = { tracking: tracking.normalize("NFC"), ...(location && { location }) };
  for (const [field, text] of Object.entries(texts)) {
    const problem = textProblem(text);
    if (problem !== undefined) return finding.invalidValue`${field} ${problem}`;
  }
  const isStopped = isStoppedByStatus(record, `order ${order}`, table);
  const row = { fileLine, order: orderNumber(order), ...texts, isStopped };
  if (isStopped) return row;
  const textsAt = (indexes: readonly number[]) =>
    indexes.flatMap((i) => cellText(cells[i] ?? "").trim() || []);
  const items = textsAt(table.itemColumns);
  if (cell("line") === "" && cell("quantity") === "")
    return { ...row, items, otherCells: textsAt(table.unreadColumns) };
  const [orderLine, quantity] = [readInteger(number("line")), readInteger(number("quantity"))];
  if (cell("line") === "" && quantity !== undefined) return { ...row, statedQuantity: quantity };
  if (orderLine === undefined || quantity === undefined)
    return finding.invalidValue`To ship a part of an order, give both line and quantity as integers. To ship all of it, leave both out.`;
  const { linesPerOrder, quantityMax } = requestLimits;
  if (orderLine < 0 || orderLine >= linesPerOrder)
    return finding.invalidValue`line must be an integer from 0 to ${linesPerOrder - 1}; got ${orderLine}`;
  if (quantity < 1 || quantity > quantityMax)
    return finding.invalidValue`quantity must be an integer from 1 to ${quantityMax.toLocaleString("en-US")}; got ${quantity}`;
  return { ...row, lineAndQuantity: { line: orderLine, quantity }, parts: cell("parts"), items };
}

const statusLabels = { ship: "The parcel leaves", skip: "Leave the parcel out" };

/** Returns whether a status cell stops the row's parcel. Each text that is not understood is a question of its own. */
function isStoppedByStatus({ line, cells }: TableRecord, name: string, table: ParcelTable): boolean {
  const statuses = table.statuses.map((rule) => ({ ...rule, cell: cellText(cells[rule.columnIndex] ?? "") }));
  const describe = ({ columnIndex, cell }: (typeof statuses)[number]): Phrase =>
    phrase`${{ heading: table.header.headings[columnIndex] || `Column ${columnIndex + 1}` }} is ${{ cell }}`;
  const isStoppedByUser = (status: (typeof statuses)[number]): boolean => {
    if (status.cell === "" || status.harmless.test(status.cell)) return false;
    const id = `status-${formatHash(hash128(Buffer.from(`${status.columnIndex} ${status.cell}`))).slice(0, 8)}`;
    const word = () =>
      finding.unknownStatus`For ${name}, ${describe(status)}, which is not understood. Does this parcel leave?`;
    return table.questions.ask(id, { line, name }, statusLabels, word) === "skip";
  };
  const stopping = statuses.find(({ stops, cell }) => stops.test(cell)) ?? statuses.find(isStoppedByUser);
  if (stopping)
    table.rowWarnings.add(
      line,
      finding.skippedRow`The parcel is skipped, because ${describe(stopping)}. If it was recorded before, undo that on the order's page.`,
    );
  return stopping !== undefined;
}
