/**
 * Verifies a recorded history: reads JSON Lines, runs the checkers, and formats the verdict.
 *
 * The position-based checker always runs. The search for a linearization also runs if the history is small enough to
 * finish quickly, or if it is requested. A history with an invalid line is not checked at all, because the missing
 * operation could change the verdict. A history without an answered order is inconclusive unless it has a violation: a
 * market that never takes an order breaks no rule.
 */
import { createReadStream } from "node:fs";
import type { Readable } from "node:stream";
import { checkByPosition } from "./by-position.ts";
import { explainContradiction } from "./explanation.ts";
import { type Fault, faultLines, nameFaults, unnamedFaultText } from "./faults.ts";
import {
  firstStartOf,
  type HistoryHeader,
  insufficientStockReason,
  isRefusedByMarket,
  type Operation,
  placesOrder,
  type Recording,
} from "./history.ts";
import { checkLinearizable, type ItemVerdict, type LinearizableVerdict } from "./linearizable.ts";
import { minimizeFault } from "./minimize-fault.ts";
import { parseHistoryLine } from "./parse-line.ts";
import { plural } from "./plural.ts";
import { describeMinimizedHistory } from "./proof-text.ts";
import { accountForRestocks, findRestockRuleError, restockRuleOf } from "./restocks.ts";
import { drawTimeline } from "./timeline.ts";
import {
  checkerRules,
  countOperations,
  type OperationCounts,
  type Verdict,
  type Violation,
} from "./verdict.ts";

export interface BadLine {
  /** The line number, from 1. */
  readonly line: number;
  readonly reason: string;
}

/** The result of the linearizability search, overall and for each item. */
export interface SearchReport {
  readonly kind: LinearizableVerdict["kind"];
  /** Whether the user requested the linearizability search. Small histories are searched without a request. */
  readonly asked: boolean;
  readonly items: readonly ItemVerdict[];
}

/**
 * No violation was found, but nothing is proved either: the requested linearizability search reached its limit
 * (`undecided`), or no order was answered (`inconclusive`).
 */
type NoVerdict = { readonly kind: "undecided" | "inconclusive" } & OperationCounts;

export type VerifyResult =
  | ((Verdict | NoVerdict) & {
      /** A text timeline for each entry of `violations`. */
      readonly pictures: readonly string[];
      /** One example of each fault that an illegal history proves, the gravest first. It may be empty. */
      readonly faults?: readonly Fault[];
      /** In an illegal history, the start of the first operation. Texts count their milliseconds from it. */
      readonly beganNs?: number;
      /** The result of the linearizability search. Absent if the history is large and the search was not requested. */
      readonly linearizable?: SearchReport;
      /**
       * Items whose stock could not be checked exactly, because they may have been restocked automatically. Set only if
       * the history records all clients.
       */
      readonly inexact?: readonly string[];
      /** The number of orders that another system refused without blaming the stock. Nothing checks those. */
      readonly uncheckedRefusals?: number;
      /** Set if another system restocks by itself. A restock may come at any time, so a missing one breaks no rule. */
      readonly uncheckedRestocks?: true;
      /** The number of operations without a usable answer, if no violation was found. */
      readonly unanswered?: number;
      /**
       * The history, minimized to the operations that show its gravest fault. Absent unless the option `smallest` is
       * set.
       */
      readonly smallest?: Recording;
    })
  | { readonly kind: "unreadable"; readonly badLines: readonly BadLine[]; readonly badLinesTotal: number };

export interface VerifyOptions {
  /** Run the linearizability search regardless of the history's size. */
  readonly linearizable?: boolean;
  /** Reduce an illegal history to the operations needed to show its gravest fault. */
  readonly smallest?: boolean;
}

/** The maximum number of invalid lines that are listed. Further ones are only counted. */
const maxListedBadLines = 20;
/** The linearizability search runs without being requested on histories of up to this many operations. */
const autoSearchOperationsMax = 20_000;
/** How many violations found by the linearizability search are described in full. Further ones are only counted. */
const maxDescribedContradictions = 10;

/** Read and check a history. Rejects only if the source cannot be read. */
export async function verifyHistory(
  source: string | Readable,
  options: VerifyOptions = {},
): Promise<VerifyResult> {
  const input = typeof source === "string" ? createReadStream(source, { highWaterMark: 1 << 20 }) : source;
  const operations: Operation[] = [];
  let header: HistoryHeader = { complete: false };
  const badLines: BadLine[] = [];
  let badLinesTotal = 0;
  let line = 0;
  const bad = (reason: string): void => {
    if (badLinesTotal++ < maxListedBadLines) badLines.push({ line, reason });
  };
  await forEachLine(input, (written) => {
    // Some editors add a byte order mark, or lines that contain only white space.
    const text = line++ === 0 && written.startsWith("\ufeff") ? written.slice(1) : written;
    if (!text.startsWith("{") && text.trim() === "") return;
    const parsed = parseHistoryLine(text, header.positions !== false);
    if (parsed.kind === "bad") bad(parsed.reason);
    else if (parsed.kind === "operation") operations.push(parsed.operation);
    else if (operations.length > 0) bad("a header that is not the first line");
    else {
      header = parsed.header;
      const fault = findRestockRuleError(header);
      if (fault !== undefined) bad(fault);
    }
  });
  if (badLinesTotal > 0) return { kind: "unreadable", badLines, badLinesTotal };
  return runCheckers({ header, operations }, options);
}

function runCheckers(history: Recording, options: VerifyOptions): VerifyResult {
  const { byPosition, searched, unexplained, restocked } = accountForRestocks(history);
  const beganNs = firstStartOf(history);
  const hasPositions = history.header.positions !== false;
  const verdict: Verdict = hasPositions
    ? checkByPosition(byPosition)
    : { kind: "ok", ...countOperations(history) };
  const violations = verdict.kind === "ok" ? [] : [...verdict.violations];
  const pictures = violations.map((violation) => drawTimeline(history, violation.operations));
  let violationsTotal = verdict.kind === "ok" ? 0 : verdict.violationsTotal;
  const asked = options.linearizable === true || !hasPositions;
  const search =
    asked || history.operations.length <= autoSearchOperationsMax ? checkLinearizable(searched) : undefined;
  for (const contradiction of search?.contradictions.slice(0, maxDescribedContradictions) ?? []) {
    violations.push(contradiction.violation);
    pictures.push(explainContradiction(searched, contradiction, beganNs));
  }
  violationsTotal += search?.contradictions.length ?? 0;
  const inexact = search === undefined ? restocked : unexplained;
  const told = {
    ...(search && { linearizable: { kind: search.kind, asked, items: search.items } }),
    ...(inexact.length > 0 && { inexact }),
  };
  const { kind: _, ...counts } = verdict;
  const [first] = violations;
  if (first === undefined) {
    const gaveUp = asked && search?.kind === "undecided";
    const kind = !history.operations.some(isAnsweredOrder) ? "inconclusive" : gaveUp ? "undecided" : "ok";
    const uncheckedRefusals = hasPositions ? 0 : history.operations.filter(isUncheckedRefusal).length;
    const unanswered = history.operations.filter(lacksUsableAnswer).length;
    const unchecked = {
      ...(uncheckedRefusals > 0 && { uncheckedRefusals }),
      ...(!hasPositions && restockRuleOf(history.header) && { uncheckedRestocks: true as const }),
      ...(unanswered > 0 && { unanswered }),
    };
    return { ...counts, kind, pictures, ...told, ...unchecked };
  }
  const faults = nameFaults(history, violations);
  let small = {};
  if (options.smallest) {
    const faulty = verdict.kind === "illegal" ? byPosition : searched;
    const { drawn, smallest } = minimizeFault(faulty, violations, first, faults[0]);
    const at = violations.indexOf(drawn);
    violations.unshift(...violations.splice(at, 1));
    pictures.unshift(...pictures.splice(at, 1));
    small = { smallest };
  }
  return {
    ...counts,
    kind: "illegal",
    faults,
    beganNs,
    violations,
    violationsTotal,
    pictures,
    ...told,
    ...small,
  };
}

const isRefusedOrder = ({ op, status }: Operation): boolean =>
  op === "order" && status !== null && status >= 400 && status < 500;

function lacksUsableAnswer({ op, status }: Operation): boolean {
  if (status === null || status >= 500) return true;
  return (op === "read" || op === "list" || op === "query") && status !== 200 && status !== 404;
}

const isUncheckedRefusal = (operation: Operation): boolean =>
  isRefusedOrder(operation) && operation.reason !== insufficientStockReason;

/**
 * Whether the operation is an order that was placed (200), or refused because of the market's state. Other
 * refusals, such as for a wrong token, reveal nothing about the state.
 */
function isAnsweredOrder(operation: Operation): boolean {
  return placesOrder(operation) && (operation.status === 200 || isRefusedByMarket(operation));
}

/**
 * Calls `take` for each line of the input. Node's `readline` is avoided because it is slower than parsing the lines.
 */
async function forEachLine(input: Readable, take: (line: string) => void): Promise<void> {
  let rest = "";
  for await (const chunk of input.setEncoding("utf8")) {
    const text = rest + (chunk as string);
    let from = 0;
    for (let to = text.indexOf("\n"); to >= 0; to = text.indexOf("\n", from)) {
      take(text.slice(from, to));
      from = to + 1;
    }
    rest = text.slice(from);
  }
  if (rest !== "") take(rest);
}

/** Formats the result of `verifyHistory` as the report that `bazaar verify` prints. */
export function formatVerdict(result: VerifyResult): string {
  switch (result.kind) {
    case "unreadable": {
      const told = result.badLines.map(({ line, reason }) => `line ${line}: ${reason}`);
      return [`not a history: ${plural(result.badLinesTotal, "bad line")}`, ...told, ""].join("\n");
    }
    case "inconclusive":
      return `${formatSummary(result)}\nNo order was placed, and none was refused for its item, so the history shows nothing about orders. Record one in which the market answers orders.\n`;
    case "undecided":
    case "ok": {
      const { complete, inexact, linearizable, reads, lists, uncheckedRefusals, unanswered } = result;
      const except =
        inexact === undefined ? "" : ` except where restocks may have changed them: ${inexact.join(", ")}`;
      const isCompared = complete && reads + lists > 0;
      const unchecked = [
        complete && !isCompared && "whether the stock adds up, because no look-up showed it",
        uncheckedRefusals &&
          `${plural(uncheckedRefusals, "refusal")} that did not blame the stock; if one means "out of stock", list its reply under "outOfStock" in a mapping`,
        result.uncheckedRestocks && "whether a sold-out item was refilled, and shown so, in time",
        unanswered &&
          `${plural(unanswered, "operation")} that got no usable answer, such as a timeout or a server error`,
      ];
      return [
        `${formatSummary(result)}${isCompared ? `, values exact${except}` : ""}\n`,
        formatSearchReport(linearizable),
        ...unchecked.filter(Boolean).map((what) => `not checked: ${what}\n`),
      ].join("");
    }
    case "illegal": {
      const { violations, pictures, smallest, faults = [] } = result;
      const told =
        smallest === undefined
          ? violations.map((violation, at) => formatViolation(violation, pictures[at]))
          : formatMinimizedViolation(smallest, violations, faults[0]?.operations ?? [], result.beganNs);
      return [
        [
          ...(faults.length === 0 ? [unnamedFaultText] : faultLines(faults)),
          `ILLEGAL: ${plural(result.violationsTotal, "violation")} in ${plural(result.operations, "operation")}`,
        ].join("\n"),
        ...told,
        formatSearchReport(result.linearizable),
      ].join("\n\n");
    }
  }
}

function formatSummary(result: { readonly kind: string } & OperationCounts): string {
  const { kind, operations, orders, refused, unknown, reads, queries, lists, items } = result;
  return `${kind}: ${plural(operations, "operation")} (${plural(orders, "order")}, ${refused} refused, ${unknown} of unknown outcome, ${plural(reads, "read")}, ${plural(queries, "query", "queries")}, ${plural(lists, "list")}${formatOtherCounts(result)}) on ${plural(items, "item")}`;
}

function formatOtherCounts({ cancellations, changes, holds }: OperationCounts): string {
  const ofHolds = holds === 0 ? "" : `, ${plural(holds, "request")} about holds`;
  const ofOthers =
    cancellations + changes === 0
      ? ""
      : `, ${plural(cancellations, "cancellation")}, ${plural(changes, "change")}`;
  return ofOthers + ofHolds;
}

function formatSearchReport(report: SearchReport | undefined): string {
  if (report === undefined) return "not searched for a linearization: add --linearizable to search\n";
  const undecided = report.items.filter(({ kind }) => kind === "undecided");
  const configurations = report.items.reduce((sum, item) => sum + item.configurations, 0);
  const lines = [
    `searched for a linearization: ${plural(report.items.length, "item")}, ${plural(configurations, "configuration")}, ${report.kind}`,
    ...undecided.map(({ item }) => `UNDECIDED: ${item}, search given up, no verdict`),
  ];
  return `${lines.join("\n")}\n`;
}

function formatViolation({ rule, message }: Violation, picture = ""): string {
  return `${rule}: ${message}\n  (broken rule: ${checkerRules[rule]})\n${picture}`;
}

/**
 * Formats the first violation with its minimized history and a timeline. The other violations get one line each,
 * because they often have the same cause.
 */
function formatMinimizedViolation(
  smallest: Recording,
  violations: readonly Violation[],
  cited: readonly Operation[],
  beganNs?: number,
): string[] {
  const [first, ...others] = violations;
  if (first === undefined) return [];
  const { premises, violation, picture } = describeMinimizedHistory(smallest, first, beganNs, cited);
  return [
    [`The first violation, reduced to ${plural(smallest.operations.length, "operation")}:`, ...premises].join(
      "\n  ",
    ),
    formatViolation(violation, picture),
    ...(others.length === 0 ? [] : [["Others:", ...others.map(formatViolationLine)].join("\n")]),
  ];
}

const formatViolationLine = ({ rule, message }: Violation): string => `  ${rule}: ${message}`;

/**
 * The exit code of `bazaar verify`: 0 for ok, 3 for illegal, and 1 if the history is unreadable, undecided or
 * inconclusive.
 */
export function verdictExitCode(result: VerifyResult): 0 | 1 | 3 {
  return result.kind === "ok" ? 0 : result.kind === "illegal" ? 3 : 1;
}
