import assert from "node:assert/strict";
import { test } from "node:test";
import { formatHash } from "../../../lib/hash128.ts";
import type { MarketDefinition } from "../../../market/definition/definition.ts";
import { definitionHash } from "../../../market/definition/definition-codec.ts";
import { definitionHead } from "../../../market/definition/definition-head.ts";
import { type ClusterFile, clusterDifferences, marketHash, parseClusterFile } from "./cluster-file.ts";

const market: MarketDefinition = {
  name: "fruit",
  resource: "products",
  currency: "USD",
  sides: ["buy"],
  items: [{ name: "apple", priceMinor: 100, quantity: 5 }],
};

const file: ClusterFile = {
  format: 1,
  cluster: "0123456789abcdef0123456789abcdef",
  engine: "embedded",
  orders: 3,
  market,
  marketHash: marketHash(market),
};

function problemPaths(content: unknown): string[] {
  const parsed = parseClusterFile(JSON.stringify(content));
  return parsed.kind === "invalid" ? parsed.problems.map((problem) => problem.path) : [];
}

test("a valid cluster.json is parsed back to the object that was written", () => {
  assert.deepEqual(parseClusterFile(JSON.stringify(file)), { kind: "valid", file });
});

test("parsing cluster.json reports every invalid or missing field by its path", () => {
  assert.deepEqual(problemPaths({ ...file, format: 3, cluster: "x", orders: 4 }), [
    "format",
    "cluster",
    "orders",
  ]);
  assert.deepEqual(problemPaths({}), ["format", "cluster", "engine", "orders", "marketHash", "market"]);
});

test("if cluster.json does not contain a JSON object, the error refers to the whole file instead of a field", () => {
  for (const text of ["", "{", "[]", "null", "3"]) {
    const parsed = parseClusterFile(text);
    assert.equal(parsed.kind === "invalid" && parsed.problems[0]?.path, "(file)", text);
  }
});

test("a manual edit of the market's definition in cluster.json is detected by its hash", () => {
  assert.deepEqual(problemPaths({ ...file, market: { ...market, currency: "EUR" } }), ["market"]);
});

test("the hash of a market ignores the order of its fields and depends on every value", () => {
  const { name, items, ...rest } = market;
  assert.equal(marketHash({ items, ...rest, name }), marketHash(market));
  assert.notEqual(marketHash({ ...market, maxPerOrder: 1 }), marketHash(market));
});

test("start flags do not conflict with an existing cluster if they are omitted or have the same values", () => {
  assert.deepEqual(clusterDifferences(file, {}), []);
  assert.deepEqual(clusterDifferences(file, { orders: 3, market: { ...market } }), []);
});

test("starting an existing cluster with another replica count or market definition reports each difference", () => {
  const other = { ...market, items: [], sides: ["buy", "sell"] } as const;
  const words = clusterDifferences(file, { orders: 5, market: other }).join("\n");
  assert.match(words, /3 order replicas, and --orders says 5/);
  assert.match(words, /different items/);
  assert.match(words, /different sides/);
  assert.match(clusterDifferences(file, { market: { ...market, name: "nuts" } }).join(), /"fruit".*"nuts"/);
});

test("for a market with many items, cluster.json stores a hash of the full definition, which detects a change to any item", () => {
  const items = Array.from({ length: 1_200 }, (_, i) => ({ name: `item ${i}.`, priceMinor: i, quantity: i }));
  const whole = { ...market, items };
  const head = definitionHead(whole);
  const hashes = { marketHash: marketHash(head), definitionHash: formatHash(definitionHash(whole)) };
  const large: ClusterFile = { ...file, format: 2, market: head, ...hashes };
  assert.deepEqual(parseClusterFile(JSON.stringify(large)), { kind: "valid", file: large });
  assert.deepEqual(clusterDifferences(large, { market: whole }), []);
  assert.deepEqual(clusterDifferences(large, { market: { ...head } }), []);
  const others = [items.slice(1), items.with(1_100, { name: "other", priceMinor: 1, quantity: 1 })];
  for (const other of others) {
    const [only, ...more] = clusterDifferences(large, { market: { ...market, items: other } });
    assert.match(only ?? "", /created with different items than/);
    assert.deepEqual(more, []);
  }
});

test("`--log course` is required for a cluster that was created with it, and refused for any other", () => {
  const course: ClusterFile = { ...file, engine: "course" };
  assert.deepEqual(parseClusterFile(JSON.stringify(course)), { kind: "valid", file: course });
  assert.deepEqual(clusterDifferences(course, { engine: "course" }), []);
  assert.match(clusterDifferences(course, {}).join(), /its log is "course"/);
  assert.match(clusterDifferences(file, { engine: "course" }).join(), /its log is "embedded"/);
  assert.deepEqual(problemPaths({ ...file, engine: "paper" }), ["engine"]);
});
