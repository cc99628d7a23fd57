/**
 * Opens an imported delivery note (`job=receive`) or count sheet (`job=count`). The difficulty is to tell which column
 * has the quantity. Take this delivery note:
 *
 *     Name   Ordered   Shipped
 *     Mug    10        7
 *     Cup    4         4
 *
 * Both `Ordered` and `Shipped` are *candidates* for the quantity, and they differ. So the result has one question,
 * "Which column has the units that arrived?", and two *readings*: one gives 7 mugs, and the other 10. The user repeats
 * the request with the answer `quantity=Shipped`, which leaves no question and one reading.
 *
 * A candidate is one column, except that all per-location columns, such as `quantity @ north`, form a single candidate.
 *
 * Hidden rows with quantities work the same way: until the user answers, there are readings with and without them.
 */

import { present } from "../../../lib/assert.ts";
import { Finding, finding } from "../findings/finding.ts";
import { unanswered } from "../findings/job.ts";
import { type FoundTable, withoutHiddenRows } from "../read/found-table.ts";
import { adviceIfImportWasWrong } from "../read/hidden-parts.ts";
import { findCandidateColumns } from "./candidate-columns.ts";
import type { readOnlyStockHeadings } from "./columns/quantity-meaning.ts";
import {
  isBinOrSiteHeading,
  saysDelivered,
  saysOtherQuantity,
  saysUndelivered,
  suggestsQuantity,
} from "./columns/stock-headings.ts";
import { columnRemedy, type UserColumnMapping } from "./columns/user-column-mapping.ts";
import { editedOnHandQuestion } from "./edited-on-hand-question.ts";
import { headerProblem } from "./header-problem.ts";
import type { ItemFile, ItemFileOptions } from "./item-file.ts";
import { findItemTable, openFoundTable, userColumnMappingOf } from "./open-item-file.ts";
import { otherJobQuestion } from "./other-job-question.ts";
import { compareCandidates, type QuantityCandidate } from "./quantity-candidates.ts";
import {
  candidateChoiceMatters,
  candidateName,
  hiddenQuantityQuestion,
  quantityQuestion,
} from "./quantity-question.ts";
import { unreadSiteColumnProblem } from "./site-column.ts";
import { quantityColumnIndexes, type TableHeader } from "./table-header.ts";
import { unitsQuestion } from "./units-question.ts";

export interface StockFile {
  /** The unanswered questions, and any warnings and refusals about the columns. */
  readonly questions: readonly Finding[];
  /** Each function opens the file in one of the ways that the user's answers still allow. The first is the default. */
  readonly readings: readonly (() => Promise<ItemFile | Finding>)[];
}

interface StockOptions extends ItemFileOptions {
  readonly userColumnMapping: UserColumnMapping;
  readonly kind: "receive" | "count";
}

/** Which candidate is read as the quantity. */
interface QuantityChoice {
  readonly candidates: readonly QuantityCandidate[];
  /** The candidate that the user's answer names, or else the first. */
  readonly chosen: QuantityCandidate;
  /** Whether the user must pick a candidate, or has picked `chosen`. */
  readonly question: "not needed" | "open" | "answered";
}

/** Returns the file's open questions and possible readings, or a finding if the file cannot be read at all. */
export async function openStockFile(bytes: Uint8Array, given: ItemFileOptions): Promise<StockFile | Finding> {
  const options = toStockOptions(given);
  const { job, currency, userColumnMapping } = options;
  const table = await findItemTable(bytes, options);
  if (table instanceof Finding) return table;
  const { header } = table;
  // The quantity column is not chosen yet, so only the other columns are checked here.
  const problem = headerProblem(withoutQuantityColumn(header), currency, userColumnMapping);
  if (problem !== undefined) return problem.at(header.line).withHeadingsToChoose(header.headings);

  // 1. Choose the quantity column. If the user has *mapped* it (`--column quantity=Shipped`), no other is looked for.
  const candidateColumns = userColumnMapping.has("quantity")
    ? quantityColumnIndexes(header).map((i) => [i])
    : await findCandidateColumns(table, options);
  const choice = chooseQuantity(header, await compareCandidates(table, candidateColumns, options), options);
  if (choice instanceof Finding) return choice;
  const candidatesToRead = choice.question === "open" ? choice.candidates : [choice.chosen];

  // 2. Collect the questions. `unanswered` drops those that the user has answered, and any `undefined`.
  const [hiddenRowsQuestion] = unanswered(job, [hiddenQuantityQuestion(job, table, candidatesToRead)]);
  const asksAboutHiddenRows = hiddenRowsQuestion !== undefined;
  const quantityFindings =
    choice.question === "open"
      ? [quantityQuestion(options.kind, header, choice.candidates)]
      : await checkChosenQuantity(table, choice, options, asksAboutHiddenRows);
  const questions = unanswered(job, [hiddenRowsQuestion, ...quantityFindings]);
  // If a column such as `Warehouse` is not read, the units of several warehouses could end up at one location.
  const siteProblem = await unreadSiteColumnProblem(table, candidateColumns.flat(), options);
  if (siteProblem !== undefined) questions.push(siteProblem);

  // 3. List one reading for each combination of rows and candidate that is still possible.
  const tablesToRead = asksAboutHiddenRows ? [table, withoutHiddenRows(table)] : [table];
  const readings = tablesToRead.flatMap((rows) =>
    candidatesToRead.map((candidate) => () => openReading(rows, candidate, choice, options)),
  );
  return { questions, readings };
}

function toStockOptions(given: ItemFileOptions): StockOptions {
  const userColumnMapping = new Map(userColumnMappingOf(given));
  // The column `on hand read-only` of Bazaar's export is ignored unless the user maps it. So an answer that names this
  // column is turned into a mapping.
  const onHandHeading = "on hand read-only" satisfies (typeof readOnlyStockHeadings)[number];
  if (given.job.answers.get("quantity") === onHandHeading) userColumnMapping.set("quantity", onHandHeading);
  return { ...given, userColumnMapping, kind: given.job.kind === "receive" ? "receive" : "count" };
}

function chooseQuantity(
  header: TableHeader,
  candidates: readonly QuantityCandidate[],
  { job, kind, userColumnMapping }: StockOptions,
): QuantityChoice | Finding {
  const { line, headings } = header;
  const [first] = candidates;
  if (first === undefined)
    return finding.missingColumn`None of ${{ headings }} seems to have numbers of units. Fill them in, or choose their column with ${columnRemedy("quantity")}.`
      .at(line)
      .withHeadingsToChoose(headings);
  const answered = candidates.find((one) => candidateName(one, header) === job.answers.get("quantity"));
  if (answered !== undefined) return { candidates, chosen: answered, question: "answered" };
  if (userColumnMapping.has("quantity")) return { candidates, chosen: first, question: "not needed" };
  // An answer that names none of the candidates gets the question again.
  if (job.answers.has("quantity")) return { candidates, chosen: first, question: "open" };
  const isDoubtful = candidateChoiceMatters(kind, header, candidates) || mayAllBeWrong(candidates);
  return { candidates, chosen: first, question: isDoubtful ? "open" : "not needed" };
}

/**
 * Whether it is possible that none of the candidates holds the number of units. There are two such cases:
 * - Every heading names a shelf, a warehouse or another kind of quantity, as `Shelf` and `Cartons` do.
 * - There are several candidates, and none of their headings suggests a quantity, as with the sizes `S`, `M` and `L`.
 */
const mayAllBeWrong = (candidates: readonly QuantityCandidate[]): boolean =>
  candidates.every(({ heading }) => isBinOrSiteHeading(heading) || saysOtherQuantity(heading)) ||
  (candidates.length > 1 && !candidates.some(({ heading }) => suggestsQuantity(heading)));

/** The checks that need to know the quantity's column. Each gives a finding or `undefined`. */
async function checkChosenQuantity(
  table: FoundTable<TableHeader>,
  { candidates, chosen, question }: QuantityChoice,
  options: StockOptions,
  asksAboutHiddenRows: boolean,
): Promise<(Finding | undefined)[]> {
  const { kind, userColumnMapping } = options;
  // If the user has not picked a column, all candidates have the same numbers, and each of their headings is a hint.
  const headingsInUse = (question === "answered" ? [chosen] : candidates).map(({ heading }) => heading);
  const readsGuessedColumn = !userColumnMapping.has("quantity") && isHeaderQuantity(table.header, chosen);
  return [
    // Does a heading suggest another job, as `Counted` does in a delivery?
    otherJobQuestion(kind, table, headingsInUse),
    // Do the numbers count single units? The doubtful numbers may all be in hidden rows, so this is asked only in the
    // next request, once the user has answered whether those rows are read.
    asksAboutHiddenRows ? undefined : await unitsQuestion(table, chosen.columnIndexes, options),
    // Did staff type their count under `on hand read-only` of Bazaar's export, instead of under `quantity`?
    kind === "count" && readsGuessedColumn ? await editedOnHandQuestion(table, chosen) : undefined,
    kind === "receive" ? undeliveredWarning(chosen, candidates) : undefined,
  ];
}

/**
 * Warns if the quantities of a delivery may include units that did not arrive. For example, with 10 under `Qty` and 3
 * under `Backorder`, perhaps only 7 arrived. `read` is the candidate that is imported, and `all` are all candidates.
 */
function undeliveredWarning(read: QuantityCandidate, all: readonly QuantityCandidate[]): Finding | undefined {
  const other = all.find((one) => one !== read && one.units > 0 && saysUndelivered(one.heading));
  if (other === undefined || saysDelivered(read.heading)) return undefined;
  return finding.stockMeaning`The column ${{ heading: other.heading }} has a total of ${{ units: other.units }}, which is not deducted. If ${{ quantity: read.heading }} includes those units, leave only the units that arrived in it. ${adviceIfImportWasWrong.receive}`;
}

/** Opens the file with `candidate` as its quantity column. */
function openReading(
  table: FoundTable<TableHeader>,
  candidate: QuantityCandidate,
  { question }: QuantityChoice,
  options: StockOptions,
): Promise<ItemFile | Finding> {
  const isInHeader = isHeaderQuantity(table.header, candidate);
  const header = isInHeader ? table.header : withQuantityColumn(table.header, candidate);
  if (!countsAsMapped(header, isInHeader, question)) return openFoundTable({ ...table, header }, options);
  const userColumnMapping = new Map(options.userColumnMapping).set("quantity", candidate.heading);
  return openFoundTable(
    { ...table, header: { ...header, quantityMayBeYesNo: false } },
    { ...options, userColumnMapping },
  );
}

/**
 * Whether a candidate is treated as if the user had mapped it with `--column`. The import takes a mapped column
 * literally: it does not doubt a heading such as `Qty (kg)`, does not suspect 0 and 1 of meaning no and yes, and
 * applies no shop platform's formula to the cells.
 */
function countsAsMapped(
  header: TableHeader,
  isInHeader: boolean,
  question: QuantityChoice["question"],
): boolean {
  // A shop's formula, such as Shopify's "on hand less committed", must apply to the shop's own column, and to no other.
  if (header.shop) return !isInHeader;
  // Answering the question is as deliberate as mapping. An open question's readings show what each answer would give.
  return question === "answered" || question === "open";
}

/** Whether the header already has the candidate as its quantity, by the user's mapping or a heading such as `Qty`. */
const isHeaderQuantity = (header: TableHeader, { columnIndexes }: QuantityCandidate): boolean =>
  columnIndexes[0] === quantityColumnIndexes(header)[0];

/** Returns a copy of the header in which the candidate, a single column, is the only quantity column. */
function withQuantityColumn(header: TableHeader, { columnIndexes }: QuantityCandidate): TableHeader {
  const columns = new Map(header.columns).set("quantity", present(columnIndexes[0], "a candidate's column"));
  return { ...header, columns, perLocationColumns: [] };
}

/** Returns a copy of the header without the plain quantity column. Columns such as `quantity @ north` stay. */
function withoutQuantityColumn(header: TableHeader): TableHeader {
  const columns = new Map(header.columns);
  columns.delete("quantity");
  return { ...header, columns };
}
