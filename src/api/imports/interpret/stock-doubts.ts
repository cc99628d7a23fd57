/**
 * The doubts about what a file means for the stock. Each is found in one place: a job asks it as a question, and an
 * import without a job reports it as a warning.
 */
import type { Doubt } from "../findings/file-problem.ts";
import type { FoundTable } from "../read/found-table.ts";
import { listHeadings } from "./columns/column-choice.ts";
import { inferQuantityMeaning } from "./columns/quantity-meaning.ts";
import {
  isLineAmountHeading,
  isPriceHeading,
  namesDocument,
  saysCounted,
  saysDelivered,
  saysStock,
} from "./columns/stock-headings.ts";
import { candidatesMax, type QuantityCandidate } from "./quantity-candidates.ts";
import { isExport, type StockJob, type TableHeader } from "./table-header.ts";

/** The user's answers: the `VALUE` of each `ID=VALUE`, by its `ID`. */
export type Answers = ReadonlyMap<string, string>;

export const unanswered = (doubts: readonly (Doubt | undefined)[], answers: Answers = new Map()): Doubt[] => {
  const given = Array.from(answers, (pair) => pair.join("="));
  return doubts.flatMap((doubt) =>
    !doubt || doubt.choices?.some(({ answer }) => given.includes(answer)) ? [] : doubt,
  );
};

const formatUnits = (units: number): string => `${units} ${units === 1 ? "unit" : "units"}`;

/** Receiving a delivery again under another name would add its units twice. */
export const remedies = {
  receive: "If that is wrong and the units were added, correct the stock by the difference.",
  count: "If that is wrong, use `bazaar count` with the right units of each changed item.",
  edit: "To leave them out, import a copy of the visible rows.",
} as const;

/** `candidates` are the columns that may be read. An edit has none, because every cell of a hidden row matters to it. */
export function hiddenDoubt(
  job: StockJob | "edit",
  { sheet, header }: FoundTable,
  candidates: readonly QuantityCandidate[],
): Doubt | undefined {
  const line = [...(sheet?.hiddenLines ?? [])].find((one) => one > header.line);
  const matters = job === "edit" || candidates.some(({ hiddenUnits }) => hiddenUnits !== undefined);
  if (line === undefined || !matters) return undefined;
  const only = candidates.length === 1 ? candidates[0] : undefined;
  const hidden = only?.hiddenUnits ?? 0;
  const rows = only ? `${formatUnits(hidden)} in hidden rows` : "hidden rows";
  return {
    line,
    problem: `The sheet has ${rows}, perhaps because of a filter. Should those rows be read?`,
    choices: [
      { answer: "hidden=skip", label: "Only the visible rows", ...(only && { units: only.units - hidden }) },
      { answer: "hidden=read", label: "The hidden rows too", ...(only && { units: only.units }) },
    ],
    warning: `This import includes ${rows}. ${remedies[job]}`,
  };
}

/** How an answer names a candidate: by its heading if that is unambiguous, and otherwise by its column's number. */
export function candidateName({ places, heading }: QuantityCandidate, { headings }: TableHeader): string {
  if (places.length > 1) return "@";
  const isPlain = /^(?=.*\p{L})\P{C}{1,100}$/u.test(heading);
  return isPlain && headings.indexOf(heading) === headings.lastIndexOf(heading)
    ? heading
    : String((places[0] ?? 0) + 1);
}

/** Whether the choice between the candidates may change the result. */
export function areRivals(
  job: StockJob,
  { headings }: TableHeader,
  candidates: readonly QuantityCandidate[],
): boolean {
  const meanings = new Set(candidates.map(({ heading }) => inferQuantityMeaning(heading, headings)));
  return (
    candidates.some((one) => !candidates[0]?.agreesWith.includes(one)) ||
    (job === "count" && meanings.size > 1) ||
    // Further columns were not compared.
    candidates.length === candidatesMax
  );
}

/** The warning assumes that the first candidate was read. */
export function quantityDoubt(
  job: StockJob,
  header: TableHeader,
  candidates: readonly QuantityCandidate[],
): Doubt {
  const choices = candidates.map((one) => {
    const name = candidateName(one, header);
    const numbered = `${one.heading.slice(0, 100).replace(/\s+/g, " ")} (column ${name})`.trim();
    const label = name === "@" ? "The locations' columns" : name === one.heading ? name : numbered;
    return { answer: `quantity=${name}`, label, units: one.units };
  });
  const totals = choices.map(({ label, units }) => `${JSON.stringify(label)} has ${formatUnits(units)}`);
  const read = `${formatUnits(choices[0]?.units ?? 0)} from ${JSON.stringify(choices[0]?.label)}`;
  return {
    line: header.line,
    problem: `Which column has the units that ${job === "receive" ? "arrived" : "were counted"}? ${totals.join("; ")}. If none has all the units, add a column that does.`,
    choices,
    warning: `This import ${job === "receive" ? "adds" : "sets the stock to"} ${read}; ${totals.slice(1).join("; ")}. ${remedies[job]}`,
  };
}

const jobs = {
  edit: { file: "a list of items", action: "edit the items", effect: "edits the items", command: "import" },
  receive: {
    file: "a delivery",
    action: "add its units to the stock",
    effect: "adds to the stock",
    command: "receive",
  },
  count: {
    file: "a count of the stock",
    action: "replace the stock",
    effect: "replaces the stock",
    command: "count",
  },
} as const;

/** The heading of the lines' amounts, if the table has a quantity, a price and an amount, as an invoice does. */
function invoiceAmountHeading(header: TableHeader): string | undefined {
  const { headings } = header;
  const quantity = headings[header.columns.get("quantity") ?? -1];
  if (quantity === undefined || saysStock(quantity) || isExport(header)) return undefined;
  const amount = headings.find((one) => one !== quantity && isLineAmountHeading(one));
  return headings.some((one) => one !== amount && isPriceHeading(one)) ? amount : undefined;
}

/** Doubts a file that looks like another job. `read` are the headings of the quantity, or all headings in an edit. */
export function jobDoubt(
  job: keyof typeof jobs,
  { header, sheet }: FoundTable<TableHeader>,
  read: readonly string[],
): Doubt | undefined {
  const byQuantity = {
    receive: read.find(saysDelivered) ?? (job === "receive" ? undefined : invoiceAmountHeading(header)),
    count: read.find(
      (one) => saysCounted(one) || (job === "receive" && (saysStock(one) || isExport(header))),
    ),
    edit:
      job === "count" && !header.columns.has("exported")
        ? header.headings.find((one) => one === "as exported")
        : undefined,
  };
  const titles = [...header.titles, sheet?.name ?? "", ...(job === "edit" ? [] : header.headings)];
  const byTitle = {
    receive: titles.find(namesDocument.receive),
    count: titles.find(namesDocument.count),
    edit: undefined,
  };
  // A fitting title does not excuse another job's quantity, nor the reverse.
  const signs = [byQuantity, byTitle].find(
    (some) => some[job] === undefined && Object.values(some).some((one) => one !== undefined),
  );
  const other = (["receive", "count", "edit"] as const).find((one) => signs?.[one] !== undefined);
  if (other === undefined) return undefined;
  const text = signs?.[other] ?? "";
  const sign = `The ${header.headings.includes(text) ? "column" : "title"} ${listHeadings([text])} suggests ${jobs[other].file}`;
  const advice = `To ${jobs[other].action}, use \`bazaar ${jobs[other].command}\`.`;
  // Once a delivery has replaced the stock, receiving it would add its units to the wrong number.
  const repair = job === "count" ? " If the stock was already replaced, restore it first." : "";
  // An export's quantities are the units for sale, so a count would deduct the reserved units again.
  const caution = other === "edit" ? " If so, first empty the quantities that you did not count." : "";
  return {
    line: header.line,
    problem: `${sign}. Do you want to ${jobs[job].action} anyway?${caution} ${advice}`,
    choices: [{ answer: `job=${job}`, label: `Yes, ${jobs[job].action}` }],
    warning: `${sign}, but this import ${jobs[job].effect}. ${advice}${repair}`,
  };
}
