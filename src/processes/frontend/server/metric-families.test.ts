import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { featureApis, featureMetrics } from "../../../api/routes/index.ts";
import { metricFamilies } from "../../../protocol/metrics.ts";
import { readSection } from "../../../ui/manual/read-section.test-support.ts";

test("metric names follow Prometheus conventions: counters end in `_total`, and histograms in `_seconds`", () => {
  for (const [name, { type, help }] of Object.entries({ ...metricFamilies, ...featureMetrics })) {
    assert.equal(name.endsWith("_total"), type === "counter", name);
    if (type === "histogram") assert.match(name, /_seconds$/);
    assert.match(help, /^[A-Z0-9].*\.$/, name);
  }
});

/** The text of each alert in docs/alerts.yml, by name. */
function readAlertRules(): ReadonlyMap<string, string> {
  const rules = readFileSync(new URL("../../../../docs/alerts.yml", import.meta.url), "utf8");
  return new Map(
    rules
      .split("- alert: ")
      .slice(1)
      .map((text) => [text.slice(0, text.indexOf("\n")), text]),
  );
}

test("the BazaarDiskHangs alert fires without delay when a log write has been pending for more than a second", () => {
  const rule = readAlertRules().get("BazaarDiskHangs") ?? "";
  assert.match(rule, /expr: bazaar_log_write_pending_seconds > 1\n/);
  assert.doesNotMatch(rule, /\bfor:/);
  assert.equal(metricFamilies.bazaar_log_write_pending_seconds.type, "gauge");
});

test("docs/operate/monitoring.md explains exactly the alerts that exist", () => {
  const table = readSection("docs/operate/monitoring.md#alerts");
  const explained = Array.from(table.matchAll(/^\| ([A-Z]\w+) \|/gm), ([, name]) => `Bazaar${name}`);
  assert.deepEqual(explained.toSorted(), [...readAlertRules().keys()].toSorted());
});

test("the alerts in docs/alerts.yml refer only to metrics that exist", () => {
  const rules = readFileSync(new URL("../../../../docs/alerts.yml", import.meta.url), "utf8");
  const asked = new Set(rules.match(/\b(bazaar|process)_\w+/g)?.map((name) => name.replace(/_bucket$/, "")));
  assert.ok(asked.size > 10);
  assert.deepEqual(
    [...asked].filter((name) => !(name in metricFamilies || name in featureMetrics)),
    [],
  );
});

test("the BazaarOrdersSlow alert watches every write of a checkout, except those that handle many orders", () => {
  const rule = readAlertRules().get("BazaarOrdersSlow") ?? "";
  const [, watched, excepted] = /route=~"(.*)",\s*route!="(.*)"/.exec(rule) ?? [];
  const unwatched = featureApis
    .flatMap(({ routes }) => routes)
    .filter(({ method, allow }) => method !== "GET" && allow.keys.includes("checkout"))
    .map(({ method, path }) => `${method} ${path}`)
    .filter((label) => label === excepted || !new RegExp(`^(?:${watched})$`).test(label));
  assert.deepEqual(unwatched.toSorted(), ["POST /orders/batch", "POST /to-ship/import"]);
});
