/**
 * Writes and parses the column `as exported` of an item export. The column records each item's state at export time, in
 * a form that spreadsheets do not alter. When the file is imported again, the import uses that state to tell a person's
 * edits from later changes in the market. Texts are stored as fingerprints (short hashes), shown here in capitals:
 *
 *     v1:MARKET:id:priceMinor:quantity:netAdjustment:NAME:SKU:…
 *
 * `quantity` and `netAdjustment` describe the stock at the location `default` (see `StockAtExport`).
 *
 * An item's *terms of sale* are settings such as `maxPerOrder`. They are recorded in two ways:
 * - Each term in `fixedSaleTermColumns` always has a fingerprint. These follow the fingerprints of the `textFields`.
 * - A term in `optionalColumnTerms` appears only if it is set, as a *mark* at the start of the cell. If the term's
 *   value is "yes", the mark is the term's name, as in `hidden:v1:…`. For other values, the mark is `term=FINGERPRINT`.
 *
 * Format `v2` is written only for an item with `links` (a product or bundle components) or with `places` (its stocks at
 * locations other than `default`). It appends the fingerprints of the `linkColumns`, and
 * `/LOCATION:quantity:netAdjustment` for each location.
 */

import { hash128 } from "../../../lib/hash128.ts";
import { defaultLocation, netStockAdjustment, stockAt } from "../../../market/items/item-stock.ts";
import {
  optionalColumnTerms,
  type TermName,
  termDeclarations,
} from "../../../market/items/term-declarations.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { cleanName, foldName } from "../../../market/values/names.ts";
import { formatLinkCell, type LinkColumn, linkColumns } from "./link-columns.ts";
import { fixedSaleTermColumns, formatSaleTermCell } from "./term-columns.ts";

const textFields = ["name", "sku", "title", "topic"] as const;
export type TextField = (typeof textFields)[number];

type Field = TextField | TermName | LinkColumn;
const fingerprintedFields: readonly Field[] = [...textFields, ...fixedSaleTermColumns, ...linkColumns];

/** The pattern for one term's mark. The mark of a yes/no term is only its name, so `hidden=no` is invalid. */
const markPattern = (term: TermName): string =>
  ["flag", "setting"].includes(termDeclarations[term].kind) ? term : `${term}(?:=\\w+)?`;

/** Matches the marks at the start of a cell, each with its colon. They are the same in every version of the format. */
const marksPattern = new RegExp(`^(?:(?:${optionalColumnTerms.map(markPattern).join("|")}):)*`);

/** Returns a term's mark. `text` is its value as a cell shows it, such as "yes". A term without a value has none. */
const termMark = (term: string, text: string | undefined): string | undefined =>
  text && (text === "yes" ? term : `${term}=${fingerprint(text)}`);

export interface StockAtExport {
  /** The units that could be bought. */
  readonly quantity: number;
  /** The net units that restocks, edits and transfers had added. It shows whether the stock was adjusted since. */
  readonly netAdjustment: number;
}

export interface ExportedItem {
  /** Whether the item was exported from this market. In another market, its id belongs to a different item. */
  isFrom(market: string): boolean;
  readonly id: number;
  readonly priceMinor: number;
  stockAt(location: string): StockAtExport;
  /** Whether the field had this text at export time. */
  had(field: Field, text: string | undefined): boolean;
}

/** Normalises a text in the same way as an import does, before it is compared or hashed. */
export const comparableText = (text: string): string => cleanName(text).normalize("NFC");

/** Normalises an item or location name for lookups. Spellings that an import treats as one name get one key. */
export const nameKey = (name: string): string => foldName(comparableText(name));

const fingerprint = (text: string | undefined): string =>
  text === undefined ? "0" : hash128(Buffer.from(comparableText(text)))[0].toString(36);

/** Builds a count sheet's cell `moment of export`, which has a market and a position in its log. */
export const formatMoment = (market: string, position: number | ""): string =>
  `v1:${fingerprint(market)}:${position}`;

/** Returns a reader of such cells. The position is "unknown" unless the cell names one of this market. */
export function momentReader(market: string): (cell: string) => number | "unknown" {
  const pattern = new RegExp(`^${formatMoment(market, "")}(\\d{1,15})$`);
  return (cell) => (pattern.test(cell) ? Number(cell.replace(pattern, "$1")) : "unknown");
}

/** Builds an item's `as exported` cell. `market` identifies the market. */
export function formatExportedCell(item: ItemRow, market: string): string {
  const { id, priceMinor, terms, links, places: locationStocks } = item;
  const marks = optionalColumnTerms.flatMap((term) => termMark(term, formatSaleTermCell(term, terms)) ?? []);
  const texts = [
    ...textFields.map((field) => item[field]),
    ...fixedSaleTermColumns.map((column) => formatSaleTermCell(column, terms)),
  ];
  const numbers = [id, priceMinor, stockAt(item).quantity, netStockAdjustment(item)];
  const parts = [fingerprint(market), ...numbers, ...texts.map(fingerprint)];
  if (links === undefined && locationStocks === undefined) return [...marks, "v1", ...parts].join(":");
  const linkFingerprints = linkColumns.map((column) => fingerprint(formatLinkCell(column, links)));
  const stocks = (locationStocks ?? []).map(
    (at) => `/${fingerprint(at.location)}:${at.quantity}:${netStockAdjustment(item, at.location)}`,
  );
  return [...marks, "v2", ...parts, ...linkFingerprints].join(":") + stocks.join("");
}

/**
 * Matches what follows the marks: the version, the market, four numbers, the fingerprints of the texts, and any stocks
 * by location. `parseExportedCell` checks that the number of fingerprints fits the version.
 */
const exportedCellPattern = new RegExp(
  String.raw`^v([12]):(\w+):(\d+):(\d+):(\d+):(-?\d+):(\w+(?::\w+){0,${fingerprintedFields.length - 1}})(/.*)?$`,
);
const locationStockPattern = /^(\w+):(\d{1,15}):(-?\d{1,15})$/;

/** Parses an `as exported` cell. Returns `undefined` if the cell is malformed, for example after an edit by hand. */
export function parseExportedCell(cell: string): ExportedItem | undefined {
  const [marks = ""] = marksPattern.exec(cell) ?? [];
  const match = exportedCellPattern.exec(cell.slice(marks.length));
  const numbers = match?.slice(3, 7).map(Number) ?? [];
  if (!match || !numbers.every(Number.isSafeInteger)) return undefined;
  const [[, version, marketFingerprint], [texts = "", locationStocks = ""]] = [match, match.slice(7)];
  const [id = 0, priceMinor = 0, quantity = 0, netAdjustment = 0] = numbers;
  const fingerprints = texts.split(":");
  const omittedFieldCount = version === "1" ? linkColumns.length : 0;
  if (fingerprints.length !== fingerprintedFields.length - omittedFieldCount) return undefined;
  // The keys are the fingerprints of the locations' names.
  const stockByLocation = new Map<string, StockAtExport>();
  for (const locationStock of locationStocks.split("/").slice(1)) {
    const [, location, quantity, netAdjustment] = locationStockPattern.exec(locationStock) ?? [];
    if (location === undefined) return undefined;
    stockByLocation.set(location, { quantity: Number(quantity), netAdjustment: Number(netAdjustment) });
  }
  return {
    isFrom: (market) => fingerprint(market) === marketFingerprint,
    id,
    priceMinor,
    stockAt: (location) =>
      location === defaultLocation
        ? { quantity, netAdjustment }
        : (stockByLocation.get(fingerprint(location)) ?? { quantity: 0, netAdjustment: 0 }),
    had(field, text) {
      if (optionalColumnTerms.includes(field as TermName)) {
        const exportedMark = marks.split(":").find((mark) => mark.split("=")[0] === field);
        return termMark(field, text) === exportedMark;
      }
      // A `v1` cell has no fingerprints of the `linkColumns`, because the item had no links.
      const exportedFingerprint = fingerprints[fingerprintedFields.indexOf(field)] ?? fingerprint(undefined);
      return fingerprint(text) === exportedFingerprint;
    },
  };
}
