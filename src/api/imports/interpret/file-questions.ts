/** Collects the questions about a file of items, whose columns are chosen by their headings alone. */

import type { DecimalMark } from "../cells/numbers.ts";
import { type Finding, finding } from "../findings/finding.ts";
import type { Job } from "../findings/job.ts";
import type { FoundTable } from "../read/found-table.ts";
import { hiddenRowsQuestion } from "../read/hidden-parts.ts";
import { saysCounted, saysDelivered } from "./columns/stock-headings.ts";
import type { UserColumnMapping } from "./columns/user-column-mapping.ts";
import { compareCandidates, findCandidatePlaces } from "./quantity-candidates.ts";
import { areRivals, hiddenUnitsQuestion, otherJobQuestion, quantityQuestion } from "./stock-questions.ts";
import { isExport, quantityPlaces, type TableHeader } from "./table-header.ts";
import { unitsQuestion } from "./units-question.ts";

interface ImportOptions {
  readonly currency: string;
  readonly job: Job;
  readonly namedColumns?: UserColumnMapping;
  readonly decimalMark?: DecimalMark;
}

/** Asks about another job that shows only if the headings are read without their currency, as in `Line Total USD`. */
function possibleInvoiceQuestion(table: FoundTable<TableHeader>, currency: string): Finding | undefined {
  const headings = table.header.headings.map((heading) => heading.replace(` ${currency}`, ""));
  const question = otherJobQuestion("edit", { ...table, header: { ...table.header, headings } }, headings);
  return question && finding.possibleInvoice`${question.words}`.with(question.details);
}

export async function findFileQuestions(
  table: FoundTable<TableHeader>,
  options: ImportOptions,
): Promise<(Finding | undefined)[]> {
  const { header } = table;
  const own = quantityPlaces(header);
  const job = options.job.kind;
  // Without a quantity, a file that should replace the stock only edits the items.
  if (job !== "receive" && (job !== "count" || own.length === 0))
    return [
      hiddenRowsQuestion({ kind: "edit" }, table),
      otherJobQuestion("edit", table, header.headings) ?? possibleInvoiceQuestion(table, options.currency),
    ];
  // An export has many numbers of its own. Only a column that somebody has added to it is a rival.
  const added = header.headings.flatMap((heading, i) =>
    !own.includes(i) && (saysCounted(heading) || saysDelivered(heading)) ? [[i]] : [],
  );
  const places = options.namedColumns?.has("quantity")
    ? [own]
    : isExport(header)
      ? [own, ...added]
      : await findCandidatePlaces(table, options);
  const needsTotals = places.length > 1 || Boolean(table.sheet?.hiddenLines.size);
  const candidates = needsTotals ? await compareCandidates(table, places, options) : [];
  const rivals = areRivals(job, header, candidates);
  const read = (rivals ? own : places.flat()).map((i) => header.headings[i] ?? "");
  return [
    hiddenUnitsQuestion(options.job, table, candidates.slice(0, 1)),
    rivals ? quantityQuestion(job, header, candidates) : undefined,
    // `deliveryHeaderProblem` has refused a delivery whose quantity looks like a count.
    otherJobQuestion(job, table, job === "count" ? read : []),
    // In a list of items, a unit such as `box` is the one in which the item is sold.
    job === "receive" ? await unitsQuestion(table, own, options) : undefined,
  ];
}
