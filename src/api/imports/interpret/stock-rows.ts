/** Tells the items' rows of a delivery note or count sheet from its totals and remarks, and reads their bins and labels. */

import { foldName } from "../../../market/values/names.ts";
import { cellText } from "../cells/cell-text.ts";
import { readInteger } from "../cells/numbers.ts";
import { totalLabelPattern } from "../cells/total-words.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { createHeadingRecognizer } from "./columns/heading-meaning.ts";
import { type ItemFileRow, textCharactersMax } from "./columns/item-row.ts";
import {
  isCodeHeading,
  isPlaceHeading,
  isSingleUnit,
  isUnitHeading,
  saysPacks,
} from "./columns/stock-headings.ts";
import { isExport, quantityPlaces, type TableHeader } from "./table-header.ts";

type Cells = readonly string[];
export type RowLabeler = (cells: Cells) => Pick<ItemFileRow, "bin" | "binLocation" | "labels" | "unit">;
export type RowSkipper = (cells: Cells) => { readonly skipped: string } | Finding | undefined;

/** Bounds the work for each row. Further columns of bins or labels are not read. */
const columnsMax = 8;

export const itemText = (cells: Cells, { columns }: TableHeader): string =>
  (["sku", "name", "product"] as const).map((column) => cells[columns.get(column) ?? -1]).find(Boolean) ?? "";

/** Whether a row is about an item. In a shop's export, a variant's row may have neither a name nor a sku. */
export function namesItem(cells: Cells, header: TableHeader): boolean {
  const item = itemText(cells, header);
  return header.shop !== undefined || (item !== "" && !totalLabelPattern.test(item));
}

/** Returns a function that reads a row's bin, unit and labels. The sku is the first label, and the name the next. */
export function createRowLabeler(
  header: TableHeader,
  { currency, location }: { readonly currency: string; readonly location?: string | undefined },
): RowLabeler {
  const { headings, columns } = header;
  const meaningOf = createHeadingRecognizer(currency);
  const taken = [columns.get("location"), ...quantityPlaces(header)];
  const where = (test: (heading: string, place: number) => boolean): number[] =>
    headings.flatMap((heading, i) => (!taken.includes(i) && test(heading, i) ? i : [])).slice(0, columnsMax);
  const bins = where(isPlaceHeading);
  const units = isExport(header) ? [] : where(isUnitHeading);
  const others = where(
    (heading) =>
      ["sku", "name", "title"].includes(meaningOf(heading)?.column ?? "") || isCodeHeading(heading),
  );
  const names = [...new Set([columns.get("sku") ?? [], columns.get("name") ?? [], others].flat())];
  return (cells) => {
    const text = (i: number): string => cellText((cells[i] ?? "").slice(0, textCharactersMax));
    const bin = foldName(bins.map(text).join(" ")).trim();
    const binLocation = text(columns.get("location") ?? -1) || location;
    const unit = units.map(text).find((one) => !isSingleUnit(one) && !saysPacks(one));
    // A shop's titles name products, and not their variants.
    const filled = header.shop ? [] : names.filter((i) => cells[i]);
    return {
      ...(bin !== "" && { bin, ...(binLocation && { binLocation }) }),
      ...(unit && { unit }),
      labels: filled.map((i) => ({ heading: headings[i] ?? "", text: text(i) })),
    };
  };
}

/**
 * Returns a function that must see every row in order, and says why a row is skipped or refused, if it is. A row with units is
 * skipped only if they are the sum of the rows above: of all, of those since the last total, or of the last item's.
 */
export function createRowSkipper(header: TableHeader, isDelivery: boolean): RowSkipper {
  const places = quantityPlaces(header);
  let [all, section, ofItem, lastUnits, lastItem] = [0, 0, 0, 0, ""];
  return (cells) => {
    const item = itemText(cells, header);
    const isItem = namesItem(cells, header);
    if (!isItem && !places.some((i) => /\p{N}/u.test(cells[i] ?? "")))
      return { skipped: "it has neither an item nor a quantity" };
    const units = places.reduce((sum, i) => sum + (readInteger(cells[i] ?? "") ?? 0), 0);
    // A count asks about an item's rows itself, but a delivery would add them all up.
    const saysTotal = (!isItem || isDelivery) && cells.some((cell) => totalLabelPattern.test(cell));
    // Spreadsheets name an item's subtotal as in `MUG-1 Total`.
    const isLabelled = saysTotal || totalLabelPattern.test(item.replace(`${lastItem} `, ""));
    const isBare = units !== lastUnits && cells.every((cell, i) => cell === "" || places.includes(i));
    const isOfRowsAbove = item === lastItem || !saysTotal || !isItem;
    if ((isLabelled || isBare) && isOfRowsAbove && [all, section, ofItem].includes(units)) {
      section = 0;
      return { skipped: "it is the sum of rows above" };
    }
    if (saysTotal && (units > 0 || !isItem))
      return finding.totalRow`This row looks like a total, but is not the sum of the rows above it. If it is a total, check those rows, and delete this one. Otherwise delete that word.`;
    ofItem = item === lastItem ? ofItem + units : units;
    all += units;
    section += units;
    lastUnits = units;
    lastItem = item;
    return undefined;
  };
}
