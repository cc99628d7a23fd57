import assert from "node:assert/strict";
import { test } from "node:test";
import { makeClusterStatus } from "../../health/cluster.test-support.ts";
import type { ObservedCluster } from "../../health/observed-cluster.ts";
import { seededRandom } from "../../lib/random.ts";
import type { TierContents } from "../../protocol/tier-contents.ts";
import { lastingFindings } from "./tier-findings.ts";
import { tierMarks } from "./tier-marks.ts";
import { judgeTierPromises, tierProblems } from "./tier-verdicts.ts";

const observe = (contents: Readonly<Record<string, TierContents>>): ObservedCluster =>
  makeClusterStatus(
    Object.fromEntries(Object.entries(contents).map(([name, each]) => [name, { contents: each }])),
  );
const kinds = (now: ObservedCluster, before = now): readonly string[] =>
  lastingFindings({ ...now, earlierProcesses: before.processes }).map(({ kind }) => kind);

/** A log of `size` orders, of which only the last is shown. */
const log = (last: number, size: number, hash = "a"): TierContents => ({
  log: { size, hash, from: last, latest: [{ number: last, name: "Tux", side: "buy", quantity: 1 }] },
});

test("a follower that is always one order behind lacks no order for long", () => {
  const behind = (last: number): ObservedCluster =>
    observe({ "order-1": log(last - 1, last), "order-3": log(last, last + 1) });
  assert.deepEqual(kinds(behind(90), behind(50)), []);
  assert.deepEqual(kinds(behind(90)), ["missing"]);
});

test("a follower that gets no orders is found, however fast the leader takes them", () => {
  const leaderAt = (last: number): ObservedCluster =>
    observe({ "order-1": log(5, 6), "order-3": log(last, last + 1) });
  assert.deepEqual(kinds(leaderAt(900), leaderAt(500)), ["behind"]);
});

test("a difference in orders that are no longer shown is found by the logs' sizes or hashes", () => {
  assert.deepEqual(kinds(observe({ "order-1": log(90, 90), "order-3": log(90, 91) })), ["older-orders"]);
  assert.deepEqual(kinds(observe({ "order-1": log(90, 91, "b"), "order-3": log(90, 91) })), [
    "older-orders",
    "older-orders",
  ]);
  assert.deepEqual(kinds(observe({ "order-1": log(90, 91), "order-3": log(90, 91) })), []);
});

test("a cached item is stale only if a catalog has reported another quantity", () => {
  const cached = { cache: { size: 1, first: [{ items: [{ name: "Tux", quantity: 1 }] }] } };
  const beside = (name: string, quantity: number): readonly string[] =>
    kinds(
      observe({ "frontend-1": cached, "catalog-1": { stock: { size: 99, items: [{ name, quantity }] } } }),
    );
  assert.deepEqual([beside("Fox", 5), beside("Tux", 1), beside("Tux", -1)], [[], [], ["oversold", "stale"]]);
});

test("the replicas are said to hold the same orders only if all of them are seen", () => {
  const verdict = (...seen: readonly string[]): string | undefined =>
    judgeTierPromises(observe(Object.fromEntries(seen.map((name) => [name, log(5, 6)])))).find(
      ({ title }) => title === "Same orders",
    )?.verdict;
  assert.equal(verdict("order-1", "order-2", "order-3"), "holds");
  assert.equal(verdict("order-2", "order-3"), "not-judged");
});

test("the worst finding comes first, and no fact is stated twice", () => {
  const stock = (quantity: number): TierContents => ({
    stock: { size: 1, items: [{ name: "Tux", quantity }] },
  });
  const latest = [6, 5].map((number) => ({ number, name: "Fox", side: "buy", quantity: 1 }) as const);
  const logs = { "order-1": log(5, 6), "order-3": { log: { size: 7, hash: "b", from: 5, latest } } };
  assert.deepEqual(kinds(observe({ ...logs, "catalog-1": stock(-1) })), ["oversold", "differing", "missing"]);
  const oversold = observe({ "order-1": stock(-1), "catalog-1": stock(-1) });
  const [problem] = tierProblems({ ...oversold, earlierProcesses: oversold.processes });
  assert.equal(problem?.meaning.match(/Tux/g)?.length, 1);
});

test("a catalog that is always one order ahead is not marked, but one that stays ahead is", () => {
  const trading = (volume: number): ObservedCluster =>
    observe({
      "catalog-1": { stock: { size: 1, items: [{ name: "Tux", quantity: 9, first: 9, volume }] } },
      "order-3": {
        log: {
          size: 9,
          hash: "a",
          from: 0,
          latest: [],
          totals: { size: 1, items: [{ name: "Tux", buy: 4, sell: volume - 5 }] },
        },
      },
    });
  assert.deepEqual(kinds(trading(90), trading(50)), []);
  assert.deepEqual(tierMarks({ ...trading(90), earlierProcesses: trading(90).processes }), [
    { table: "stock", row: "Tux", column: "catalog-1", word: "(1 without an order)" },
  ]);
});

test("a request id that a restarted front-end uses again is no repeated order", () => {
  const execution = (at: number) =>
    ({ number: at, name: "Tux", side: "buy", quantity: 1, request: "a", at }) as const;
  const startedAt = (at: number): ObservedCluster =>
    observe({
      "order-3": { executions: { latest: [execution(1)], repeated: [[execution(1), execution(3)]] } },
      "frontend-1": {
        clients: {
          answered: 1,
          failed: 0,
          latest: [],
          confirmed: [],
          failing: {},
          refused: ["a"],
          startedAt: at,
        },
      },
    });
  assert.deepEqual([kinds(startedAt(0)), kinds(startedAt(2))], [["twice", "refused"], []]);
});

const lasting = (cluster: ObservedCluster): ObservedCluster => ({
  ...cluster,
  earlierProcesses: cluster.processes,
});
const verdictOn = (cluster: ObservedCluster, promise: string): string | undefined =>
  judgeTierPromises(lasting(cluster)).find(({ title }) => title === promise)?.verdict;
const noAnswers = { answered: 0, failed: 0, latest: [], confirmed: [], failing: {} };

/** Two catalogs had five units, and have each sold some without telling the other. */
function splitCatalogs(sold: readonly number[], frontend: TierContents): ObservedCluster {
  const buy = sold.reduce((a, b) => a + b);
  const totals = { size: 1, items: [{ name: "Tux", buy, sell: 0 }] };
  const cluster = observe({
    "frontend-1": frontend,
    "order-3": { log: { size: buy, hash: "a", from: 0, latest: [], totals } },
  });
  const catalogs = cluster.processes
    .filter(({ role }) => role === "catalog")
    .flatMap((row) =>
      sold.map((volume, i) => {
        const items = [{ name: "Tux", quantity: 5 - volume, first: 5, refills: 0, volume }];
        return { ...row, name: `catalog-${i + 1}`, id: i + 1, contents: { stock: { size: 1, items } } };
      }),
    );
  return {
    ...cluster,
    processes: [...cluster.processes.filter(({ role }) => role !== "catalog"), ...catalogs],
  };
}

test("whatever two catalogs sell apart, no promise holds that a shopkeeper can refute", () => {
  const random = seededRandom(1);
  const draw = (): number => Math.floor(random() * 6);
  for (let round = 0; round < 300; round++) {
    const [a, b, quantity] = [draw(), draw(), draw()];
    const cluster = splitCatalogs([a, b], {
      cache: { size: 1, first: [{ items: [{ name: "Tux", quantity }] }] },
    });
    const facts = `sold ${a} and ${b}, cached ${quantity}`;
    assert.equal(verdictOn(cluster, "Never oversold"), a + b > 5 ? "broken" : "holds", facts);
    assert.equal(
      tierMarks(lasting(cluster)).some(({ word }) => word === "oversold"),
      a + b > 5,
      facts,
    );
    assert.equal(verdictOn({ ...cluster, leader: null }, "Never oversold"), "not-judged", facts);
    assert.equal(verdictOn(cluster, "Fresh cache") === "holds", a === b && quantity === 5 - a, facts);
  }
});

test("the mark of a lost order names that order, whichever order has its number now", () => {
  const confirmed = [{ number: 5, name: "Fox", side: "buy", quantity: 4 }] as const;
  const cluster = observe({ "order-3": log(5, 6), "frontend-1": { clients: { ...noAnswers, confirmed } } });
  assert.deepEqual(tierMarks(lasting(cluster)), [
    { table: "logs", row: 5, column: "order-3", word: "(lost: buy 4 Fox)" },
  ]);
});

test("wrong stock is worse than a failed order", () => {
  const failing = { order: { count: 1, last: { at: 0, line: "POST /orders", status: 500 } } };
  const cluster = splitCatalogs([1, 1], { clients: { ...noAnswers, failing } });
  assert.deepEqual(
    tierProblems(lasting(cluster)).map(({ title, severity }) => `${severity}: ${title}`),
    ["critical: The stock does not match the orders", "critical: The last order failed"],
  );
});
