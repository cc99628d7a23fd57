/** Generates docs/reference/metrics.md from the metric descriptions that `GET /metrics` serves. */

import { featureMetrics } from "../../src/api/routes/index.ts";
import { durationBucketBounds } from "../../src/lib/duration-histogram.ts";
import type { MetricFamilies } from "../../src/lib/metric.ts";
import { metricFamilies, metricsByRole, type ProcessMetrics } from "../../src/protocol/metrics.ts";
import { inlineCode, type MarkdownBlocks, markdownTable, toMarkdown } from "./blocks.ts";

type Role = ProcessMetrics["role"];

/** The metrics that docs/reference/metrics.md lists for each process role. */
export const documentedMetrics: Readonly<Record<Role, MetricFamilies>> = {
  ...metricsByRole,
  frontend: { ...metricsByRole.frontend, ...featureMetrics },
};

const roleNames: Readonly<Record<Role, string>> = {
  order: "order replicas",
  catalog: "catalogs",
  frontend: "front-ends",
  supervisor: "supervisors",
};

/** Returns the heading under which a metric is listed, which names all process roles that report it. */
function metricHeading(metric: string): string {
  const names = Object.entries(roleNames)
    .filter(([role]) => metric in documentedMetrics[role as Role])
    .map(([, name]) => name);
  return `## ${new Intl.ListFormat("en-GB").format(names).replace(/^./, (first) => first.toUpperCase())}`;
}

export function metricsPage(): MarkdownBlocks {
  const families: MetricFamilies = { ...metricFamilies, ...featureMetrics };
  return [
    "# Metrics",
    `\`GET /metrics\` returns the metrics of all processes; [Monitoring](../operate/monitoring.md) has the setup and the alerts. Every series has the labels \`process\` and \`role\`. Further labels are shown in braces; \`host\` exists only in a market on several machines. Histograms have buckets from ${durationBucketBounds[0]} to ${durationBucketBounds.at(-1)} seconds.`,
    "Metrics that count requests for a change have the label `outcome`. Its value is `done` (for orders, `placed`), `refused`, `replayed` (a repeated request got its stored answer), `unavailable` (503) or `unknown` (504).",
    ...[...Map.groupBy(Object.entries(families), ([name]) => metricHeading(name))].flatMap(
      ([heading, metrics]) => [
        heading,
        markdownTable(
          ["metric", "type", "meaning"],
          metrics.map(([name, { type, labels, help }]) => [
            inlineCode(labels === undefined ? name : `${name}{${labels.join()}}`),
            type,
            // The name shows that label already.
            toMarkdown(help.replace(/,? by outcome\./, ".")),
          ]),
        ),
      ],
    ),
  ];
}
