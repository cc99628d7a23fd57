import assert from "node:assert/strict";
import { test } from "node:test";
import { DurationHistogram, durationBucketBounds } from "../../../lib/duration-histogram.ts";
import { metricFamilies, type ProcessMetrics } from "../../../protocol/metrics.ts";
import { renderMetrics } from "./metrics-page.ts";

const processMetrics = (name: string, samples: ProcessMetrics["samples"]): ProcessMetrics => ({
  process: name,
  role: "order",
  samples,
});

test("the metrics page groups a metric's series under one HELP and TYPE line, and labels each series with its process", () => {
  const page = renderMetrics([
    processMetrics("order-1", [
      { name: "bazaar_term", value: 3 },
      { name: "bazaar_process_up", value: 1 },
    ]),
    processMetrics("order-2", [{ name: "bazaar_term", value: 2 }]),
  ]);
  assert.deepEqual(page.split("\n"), [
    `# HELP bazaar_process_up ${metricFamilies.bazaar_process_up.help}`,
    "# TYPE bazaar_process_up gauge",
    'bazaar_process_up{process="order-1",role="order"} 1',
    `# HELP bazaar_term ${metricFamilies.bazaar_term.help}`,
    "# TYPE bazaar_term gauge",
    'bazaar_term{process="order-1",role="order"} 3',
    'bazaar_term{process="order-2",role="order"} 2',
    "",
  ]);
});

test("histogram buckets are cumulative, and the last one counts all samples", () => {
  const durations = new DurationHistogram();
  for (const ms of [0.05, 0.1, 0.2, 3, 60_000]) durations.add(ms);
  const page = renderMetrics([
    processMetrics("order-1", [{ name: "bazaar_commit_duration_seconds", value: durations.counts() }]),
  ]);
  const counts = [...page.matchAll(/,le="([^"]+)"} (\d+)/g)].map(([, le, count]) => [le, Number(count)]);
  assert.equal(counts.length, durationBucketBounds.length + 1);
  assert.deepEqual(counts[0], ["0.0001", 2], "a bound belongs to the bucket below it");
  assert.deepEqual(counts[1], ["0.00025", 3]);
  assert.deepEqual(counts.at(-2), ["10", 4]);
  assert.deepEqual(counts.at(-1), ["+Inf", 5]);
  assert.match(page, /^bazaar_commit_duration_seconds_sum{.*} 60\.00335$/m);
  assert.match(page, /^bazaar_commit_duration_seconds_count{.*} 5$/m);
});

test("quotes, backslashes and newlines in a metric's label value are escaped", () => {
  const labels = { route: 'GET /"a\\b"\n' };
  const page = renderMetrics([processMetrics("order-1", [{ name: "bazaar_term", labels, value: 1 }])]);
  assert.ok(page.includes(String.raw`route="GET /\"a\\b\"\n"} 1`), page);
});
