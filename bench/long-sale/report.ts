/** The results of a long sale, as lines for the terminal and as a plot against the sale's age. */
import { drawChart, drawLegendKey } from "../../lab/evaluate/charts.ts";
import { svgText } from "../../lab/evaluate/svg.ts";
import { present } from "../../src/lib/assert.ts";
import { formatInteger, formatSignificant } from "../numbers.ts";
import { plotFile } from "../plot-file.ts";

/** A tenth of the checkouts. Processor times are per checkout, and sizes are those at its end. */
export interface Tenth {
  /** The number of checkouts since the start of the sale. */
  readonly checkouts: number;
  readonly rate: number;
  readonly p99Ms: number;
  readonly errors: number;
  readonly marketUs: number;
  readonly followerMainUs: number;
  readonly followerOtherUs: number;
  /** The load generator always does the same work, so its time shows how the machine's speed drifts. */
  readonly clientUs: number;
  readonly memoryMiB: number;
  readonly memoryMiBByRole: Readonly<Record<string, number>>;
  /** Of one replica, like `logBytes`. */
  readonly databaseBytes: number;
  readonly logBytes: number;
  readonly archiveBytes: number;
  readonly webhookLagSeconds: number | undefined;
}

export interface SaleResult {
  readonly name: string;
  readonly tenths: readonly Tenth[];
  readonly peakMemoryMiB: number;
  readonly databaseBytesPerCheckout: number;
  readonly lostConnections: number;
}

type Column = readonly [title: string, of: (tenth: Tenth) => number];

const mebibyte = 2 ** 20;
const speedColumns: readonly Column[] = [
  ["a second", (tenth) => tenth.rate],
  ["p99 ms", (tenth) => tenth.p99Ms],
  ["market µs", (tenth) => tenth.marketUs],
  ["follower's main µs", (tenth) => tenth.followerMainUs],
  ["its others µs", (tenth) => tenth.followerOtherUs],
  ["wrk µs", (tenth) => tenth.clientUs],
];
const columns: readonly Column[] = [
  ["checkouts", (tenth) => tenth.checkouts],
  ...speedColumns,
  ["database MiB", (tenth) => tenth.databaseBytes / mebibyte],
  ["log MiB", (tenth) => tenth.logBytes / mebibyte],
  ["archive MiB", (tenth) => tenth.archiveBytes / mebibyte],
  ["webhook lag s", (tenth) => tenth.webhookLagSeconds ?? Number.NaN],
  ["errors", (tenth) => tenth.errors],
  ["memory MiB", (tenth) => tenth.memoryMiB],
];

export const tenthsHead = columns.map(([title]) => title).join("  ");

export function formatTenth(tenth: Tenth): string {
  const cells = columns.map(([title, of]) =>
    (Number.isNaN(of(tenth)) ? "–" : formatInteger(of(tenth))).padStart(title.length),
  );
  const roles = Object.entries(tenth.memoryMiBByRole).map(([role, used]) => `${role} ${formatInteger(used)}`);
  return `${cells.join("  ")} (${roles.sort().join(", ")})`;
}

export const countErrors = ({ tenths, lostConnections }: SaleResult): number =>
  tenths.reduce((sum, { errors }) => sum + errors, lostConnections);

/** Compares the last tenth with the second, because the first includes the compiler's warm-up. */
export function formatSummary(sale: SaleResult): string {
  const [second, last] = [present(sale.tenths[1], "a tenth"), present(sale.tenths.at(-1), "a tenth")];
  const ratios = speedColumns.map(([title, of]) => `${title} ${formatSignificant(of(last) / of(second))}`);
  return [
    `last tenth / second tenth: ${ratios.join(", ")}`,
    `peak memory: ${formatInteger(sale.peakMemoryMiB)} MiB`,
    `a replica's database: ${formatInteger(sale.databaseBytesPerCheckout)} bytes per checkout`,
    `errors: ${countErrors(sale)}, including ${sale.lostConnections} lost connections`,
  ].join("\n");
}

const panels: readonly Column[] = [
  ["checkouts a second", (tenth) => tenth.rate],
  ["p99 of a request, ms", (tenth) => tenth.p99Ms],
  ["memory of all processes, MiB", (tenth) => tenth.memoryMiB],
  ["a replica's database and log, MiB", (tenth) => (tenth.databaseBytes + tenth.logBytes) / mebibyte],
];
const tones = ["first", "second", "third", "reference"] as const;
export const plottedSalesMax = tones.length;

const placeSvg = (svg: string, x: number, y: number, width: number, height: number): string =>
  svg.replace("<svg", `<svg x="${x}" y="${y}" width="${width}" height="${height}"`);

/** Draws up to `plottedSalesMax` sales, which must have the same number of checkouts. */
export function salesPlot(sales: readonly SaleResult[]): string {
  const drawn = sales.map((sale, i) => ({ ...sale, tone: present(tones[i], "a colour") }));
  const x = sales[0]?.tenths.map(({ checkouts }) => checkouts / 1_000) ?? [];
  const charts = panels.map(([title, of], i) => {
    const series = drawn.map(({ name, tone, tenths }) => ({ name, tone, values: tenths.map(of) }));
    const xLabel = "thousands of checkouts so far";
    const chart = drawChart({ kind: "lines", title, x, xTicks: "scale", xLabel, yLabel: title, series });
    return placeSvg(chart, 380 * (i % 2), 40 + 235 * Math.floor(i / 2), 380, 220);
  });
  const legend = drawn.flatMap(({ name, tone }, i) => [
    placeSvg(drawLegendKey("lines", tone), 14 + 185 * i, 14, 28, 12),
    svgText(48 + 185 * i, 24, name, "start"),
  ]);
  return plotFile("Rate, p99, memory and disk through a long sale", 505, [...legend, ...charts]);
}
