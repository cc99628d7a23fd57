/** Wraps a plot as a file of its own. It paints its background, because a page's theme may differ from the system's. */
import { svg } from "../lab/evaluate/svg.ts";
import { escapeHtml } from "../src/lib/escape-html.ts";

const style = `
text { font: 12px system-ui, sans-serif; fill: #1f2328 }
line { stroke: #1f2328 } .grid { stroke: #d0d7de } .page { fill: #fff } .faster { fill: #54aeff } .slower { fill: #f0883e } .level { fill: #8c959f }
.first { color: #218bff } .second { color: #db6d28 } .third { color: #2da44e } .reference { color: #8c959f }
.line { fill: none; stroke: currentColor; stroke-width: 2 } .fill { fill: currentColor }
@media (prefers-color-scheme: dark) {
  text { fill: #e6edf3 }
  line { stroke: #e6edf3 } .grid { stroke: #3d444d } .page { fill: #0d1117 } .faster { fill: #1f6feb } .slower { fill: #bd561d }
}
`;

export const plotWidth = 760;

export function plotFile(title: string, height: number, parts: readonly string[]): string {
  const size = { width: plotWidth, height };
  const content = [
    svg("title", {}, escapeHtml(title)),
    svg("style", {}, style),
    svg("rect", { class: "page", ...size, rx: 6 }),
    ...parts,
  ];
  const root = {
    xmlns: "http://www.w3.org/2000/svg",
    ...size,
    viewBox: `0 0 ${plotWidth} ${height}`,
    role: "img",
  };
  return `${svg("svg", root, `\n${content.join("\n")}\n`)}\n`;
}
