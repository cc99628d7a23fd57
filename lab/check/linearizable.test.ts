/**
 * Tests of the linearizability search: what it checks, what it leaves to the position-based checker, its size limit,
 * and how it explains violations.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { longTest } from "../../src/lib/depth.test-support.ts";
import { seededRandom } from "../../src/lib/random.ts";
import { explainContradiction } from "./explanation.ts";
import type { HistoryHeader, Operation } from "./history.ts";
import { checkLinearizable } from "./linearizable.ts";
import { generateRandomHistory } from "./random-history.test-support.ts";

const completeHeader: HistoryHeader = {
  complete: true,
  initial: ["A", "B"].map((item) => ({ item, quantity: 10, volume: 0, priceMinor: 5 })),
};

/** Builds an acknowledged purchase of one unit. Item names are single letters. */
function purchaseOperation(item: string, start: number, end: number, number: number): Operation {
  const key = `key-${number}`;
  return {
    client: 1,
    op: "order",
    start,
    end,
    item,
    side: "buy",
    quantity: 1,
    key,
    status: 200,
    position: 1,
    number,
  };
}

function readOperation(
  item: string,
  start: number,
  end: number,
  quantity: number,
  volume: number,
): Operation {
  return { client: 2, op: "read", start, end, item, status: 200, position: 1, value: { quantity, volume } };
}

const checkOperations = (operations: readonly Operation[], header = completeHeader) =>
  checkLinearizable({ header, operations });

test("the linearizability search ignores log positions, so it accepts a valid history whose positions are all equal", () => {
  const verdict = checkOperations([
    purchaseOperation("A", 0, 1, 0),
    readOperation("A", 2, 3, 9, 1),
    purchaseOperation("A", 4, 5, 1),
    readOperation("A", 6, 7, 8, 2),
  ]);
  assert.equal(verdict.kind, "ok");
  assert.deepEqual(
    verdict.items.map(({ item, exact, operations }) => [item, exact, operations]),
    [["A", true, 4]],
  );
});

test("each item is checked separately, so one violation does not hide another", () => {
  const verdict = checkOperations([
    purchaseOperation("A", 0, 1, 0),
    readOperation("A", 2, 3, 10, 0),
    purchaseOperation("B", 0, 1, 1),
    readOperation("B", 2, 3, 10, 0),
  ]);
  assert.deepEqual(
    verdict.items.map(({ item, kind }) => [item, kind]),
    [
      ["A", "illegal"],
      ["B", "illegal"],
    ],
  );
});

test("the checker rejects a history in which a later order gets a lower order number, even for a different item", () => {
  const verdict = checkOperations([purchaseOperation("A", 0, 1, 4), purchaseOperation("B", 2, 3, 3)]);
  assert.match(verdict.contradictions[0]?.violation.message ?? "", /began after order 4 .* got the number 3/);
});

test("the linearizability checker examines each item separately, so it does not require a list of items to be an atomic snapshot", () => {
  const rows = [
    { item: "A", quantity: 9, volume: 1 },
    { item: "B", quantity: 10, volume: 0 },
  ];
  const mixed: Operation = { client: 3, op: "list", start: 10, end: 20, status: 200, position: 1, rows };
  assert.equal(
    checkOperations([purchaseOperation("B", 0, 100, 0), purchaseOperation("A", 0, 100, 1), mixed]).kind,
    "ok",
  );
});

test("a linearizability search that reaches its limit of explored states reports undecided, never ok", () => {
  const { header, operations } = generateRandomHistory(seededRandom(3), {
    operations: 300,
    unknown: 0.3,
    unrecorded: 0,
  });
  const history = { header, operations };
  assert.equal(checkLinearizable(history).kind, "ok");
  for (const configurationsMax of [1, 5, 20]) {
    const verdict = checkLinearizable(history, { configurationsMax });
    assert.equal(verdict.kind, "undecided");
    assert(verdict.items.some(({ kind }) => kind === "undecided"));
    assert.deepEqual(verdict.contradictions, []);
  }
});

test("a violation in one item makes the history illegal, even if the checker gives up on the operations of another item", () => {
  const { header, operations } = generateRandomHistory(seededRandom(3), {
    operations: 300,
    unknown: 0.3,
    unrecorded: 0,
  });
  const twice = [
    purchaseOperation("Z", 0, 1, 90_000),
    { ...purchaseOperation("Z", 2, 3, 90_001), key: "key-90000" },
  ];
  const verdict = checkLinearizable(
    { header, operations: [...operations, ...twice] },
    { configurationsMax: 5 },
  );
  assert.equal(verdict.kind, "illegal");
});

longTest("the linearizability search's work grows linearly with the length of the history", () => {
  const items = Array.from({ length: 10 }, (_, i) => `Item${i}`);
  for (const [operations, unknown] of [
    [2_000, 0.01],
    [20_000, 0.01],
    [20_000, 0.1],
  ] as const) {
    const generated = generateRandomHistory(seededRandom(1), {
      operations,
      unknown,
      unrecorded: 0,
      spread: 800,
      items,
    });
    const verdict = checkOperations(generated.operations, generated.header);
    assert.equal(verdict.kind, "ok");
    const configurations = verdict.items.reduce((sum, item) => sum + item.configurations, 0);
    assert(configurations < operations * 2, `${configurations} configurations for ${operations} operations`);
  }
});

test("a failed linearizability search reports the longest valid sequence, its states, and the operation that cannot follow", () => {
  const operations = [
    purchaseOperation("A", 0, 1, 0),
    readOperation("A", 2, 3, 9, 1),
    purchaseOperation("A", 4, 9, 1),
    readOperation("A", 5, 6, 8, 2),
    readOperation("A", 7, 8, 9, 1),
  ];
  const history = { header: completeHeader, operations };
  const [contradiction] = checkLinearizable(history).contradictions;
  assert(contradiction?.deadEnd !== undefined);
  const { placed, last, state, stuck } = contradiction.deadEnd;
  assert.equal(placed, 4);
  assert.equal(stuck, operations[4]);
  assert.deepEqual([state.quantity, state.volume, state.placed], [8, 2, 2]);
  assert.deepEqual(
    last.map(({ operation, state: after }) => [operations.indexOf(operation), after.quantity]),
    [
      [0, 9],
      [1, 9],
      [2, 8],
      [3, 8],
    ],
  );
  const picture = explainContradiction(history, contradiction);
  assert.match(picture, /order A buy 1 → status 200, position 1, number 1 +quantity 8, volume 2, 2 orders/);
  assert.match(
    picture,
    /then, at quantity 8, volume 2, 2 orders, this operation must follow.*\n +read A .*quantity 9, volume 1/,
  );
  assert.match(picture, /^client 2 .*\|-*[A-E]-*\|/m);
});

test("the report of a linearizability violation lists an order that got no reply just before the first read that reflects that order", () => {
  const lost: Operation = { ...purchaseOperation("A", 0, 1, 0), end: null, status: null };
  const { number: _, ...unknown } = lost;
  const operations = [
    unknown,
    readOperation("A", 2, 3, 10, 0),
    readOperation("A", 4, 5, 9, 1),
    readOperation("A", 6, 7, 8, 2),
  ];
  const [contradiction] = checkOperations(operations).contradictions;
  assert(contradiction?.deadEnd !== undefined);
  assert.deepEqual(
    contradiction.deadEnd.last.map(({ operation }) => operations.indexOf(operation)),
    [1, 0, 2],
  );
});
