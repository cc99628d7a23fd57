/** Tests the evaluation's HTML report: it is self-contained, escapes all text, and shows each figure with its table. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { LineChart } from "./charts.ts";
import { type Figure, type ReportPage, type ReportSection, renderPage } from "./report.ts";

const htmlInjectionText = `<img src=x onerror="alert('x')"> & <b>`;

function sampleSection(more: Partial<ReportSection> = {}): ReportSection {
  return {
    id: "one",
    title: "One",
    finding: "f",
    reading: "r",
    method: "m",
    published: "p",
    figures: [],
    ...more,
  };
}

function renderSamplePage(sections: readonly ReportSection[], more: Partial<ReportPage> = {}): string {
  return renderPage({
    title: "Report",
    introduction: ["Hello."],
    facts: [["Machine", "one"]],
    sections,
    ...more,
  });
}

const tableCellTexts = (html: string): readonly string[] =>
  Array.from(html.matchAll(/<t[dh]\b[^>]*>([^<]*)</g), ([, text = ""]) => text);

test("text is HTML-escaped in every part of the evaluation report", () => {
  const chart: LineChart = {
    ...{
      kind: "lines",
      title: htmlInjectionText,
      x: [1],
      xTicks: "values",
      xLabel: htmlInjectionText,
      yLabel: htmlInjectionText,
    },
    series: [{ name: htmlInjectionText, tone: "first", values: [1] }],
  } as const;
  const figure: Figure = {
    ...{ title: htmlInjectionText, legend: [{ name: htmlInjectionText, tone: "first" }], charts: [chart] },
    table: {
      caption: htmlInjectionText,
      columns: [htmlInjectionText, htmlInjectionText],
      rows: [[htmlInjectionText, htmlInjectionText]],
    },
  } as const;
  const texts = {
    id: htmlInjectionText,
    title: htmlInjectionText,
    finding: htmlInjectionText,
    reading: htmlInjectionText,
    method: htmlInjectionText,
    published: htmlInjectionText,
  };
  const html = renderSamplePage([sampleSection({ ...texts, figures: [figure] })], {
    ...{
      title: htmlInjectionText,
      introduction: [htmlInjectionText],
      facts: [[htmlInjectionText, htmlInjectionText]],
    },
  });
  assert.doesNotMatch(html, /<img|<b>|onerror="/);
  // The injected text must appear, escaped, wherever the report shows it: in the title, heading, introduction, a fact,
  // a link, four section texts, and a figure's chart, legend and table.
  assert.ok(
    html.split("&lt;img src=x onerror=&quot;alert(&#39;x&#39;)&quot;&gt; &amp; &lt;b&gt;").length > 20,
  );
});

test("a table in the evaluation report rounds numbers, prints strings unchanged, and shows a dash for a missing value", () => {
  const table = {
    caption: "Times",
    columns: ["", "a", "b", "c"],
    rows: [["x", 1.23456, "8.715", undefined]],
  };
  const html = renderSamplePage([
    sampleSection({ figures: [{ title: "t", legend: [], charts: [], table }] }),
  ]);
  assert.deepEqual(tableCellTexts(html), ["", "a", "b", "c", "x", "1.23", "8.715", "–"]);
});

test("the evaluation report renders as a complete page even without sections, or with an empty table", () => {
  const table = { caption: "Nothing", columns: ["a"], rows: [] };
  for (const html of [
    renderSamplePage([]),
    renderSamplePage([sampleSection({ figures: [{ title: "t", legend: [], charts: [], table }] })]),
  ]) {
    assert.match(html, /^<!doctype html>[\s\S]*<\/html>\n$/);
    assert.doesNotMatch(html, /undefined|NaN/);
  }
});

test("the evaluation report is one self-contained HTML file without scripts, with styles for dark mode and print", () => {
  const html = renderSamplePage([sampleSection()]);
  assert.doesNotMatch(html, /<script|<link|<iframe|@import|url\(|https?:/);
  assert.match(html, /prefers-color-scheme: dark/);
  assert.match(html, /@media print/);
});
