/**
 * Pure functions that draw line and bar charts as SVG text.
 *
 * A chart is as wide as a phone screen, so that its text stays readable there; wider pages put several side by side.
 * Colours come from the page's style sheet, through a CSS class for each `SeriesColour`. A missing value is drawn as a gap in a
 * line, or as a dash instead of a bar. It is never drawn as zero or interpolated.
 */
import { pixels, svg, svgText } from "./svg.ts";

/** The colour class of a data series. `reference` is for figures that were published or predicted, not measured. */
export type SeriesColour = "first" | "second" | "third" | "reference";

type ChartValue = number | undefined;

export interface LegendEntry {
  readonly name: string;
  readonly tone: SeriesColour;
}

export interface LineSeries extends LegendEntry {
  /** One y value for each value of `x`. */
  readonly values: readonly ChartValue[];
}

export interface LineChart {
  readonly kind: "lines";
  readonly title: string;
  /** The x values, in ascending order. */
  readonly x: readonly number[];
  /**
   * With `values`, the x axis has a tick at each value of `x`. With `scale`, it begins at 0 and has ticks at round
   * numbers, as suits a time axis.
   */
  readonly xTicks: "values" | "scale";
  readonly xLabel: string;
  readonly yLabel: string;
  /** The y axis extends at least to this value, so that neighbouring charts can share a scale. */
  readonly yMax?: number;
  readonly series: readonly LineSeries[];
  /** Vertical lines, such as the moment of a fault, in ascending order. */
  readonly marks?: readonly { readonly at: number; readonly label: string }[];
}

export interface BarChart {
  readonly kind: "bars";
  readonly title: string;
  readonly unit: string;
  readonly groups: readonly {
    readonly label: string;
    readonly bars: readonly (LegendEntry & { readonly value: ChartValue })[];
  }[];
}

export type Chart = LineChart | BarChart;

const chartWidth = 360;
const letterWidth = 6.7;
/** Above this many points, a line is drawn without a marker on each. */
const maxPointsWithMarkers = 20;

/**
 * Formats integers exactly, and other numbers with about three significant digits. It avoids `toFixed`, which rounds
 * 8.715 to 8.71.
 */
export function formatNumber(value: number): string {
  const size = Math.abs(value);
  const digits = Number.isInteger(value) || size >= 99.95 ? 0 : size >= 9.995 ? 1 : size >= 0.9995 ? 2 : 3;
  return value.toLocaleString("en-US", { minimumFractionDigits: digits, maximumFractionDigits: digits });
}

/** Returns about five round tick values for an axis from 0 to at least `max`. */
function axisTicksUpTo(max: number): readonly number[] {
  const rough = (max > 0 ? max : 1) / 4;
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = power * ([1, 2, 2.5, 5].find((factor) => factor * power >= rough) ?? 10);
  const count = Math.max(1, Math.ceil((max > 0 ? max : 1) / step - 1e-9));
  return Array.from({ length: count + 1 }, (_, i) => Number((i * step).toPrecision(6)));
}

const tickText = (tick: number): string => tick.toLocaleString("en-US", { maximumFractionDigits: 4 });

const svgElement = (title: string, height: number, parts: readonly string[]): string =>
  svg(
    "svg",
    { viewBox: `0 0 ${chartWidth} ${pixels(height)}`, role: "img", "aria-label": title },
    parts.join(""),
  );

const isFiniteValue = (value: ChartValue): value is number => value !== undefined && Number.isFinite(value);

/**
 * Draws a data point's marker. The marker's shape depends on the series' colour, for colour-blind readers and for
 * print.
 */
function drawMarker(tone: SeriesColour, x: number, y: number): string {
  if (tone === "first") return svg("circle", { cx: x, cy: y, r: 4, class: "fill first" });
  const turned = tone === "third" && { transform: `rotate(45 ${pixels(x)} ${pixels(y)})` };
  return svg("rect", { x: x - 3.5, y: y - 3.5, width: 7, height: 7, class: `fill ${tone}`, ...turned });
}

interface Point {
  readonly x: number;
  readonly y: number;
}

/** Splits a series at its missing values, and returns the pixel coordinates of each unbroken run. */
function splitAtGaps(
  values: readonly ChartValue[],
  place: (index: number, value: number) => Point,
): Point[][] {
  const runs: Point[][] = [[]];
  values.forEach((value, i) => {
    if (isFiniteValue(value)) runs.at(-1)?.push(place(i, value));
    else runs.push([]);
  });
  return runs.filter((run) => run.length > 0);
}

/** Centres each label on its `x`, but moves it sideways if it would touch a neighbour or leave the chart. */
function drawLabelRow(
  labels: readonly { readonly x: number; readonly label: string }[],
  left: number,
  y: number,
): string[] {
  const widthOf = (label: string): number => (label.length + 1) * letterWidth;
  let earliest = left;
  let latest = labels.reduce((x, { label }) => x - widthOf(label), chartWidth);
  return labels.map(({ x, label }) => {
    const start = Math.min(latest, Math.max(earliest, x - (label.length * letterWidth) / 2));
    earliest = start + widthOf(label);
    latest += widthOf(label);
    return svgText(start, y, label, "start", "note");
  });
}

function drawLines({
  title,
  x,
  xTicks,
  xLabel,
  yLabel,
  yMax: least = 0,
  series,
  marks = [],
}: LineChart): string {
  // The labels of the marks have a row of their own, where no data can cross them.
  const top = marks.length === 0 ? 26 : 38;
  const box = { left: 44, right: chartWidth - 14, top, bottom: 178 };
  const known = series.flatMap(({ values }) => values.filter(isFiniteValue));
  const yTicks = axisTicksUpTo(Math.max(least, ...known));
  const yMax = yTicks.at(-1) ?? 1;
  const low = xTicks === "scale" ? 0 : (x[0] ?? 0);
  const high = x.at(-1) ?? low;
  // Maps an x value to its horizontal position. If the chart has only one x value, it goes in the middle.
  const across = (value: number): number =>
    high === low
      ? (box.left + box.right) / 2
      : box.left + ((value - low) / (high - low)) * (box.right - box.left);
  const up = (value: number): number => box.bottom - (value / yMax) * (box.bottom - box.top);
  const parts = [svgText(4, 13, yLabel, "start")];
  for (const tick of yTicks) {
    parts.push(svg("line", { x1: box.left, x2: box.right, y1: up(tick), y2: up(tick), class: "grid" }));
    parts.push(svgText(box.left - 6, up(tick) + 4, tickText(tick), "end"));
  }
  const named = xTicks === "values" ? x : axisTicksUpTo(high).filter((tick) => tick <= high);
  for (const tick of named) parts.push(svgText(across(tick), box.bottom + 17, tickText(tick)));
  parts.push(svgText((box.left + box.right) / 2, box.bottom + 35, xLabel));
  const labels = marks.map(({ at, label }) => ({ x: across(at), label }));
  for (const { x } of labels)
    parts.push(svg("line", { x1: x, x2: x, y1: top, y2: box.bottom, class: "mark" }));
  parts.push(...drawLabelRow(labels, box.left, box.top - 7));
  if (known.length === 0) parts.push(svgText((box.left + box.right) / 2, 105, "no data", "middle", "note"));
  for (const { tone, values } of series) {
    const place = (i: number, value: number): Point => ({ x: across(x[i] ?? low), y: up(value) });
    for (const run of splitAtGaps(values, place)) {
      const path = run.map((point) => `${pixels(point.x)},${pixels(point.y)}`).join(" ");
      if (run.length > 1) parts.push(svg("polyline", { points: path, class: `line ${tone}` }));
      if (run.length === 1 || (tone !== "reference" && values.length <= maxPointsWithMarkers)) {
        parts.push(...run.map((point) => drawMarker(tone, point.x, point.y)));
      }
    }
  }
  return svgElement(title, box.bottom + 42, parts);
}

function drawBars({ title, unit, groups }: BarChart): string {
  const thickness = 15;
  const longest = Math.max(0, ...groups.map(({ label }) => label.length));
  const left = Math.min(150, 10 + longest * letterWidth);
  const values = groups.flatMap(({ bars }) => bars.map(({ value }) => value).filter(isFiniteValue));
  const max = Math.max(0, ...values) || 1;
  // Leave room for the value label to the right of the longest bar.
  const right =
    chartWidth - 12 - letterWidth * Math.max(0, ...values.map((value) => formatNumber(value).length));
  const parts = [svgText(left, 13, unit, "start")];
  let y = 22;
  for (const { label, bars } of groups) {
    const height = bars.length * (thickness + 2);
    parts.push(svgText(left - 7, y + height / 2 + 3, label, "end"));
    for (const { tone, value } of bars) {
      const length = isFiniteValue(value) ? Math.max(1, (value / max) * (right - left)) : 0;
      if (length > 0)
        parts.push(svg("rect", { x: left, y, width: length, height: thickness, class: `fill ${tone}` }));
      const shown = isFiniteValue(value) ? formatNumber(value) : "–";
      parts.push(svgText(left + length + 5, y + 12, shown, "start", "value"));
      y += thickness + 2;
    }
    y += 9;
  }
  if (groups.length === 0) parts.push(svgText(chartWidth / 2, y + 14, "no data", "middle", "note"));
  const end = groups.length === 0 ? y + 24 : y - 5;
  parts.push(svg("line", { x1: left, x2: left, y1: 18, y2: end, class: "base" }));
  return svgElement(title, end + 4, parts);
}

/** Draws a legend's key: a short sample of the chart's line or bar. */
export function drawLegendKey(kind: Chart["kind"], tone: SeriesColour): string {
  const drawn =
    kind === "bars"
      ? `<rect y="1" width="28" height="10" class="fill ${tone}"/>`
      : `<polyline points="0,6 28,6" class="line ${tone}"/>${tone === "reference" ? "" : drawMarker(tone, 14, 6)}`;
  return `<svg viewBox="0 0 28 12" aria-hidden="true">${drawn}</svg>`;
}

/** Builds a chart of milliseconds. Each row has a label, and a value for each entry of the `legend`. */
export function msBars(
  title: string,
  legend: readonly LegendEntry[],
  rows: readonly (readonly [label: string, ...values: ChartValue[]])[],
): BarChart {
  const groups = rows.map(([label, ...values]) => ({
    label,
    bars: legend.map((entry, i) => ({ ...entry, value: values[i] })),
  }));
  return { kind: "bars", title, unit: "ms", groups };
}

export function drawChart(chart: Chart): string {
  return chart.kind === "lines" ? drawLines(chart) : drawBars(chart);
}
