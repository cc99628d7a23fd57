/**
 * Reads a delivery note or a count sheet: of each row only the item, the location and one quantity. If the file can be
 * read in several ways with different results, the user must choose one.
 */

import { Finding, finding } from "../findings/finding.ts";
import { unanswered } from "../findings/job.ts";
import { dataRecords, visitRecords } from "../read/data-records.ts";
import { type FoundTable, withoutHiddenRows } from "../read/found-table.ts";
import { repairAdvice } from "../read/hidden-parts.ts";
import { readOnlyStockHeadings } from "./columns/quantity-meaning.ts";
import {
  isPlaceHeading,
  isSiteHeading,
  saysDelivered,
  saysOtherUnits,
  saysUndelivered,
  suggestsUnits,
} from "./columns/stock-headings.ts";
import { useColumn } from "./columns/user-column-mapping.ts";
import { headerProblem } from "./header-problem.ts";
import {
  findItemTable,
  type ItemFile,
  type ItemFileOptions,
  namedColumnsOf,
  readItemTable,
} from "./item-file.ts";
import { compareCandidates, findCandidatePlaces, type QuantityCandidate } from "./quantity-candidates.ts";
import {
  areRivals,
  candidateName,
  editedOnHandQuestion,
  hiddenUnitsQuestion,
  otherJobQuestion,
  quantityQuestion,
} from "./stock-questions.ts";
import { namesItem } from "./stock-rows.ts";
import { quantityPlaces, type TableHeader } from "./table-header.ts";
import { unitsQuestion } from "./units-question.ts";

export interface StockFile {
  readonly questions: readonly Finding[];
  /** The ways to read the file that the answers leave open. There is exactly one if nothing is asked. */
  readonly readings: readonly (() => Promise<ItemFile | Finding>)[];
}

export async function openStockFile(bytes: Uint8Array, given: ItemFileOptions): Promise<StockFile | Finding> {
  const { job, currency } = given;
  const { answers } = job;
  const kind = job.kind === "receive" ? "receive" : "count";
  const [, onHand] = readOnlyStockHeadings;
  const namedColumns = new Map(namedColumnsOf(given));
  if (answers.get("quantity") === onHand) namedColumns.set("quantity", onHand);
  const options = { ...given, namedColumns };
  const table = await findItemTable(bytes, options);
  if (table instanceof Finding) return table;
  const { header } = table;
  const byHeadings = quantityPlaces(header);
  const isNamed = namedColumns.has("quantity");
  const wrong = headerProblem(withQuantityAt(header, undefined), currency, namedColumns);
  if (wrong !== undefined) return wrong.at(header.line).offering(header.headings);
  const places = isNamed ? byHeadings.map((i) => [i]) : await findCandidatePlaces(table, options);
  const candidates = await compareCandidates(table, places, options);
  const { line, headings } = header;
  if (candidates[0] === undefined)
    return finding.missingColumn`None of ${{ headings }} seems to have numbers of units. Fill them in, or choose their column with ${useColumn("quantity")}.`
      .at(line)
      .offering(headings);

  const chosen = candidates.find((one) => candidateName(one, header) === answers.get("quantity"));
  const isDoubtful =
    areRivals(kind, header, candidates) || mayAllBeWrong(candidates.map(({ heading }) => heading));
  const asksQuantity = !chosen && !isNamed && (answers.has("quantity") || isDoubtful);
  const remaining = chosen ? [chosen] : candidates;
  const toRead = asksQuantity ? remaining : remaining.slice(0, 1);
  const first = chosen ?? candidates[0];
  const [hidden] = unanswered(job, [hiddenUnitsQuestion(job, table, toRead)]);
  const remainingHeadings = remaining.map(({ heading }) => heading);
  const questions = unanswered(job, [
    hidden,
    asksQuantity
      ? quantityQuestion(kind, header, candidates)
      : otherJobQuestion(kind, table, remainingHeadings),
    asksQuantity || hidden ? undefined : await unitsQuestion(table, first.places, options),
    kind === "count" && !asksQuantity && !isNamed && first.places[0] === byHeadings[0]
      ? await editedOnHandQuestion(table, first)
      : undefined,
    kind === "receive" && !asksQuantity ? undeliveredWarning(first, candidates) : undefined,
  ]);

  const read = (rows: FoundTable<TableHeader>, { places: [place], heading }: QuantityCandidate) => {
    const isByHeadings = place === byHeadings[0];
    // Naming a column confirms that it counts single units. It also turns off what a shop's format knows about it.
    const namesColumn = header.shop ? !isByHeadings : asksQuantity || chosen !== undefined;
    const named = namesColumn ? new Map(namedColumns).set("quantity", heading) : namedColumns;
    const changed = {
      ...(isByHeadings ? rows.header : withQuantityAt(rows.header, place)),
      mayBeYesNo: header.mayBeYesNo && !namesColumn,
    };
    return readItemTable({ ...rows, header: changed }, { ...options, namedColumns: named });
  };
  const tables = hidden ? [table, withoutHiddenRows(table)] : [table];
  return {
    questions: [...questions, ...(await siteProblems(table, places.flat(), options))],
    readings: tables.flatMap((rows) => toRead.map((candidate) => () => read(rows, candidate))),
  };
}

/**
 * Whether to ask for the quantity's column although all candidates have the same numbers, because no heading suggests
 * single units. Examples are a lone `Cartons`, and the sizes `S`, `M` and `L` with 6 each.
 */
const mayAllBeWrong = (headings: readonly string[]): boolean =>
  headings.every((one) => isPlaceHeading(one) || saysOtherUnits(one)) ||
  (headings.length > 1 && !headings.some(suggestsUnits));

/** Warns if the column that is read may include the units under a heading such as `Backorder`. */
function undeliveredWarning(read: QuantityCandidate, all: readonly QuantityCandidate[]): Finding | undefined {
  const other = all.find((one) => one !== read && one.units > 0 && saysUndelivered(one.heading));
  if (other === undefined || saysDelivered(read.heading)) return undefined;
  return finding.stockMeaning`The column ${{ heading: other.heading }} has a total of ${{ units: other.units }}, which is not deducted. If ${{ quantity: read.heading }} includes those units, leave only the units that arrived in it. ${repairAdvice.receive}`;
}

function withQuantityAt(header: TableHeader, place: number | undefined): TableHeader {
  const columns = new Map(header.columns);
  if (place === undefined) columns.delete("quantity");
  else columns.set("quantity", place);
  return { ...header, columns, stores: place === undefined ? header.stores : [] };
}

/** Refuses to ignore the warehouses that a file names, unless the user has said where its units are. */
async function siteProblems(
  { bytes, encoding, header }: FoundTable<TableHeader>,
  quantities: readonly number[],
  { namedColumns, job, hasLocations, location }: ItemFileOptions,
): Promise<Finding[]> {
  const { line, headings, columns } = header;
  const taken = new Set([...quantities, ...columns.values()]);
  const place = headings.findIndex((heading, i) => isSiteHeading(heading) && !taken.has(i));
  if (place < 0 || namedColumns?.has("location") || (job.kind === "receive" && !hasLocations)) return [];
  const sites = new Set<string>();
  await visitRecords(dataRecords(bytes, encoding, header), ({ cells }) => {
    if (sites.size < 2 && cells[place] && namesItem(cells, header)) sites.add(cells[place]);
  });
  const problem =
    finding.missingLocation`The column ${{ heading: headings[place] }} names places, such as ${{ places: [...sites] }}. If they are locations of the market, use ${useColumn("location", headings[place])}. If all belong to one location, use ${useColumn("location", "")}.`.at(
      line,
    );
  const isLocationKnown = !hasLocations || location !== undefined;
  return sites.size <= (isLocationKnown ? 1 : 0) ? [] : [problem.offering(headings)];
}
