/**
 * Pure functions that render the evaluation report as one HTML page, which needs no other file, no network and no
 * script, and its findings as text for a terminal. The page's text is HTML-escaped here and in charts.ts, so the
 * experiments pass plain text.
 */

import { escapeHtml } from "../../src/lib/escape-html.ts";
import { type Chart, drawChart, drawLegendKey, formatNumber, type LegendEntry } from "./charts.ts";

export interface Table {
  readonly caption: string;
  readonly columns: readonly string[];
  /**
   * The first cell of each row is its label. Numbers are rounded for display, strings are shown unchanged, and
   * `undefined` is shown as a dash.
   */
  readonly rows: readonly (readonly (string | number | undefined)[])[];
}

/** A group of related charts with a shared legend, and a table of their numbers. */
export interface Figure {
  readonly title: string;
  readonly legend: readonly LegendEntry[];
  readonly charts: readonly Chart[];
  readonly table: Table;
  /** Explanations below the table. */
  readonly notes?: readonly (readonly [name: string, text: string])[];
}

/**
 * The report's section on one experiment. `reading` explains how to read the plots, `method` how they were measured,
 * and `published` what the course systems reported.
 */
export interface ReportSection {
  readonly id: string;
  readonly title: string;
  /** The result in a sentence or two. */
  readonly finding: string;
  readonly reading: string;
  readonly method: string;
  readonly published: string;
  readonly figures: readonly Figure[];
}

export interface ReportPage {
  readonly title: string;
  readonly introduction: readonly string[];
  /** Machine, version, date and command. */
  readonly facts: readonly (readonly [name: string, value: string])[];
  readonly sections: readonly ReportSection[];
}

/** Sums one numeric field over all rows. */
export function sumField<Field extends string>(
  rows: readonly Readonly<Record<Field, number>>[],
  field: Field,
): number {
  return rows.reduce((total, row) => total + row[field], 0);
}

const reportStyleSheet = `
:root { color-scheme: light dark; --page: #fff; --ink: #1c2430; --soft: #5a6675; --rule: #d9dee5;
  --first: #1f6fb5; --second: #d0660a; --third: #6d4aa8; --reference: #7d8793; }
@media (prefers-color-scheme: dark) { :root { --page: #14181e; --ink: #e6eaf0; --soft: #a3afbd; --rule: #39424e;
  --first: #62aef0; --second: #f39a45; --third: #b596ee; --reference: #909ba8; } }
* { box-sizing: border-box; }
body { margin: 0 auto; padding: 1.25rem 1rem 4rem; max-width: 72rem; background: var(--page); color: var(--ink);
  font: 1rem/1.5 system-ui, sans-serif; overflow-wrap: break-word; }
h1 { font-size: 1.7rem; line-height: 1.2; } h2 { font-size: 1.35rem; line-height: 1.25; margin: 0 0 .5rem; }
h3 { font-size: 1.05rem; margin: 1.75rem 0 .25rem; } h4 { font-size: .95rem; margin: 0; }
p, dl { max-width: 46rem; } a { color: var(--first); }
section { border-top: 1px solid var(--rule); margin-top: 2.5rem; padding-top: 1.5rem; }
.finding { font-size: 1.1rem; } dt { font-weight: 600; } dd { margin: 0 0 .6rem; }
.facts { display: grid; grid-template-columns: max-content minmax(0, 1fr); gap: .15rem 1rem; }
.facts dd { margin: 0; } .notes { margin-top: 1.75rem; }
figure { margin: 0; }
.legend { display: flex; flex-wrap: wrap; gap: .15rem 1.25rem; list-style: none; margin: .25rem 0 .75rem; padding: 0; }
.legend svg { width: 28px; height: 12px; margin-right: .4rem; vertical-align: -1px; }
.charts { display: grid; grid-template-columns: repeat(auto-fit, minmax(min(100%, 19rem), 1fr)); gap: 1.25rem 1.5rem; }
.charts > div { max-width: 27rem; }
.charts svg { display: block; width: 100%; height: auto; }
text { fill: var(--ink); font: 12px system-ui, sans-serif; } .axis, .note { fill: var(--soft); }
.grid { stroke: var(--rule); } .base { stroke: var(--soft); } .mark { stroke: var(--soft); stroke-dasharray: 3 3; }
.line { fill: none; stroke-width: 2.25; stroke-linejoin: round; }
.line.first { stroke: var(--first); } .line.second { stroke: var(--second); } .line.third { stroke: var(--third); }
.line.reference { stroke: var(--reference); stroke-dasharray: 6 4; }
.fill.first { fill: var(--first); } .fill.second { fill: var(--second); } .fill.third { fill: var(--third); }
.fill.reference { fill: var(--reference); }
.scroll { overflow-x: auto; margin-top: 1rem; }
table { border-collapse: collapse; font-size: .875rem; font-variant-numeric: tabular-nums; }
caption { text-align: left; color: var(--soft); padding-bottom: .3rem; }
caption span { display: block; max-width: calc(100vw - 2rem); }
th, td { padding: .25rem .75rem .25rem 0; border-bottom: 1px solid var(--rule); text-align: right; vertical-align: bottom; }
th:first-child { text-align: left; } th { font-weight: 600; } tbody th { font-weight: 400; min-width: min(14rem, 34vw); }
@media print { :root { color-scheme: light; --page: #fff; --ink: #000; --soft: #444; --rule: #ccc; --first: #1f6fb5;
  --second: #d0660a; --third: #6d4aa8; --reference: #7d8793; }
  body { max-width: none; padding: 0; font-size: 10pt; } nav { display: none; }
  * { print-color-adjust: exact; -webkit-print-color-adjust: exact; }
  .charts { grid-template-columns: repeat(2, 1fr); } .charts > div, .scroll, dd { break-inside: avoid; }
  h2, h3, h4, dt, .legend { break-after: avoid; } .scroll { overflow: visible; } }
`;

function renderCell(value: string | number = "–"): string {
  return escapeHtml(typeof value === "number" ? formatNumber(value) : value);
}

function renderTable({ caption, columns, rows }: Table): string {
  const head = columns.map((column) => `<th scope="col">${escapeHtml(column)}</th>`).join("");
  const body = rows.map(([name = "", ...cells]) => {
    const shown = columns.slice(1).map((_, at) => `<td>${renderCell(cells[at])}</td>`);
    return `<tr><th scope="row">${renderCell(name)}</th>${shown.join("")}</tr>`;
  });
  // The wrapper lets a wide table scroll sideways on a narrow screen; `tabindex` makes that work with the keyboard.
  const label = escapeHtml(caption);
  return `<div class="scroll" role="region" aria-label="${label}" tabindex="0"><table><caption><span>${label}</span></caption>
<thead><tr>${head}</tr></thead>
<tbody>${body.join("\n")}</tbody></table></div>`;
}

const note = (name: string, text: string): string =>
  `<dt>${escapeHtml(name)}</dt><dd>${escapeHtml(text)}</dd>`;

function renderFigure({ title, legend, charts, table, notes }: Figure): string {
  const entries = legend.map(({ name, tone }) => {
    return `<li>${drawLegendKey(charts[0]?.kind ?? "bars", tone)}${escapeHtml(name)}</li>`;
  });
  const drawn = charts.map((chart) => `<div><h4>${escapeHtml(chart.title)}</h4>${drawChart(chart)}</div>`);
  return `<figure><h3>${escapeHtml(title)}</h3>
<ul class="legend">${entries.join("")}</ul>
<div class="charts">${drawn.join("\n")}</div>
${renderTable(table)}${notes ? `<dl>${notes.map((one) => note(...one)).join("\n")}</dl>` : ""}</figure>`;
}

function renderSection({ id, title, finding, reading, method, published, figures }: ReportSection): string {
  return `<section id="${escapeHtml(id)}"><h2>${escapeHtml(title)}</h2>
<p class="finding">${escapeHtml(finding)}</p>
<dl>${note("How to read the plots", reading)}</dl>
${figures.map(renderFigure).join("\n")}
<dl class="notes">${note("How it was measured", method)}
${note("What was published", published)}</dl></section>`;
}

export function renderPage({ title, introduction, facts, sections }: ReportPage): string {
  const links = sections.map((section) => {
    return `<li><a href="#${escapeHtml(section.id)}">${escapeHtml(section.title)}</a></li>`;
  });
  return `<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="Content-Security-Policy" content="default-src 'none'; style-src 'unsafe-inline'">
<title>${escapeHtml(title)}</title>
<style>${reportStyleSheet}</style>
</head>
<body>
<h1>${escapeHtml(title)}</h1>
${introduction.map((text) => `<p>${escapeHtml(text)}</p>`).join("\n")}
<dl class="facts">${facts.map((fact) => note(...fact)).join("\n")}</dl>
<nav aria-label="Experiments"><ol>${links.join("\n")}</ol></nav>
${sections.map(renderSection).join("\n")}
</body>
</html>
`;
}

/** Matches as many words as fit into 76 columns, or one longer word. */
const terminalLinePattern = /\S.{0,75}(?= |$)|\S+/g;

/** Renders each section's title and finding, and then the `notes`, as paragraphs for a terminal of 80 columns. */
export function renderFindings(sections: readonly ReportSection[], notes: readonly string[]): string {
  const wrap = (text: string, indent: string): string =>
    Array.from(text.matchAll(terminalLinePattern), ([line]) => `${indent}${line}\n`).join("");
  const findings = sections.map(({ title, finding }) => `${title}\n${wrap(finding, "  ")}`);
  return `\n${[...findings, ...notes.map((note) => wrap(note, ""))].join("\n")}\n`;
}
