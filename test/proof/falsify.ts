/**
 * Falsifies a correct, complete history in several ways, each of which breaks certain rules, and verifies that the
 * checker detects every one. A checker that accepts everything would prove nothing.
 */
import { checkByPosition } from "../../lab/check/by-position.ts";
import type { HistoryHeader, Operation } from "../../lab/check/history.ts";
import type { Rule } from "../../lab/check/verdict.ts";
import type { Findings } from "./findings.ts";

type Operations = readonly Operation[];

interface Falsification {
  readonly name: string;
  /** The checker must report at least one of these rules. */
  readonly rules: readonly Rule[];
  /** Returns a falsified copy of the history, or `undefined` if the history has no suitable operation. */
  readonly falsify: (operations: Operations) => Operations | undefined;
}

const succeeded =
  (kind: Operation["op"]) =>
  ({ op, status }: Operation): boolean =>
    op === kind && status === 200;
const isOrder = succeeded("order");
const isRead = succeeded("read");
const isQuery = succeeded("query");
const isList = (operation: Operation): boolean => succeeded("list")(operation) && !!operation.rows?.length;

const endOf = ({ end }: Operation): number => end ?? Number.POSITIVE_INFINITY;
const positionOf = ({ position }: Operation): number => position ?? 0;
const before = (a: Operation, b: Operation): boolean => endOf(a) < b.start;

/** The later half of the operations, so that there are earlier ones to contradict. */
function laterHalf(operations: Operations): Operations {
  const ordered = operations.toSorted((a, b) => a.start - b.start);
  return ordered.slice(ordered.length >> 1);
}

function replace(
  operations: Operations,
  ...changes: readonly (readonly [Operation, Operation])[]
): Operations {
  const changed = new Map(changes);
  return operations.map((operation) => changed.get(operation) ?? operation);
}

/** Makes a read or a list return the result of an older read or list, if there is one. */
function injectStaleRead(
  operations: Operations,
  late: Operation,
  old: Operation | undefined,
): Operations | undefined {
  if (old === undefined) return undefined;
  const { position = null, value, rows } = old;
  const state = { ...(value && { value }), ...(rows && { rows }) };
  return replace(operations, [late, { ...late, position, ...state }]);
}

/** The first result of `falsify` for an operation of the later half. */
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

/** Change one matching operation of the later half. */
function alter(
  matches: (operation: Operation) => boolean,
  change: (operation: Operation) => Operation,
): Falsification["falsify"] {
  return (operations) =>
    firstFalsification(operations.filter(matches), (operation) =>
      replace(operations, [operation, change(operation)]),
    );
}

const notFound = ({ client, op, start, end, number = 0 }: Operation): Operation => {
  return { client, op, start, end, number, status: 404 };
};

function withOneMore({ rows: [first, ...rest] = [], lines, ...one }: Operation): Operation {
  const more = (quantity = 0): number => quantity + 1;
  if (first !== undefined) return { ...one, rows: [{ ...first, quantity: more(first.quantity) }, ...rest] };
  const [line, ...others] = lines ?? [];
  if (line !== undefined) return { ...one, lines: [{ ...line, quantity: more(line.quantity) }, ...others] };
  if (one.op === "query") return { ...one, quantity: more(one.quantity) };
  return { ...one, value: { ...one.value, quantity: more(one.value?.quantity) } };
}

function itemsOf({ item, lines }: Operation): readonly string[] {
  return lines?.map((line) => line.item) ?? (item === undefined ? [] : [item]);
}

/**
 * A read misses an unacknowledged order, although one witness had already seen a state with that order. A short history
 * may have no such race, so this makes one: it delays all other answers, which by itself keeps a history correct.
 */
function missWitnessedOrder(isWitness: (one: Operation, item: string) => boolean): Falsification["falsify"] {
  return (operations) =>
    firstFalsification(operations.filter(isOrder), (order) => {
      const [item = ""] = itemsOf(order);
      const includesOrder = (one: Operation): boolean => positionOf(one) >= positionOf(order);
      const reads = operations.filter((one) => isRead(one) && one.item === item);
      const old = reads.findLast((read) => !includesOrder(read));
      const witness = operations.find((one) => isWitness(one, item) && includesOrder(one));
      const late = witness && reads.find((read) => before(witness, read));
      if (old === undefined || late === undefined) return undefined;
      const delayed = operations.map((one) =>
        one !== witness && before(one, late) && !before(one, old) ? { ...one, end: late.end } : one,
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
        const isSeen = same.some((read) => before(read, late) && positionOf(read) === positionOf(late));
        const old = same.find((read) => positionOf(read) < positionOf(late));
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
        const late = reads.find((read) => before(order, read));
        const old = reads.find((read) => positionOf(read) < positionOf(order));
        return late && injectStaleRead(operations, late, old);
      }),
  },
  {
    name: "swapped positions",
    rules: ["real-time-order", "number-order"],
    falsify: (operations) => {
      const orders = operations.filter(isOrder);
      return firstFalsification(orders, (early) => {
        const late = orders.find((order) => before(early, order));
        if (late === undefined) return undefined;
        const [{ position = null }, { position: other = null }] = [early, late];
        return replace(operations, [early, { ...early, position: other }], [late, { ...late, position }]);
      });
    },
  },
  {
    name: "two orders with one number",
    rules: ["duplicate-number"],
    falsify: (operations) => {
      const [one, other] = laterHalf(operations.filter(isOrder));
      if (one?.number === undefined || other === undefined) return undefined;
      return replace(operations, [other, { ...other, number: one.number }]);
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
      const again = { ...order, number, position: largest(positionOf) + 1, start, end: start + 1 };
      return [...operations, again];
    },
  },
  {
    name: "an order that left no trace",
    rules: ["number-gap", "value"],
    falsify: (operations) => {
      const [order] = laterHalf(operations.filter(isOrder));
      return order && operations.filter(({ number }) => number !== order.number);
    },
  },
  {
    name: "one unit too many in stock",
    rules: ["value", "value-changed"],
    falsify: alter(isRead, withOneMore),
  },
  {
    name: "an acknowledged order that is not found",
    rules: ["lost-order"],
    falsify: alter(isQuery, notFound),
  },
  { name: "an order that changed", rules: ["query-mismatch"], falsify: alter(isQuery, withOneMore) },
  {
    name: "a list below a completed read",
    rules: ["older-list"],
    falsify: (operations) => {
      const lists = operations.filter(isList);
      const topicOf = ({ rows = [] }: Operation): string => rows.map(({ item }) => item).join();
      return firstFalsification(lists, (late) => {
        const items = new Set(late.rows?.map(({ item }) => item));
        const seen = operations.findLast(
          (read) => isRead(read) && items.has(read.item ?? "") && before(read, late),
        );
        const topic = topicOf(late);
        const old =
          seen && lists.find((list) => positionOf(list) < positionOf(seen) && topicOf(list) === topic);
        return injectStaleRead(operations, late, old);
      });
    },
  },
  {
    name: "a list with one unit too many",
    rules: ["value", "value-changed"],
    falsify: alter(isList, withOneMore),
  },
  {
    // What one front-end showed before the order was answered is missing at another front-end.
    name: "a delivery that went backward",
    rules: ["backward-read", "real-time-read"],
    falsify: missWitnessedOrder((one, item) => isRead(one) && one.item === item),
  },
  {
    name: "a read below a state seen by another item",
    rules: ["older-state"],
    falsify: missWitnessedOrder((one, item) => isOrder(one) && !itemsOf(one).includes(item)),
  },
  {
    name: "an order that another front-end does not find",
    rules: ["lost-order"],
    falsify: (operations) => {
      for (const queries of Map.groupBy(operations.filter(isQuery), ({ number }) => number).values()) {
        const second = queries.find((one) => queries.some((earlier) => before(earlier, one)));
        if (second !== undefined) return replace(operations, [second, notFound(second)]);
      }
      return undefined;
    },
  },
];

/** Falsify copies of a history (JSON Lines) in every way. Each must be rejected by an expected rule. */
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
    findings.need(isNamed, `${name} was rejected for something else: ${[...new Set(found)].join(", ")}`);
    rejected++;
  }
  findings.figure("falsifications rejected", `${rejected} of ${falsifications.length}`);
}
