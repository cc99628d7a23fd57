/** Tests the SVG that the evaluation's charts produce, for ordinary data and for missing values. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { type BarChart, drawChart, formatNumber, type LineChart } from "./charts.ts";

function lineChartSvg(values: readonly (number | undefined)[], more: Partial<LineChart> = {}): string {
  return drawChart({
    ...{ kind: "lines", title: "times", xTicks: "values", xLabel: "clients", yLabel: "ms" },
    x: values.map((_, i) => i),
    series: [{ name: "a", tone: "first", values }],
    ...more,
  });
}

function barChartSvg(...values: readonly (number | undefined)[]): string {
  const groups: BarChart["groups"] = values.map((value, i) => ({
    label: `group ${i}`,
    bars: [{ name: "a", tone: "first", value }],
  }));
  return drawChart({ kind: "bars", title: "times", unit: "ms", groups });
}

const countOccurrences = (text: string, part: string): number => text.split(part).length - 1;
/** Extracts the [x, y] points of each polyline in an SVG. */
const polylinePoints = (svg: string): readonly (readonly (readonly number[])[])[] =>
  Array.from(svg.matchAll(/<polyline points="([^"]+)"/g), ([, points = ""]) =>
    points.split(" ").map((point) => point.split(",").map(Number)),
  );
const svgTexts = (svg: string): readonly string[] =>
  Array.from(svg.matchAll(/<text[^>]*>([^<]*)</g), ([, text = ""]) => text);

test("a line chart plots its values on a y axis that starts at 0", () => {
  const [line = []] = polylinePoints(lineChartSvg([0, 10, 5]));
  const [first = [], second = [], third = []] = line;
  assert.equal(line.length, 3);
  assert.deepEqual([first[1], second[1]], [178, 26]);
  assert.equal(third[1], (178 + 26) / 2);
  assert.equal(second[0], ((first[0] ?? 0) + (third[0] ?? 0)) / 2);
});

test("a line chart has a gap at a missing value, and draws an isolated value between two gaps as a marker", () => {
  const svg = lineChartSvg([1, 2, undefined, 4, undefined, 6, 7]);
  assert.deepEqual(
    polylinePoints(svg).map((line) => line.length),
    [2, 2],
  );
  assert.equal(countOccurrences(svg, "<circle"), 5);
  const long = lineChartSvg(Array.from({ length: 50 }, (_, i) => (i === 25 || i === 27 ? undefined : i)));
  assert.equal(countOccurrences(long, "<circle"), 1, "of a long line only the lonely value has a marker");
});

test('a chart without values shows "no data", and a chart with a single value is drawn normally', () => {
  for (const svg of [
    lineChartSvg([]),
    lineChartSvg([undefined, undefined]),
    drawChart({ kind: "bars", title: "", unit: "", groups: [] }),
  ]) {
    assert.ok(svgTexts(svg).includes("no data"), svg);
    assert.doesNotMatch(svg, /NaN|Infinity|undefined/);
  }
  for (const svg of [
    lineChartSvg([3]),
    lineChartSvg([0]),
    lineChartSvg([0, 0]),
    barChartSvg(0),
    barChartSvg(3),
    barChartSvg(undefined),
  ]) {
    assert.doesNotMatch(svg, /NaN|Infinity|undefined|no data/);
  }
  assert.equal(countOccurrences(lineChartSvg([3]), "<circle"), 1);
});

test("a bar chart draws bars in proportion to their values, and a dash for a missing value", () => {
  const svg = barChartSvg(10, 5, undefined);
  const [long = 0, short = 0, ...others] = Array.from(svg.matchAll(/<rect[^>]* width="([\d.]+)"/g), ([, w]) =>
    Number(w),
  );
  assert.ok(Math.abs(long - short * 2) < 0.2, `${long} and ${short}`);
  assert.deepEqual(others, []);
  assert.deepEqual(svgTexts(svg), ["ms", "group 0", "10", "group 1", "5", "group 2", "–"]);
});

test("a line chart's axes have round tick values, and its vertical marker lines are labelled", () => {
  const svg = lineChartSvg([0, 87], { x: [0.3, 9.1], xTicks: "scale", marks: [{ at: 4, label: "killed" }] });
  assert.deepEqual(svgTexts(svg), [
    "ms",
    "0",
    "25",
    "50",
    "75",
    "100",
    "0",
    "2.5",
    "5",
    "7.5",
    "clients",
    "killed",
  ]);
  assert.ok(svgTexts(lineChartSvg([1], { yMax: 400 })).includes("400"));
});

test("chart titles and labels are HTML-escaped, both in text elements and in attributes", () => {
  const evil = `"><script>alert('x')</script>&`;
  const line = lineChartSvg([1], {
    title: evil,
    xLabel: evil,
    yLabel: evil,
    marks: [{ at: 0, label: evil }],
  });
  const group = { label: evil, bars: [{ name: evil, tone: "first", value: 1 } as const] };
  for (const svg of [line, drawChart({ kind: "bars", title: evil, unit: evil, groups: [group] })]) {
    assert.doesNotMatch(svg, /<script|alert\('/);
    assert.match(svg, /aria-label="&quot;&gt;&lt;script&gt;alert\(&#39;x&#39;\)&lt;\/script&gt;&amp;"/);
  }
});

test("`formatNumber` rounds fractions to about three significant digits, and prints integers in full", () => {
  const shown = [0, 3, 12_345, 8.715, 0.0124, 15.78, 99.97, 1234.5, -4.152].map(formatNumber);
  assert.deepEqual(shown, ["0", "3", "12,345", "8.72", "0.012", "15.8", "100", "1,235", "-4.15"]);
});

test("the labels of vertical lines stay apart, inside the chart, and above the plotted data", () => {
  for (let first = 0; first <= 20; first++)
    for (let second = first; second <= 20; second++) {
      const marks = [
        { at: first, label: "killed" },
        { at: second, label: "revived" },
      ];
      const svg = lineChartSvg([100, 100], { x: [0, 20], marks });
      const [killed, revived] = Array.from(
        svg.matchAll(/x="([^"]+)" y="([^"]+)" text-anchor="start" class="note"/g),
        ([, x, y]) => ({ x: Number(x), y: Number(y) }),
      );
      assert.ok(killed && revived);
      assert.ok(killed.x >= 0 && killed.x + 40 < revived.x && revived.x + 46 <= 360, `${first}, ${second}`);
      assert.ok(killed.y < (polylinePoints(svg)[0]?.[0]?.[1] ?? 0) - 4);
    }
});
