import assert from "node:assert/strict";
import { test } from "node:test";
import { noLinkRules } from "../../../lib/net/link-faults.ts";
import { areLinked, linkRulesForProcess, withCut, withSlowLinks } from "./link-rules.ts";

test("cutting a link blocks both directions unless the cut is one-way, and cutting it again changes nothing", () => {
  const oneWay = withCut(noLinkRules, "order-1", "order-2", true);
  assert.deepEqual(oneWay.cuts, [{ from: "order-1", to: "order-2" }]);
  const bothWays = withCut(oneWay, "order-2", "order-1", false);
  assert.equal(bothWays.cuts.length, 2);
  assert.deepEqual(
    new Set(bothWays.cuts.map(({ from, to }) => `${from} ${to}`)),
    new Set(["order-1 order-2", "order-2 order-1"]),
  );
  assert.equal(withCut(bothWays, "order-1", "order-2", false).cuts.length, 2);
  assert.equal(withCut(bothWays, "order-1", "order-3", false).cuts.length, 4);
});

test("a new simulated network delay for a process replaces the previous delay, and a value of 0 removes it", () => {
  const first = withSlowLinks(noLinkRules, { name: "order-1", delayMs: 10, loss: 0 });
  const both = withSlowLinks(first, { name: "order-2", delayMs: 0, loss: 0.1 });
  const changed = withSlowLinks(both, { name: "order-1", delayMs: 20, loss: 0 });
  assert.deepEqual(changed.slows, [
    { name: "order-2", delayMs: 0, loss: 0.1 },
    { name: "order-1", delayMs: 20, loss: 0 },
  ]);
  assert.deepEqual(withSlowLinks(first, { name: "order-1", delayMs: 0, loss: 0 }).slows, []);
});

test("each process is told only about the cut links that involve it, and only about its own network delay", () => {
  const cut = withCut(noLinkRules, "order-1", "order-2", true);
  const rules = withSlowLinks(cut, { name: "order-2", delayMs: 10, loss: 0 });
  assert.deepEqual(linkRulesForProcess(rules, "order-1"), cut);
  assert.deepEqual(linkRulesForProcess(rules, "order-2"), rules);
  assert.equal(linkRulesForProcess(rules, "order-3"), noLinkRules);
});

test("order replicas have network links to all processes, but two catalogs or two front-ends have no link", () => {
  assert.ok(areLinked("order", "order") && areLinked("order", "catalog") && areLinked("frontend", "order"));
  assert.ok(areLinked("catalog", "frontend"));
  assert.ok(!areLinked("catalog", "catalog") && !areLinked("frontend", "frontend"));
});
