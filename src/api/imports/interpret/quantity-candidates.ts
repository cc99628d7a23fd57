/** Finds every column that could be the quantity of a delivery or a count, and compares them row by row. */

import { cellText } from "../cells/cell-text.ts";
import { type DecimalMark, readInteger, readNumber, stripNumberFormatting } from "../cells/numbers.ts";
import type { Job } from "../findings/job.ts";
import { dataRecords, visitRecords } from "../read/data-records.ts";
import type { FoundTable } from "../read/found-table.ts";
import { createHeadingRecognizer } from "./columns/heading-meaning.ts";
import {
  isAmountHeading,
  isPlaceHeading,
  isPriceHeading,
  isRuledOut,
  saysCounted,
  saysDelivered,
  saysStock,
  suggestsUnits,
} from "./columns/stock-headings.ts";
import type { UserColumnMapping } from "./columns/user-column-mapping.ts";
import { discardWarning } from "./item-names.ts";
import type { CellByHeading } from "./shops/shop-format.ts";
import { namesItem } from "./stock-rows.ts";
import { isExport, quantityPlaces, type TableHeader } from "./table-header.ts";
import { detectTableLayout } from "./table-layout.ts";

export interface QuantityCandidate {
  /** The index of one column, or those of all columns that each have the quantity at one location. */
  readonly places: readonly number[];
  readonly heading: string;
  /** Describes the quantity if a shop platform's format calculates other numbers than the column has. */
  calculatedAs?: string;
  units: number;
  /** The part of `units` that is in hidden rows. Undefined if those rows have nothing in this column. */
  hiddenUnits?: number;
  /** The candidates that have the same quantity in every row, including this one. */
  agreesWith: readonly QuantityCandidate[];
}

/** Bounds the work for each row, and the choices of a question. */
export const candidatesMax = 16;

/** Reads an integer more leniently than an import does: a column with `6 pcs` or `-1` could be the quantity too. */
export function unitsIn(cell: string, mark: DecimalMark = "."): number | undefined {
  const text = cellText(cell.slice(0, 100));
  const [, sign, number = text] = /^(-?)(\d[\d.,]*)(?: ?\p{L}+\.?| \D.*)?$/u.exec(text) ?? [];
  const units = readInteger(number) ?? readNumber(number, { mark, decimals: 0 });
  return typeof units === "string" ? undefined : sign ? -units : units;
}

/** Returns the columns that nothing rules out, each as a candidate's `places`. The header's own quantity is first. */
export async function findCandidatePlaces(
  { bytes, encoding, header }: FoundTable<TableHeader>,
  { currency, job }: { readonly currency: string; readonly job: Job },
): Promise<(readonly number[])[]> {
  const { headings, columns, shop } = header;
  const heading = (i: number): string => headings[i] ?? "";
  const [filled, numeric] = [new Set<number>(), new Set<number>()];
  const named = new Set(headings.flatMap((one, i) => (suggestsUnits(one) ? i : [])));
  await visitRecords(dataRecords(bytes, encoding, header), ({ cells }) => {
    if (!namesItem(cells, header)) return;
    for (const [i, cell] of cells.entries()) {
      if (cell === "" || numeric.has(i)) continue;
      filled.add(i);
      if (/\p{N}/u.test(cell) && unitsIn(cell) !== undefined) numeric.add(i);
    }
  });
  const own = quantityPlaces(header);
  const ofShop = [
    ...Object.values(shop?.format.columns ?? {}),
    shop?.format.committed ?? [],
    "Handle",
  ].flat();
  const taken = new Set([
    ...[...own, ...columns.values(), ...detectTableLayout(header).places],
    ...ofShop.map((one) => shop?.placeOf(one)),
  ]);
  const meaningOf = createHeadingRecognizer(currency);
  const hasPlainUnits = [...named].some((i) => !saysStock(heading(i)) || saysCounted(heading(i)));
  // Whatever is under `Count` or `Received`, even nothing, the numbers beside it may be only what was expected.
  const saysResult = (i: number): boolean => saysCounted(heading(i)) || saysDelivered(heading(i));
  // Any empty column of a count sheet may be the one to fill in, unless another says that it has the count.
  const empty = new Set(
    job.kind === "count" && job.isNamed && !isExport(header)
      ? headings.flatMap((one, i) => (one === "" || filled.has(i) || isPlaceHeading(one) ? [] : i))
      : [],
  );
  const isCounted = [...numeric].some((i) => saysCounted(heading(i)));
  const hasOwn = own.some((i) => !isCounted || !empty.has(i) || saysResult(i));
  const others = [...new Set([...named, ...numeric, ...empty])].filter(
    (i) =>
      !taken.has(i) &&
      (numeric.has(i) || saysResult(i) || (empty.has(i) && !isCounted)) &&
      !isRuledOut(heading(i)) &&
      [undefined, "quantity", "unit"].includes(meaningOf(heading(i))?.column) &&
      // Alone or beside `On hand`, `Shelf` may have the units on the shelf.
      !(hasPlainUnits && isPlaceHeading(heading(i))),
  );
  return [...(hasOwn ? [own] : []), ...others.map((i) => [i])];
}

/** Returns the quantity that a shop platform's format calculates for a row in place of the cell at `place`. */
function calculatedUnits(
  { shop, columns }: TableHeader,
  cells: readonly string[],
  place = -1,
): number | undefined {
  if (shop?.format.calculatedQuantity === undefined || place !== columns.get("quantity")) return undefined;
  const cellAt = (i = -1): string => cellText(cells[i] ?? "");
  const row: CellByHeading = (...headings) => cellAt(headings.map(shop.placeOf).find((i) => i !== undefined));
  return unitsIn(shop.format.values?.quantity?.(cellAt(place), row, discardWarning) ?? "");
}

function moneyIn(cell = ""): number {
  const amount = readNumber(stripNumberFormatting(cellText(cell)).number, { mark: ".", decimals: 6 });
  return typeof amount === "number" ? amount / 1e6 : 0;
}

/**
 * Adds up and compares the first `candidatesMax` columns. It drops a column such as `Amount` if its cells show that it
 * is money: one has a fraction, or cents that another candidate lacks, or each is the row's price times another candidate.
 */
export async function compareCandidates(
  { bytes, encoding, header, sheet }: FoundTable<TableHeader>,
  columns: readonly (readonly number[])[],
  {
    job,
    decimalMark,
    namedColumns,
  }: { readonly job: Job; readonly decimalMark?: DecimalMark; readonly namedColumns?: UserColumnMapping },
): Promise<readonly QuantityCandidate[]> {
  const { headings } = header;
  const all = columns.slice(0, candidatesMax).map(
    (places): QuantityCandidate => ({
      places,
      heading: headings[places[0] ?? -1] ?? "",
      units: 0,
      agreesWith: [],
    }),
  );
  for (const one of all) one.agreesWith = all;
  const prices = headings.flatMap((one, i) => (isPriceHeading(one) ? i : [])).slice(0, candidatesMax);
  const amounts = all.filter(
    ({ heading, places }) =>
      isAmountHeading(heading) && !suggestsUnits(heading) && places[0] !== quantityPlaces(header)[0],
  );
  const [multiples, fractional] = [new Set(amounts), new Set<QuantityCandidate>()];
  await visitRecords(dataRecords(bytes, encoding, header), ({ line, cells }) => {
    if (!namesItem(cells, header)) return;
    const row = new Map<QuantityCandidate, string>();
    for (const one of all) {
      // A blank adds as little to a delivery as 0 does. In a count, only 0 empties the stock.
      const values = one.places.map((i) =>
        cells[i] ? (unitsIn(cells[i], decimalMark) ?? cells[i]) : job.kind === "receive" ? 0 : "",
      );
      const listed = values.reduce<number>(
        (sum, value) => sum + (typeof value === "number" ? Math.max(value, 0) : 0),
        0,
      );
      const calculated = namedColumns?.has("quantity")
        ? undefined
        : calculatedUnits(header, cells, one.places[0]);
      const units = Math.max(calculated ?? listed, 0);
      if (units !== listed) one.calculatedAs = header.shop?.format.calculatedQuantity ?? "";
      row.set(one, values.join());
      one.units += units;
      if (sheet?.hiddenLines.has(line) && one.places.some((i) => cells[i]))
        one.hiddenUnits = (one.hiddenUnits ?? 0) + units;
    }
    for (const one of all) one.agreesWith = one.agreesWith.filter((other) => row.get(other) === row.get(one));
    const hasCents = ({ places }: QuantityCandidate): boolean =>
      /[.,]\d\d$/.test(cells[places[0] ?? -1] ?? "");
    for (const one of amounts) {
      const amount = moneyIn(cells[one.places[0] ?? -1]);
      const isMultipleOf = (price: number): boolean =>
        all.some(
          (other) => !amounts.includes(other) && Math.abs(price * Number(row.get(other)) - amount) < 0.01,
        );
      if (!Number.isInteger(amount) || (hasCents(one) && !all.every(hasCents))) fractional.add(one);
      if (!prices.some((i) => isMultipleOf(moneyIn(cells[i])))) multiples.delete(one);
    }
  });
  return all.filter((one) => !multiples.has(one) && !(prices.length > 0 && fractional.has(one)));
}
