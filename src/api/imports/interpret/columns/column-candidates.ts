/**
 * Ranks the *candidates* for one item field: the columns of an imported table whose headings name that field. A heading
 * that is the field's name beats an alias, and an alias beats a name with further words. So for the quantity,
 * `Quantity` beats `Stock`, which beats `Qty available`. The price, the sku and the quantity have further rules.
 */

import { type HeadingMeaning, matchKinds, normalizeHeading } from "./heading-meaning.ts";
import { type ItemField, stocktakeHeadings } from "./item-fields.ts";

/** The top of an imported table, from which the import decides what each column means. */
export interface TableSample {
  readonly headings: readonly string[];
  /** For each heading, the item field that it appears to name, if any. */
  readonly meanings: readonly (HeadingMeaning | undefined)[];
  /** The cells of the first rows below the headings. */
  readonly rows: readonly (readonly string[])[];
}

export const nonEmptyCells = (columnIndex: number, rows: TableSample["rows"]): readonly string[] =>
  rows.map((cells) => cells[columnIndex]?.trim() ?? "").filter((cell) => cell !== "");

/**
 * Ranks the candidates for `field` among the columns that are not yet used (`unusedIndexes`). `best` has the column
 * indexes of the highest rank. `runnerUp` is the first other candidate that is not a sale price.
 */
export function rankCandidates(
  field: ItemField,
  unusedIndexes: readonly number[],
  table: TableSample,
): { readonly best: readonly number[]; readonly runnerUp: number | undefined } {
  const candidates = findCandidates(field, unusedIndexes, table);
  const best =
    field === "price" ? bestPriceMatches(candidates, unusedIndexes, table) : bestMatches(candidates, table);
  const runnerUp = candidates.find((i) => !best.includes(i) && !isSalePriceHeading(table.headings[i]));
  return { best, runnerUp };
}

function findCandidates(
  field: ItemField,
  unusedIndexes: readonly number[],
  table: TableSample,
): readonly number[] {
  const candidates = unusedIndexes.filter((i) => table.meanings[i]?.field === field);
  // This leaves out `Product ID` if the table also has a column such as `Product Code/SKU`.
  if (field === "sku" && findProductIdColumn(table) !== undefined)
    return candidates.filter((i) => headingMentionsSku(table.headings[i]));
  if (field !== "quantity") return candidates;
  // A column whose 0 and 1 may mean no and yes is a candidate only if no other column certainly has quantities.
  const certain = candidates.filter((i) => classifyQuantityCells(i, table) === "quantities");
  if (certain.length > 0) return certain;
  return candidates.filter((i) => classifyQuantityCells(i, table) === "quantities or yes/no");
}

const headingMentionsSku = (heading = ""): boolean => /\bsku\b/.test(normalizeHeading(heading));

/**
 * The headings `Product ID` and `Product Code/SKU` both name the sku field. The second column has the real sku, but its
 * heading ranks no higher. If the table has both, returns the index of `Product ID`, which must not be read as the sku.
 * Returns `undefined` if the table has a plain `SKU` column, because that column outranks `Product ID` anyway.
 */
export function findProductIdColumn({ headings, meanings }: TableSample): number | undefined {
  const columnIndex = headings.findIndex((heading) => /^product ?id$/.test(normalizeHeading(heading)));
  const skuMeanings = meanings.filter((one, i) => one?.field === "sku" && headingMentionsSku(headings[i]));
  const hasPlainSkuHeading = skuMeanings.some((one) => one?.match === "canonical");
  return columnIndex >= 0 && skuMeanings.length > 0 && !hasPlainSkuHeading ? columnIndex : undefined;
}

export const isStocktakeHeading = (heading = ""): boolean =>
  stocktakeHeadings.includes(normalizeHeading(heading));

/**
 * Returns the candidate columns whose headings match best. `matchKinds` lists the ranks: name, alias, and name with
 * further words. Within one rank, a stocktake column such as `counted` loses to any other column. An empty stocktake
 * column is chosen only as a last resort.
 */
function bestMatches(candidates: readonly number[], table: TableSample): readonly number[] {
  const { headings, meanings, rows } = table;
  const stocktakes = candidates.filter((i) => isStocktakeHeading(headings[i]));
  const others = candidates.filter((i) => !stocktakes.includes(i));
  const filledStocktakes = stocktakes.filter((i) => nonEmptyCells(i, rows).length > 0);
  const ranked = matchKinds.flatMap((match) =>
    [others, filledStocktakes].map((group) => group.filter((i) => meanings[i]?.match === match)),
  );
  return ranked.find((group) => group.length > 0) ?? stocktakes;
}

export const isSalePriceHeading = (heading = ""): boolean => /sales? ?price/.test(normalizeHeading(heading));
const regularPricePattern = /regul|régul|normal/;
/** Matches headings that contain `price` but do not mean what a customer pays for one unit. */
const nonSellingPricePattern = /cost|purchas|wholesale|buy|supplier|vendor|total|date|sales? ?price/;

/**
 * Returns the columns that may hold the selling price. If it returns several, the user must choose.
 *
 * `Sale price` is ambiguous. In a shop platform's export it is a discount that few items have, while in other files it
 * is the normal selling price. So a column such as `Regular price` is preferred to it. If `Sale price` is still the
 * best match, any other column that may be a selling price is returned with it.
 *
 * `Sales price`, with an s, also loses to `Regular price`. But if it is the best match, no further columns are added.
 */
function bestPriceMatches(
  candidates: readonly number[],
  unusedIndexes: readonly number[],
  table: TableSample,
): readonly number[] {
  const headingMatches = (pattern: RegExp, i: number): boolean =>
    pattern.test(normalizeHeading(table.headings[i] ?? ""));
  const hasRegular = candidates.some((i) => headingMatches(regularPricePattern, i));
  const best = bestMatches(
    hasRegular ? candidates.filter((i) => !isSalePriceHeading(table.headings[i])) : candidates,
    table,
  );
  if (!best.some((i) => headingMatches(/sale ?price/, i))) return best;
  // `priceMinor` is a separate field: the price in minor units, such as cents.
  const others = unusedIndexes.filter((i) => !best.includes(i) && table.meanings[i]?.field !== "priceMinor");
  const mayBeSellingPrice = (i: number): boolean =>
    headingMatches(/price\b/, i) && !headingMatches(nonSellingPricePattern, i);
  return [...best, ...others.filter(mayBeSellingPrice)];
}

/** Matches headings such as `In stock`, under which some files have a number of units and others have yes or no. */
const availabilityHeadingPattern =
  /^(?:product |item )?(?:in ?stock|on ?hand|(?:stock )?available|auf lager|en stock)$/;

/**
 * Checks the cells of a column whose heading suggests a quantity. The result is "other" if the cells are no quantities,
 * such as yes and no. It is "quantities or yes/no" if a heading such as `In stock` has only 0 and 1 below it.
 */
export function classifyQuantityCells(
  columnIndex: number,
  { headings, rows }: TableSample,
): "quantities" | "quantities or yes/no" | "other" {
  const heading = headings[columnIndex] ?? "";
  const hasQuestionMark = heading.includes("?");
  const cells = nonEmptyCells(columnIndex, rows);
  if (cells.length > 0 && cells.every((cell) => /^(?:y|n|yes|no)$/i.test(cell))) return "other";
  // In a stocktake sheet, a column with a heading such as `Counted` may hold no quantities. It may instead say whether,
  // when or by whom each item was counted.
  const hasOnlyWordsOrDates =
    cells.length > 0 && cells.every((cell) => /^\D*$|\d[-/.]\d\d?[-/.]\d/.test(cell));
  if (isStocktakeHeading(heading) && hasOnlyWordsOrDates) return "other";
  if (!hasQuestionMark && !availabilityHeadingPattern.test(normalizeHeading(heading))) return "quantities";
  // From here on, the heading may be a yes/no question, such as `In stock` or `Stock?`, so the cells must decide.
  const hasNumberBesides0And1 = cells.some((cell) => /\d/.test(cell) && !/^[01](?:[.,]0{1,2})?$/.test(cell));
  if (hasNumberBesides0And1) return "quantities";
  const hasOnlyWords = cells.length > 0 && cells.every((cell) => /^\p{L}/u.test(cell));
  if (hasQuestionMark || hasOnlyWords) return "other";
  // A 0 means no units, whether it is a number or a no. Only a 1 is ambiguous.
  return cells.some((cell) => cell.startsWith("1")) ? "quantities or yes/no" : "quantities";
}
