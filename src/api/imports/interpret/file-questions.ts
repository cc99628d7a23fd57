/**
 * Checks whether an imported table may mean something other than the import assumes. Each doubt becomes a question
 * for the user. For example, the user imports this table with the parameter `delivery`:
 *
 *     Item   Qty   Qty received
 *     Mug    10    8
 *
 * Both `Qty` and `Qty received` could be the quantity, so they are *candidates*. Their numbers differ, which raises
 * the question "Which column has the units that arrived?". If both columns said 10, that question would not arise.
 *
 * This file serves edits of items, and the two older ways to change the stock: the parameters `delivery` and
 * `setStock`. Those two cannot be answered, so the caller shows each of their questions as a warning. The newer ways,
 * `job=receive` and `job=count`, run the same checks in stock-file.ts.
 */

import { type Finding, finding } from "../findings/finding.ts";
import { addsToStock, replacesStock } from "../findings/job.ts";
import type { FoundTable } from "../read/found-table.ts";
import { hiddenRowsQuestion } from "../read/hidden-parts.ts";
import { findCandidateColumns } from "./candidate-columns.ts";
import { saysCounted, saysDelivered } from "./columns/stock-headings.ts";
import { otherJobQuestion } from "./other-job-question.ts";
import { type ComparisonOptions, compareCandidates } from "./quantity-candidates.ts";
import { candidateChoiceMatters, hiddenQuantityQuestion, quantityQuestion } from "./quantity-question.ts";
import { isExport, quantityColumnIndexes, type TableHeader } from "./table-header.ts";
import { unitsQuestion } from "./units-question.ts";

type QuestionOptions = ComparisonOptions & { readonly currency: string };

/** One entry for each check: its question, or `undefined` if the check found nothing to ask. */
type Questions = (Finding | undefined)[];

export async function findFileQuestions(
  table: FoundTable<TableHeader>,
  options: QuestionOptions,
): Promise<Questions> {
  const { job } = options;
  const hasQuantities = quantityColumnIndexes(table.header).length > 0;
  if (addsToStock(job)) return await deliveryQuestions(table, options);
  // A file without quantities changes no stock, so it is checked like an edit.
  if (replacesStock(job) && hasQuantities) return await countQuestions(table, options);
  return editQuestions(table, options);
}

async function deliveryQuestions(
  table: FoundTable<TableHeader>,
  options: QuestionOptions,
): Promise<Questions> {
  const { aboutHiddenRows, aboutColumn } = await checkCandidates("receive", table, options);
  // The list of quantity headings is empty, because `deliveryHeaderProblem` has checked those headings already.
  const aboutJob = otherJobQuestion("receive", table, []);
  // If a row's unit of measure is `box`, its quantity may count boxes or pieces.
  const aboutUnits = await unitsQuestion(table, quantityColumnIndexes(table.header), options);
  return [aboutHiddenRows, aboutColumn, aboutJob, aboutUnits];
}

async function countQuestions(table: FoundTable<TableHeader>, options: QuestionOptions): Promise<Questions> {
  const { header } = table;
  const { candidates, aboutHiddenRows, aboutColumn } = await checkCandidates("count", table, options);
  // A heading such as `Delivered` suggests that the file is not a count. If the candidates agree, any of them could be
  // the quantity, so all their headings matter. Otherwise only the headings of the columns that are read matter.
  const candidatesAgree = aboutColumn === undefined;
  const columnIndexes = candidatesAgree ? candidates.flat() : quantityColumnIndexes(header);
  const quantityHeadings = columnIndexes.map((i) => header.headings[i] ?? "");
  return [aboutHiddenRows, aboutColumn, otherJobQuestion("count", table, quantityHeadings)];
}

function editQuestions(table: FoundTable<TableHeader>, { job, currency }: QuestionOptions): Questions {
  const aboutHiddenRows = hiddenRowsQuestion({ ...job, kind: "edit" }, table);
  // In an edit, any heading may suggest that the file is really a delivery or a count.
  const aboutJob = otherJobQuestion("edit", table, table.header.headings);
  return [aboutHiddenRows, aboutJob ?? possibleInvoiceQuestion(table, currency)];
}

/**
 * Asks whether the file is an invoice. `otherJobQuestion` recognizes an invoice by a heading such as `Line Total`, but
 * misses `Line Total USD`. So this function repeats that check with the currency removed from the headings.
 */
function possibleInvoiceQuestion(table: FoundTable<TableHeader>, currency: string): Finding | undefined {
  const headings = table.header.headings.map((heading) => heading.replace(` ${currency}`, ""));
  const question = otherJobQuestion("edit", { ...table, header: { ...table.header, headings } }, headings);
  if (question === undefined) return undefined;
  // The question keeps its text and its choices, but becomes a finding of the kind `possibleInvoice`.
  return finding.possibleInvoice`${question.words}`.with(question.details);
}

/**
 * Finds the candidates, and builds two questions: "Are the hidden rows meant too?" and "Which column is meant?". `kind`
 * says whether the file adds to the stock ("receive") or replaces it ("count").
 */
async function checkCandidates(
  kind: "receive" | "count",
  table: FoundTable<TableHeader>,
  options: QuestionOptions,
) {
  const { header } = table;
  const candidates = await findCandidates(table, options);
  const hasHiddenRows = Boolean(table.sheet?.hiddenLines.size);
  // Adding up each candidate's units takes a pass over the whole file. Without totals, neither question arises.
  const needsTotals = candidates.length > 1 || hasHiddenRows;
  const totals = needsTotals ? await compareCandidates(table, candidates, options) : [];
  const choiceMatters = candidateChoiceMatters(kind, header, totals);
  return {
    candidates,
    // The import reads the first candidate, so only that candidate's hidden units matter.
    aboutHiddenRows: hiddenQuantityQuestion(options.job, table, totals.slice(0, 1)),
    aboutColumn: choiceMatters ? quantityQuestion(kind, header, totals) : undefined,
  };
}

/**
 * Returns each candidate as a list of column indexes. A candidate is usually one column, but all columns such as
 * `quantity @ north` and `quantity @ south` together form one candidate.
 */
async function findCandidates(
  table: FoundTable<TableHeader>,
  options: QuestionOptions,
): Promise<(readonly number[])[]> {
  const { header } = table;
  const indexesRead = quantityColumnIndexes(header);
  const hasUserChosenColumn = options.userColumnMapping?.has("quantity");
  if (hasUserChosenColumn) return [indexesRead];
  if (!isExport(header)) return await findCandidateColumns(table, options);
  // An export of Bazaar or of a shop has many numeric columns of its own. In an export, a further candidate is
  // therefore only a column that somebody has added, such as `Counted`.
  const addedCandidates = header.headings.flatMap((heading, i) =>
    !indexesRead.includes(i) && (saysCounted(heading) || saysDelivered(heading)) ? [[i]] : [],
  );
  return [indexesRead, ...addedCandidates];
}
