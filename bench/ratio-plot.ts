/**
 * Draws Bazaar's speed relative to each baseline as an SVG bar chart. The axis is logarithmic, and each bar starts at
 * 1, the baseline's speed. The SVG paints its own background, because a page's theme may differ from the operating
 * system's.
 */
import type { RowComparison } from "./headline-table.ts";
import { formatSignificant } from "./numbers.ts";
import { estimateRatio, isLevel } from "./ratio.ts";

const plotWidth = 760;
const rowHeight = 24;
const topMargin = 34;
const axisBounds = { left: 400, right: 690 } as const;

export const plotCss = `
text { font: 12px system-ui, sans-serif; fill: #1f2328 }
line { stroke: #1f2328 } .grid { stroke: #d0d7de } .page { fill: #fff } .faster { fill: #54aeff } .slower { fill: #f0883e } .level { fill: #8c959f }
@media (prefers-color-scheme: dark) {
  text { fill: #e6edf3 }
  line { stroke: #e6edf3 } .grid { stroke: #3d444d } .page { fill: #0d1117 } .faster { fill: #1f6feb } .slower { fill: #bd561d }
}`;

const escapeXml = (text: string): string => text.replaceAll("&", "&amp;").replaceAll("<", "&lt;");

export const svgText = (x: number, y: number, anchor: string, content: string): string =>
  `<text x="${x}" y="${y}" text-anchor="${anchor}">${escapeXml(content)}</text>`;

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
    `<line${speed === 1 ? "" : ' class="grid"'} x1="${xOf(speed)}" x2="${xOf(speed)}" y1="${topMargin}" y2="${bottom}"/>`,
    svgText(xOf(speed), bottom + 16, "middle", speed < 1 ? `1/${1 / speed}` : `${speed}`),
  ]);
  const rows = bars.flatMap(({ label, middle, low, high, verdict }, i) => {
    const y = topMargin + (i + 0.5) * rowHeight;
    const [from, to] = [xOf(Math.min(1, middle)), xOf(Math.max(1, middle))];
    return [
      svgText(axisBounds.left - 14, y + 4, "end", label),
      `<rect class="${verdict}" x="${from}" y="${y - 7}" width="${to - from}" height="14"/>`,
      `<line x1="${xOf(low)}" x2="${xOf(high)}" y1="${y}" y2="${y}"/>`,
      svgText(plotWidth - 12, y + 4, "end", verdict === "level" ? verdict : `${formatSignificant(middle)} ×`),
    ];
  });
  const title = "Bazaar's speed as a multiple of the peer's: the mean of the rounds, and its 95 % interval";
  const height = bottom + 26;
  return [
    `<svg xmlns="http://www.w3.org/2000/svg" width="${plotWidth}" height="${height}" viewBox="0 0 ${plotWidth} ${height}" role="img">`,
    `<title>${title}</title>`,
    `<desc>${escapeXml(bars.map(({ label, middle, verdict }) => `${label}: ${verdict === "level" ? verdict : formatSignificant(middle)}`).join("; "))}</desc>`,
    `<style>${plotCss}\n</style>`,
    `<rect class="page" width="${plotWidth}" height="${height}" rx="6"/>`,
    svgText(plotWidth / 2, 20, "middle", title),
    ...grid,
    ...rows,
    "</svg>\n",
  ].join("\n");
}
