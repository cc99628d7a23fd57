/** The SVG elements from which all plots are drawn: those of `bazaar evaluate`, and those of the benchmarks. */
import { escapeHtml } from "../../src/lib/escape-html.ts";

/** Rounds to a tenth of a pixel. */
export const pixels = (value: number): string => String(Math.round(value * 10) / 10);

/** Builds an element. `content` is markup. */
export function svg(
  tag: string,
  attributes: Readonly<Record<string, string | number>>,
  content?: string,
): string {
  const written = Object.entries(attributes).map(
    ([name, value]) => ` ${name}="${typeof value === "number" ? pixels(value) : escapeHtml(value)}"`,
  );
  return `<${tag}${written.join("")}${content === undefined ? "/>" : `>${content}</${tag}>`}`;
}

export const svgText = (x: number, y: number, content: string, anchor = "middle", kind = "axis"): string =>
  svg("text", { x, y, "text-anchor": anchor, class: kind }, escapeHtml(content));
