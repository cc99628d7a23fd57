/** Reads what only the rows of a delivery note or a count sheet have: totals, bins, units of measure and further codes. */

import { defaultLocation } from "../../market/items/item-stock.ts";
import { foldName } from "../../market/values/names.ts";
import { cellText } from "../cells/cell-text.ts";
import { readInteger } from "../cells/numbers.ts";
import { totalWordPattern } from "../cells/total-words.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { momentReader, nameKey } from "./columns/exported-item.ts";
import type { ItemFileRow, RowStock } from "./columns/item-row.ts";
import { exportRecordHeadings } from "./columns/quantity-meaning.ts";
import { textCharactersMax } from "./columns/read-item-row.ts";
import { isCodeHeading, isSingleUnit, saysPacks } from "./columns/stock-headings.ts";
import { type ItemFileOptions, isExport, quantityColumnIndexes, type TableHeader } from "./table-header.ts";

type Cells = readonly string[];
type DetailsReader = (cells: Cells, row: ItemFileRow) => Partial<ItemFileRow>;
type TotalsCheck = (cells: Cells) => string | Finding | undefined;

/** The most columns that are read as bins, and as labels. This bounds the work for each row. */
const columnsMax = 8;

/** The text that names a row's item. It is empty for a total. */
export function itemText(cells: Cells, { columns }: TableHeader): string {
  const at = (field: "sku" | "name" | "product") => cells[columns.get(field) ?? -1];
  return (at("sku") || at("name") || at("product") || "").replace(totalWordPattern, "");
}

/** `location` is that of the rows that name none. */
export function createStockDetailsReader(
  header: TableHeader,
  { location, market = "" }: ItemFileOptions,
): DetailsReader {
  const { readableHeadings: headings, columns, mapping, vocabulary, shop } = header;
  const binIndexes = (mapping.byField.get("bin") ?? []).slice(0, columnsMax);
  // An export states the stock in the units in which it is sold.
  const unitIndexes = isExport(header) ? [] : (mapping.byField.get("unit") ?? []);
  const taken = [columns.get("location"), ...quantityColumnIndexes(header)];
  const isLabel = (heading: string, i: number): boolean =>
    !taken.includes(i) &&
    (["sku", "name", "description"].includes(vocabulary.meaningOf(heading)?.field ?? "") ||
      isCodeHeading(heading));
  const others = headings.flatMap((heading, i) => (isLabel(heading, i) ? i : [])).slice(0, columnsMax);
  // The titles in a shop's export name products, and not their variants.
  const keyIndexes = [columns.get("sku") ?? [], columns.get("name") ?? []].flat();
  const labelIndexes = shop ? [] : [...new Set([...keyIndexes, ...others])];
  const recordIndexes = exportRecordHeadings.map((heading) => header.headings.indexOf(heading));
  const readMoment = momentReader(market);
  return (cells, { stocks }) => {
    const text = (i = -1): string => cellText((cells[i] ?? "").slice(0, textCharactersMax));
    const bin = foldName(binIndexes.map(text).join(" ")).trim();
    const binLocation = text(columns.get("location")) || location;
    // `unitsQuestion` asks about packs.
    const unitOfMeasure = unitIndexes.map(text).find((one) => !isSingleUnit(one) && !saysPacks(one));
    const [onHand, moment] = recordIndexes.map((i) => (i < 0 ? "" : text(i)));
    const atExport = {
      onHand: onHand ? readInteger(onHand) : undefined,
      position: moment ? readMoment(moment) : undefined,
    };
    const withRecord = (one: RowStock): RowStock =>
      nameKey(one.location) === nameKey(binLocation ?? defaultLocation) ? { ...one, atExport } : one;
    return {
      ...(stocks && (onHand || moment) && { stocks: stocks.map(withRecord) }),
      ...(bin !== "" && { bin, ...(binLocation && { binLocation }) }),
      ...(unitOfMeasure && { unitOfMeasure }),
      labels: labelIndexes
        .filter((i) => cells[i])
        .map((i) => ({ heading: headings[i] ?? "", text: text(i) })),
    };
  };
}

/**
 * Returns a function for every row in order, which gives the reason to skip a remark or a total. A total is skipped
 * only if it is the sum of all rows above it, or of those since the last total.
 */
export function createTotalsCheck(header: TableHeader, isDelivery: boolean): TotalsCheck {
  const indexes = quantityColumnIndexes(header);
  let [all, sinceTotal, last] = [0, 0, { item: "", units: 0 }];
  return (cells) => {
    const item = itemText(cells, header);
    if (!item && !indexes.some((i) => /\p{N}/u.test(cells[i] ?? "")))
      return "it has neither an item nor a quantity";
    const units = indexes.reduce((sum, i) => sum + (readInteger(cells[i] ?? "") ?? 0), 0);
    // `MUG-1, Total, 12` would be added twice in a delivery. A count asks about an item's several rows anyway.
    const saysTotal = (!item || isDelivery) && cells.some((cell) => totalWordPattern.test(cell));
    // A bare number that repeats the row above may be a row whose item is missing.
    const isBare = units !== last.units && cells.every((cell, i) => cell === "" || indexes.includes(i));
    if ((saysTotal ? !item || item === last.item : isBare) && (units === all || units === sinceTotal)) {
      sinceTotal = 0;
      return "it is the sum of rows above";
    }
    if (saysTotal && (units > 0 || !item))
      return finding.totalRow`This row looks like a total, but is not the sum of the rows above it. If it is a total, check those rows, and delete this one. Otherwise delete that word.`;
    [all, sinceTotal, last] = [all + units, sinceTotal + units, { item, units }];
    return undefined;
  };
}
