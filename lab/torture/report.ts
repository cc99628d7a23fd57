/** The report of `torture`, as text and as JSON. */
import type { TortureReport } from "./main.ts";

const roundToTenth = (ms: number): number => Math.round(ms * 10) / 10;

function formatTwoColumns(rows: readonly (readonly [string, unknown])[]): readonly string[] {
  const width = Math.max(0, ...rows.map(([left]) => left.length));
  return rows.map(([left, right]) => `  ${left.padEnd(width)}  ${right}`);
}

export function formatTortureReport(report: TortureReport): string {
  const { operations: all, shape, leaderGaps: gaps, anomalies } = report;
  const lines = [
    `torture of ${shape.orders} order replicas, ${shape.frontends} front-ends and ${shape.catalogs} catalogs for ${Math.round(report.seconds)} s, seed ${report.seed}; disks: ${report.disks}`,
    "",
    `faults, in ${report.rounds} rounds:`,
    ...formatTwoColumns(Object.entries(report.faults)),
    ...report.notRun.map(({ kind, why }) => `  not run: ${kind}, because it ${why}`),
    ...formatTwoColumns(
      Object.entries(report.passedOver).map(([kind, count]) => [`no target for ${kind}`, count]),
    ),
    "",
    "events:",
    ...formatTwoColumns(Object.entries(report.happened)),
    ...report.warnings.map((warning) => `  warning from ${warning}`),
    "",
    "operations:",
    ...formatTwoColumns([
      ["judged", `${all.judged}`],
      ["items whose search was given up", all.undecidedItems.join(", ") || "none"],
      [
        "orders",
        `${all.ordersPlaced} placed, ${all.ordersRefused} refused, ${all.ordersCancelled} cancelled, ${all.ordersUnknown} with unknown outcome`,
      ],
      ["orders retried at another front-end", `${all.ordersResent}`],
      ["reads", `${all.reads} at front-ends, ${all.directReads} directly at replicas`],
      ["lists, queries", `${all.lists}, ${all.queries}`],
      ["changes read at once at another front-end", `${all.deliveries}`],
    ]),
    "",
    `write gap after ${gaps.count} faults that affected the leader: p50 ${roundToTenth(gaps.p50)} ms, p99 ${roundToTenth(gaps.p99)} ms, max ${roundToTenth(gaps.max)} ms; longest overall ${roundToTenth(report.longestGapMs)} ms`,
    `anomalies: ${anomalies.length}`,
    ...anomalies.map((anomaly) => `  ANOMALY ${anomaly.trimEnd().replaceAll("\n", "\n  ")}`),
  ];
  if (report.history !== undefined) lines.push(`history: ${report.history}`);
  if (report.data !== undefined) lines.push(`data: ${report.data}`);
  return `${lines.join("\n")}\n`;
}
