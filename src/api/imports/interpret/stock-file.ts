/**
 * Reads a delivery note or a count sheet: of each row only the item, the location and one quantity. If the file can be
 * read in several ways with different results, the user must choose one.
 */
import { type FileProblem, headingsToOffer } from "../findings/file-problem.ts";
import { dataRecords, visitRecords } from "../read/data-records.ts";
import { type FoundTable, findTable, withoutHiddenRows } from "../read/found-table.ts";
import { listHeadings } from "./columns/column-choice.ts";
import { withOnlyDeliveryColumns } from "./columns/delivery-columns.ts";
import { isPlaceHeading, isSiteHeading, saysOtherUnits, suggestsUnits } from "./columns/stock-headings.ts";
import { columnFlag } from "./columns/user-column-mapping.ts";
import { headerProblem } from "./header-problem.ts";
import { type ItemFile, type ItemFileOptions, readItemTable } from "./item-file.ts";
import { compareCandidates, findCandidatePlaces, type QuantityCandidate } from "./quantity-candidates.ts";
import {
  type Answers,
  areRivals,
  candidateName,
  hiddenDoubt,
  jobDoubt,
  quantityDoubt,
  unanswered,
} from "./stock-doubts.ts";
import { namesItem } from "./stock-rows.ts";
import { itemTables, quantityPlaces, type StockJob, type TableHeader } from "./table-header.ts";
import { unitsDoubt } from "./units-doubt.ts";

export interface StockFile {
  readonly questions: readonly FileProblem[];
  /** The ways to read the file that the answers leave open. There is exactly one if nothing is asked. */
  readonly readings: readonly (() => Promise<ItemFile | FileProblem>)[];
}

export async function openStockFile(
  bytes: Uint8Array,
  given: ItemFileOptions & { readonly job: StockJob; readonly answers: Answers },
  pause: () => Promise<void>,
): Promise<StockFile | FileProblem> {
  const { job, answers, currency } = given;
  const namedColumns = withOnlyDeliveryColumns(given.namedColumns ?? new Map());
  const options = { ...given, namedColumns, isDelivery: job === "receive" };
  const whole = await findTable(bytes, itemTables(currency, namedColumns, options), options, pause);
  if ("problem" in whole) return whole;
  const table = answers.get("hidden") === "skip" ? withoutHiddenRows(whole) : whole;
  const { header } = table;
  const own = quantityPlaces(header);
  const isNamed = namedColumns.has("quantity");
  const wrong = headerProblem(withQuantityAt(header, undefined), currency, namedColumns);
  if (wrong !== undefined) return { ...wrong, headings: headingsToOffer(header.headings) };
  const places = isNamed ? own.map((i) => [i]) : await findCandidatePlaces(table, options, pause);
  const all = await compareCandidates(table, places, options, pause);
  if (all.length === 0)
    return {
      line: header.line,
      problem: `None of ${listHeadings(header.headings)} seems to have numbers of units. Fill them in, or choose their column with ${columnFlag("quantity")}.`,
      headings: headingsToOffer(header.headings),
    };

  const chosen = all.find((one) => candidateName(one, header) === answers.get("quantity"));
  const isDoubtful = areRivals(job, header, all) || mayAllBeWrong(all.map(({ heading }) => heading));
  const isOpen = !chosen && !isNamed && (answers.has("quantity") || isDoubtful);
  const possible = chosen ? [chosen] : all;
  const distinct = isOpen ? possible : possible.slice(0, 1);
  const [hidden] = unanswered([hiddenDoubt(job, table, distinct)], answers);
  const doubt = isOpen
    ? quantityDoubt(job, header, all)
    : jobDoubt(
        job,
        table,
        possible.map(({ heading }) => heading),
      );
  const units =
    isOpen || hidden ? undefined : await unitsDoubt(table, distinct[0]?.places ?? [], options, pause);
  const questions = unanswered([hidden, doubt, units], answers).map(
    ({ warning: _, ...question }) => question,
  );

  const read = (rows: FoundTable<TableHeader>, { places: [place], heading }: QuantityCandidate) => {
    const isOwn = place === own[0];
    // Naming a column confirms that it counts single units. It also turns off what a shop's format knows about it.
    const names = header.shop ? !isOwn : isOpen || chosen !== undefined;
    const named = names ? new Map(namedColumns).set("quantity", heading) : namedColumns;
    const changed = {
      ...(isOwn ? rows.header : withQuantityAt(rows.header, place)),
      mayBeYesNo: header.mayBeYesNo && !names,
    };
    return readItemTable({ ...rows, header: changed }, { ...options, namedColumns: named }, pause);
  };
  const tables = hidden ? [table, withoutHiddenRows(table)] : [table];
  return {
    questions: [...questions, ...(await siteProblems(table, places.flat(), options, pause))],
    readings: tables.flatMap((rows) => distinct.map((candidate) => () => read(rows, candidate))),
  };
}

/** Whether columns that agree need a confirmation: a lone `Cartons`, or the sizes `S`, `M` and `L` with 6 each. */
const mayAllBeWrong = (headings: readonly string[]): boolean =>
  headings.every((one) => isPlaceHeading(one) || saysOtherUnits(one)) ||
  (headings.length > 1 && !headings.some(suggestsUnits));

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
  { namedColumns, isDelivery, hasLocations, location }: ItemFileOptions,
  pause: () => Promise<void>,
): Promise<FileProblem[]> {
  const { line, headings, columns } = header;
  const taken = new Set([...quantities, ...columns.values()]);
  const place = headings.findIndex((heading, i) => isSiteHeading(heading) && !taken.has(i));
  if (place < 0 || namedColumns?.has("location") || (isDelivery && !hasLocations)) return [];
  const sites = new Set<string>();
  await visitRecords(dataRecords(bytes, encoding, header), pause, ({ cells }) => {
    if (sites.size < 2 && cells[place] && namesItem(cells, header)) sites.add(cells[place]);
  });
  const problem = `The column ${JSON.stringify(headings[place])} names places, such as ${listHeadings([...sites])}. If they are locations of the market, use ${columnFlag("location", headings[place])}. If all belong to one location, use ${columnFlag("location", "")}.`;
  const isLocationKnown = !hasLocations || location !== undefined;
  return sites.size <= (isLocationKnown ? 1 : 0)
    ? []
    : [{ line, problem, headings: headingsToOffer(headings) }];
}
