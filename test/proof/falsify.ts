/**
 * Tests the consistency checker itself, because one that accepts everything would prove nothing. It takes a correct
 * recorded history of client operations, injects one violation at a time (a falsification), and verifies that the
 * checker detects each.
 */
import { checkByPosition } from "../../lab/check/by-position.ts";
import type { HistoryHeader, Operation } from "../../lab/check/history.ts";
import type { CheckerRule } from "../../lab/check/verdict.ts";
import type { Findings } from "./findings.ts";

type Operations = readonly Operation[];

interface Falsification {
  readonly name: string;
  /** The checker must report a violation of at least one of these consistency rules. */
  readonly rules: readonly CheckerRule[];
  /** Returns a falsified copy of the history, or `undefined` if the history has no suitable operation. */
  readonly falsify: (operations: Operations) => Operations | undefined;
}

const isSuccessful =
  (kind: Operation["op"]) =>
  ({ op, status }: Operation): boolean =>
    op === kind && status === 200;
const isOrder = isSuccessful("order");
const isRead = isSuccessful("read");
const isQuery = isSuccessful("query");
const isList = (operation: Operation): boolean => isSuccessful("list")(operation) && !!operation.rows?.length;

const endTime = ({ end }: Operation): number => end ?? Number.POSITIVE_INFINITY;
const logPosition = ({ position }: Operation): number => position ?? 0;
const endsBeforeStartOf = (a: Operation, b: Operation): boolean => endTime(a) < b.start;

/**
 * Returns the half of the operations that started last. Only these are falsified, so that there are earlier operations
 * for the false result to contradict.
 */
function laterHalf(operations: Operations): Operations {
  const ordered = operations.toSorted((a, b) => a.start - b.start);
  return ordered.slice(ordered.length >> 1);
}

function replaceOperations(
  operations: Operations,
  ...changes: readonly (readonly [Operation, Operation])[]
): Operations {
  const changed = new Map(changes);
  return operations.map((operation) => changed.get(operation) ?? operation);
}

/**
 * Returns a copy of the history in which `late` returns the same result as the earlier read `old`. Returns `undefined`
 * if there is no earlier read.
 */
function injectStaleRead(
  operations: Operations,
  late: Operation,
  old: Operation | undefined,
): Operations | undefined {
  if (old === undefined) return undefined;
  const { position = null, value, rows } = old;
  const state = { ...(value && { value }), ...(rows && { rows }) };
  return replaceOperations(operations, [late, { ...late, position, ...state }]);
}

/**
 * Calls `falsify` on the candidate operations in the later half of the history, until one call returns a falsified
 * history. Returns that history.
 */
function firstFalsification(
  candidates: Operations,
  falsify: (operation: Operation) => Operations | undefined,
): Operations | undefined {
  for (const operation of laterHalf(candidates)) {
    const falsified = falsify(operation);
    if (falsified !== undefined) return falsified;
  }
  return undefined;
}

/** Creates a falsification that applies `change` to one matching operation in the later half of the history. */
function alterOneOperation(
  matches: (operation: Operation) => boolean,
  change: (operation: Operation) => Operation,
): Falsification["falsify"] {
  return (operations) =>
    firstFalsification(operations.filter(matches), (operation) =>
      replaceOperations(operations, [operation, change(operation)]),
    );
}

const asNotFound = ({ client, op, start, end, number = 0 }: Operation): Operation => {
  return { client, op, start, end, number, status: 404 };
};

function withOneExtraUnit({ rows: [first, ...rest] = [], lines, ...one }: Operation): Operation {
  const more = (quantity = 0): number => quantity + 1;
  if (first !== undefined) return { ...one, rows: [{ ...first, quantity: more(first.quantity) }, ...rest] };
  const [line, ...others] = lines ?? [];
  if (line !== undefined) return { ...one, lines: [{ ...line, quantity: more(line.quantity) }, ...others] };
  if (one.op === "query") return { ...one, quantity: more(one.quantity) };
  return { ...one, value: { ...one.value, quantity: more(one.value?.quantity) } };
}

function itemNamesOf({ item, lines }: Operation): readonly string[] {
  return lines?.map((line) => line.item) ?? (item === undefined ? [] : [item]);
}

/**
 * Creates a falsification with a stale read: one operation (the witness) sees the effect of an order, and a later read
 * misses it. The order itself is still unacknowledged at that time.
 *
 * A short history may contain no such overlap, so the other operations' replies are delayed to create it. Delaying a
 * reply violates no rule.
 */
function staleReadAfterWitness(
  isWitness: (one: Operation, item: string) => boolean,
): Falsification["falsify"] {
  return (operations) =>
    firstFalsification(operations.filter(isOrder), (order) => {
      const [item = ""] = itemNamesOf(order);
      const includesOrder = (one: Operation): boolean => logPosition(one) >= logPosition(order);
      const reads = operations.filter((one) => isRead(one) && one.item === item);
      const old = reads.findLast((read) => !includesOrder(read));
      const witness = operations.find((one) => isWitness(one, item) && includesOrder(one));
      const late = witness && reads.find((read) => endsBeforeStartOf(witness, read));
      if (old === undefined || late === undefined) return undefined;
      const delayed = operations.map((one) =>
        one !== witness && endsBeforeStartOf(one, late) && !endsBeforeStartOf(one, old)
          ? { ...one, end: late.end }
          : one,
      );
      return injectStaleRead(delayed, late, old);
    });
}

const falsifications: readonly Falsification[] = [
  {
    name: "a read below a completed read",
    rules: ["backward-read", "real-time-read"],
    falsify: (operations) => {
      const reads = operations.filter(isRead);
      return firstFalsification(reads, (late) => {
        const same = reads.filter(({ item }) => item === late.item);
        const isSeen = same.some(
          (read) => endsBeforeStartOf(read, late) && logPosition(read) === logPosition(late),
        );
        const old = same.find((read) => logPosition(read) < logPosition(late));
        return isSeen ? injectStaleRead(operations, late, old) : undefined;
      });
    },
  },
  {
    name: "a read without an acknowledged order",
    rules: ["real-time-read", "backward-read"],
    falsify: (operations) =>
      firstFalsification(operations.filter(isOrder), (order) => {
        const reads = operations.filter((one) => isRead(one) && one.item === order.item);
        const late = reads.find((read) => endsBeforeStartOf(order, read));
        const old = reads.find((read) => logPosition(read) < logPosition(order));
        return late && injectStaleRead(operations, late, old);
      }),
  },
  {
    name: "swapped positions",
    rules: ["real-time-order", "number-order"],
    falsify: (operations) => {
      const orders = operations.filter(isOrder);
      return firstFalsification(orders, (early) => {
        const late = orders.find((order) => endsBeforeStartOf(early, order));
        if (late === undefined) return undefined;
        const [{ position = null }, { position: other = null }] = [early, late];
        return replaceOperations(
          operations,
          [early, { ...early, position: other }],
          [late, { ...late, position }],
        );
      });
    },
  },
  {
    name: "two orders with one number",
    rules: ["duplicate-number"],
    falsify: (operations) => {
      const [one, other] = laterHalf(operations.filter(isOrder));
      if (one?.number === undefined || other === undefined) return undefined;
      return replaceOperations(operations, [other, { ...other, number: one.number }]);
    },
  },
  {
    name: "one key, two orders",
    rules: ["key-two-numbers"],
    falsify: (operations) => {
      const [order] = laterHalf(operations.filter(isOrder));
      if (order === undefined) return undefined;
      const largest = (of: (operation: Operation) => number): number =>
        operations.reduce((most, operation) => Math.max(most, of(operation)), 0);
      const start = largest(({ end, start: began }) => end ?? began) + 1;
      const number = largest(({ number: known = 0 }) => known) + 1;
      const again = { ...order, number, position: largest(logPosition) + 1, start, end: start + 1 };
      return [...operations, again];
    },
  },
  {
    name: "an order that left no trace",
    rules: ["number-gap", "value"],
    falsify: (operations) => {
      const [order] = laterHalf(operations.filter((one) => isOrder(one) && one.key !== undefined));
      // Remove the order's unanswered attempts too. One that remained would be a valid explanation for the gap.
      return order && operations.filter(({ number, key }) => number !== order.number && key !== order.key);
    },
  },
  {
    name: "one unit too many in stock",
    rules: ["value", "value-changed"],
    falsify: alterOneOperation(isRead, withOneExtraUnit),
  },
  {
    name: "an acknowledged order that is not found",
    rules: ["lost-order"],
    falsify: alterOneOperation(isQuery, asNotFound),
  },
  {
    name: "an order that changed",
    rules: ["query-mismatch"],
    falsify: alterOneOperation(isQuery, withOneExtraUnit),
  },
  {
    name: "a list below a completed read",
    rules: ["older-list"],
    falsify: (operations) => {
      const lists = operations.filter(isList);
      const topicOf = ({ rows = [] }: Operation): string => rows.map(({ item }) => item).join();
      return firstFalsification(lists, (late) => {
        const items = new Set(late.rows?.map(({ item }) => item));
        const seen = operations.findLast(
          (read) => isRead(read) && items.has(read.item ?? "") && endsBeforeStartOf(read, late),
        );
        const topic = topicOf(late);
        const old =
          seen && lists.find((list) => logPosition(list) < logPosition(seen) && topicOf(list) === topic);
        return injectStaleRead(operations, late, old);
      });
    },
  },
  {
    name: "a list with one unit too many",
    rules: ["value", "value-changed"],
    falsify: alterOneOperation(isList, withOneExtraUnit),
  },
  {
    // A read at one front-end already shows the effect of a still unanswered order, but a later read at another
    // front-end does not.
    name: "a delivery that went backward",
    rules: ["backward-read", "real-time-read"],
    falsify: staleReadAfterWitness((one, item) => isRead(one) && one.item === item),
  },
  {
    name: "a read below a state seen by another item",
    rules: ["older-state"],
    falsify: staleReadAfterWitness((one, item) => isOrder(one) && !itemNamesOf(one).includes(item)),
  },
  {
    name: "an order that another front-end does not find",
    rules: ["lost-order"],
    falsify: (operations) => {
      for (const queries of Map.groupBy(operations.filter(isQuery), ({ number }) => number).values()) {
        const second = queries.find((one) => queries.some((earlier) => endsBeforeStartOf(earlier, one)));
        if (second !== undefined) return replaceOperations(operations, [second, asNotFound(second)]);
      }
      return undefined;
    },
  },
];

/**
 * Applies every falsification to a copy of a history (JSON Lines), and records a fault unless the checker rejects it
 * for an expected reason.
 */
export function requireFalsificationsRejected(history: string, findings: Findings): void {
  const [header = "", ...lines] = history.trimEnd().split("\n");
  const operations = lines.map((line) => JSON.parse(line) as Operation);
  let rejected = 0;
  for (const { name, falsify, rules } of falsifications) {
    const falsified = falsify(operations);
    if (falsified === undefined) {
      findings.faults.push(`the history gave no occasion to falsify it: ${name}`);
      continue;
    }
    const verdict = checkByPosition({ header: JSON.parse(header) as HistoryHeader, operations: falsified });
    if (verdict.kind !== "illegal") {
      findings.faults.push(`a falsified history was called ${verdict.kind}: ${name}`);
      continue;
    }
    const found = verdict.violations.map(({ rule }) => rule);
    const isNamed = found.some((rule) => rules.includes(rule));
    findings.addFaultUnless(
      isNamed,
      `${name} was rejected for something else: ${[...new Set(found)].join(", ")}`,
    );
    rejected++;
  }
  findings.addFigure("falsifications rejected", `${rejected} of ${falsifications.length}`);
}
