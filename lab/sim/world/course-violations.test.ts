import assert from "node:assert/strict";
import { test } from "node:test";
import type { Operation } from "../../check/history.ts";
import { type FinalState, findViolations, formatViolation, type LoggedOrder } from "./course-violations.ts";

const initial = [
  { item: "Lamp", quantity: 100, volume: 0, priceMinor: 5 },
  { item: "Vase", quantity: 1, volume: 0, priceMinor: 5 },
];
const header = { complete: true, positions: false, initial } as const;

let lastTimestamp = 0;
const nextInterval = () => ({ start: ++lastTimestamp, end: ++lastTimestamp });
const buyOperation = (item: string, quantity: number, number: number): Operation => {
  return { client: 1, op: "order", ...nextInterval(), item, side: "buy", quantity, status: 200, number };
};
const readOperation = (item: string, quantity: number, volume: number): Operation => {
  return { client: 2, op: "read", ...nextInterval(), item, status: 200, value: { quantity, volume } };
};
const queryOperation = (number: number, found?: { item: string; quantity: number }): Operation => {
  const side = found && ({ side: "buy" } as const);
  return { client: 1, op: "query", ...nextInterval(), number, status: found ? 200 : 404, ...found, ...side };
};
const loggedLampOrder = (number: number, quantity: number): LoggedOrder => ({
  number,
  name: "Lamp",
  quantity,
});

function summarizeViolations(operations: readonly Operation[], finalState: FinalState) {
  return findViolations({ header, operations }, finalState).map(({ kind, recording }) => [
    kind,
    recording.operations.map((one) => operations.indexOf(one)),
  ]);
}

test("no violation is reported if each order took effect once and is in every replica's log", () => {
  const operations = [
    buyOperation("Lamp", 4, 0),
    readOperation("Lamp", 96, 4),
    queryOperation(0, { item: "Lamp", quantity: 4 }),
  ];
  const log = [loggedLampOrder(0, 4)];
  assert.deepEqual(
    summarizeViolations(operations, { logs: [log, log, log], taken: new Map([["Lamp", 4]]) }),
    [],
  );
});

test("an acknowledged order is reported as lost if a later query finds no order, or another order, under its number", () => {
  const finalState = {
    logs: [[loggedLampOrder(0, 4)], [loggedLampOrder(0, 1)], []],
    taken: new Map([["Lamp", 5]]),
  };
  assert.deepEqual(
    summarizeViolations(
      [buyOperation("Lamp", 4, 0), readOperation("Lamp", 96, 4), queryOperation(0)],
      finalState,
    ),
    [["lost", [0, 2]]],
  );
  const strangers = [buyOperation("Lamp", 4, 0), queryOperation(0, { item: "Lamp", quantity: 1 })];
  assert.deepEqual(summarizeViolations(strangers, finalState), [["lost", [0, 1]]]);
});

test("the checker reports an order as executed twice only if a client saw the stock fall twice, not just because it was logged twice", () => {
  const log = [loggedLampOrder(0, 1), loggedLampOrder(1, 4), loggedLampOrder(2, 4), loggedLampOrder(3, 16)];
  const finalState = { logs: [log, [loggedLampOrder(0, 1)], log], taken: new Map([["Lamp", 25]]) };
  const orders = [buyOperation("Lamp", 1, 0), buyOperation("Lamp", 4, 2), buyOperation("Lamp", 16, 3)];
  assert.deepEqual(summarizeViolations([...orders, readOperation("Lamp", 75, 25)], finalState), [
    ["doubled", [0, 1, 2, 3]],
  ]);
  assert.deepEqual(summarizeViolations(orders, finalState), [], "nobody saw it");
});

test("the checker detects stock that was deducted without an order, and an order that was stored despite being refused", () => {
  const refused: Operation = {
    client: 1,
    op: "order",
    ...nextInterval(),
    item: "Vase",
    side: "buy",
    quantity: 1,
    status: 409,
    reason: "insufficient-stock",
    value: { quantity: 0 },
  };
  const finalState = { logs: [[], [], []], taken: new Map([["Vase", 1]]) };
  assert.deepEqual(summarizeViolations([refused, readOperation("Vase", 0, 1)], finalState), [
    ["unrecorded", [0]],
  ]);
  const logs = [[{ number: 0, name: "Vase", quantity: 1 }]];
  assert.deepEqual(summarizeViolations([refused], { ...finalState, logs }), [["refused but placed", [0]]]);
  const copies = { logs: [[loggedLampOrder(0, 4)], [loggedLampOrder(0, 4)]], taken: new Map([["Lamp", 8]]) };
  assert.deepEqual(summarizeViolations([buyOperation("Lamp", 4, 0), readOperation("Lamp", 92, 8)], copies), [
    ["unrecorded", [0, 1]],
  ]);
});

test("a read that misses an acknowledged order is reported as a stale read, and not as a doubled order", () => {
  const log = [loggedLampOrder(0, 1), loggedLampOrder(1, 4)];
  const finalState = { logs: [log, log, log], taken: new Map([["Lamp", 5]]) };
  const operations = [buyOperation("Lamp", 1, 0), buyOperation("Lamp", 4, 1), readOperation("Lamp", 99, 1)];
  assert.deepEqual(summarizeViolations(operations, finalState), [["stale read", [0, 1, 2]]]);
});

test("two orders that were acknowledged with the same number are reported as a violation, with a timeline diagram", () => {
  const finalState = {
    logs: [[loggedLampOrder(0, 1)], [loggedLampOrder(0, 4)]],
    taken: new Map([["Lamp", 5]]),
  };
  const operations = [buyOperation("Lamp", 1, 0), buyOperation("Lamp", 4, 0)];
  const violations = findViolations({ header, operations }, finalState);
  assert.deepEqual(
    violations.map(({ kind }) => kind),
    ["one number twice"],
  );
  const told = violations.map(formatViolation).join("\n");
  assert.match(told, /^one number twice: two orders were acknowledged/);
  assert.match(told, /^ {4}client 1 {2}\|-+A-+\| +\|-+B-+\|$/m);
});
