/**
 * Renders the metrics of all processes as one page in Prometheus' text format. So there is one address to
 * scrape, whatever processes there are and wherever they listen. The label `process` names the process that
 * each series belongs to.
 *
 * No client library is used, because those libraries keep the metrics of only one process: see
 * docs/internals/decisions.md.
 */
import { type DurationCounts, durationBucketBounds } from "../../../lib/duration-histogram.ts";
import type { MetricFamily } from "../../../lib/metric.ts";
import { metricFamilies, type ProcessMetrics } from "../../../protocol/metrics.ts";

export const metricsContentType = "text/plain; version=0.0.4; charset=utf-8";

const labelEscapes: Readonly<Record<string, string>> = { "\\": "\\\\", '"': '\\"', "\n": "\\n" };

function formatLabel([name, value]: readonly [string, string]): string {
  return `${name}="${value.replace(/[\\"\n]/g, (character) => labelEscapes[character] ?? character)}"`;
}

/** Buckets are cumulative in this format: each includes those before it. */
function* histogramLines(name: string, labels: string, { counts, sumSeconds }: DurationCounts) {
  let count = 0;
  for (const [i, inBucket] of counts.entries()) {
    count += inBucket;
    yield `${name}_bucket{${labels},le="${durationBucketBounds[i] ?? "+Inf"}"} ${count}`;
  }
  yield `${name}_sum{${labels}} ${sumSeconds}`;
  yield `${name}_count{${labels}} ${count}`;
}

export function renderMetrics(processes: readonly ProcessMetrics[]): string {
  const series = new Map<string, string[]>();
  const families = new Map<string, MetricFamily>(Object.entries(metricFamilies));
  for (const { process, role, samples } of processes) {
    for (const { name, family, labels = {}, value } of samples) {
      if (family !== undefined) families.set(name, family);
      const lines = series.getOrInsert(name, []);
      const all = Object.entries({ process, role, ...labels })
        .map(formatLabel)
        .join(",");
      if (typeof value === "number") lines.push(`${name}{${all}} ${value}`);
      else lines.push(...histogramLines(name, all, value));
    }
  }
  // The format requires all lines of a metric family to be adjacent. Families appear in the order of `metricFamilies`.
  const page = [...families].flatMap(([name, { type, help }]) => {
    const lines = series.get(name);
    return lines === undefined ? [] : [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...lines];
  });
  return `${page.join("\n")}\n`;
}
