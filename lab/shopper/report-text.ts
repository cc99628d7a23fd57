/** The report of `shop` as text: latencies, results of the orders, and the verdict. */
import { faultLines } from "../check/faults.ts";
import { copiesPerRestock } from "./periodic-restock.ts";
import { replaceControlCharacters } from "./reply-text.ts";
import { noOrderSucceeded, type ShopReport } from "./report.ts";

export const formatInteger = (value: number): string => Math.round(value).toLocaleString("en-US");
const formatMs = (value: number): string => value.toFixed(value < 10 ? 3 : 1);

/** Formats a count with its noun, such as `3 orders`. */
export function formatCount(count: number, one: string): string {
  return `${formatInteger(count)} ${one}${count === 1 ? "" : "s"}`;
}

/** Formats a table of client-side latencies, with one row per kind of request. */
function latencyTable({ requests }: ShopReport): string[] {
  const row = (name: string, cells: readonly string[]): string =>
    name.padEnd(8) + cells.map((cell) => cell.padStart(11)).join("");
  return [
    row("request", ["count", "mean ms", "p50 ms", "p99 ms", "max ms"]),
    ...Object.entries(requests).map(([kind, { count, meanMs, p50Ms, p99Ms, maxMs }]) =>
      row(kind, [formatInteger(count), formatMs(meanMs), formatMs(p50Ms), formatMs(p99Ms), formatMs(maxMs)]),
    ),
  ];
}

function orderLines(report: ShopReport): string[] {
  const { requests, ordersPlaced, ordersRefused, ordersUnknown, dialect, writeGapMs } = report;
  if (requests.order === undefined && ordersUnknown === 0) return [];
  const refusals = Object.entries(ordersRefused).map(
    ([reason, count]) => `${formatInteger(count)} ${reason}`,
  );
  const refused = refusals.length === 0 ? "none refused" : `refused: ${refusals.join(", ")}`;
  const lines = [`${formatCount(ordersPlaced, "order")} placed, ${refused}`];
  if (report.firstRefusal !== undefined) lines.push(`  first refusal: ${report.firstRefusal}`);
  if (ordersUnknown > 0) {
    const why = dialect === undefined ? "" : `: ${dialect} has no keys for a safe retry`;
    lines.push(
      `${formatCount(ordersUnknown, "order")} of unknown outcome${why}`,
      `  first: ${report.firstUnknown}`,
    );
  }
  if (ordersPlaced > 0) lines.push(`longest time without a new order: ${formatMs(writeGapMs)} ms`);
  return lines;
}

/** Formats how many requests the client library retried transparently, by cause. */
function retryLines(report: ShopReport): string[] {
  const { retriesLost, retries503, retries504, retries429, ordersReplayed } = report;
  const causes = [
    [retriesLost, "after a lost connection"],
    [retries503, "after 503"],
    [retries504, "after an unknown outcome"],
    [retries429, "after 429"],
  ] as const;
  const told = causes.flatMap(([count, cause]) => (count === 0 ? [] : [`${formatInteger(count)} ${cause}`]));
  if (told.length === 0) return [];
  const replayed =
    ordersReplayed === 0 ? "" : `; ${formatCount(ordersReplayed, "order")} turned out to be placed already`;
  return [`requests sent again: ${told.join(", ")}${replayed}`];
}

/** The most errors or mismatches that the report lists. More would push the verdict off the screen. */
const maxListedExamples = 10;

function exampleLines(examples: readonly string[]): string[] {
  const shown = examples.slice(0, maxListedExamples).map((example) => `  ${example}`);
  return examples.length > maxListedExamples ? [...shown, "  … (--json lists more)"] : shown;
}

function failureLines(report: ShopReport): string[] {
  const { errors, errorMessages, mismatches, mismatchesTotal } = report;
  const lines: string[] = [];
  if (report.gaveUp !== undefined)
    lines.push(`GAVE UP: ${report.gaveUp}. Check whether the server has crashed or waits for a lock.`);
  if (errors > 0) {
    lines.push(`FAILED: ${formatCount(errors, "request")} had no usable answer`);
    lines.push(...exampleLines(errorMessages));
  } else if (noOrderSucceeded(report)) lines.push("FAILED: no order was confirmed");
  if (mismatchesTotal > 0) {
    lines.push(...faultLines(report.faults ?? []));
    lines.push(`WRONG: ${formatCount(mismatchesTotal, "failed check")}`);
    const examples = mismatches.map(({ client, what, message, expected, got }) => {
      const difference = `expected ${JSON.stringify(expected)}, got ${JSON.stringify(got)}`;
      return `client ${client}: ${what}: ${message}; ${difference}`;
    });
    lines.push(...exampleLines(examples));
  }
  return lines;
}

const stockCheckAdvice = {
  complete: "run `bazaar verify` on the recording",
  incomplete: "add --alone --record FILE, then run `bazaar verify FILE`",
  impossible: "`bazaar verify` needs order numbers for that",
} as const satisfies Record<ShopReport["recording"], string>;

/**
 * Formats the "checked" and "not checked" lines, which tell the user what a run without mismatches has actually
 * verified.
 */
function verificationScopeLines(report: ShopReport): string[] {
  const { everyOrderQueried, ordersPlaced, ordersVerified, confirmationsCompared, positionsCompared } =
    report;
  const orders = everyOrderQueried
    ? ["verified: every order placed is there, as it was confirmed"]
    : [
        confirmationsCompared > 0 &&
          `checked: ${formatCount(confirmationsCompared, "confirmation")}, each as requested`,
        ordersVerified > 0 &&
          `checked: ${formatCount(ordersVerified, "answer")} to order queries, each as confirmed`,
      ];
  const unqueried =
    ordersPlaced === 0 ? "orders, because none was confirmed" : "whether every order is still there";
  const stock =
    positionsCompared > 0 ? "whether the stock adds up" : "whether the stock adds up and reads are fresh";
  return [
    ...orders,
    positionsCompared > 0 &&
      `checked: ${formatCount(positionsCompared, "item read")}, none older than an earlier answer`,
    !everyOrderQueried && `not checked: ${unqueried}`,
    `not checked: ${stock}; ${stockCheckAdvice[report.recording]}`,
  ].filter((line) => line !== false);
}

export function formatShopReport(report: ShopReport): string {
  const { clients, mode, seed, rounds, seconds, roundsPerSecond, dialect, restocks, givenOrder } = report;
  const words = dialect === undefined ? "" : `, dialect ${dialect}`;
  const lines = [
    `${formatCount(clients, "client")}, mode ${mode}, seed ${seed}${words}: ${formatCount(rounds, "round")} in ${seconds.toFixed(seconds < 1 ? 3 : 1)} s (${formatInteger(roundsPerSecond)} a second)`,
    "",
    ...latencyTable(report),
    "",
    ...orderLines(report),
    ...(restocks === undefined ? [] : [`${formatCount(restocks, "restock")} of ${copiesPerRestock} copies`]),
    ...(givenOrder === undefined
      ? []
      : [
          `order ${givenOrder.number}: found ${formatCount(givenOrder.found, "time")}, not found ${formatCount(givenOrder.missing, "time")}`,
        ]),
    ...retryLines(report),
    ...failureLines(report),
    ...(report.mismatchesTotal === 0 && givenOrder === undefined ? verificationScopeLines(report) : []),
  ];
  return `${lines.map(replaceControlCharacters).join("\n")}\n`;
}
