/** Tests the evaluation's HTML report: it is self-contained, escapes all text, and shows each figure with its table. */
import assert from "node:assert/strict";
import { test } from "node:test";
import type { LineChart } from "./charts.ts";
import { type Figure, type Page, renderPage, type Section } from "./report.ts";

const evil = `<img src=x onerror="alert('x')"> & <b>`;

function section(more: Partial<Section> = {}): Section {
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

function page(sections: readonly Section[], more: Partial<Page> = {}): string {
  return renderPage({
    title: "Report",
    introduction: ["Hello."],
    facts: [["Machine", "one"]],
    sections,
    ...more,
  });
}

const cellsOf = (html: string): readonly string[] =>
  Array.from(html.matchAll(/<t[dh]\b[^>]*>([^<]*)</g), ([, text = ""]) => text);

test("text is HTML-escaped in every part of the evaluation report", () => {
  const chart: LineChart = {
    ...{ kind: "lines", title: evil, x: [1], xTicks: "values", xLabel: evil, yLabel: evil },
    series: [{ name: evil, tone: "first", values: [1] }],
  } as const;
  const figure: Figure = {
    ...{ title: evil, legend: [{ name: evil, tone: "first" }], charts: [chart] },
    table: { caption: evil, columns: [evil, evil], rows: [[evil, evil]] },
  } as const;
  const texts = { id: evil, title: evil, finding: evil, reading: evil, method: evil, published: evil };
  const html = page([section({ ...texts, figures: [figure] })], {
    ...{ title: evil, introduction: [evil], facts: [[evil, evil]] },
  });
  assert.doesNotMatch(html, /<img|<b>|onerror="/);
  // The text appears in the title, heading, introduction, a fact, a link, four section texts, and a figure's chart,
  // legend and table.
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
  const html = page([section({ figures: [{ title: "t", legend: [], charts: [], table }] })]);
  assert.deepEqual(cellsOf(html), ["", "a", "b", "c", "x", "1.23", "8.715", "–"]);
});

test("the evaluation report renders as a complete page even without sections, or with an empty table", () => {
  const table = { caption: "Nothing", columns: ["a"], rows: [] };
  for (const html of [
    page([]),
    page([section({ figures: [{ title: "t", legend: [], charts: [], table }] })]),
  ]) {
    assert.match(html, /^<!doctype html>[\s\S]*<\/html>\n$/);
    assert.doesNotMatch(html, /undefined|NaN/);
  }
});

test("the evaluation report is one self-contained HTML file without scripts, with styles for dark mode and print", () => {
  const html = page([section()]);
  assert.doesNotMatch(html, /<script|<link|<iframe|@import|url\(|https?:/);
  assert.match(html, /prefers-color-scheme: dark/);
  assert.match(html, /@media print/);
});
