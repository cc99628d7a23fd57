/**
 * Draws Bazaar's speed relative to each baseline as an SVG bar chart. The axis is logarithmic, and each bar starts at
 * 1, the baseline's speed.
 */

import { svg, svgText } from "../lab/evaluate/svg.ts";
import { escapeHtml } from "../src/lib/escape-html.ts";
import type { RowComparison } from "./headline-table.ts";
import { formatSignificant } from "./numbers.ts";
import { plotFile, plotWidth } from "./plot-file.ts";
import { estimateRatio, isLevel } from "./ratio.ts";

const rowHeight = 24;
const topMargin = 34;
const axisBounds = { left: 400, right: 690 } as const;

export function ratioPlot(comparisons: readonly RowComparison[]): string {
  const bars = comparisons.flatMap(({ row, ratios }) => {
    if (row.shows !== "rate" && row.shows !== "latency") return [];
    // Invert latency ratios, so that higher always means faster. Skip rounds without any success: a logarithmic axis
    // cannot show them.
    const speeds = ratios
      .map((ratio) => (row.shows === "latency" ? 1 / ratio : ratio))
      .filter((speed) => speed > 0 && Number.isFinite(speed));
    if (speeds.length === 0) return [];
    const estimate = estimateRatio(speeds);
    const { mean: middle, interval: [low, high] = [middle, middle] } = estimate;
    const side = middle < 1 ? "slower" : "faster";
    return {
      label: `${row.title} / ${row.peer}`,
      middle,
      low,
      high,
      verdict: isLevel(estimate) ? "level" : side,
    };
  });
  const lowest = Math.floor(Math.log2(Math.min(0.5, ...bars.map(({ low }) => low))));
  const highest = Math.ceil(Math.log2(Math.max(2, ...bars.map(({ high }) => high))));
  const xOf = (speed: number): number =>
    Math.round(
      axisBounds.left +
        ((Math.log2(speed) - lowest) / (highest - lowest)) * (axisBounds.right - axisBounds.left),
    );
  const bottom = topMargin + bars.length * rowHeight;
  const grid = Array.from({ length: highest - lowest + 1 }, (_, i) => 2 ** (lowest + i)).flatMap((speed) => [
    svg("line", {
      ...(speed !== 1 && { class: "grid" }),
      x1: xOf(speed),
      x2: xOf(speed),
      y1: topMargin,
      y2: bottom,
    }),
    svgText(xOf(speed), bottom + 16, speed < 1 ? `1/${1 / speed}` : `${speed}`),
  ]);
  const rows = bars.flatMap(({ label, middle, low, high, verdict }, i) => {
    const y = topMargin + (i + 0.5) * rowHeight;
    const [from, to] = [xOf(Math.min(1, middle)), xOf(Math.max(1, middle))];
    return [
      svgText(axisBounds.left - 14, y + 4, label, "end"),
      svg("rect", { class: verdict, x: from, y: y - 7, width: to - from, height: 14 }),
      svg("line", { x1: xOf(low), x2: xOf(high), y1: y, y2: y }),
      svgText(plotWidth - 12, y + 4, verdict === "level" ? verdict : `${formatSignificant(middle)} ×`, "end"),
    ];
  });
  const title = "Bazaar's speed as a multiple of the peer's: the mean of the rounds, and its 95 % interval";
  const told = bars.map(
    ({ label, middle, verdict }) => `${label}: ${verdict === "level" ? verdict : formatSignificant(middle)}`,
  );
  const description = svg("desc", {}, escapeHtml(told.join("; ")));
  return plotFile(title, bottom + 26, [description, svgText(plotWidth / 2, 20, title), ...grid, ...rows]);
}
