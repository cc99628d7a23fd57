/**
 * Merges the lines of a history that are about the same order, cancellation or change, and finds answers that
 * contradict each other, whatever the order of events. Both checkers start from this.
 */
import { isDeepStrictEqual } from "node:util";
import { differ, endOf, isWrite, type Operation, placesOrder, type Recording, sharesOf } from "./history.ts";
import type { Rule, Violation } from "./verdict.ts";

/** An order, cancellation or change, from all lines with its key. */
export interface Write {
  /** The first line that reported the outcome; while that is unknown, the line that began first. */
  operation: Operation;
  /** The earliest start of any line: a lower bound for the moment when it took effect. */
  start: number;
  /** The earliest end of a line that reported the outcome: an upper bound. */
  end: number;
  /** `unknown`: it may take effect at any time after its start, or never. `nothing`: it certainly had no effect. */
  outcome: "done" | "refused" | "unknown" | "nothing";
}

/** A violation that exists in every possible ordering of the events. */
export interface Contradiction extends Violation {
  /** Whether the contradiction is visible only in the log positions. */
  readonly ofPositions: boolean;
}

export interface Requests {
  readonly writes: readonly Write[];
  /** The placed orders, keyed by number. For an order that only queries report, `operation` is the first such query. */
  readonly orders: ReadonlyMap<number, Write>;
  /** For each order number: the cancellation that took effect, or else the first query that reports its position. */
  readonly cancellations: ReadonlyMap<number, Operation>;
  readonly contradictions: readonly Contradiction[];
}

/** The market stores a 200 or 409 under the idempotency key. Below 500, other statuses only concern one attempt. */
function outcomeOf({ status }: Operation): Write["outcome"] {
  if (status === 200) return "done";
  if (status === 409) return "refused";
  return status === null || status >= 500 ? "unknown" : "nothing";
}

/**
 * The position at which an order was placed. A cancellation, and a query that shows a cancelled order, report that of
 * the cancellation instead.
 */
export function orderPosition({ op, cancelled, position }: Operation): number | undefined {
  return op === "cancel" || cancelled === true ? undefined : (position ?? undefined);
}

/** The first fact about an order or change that two lines report differently. Facts that one line lacks do not count. */
export function differentFact(a: Operation, b: Operation): string | undefined {
  if (a.status === 200 && differ(a.number, b.number)) return "number";
  const [sharesOfA, sharesOfB] = [sharesOf(a), sharesOf(b)];
  for (const [at, share] of sharesOfA.entries()) {
    for (const fact of ["item", "quantity", "priceMinor"] as const) {
      if (differ(share[fact], sharesOfB[at]?.[fact])) return fact;
    }
  }
  if (sharesOfA.length * sharesOfB.length > 0 && sharesOfA.length !== sharesOfB.length)
    return "number of items";
  if (differ(a.side, b.side)) return "side";
  if (differ(a.value?.quantity, b.value?.quantity)) return "quantity available";
  return differ(a.value?.volume, b.value?.volume) ? "volume" : undefined;
}

export function readRequests({ operations }: Recording): Requests {
  const contradictions: Contradiction[] = [];
  const report: Report = (rule, message, told, ofPositions = false) => {
    contradictions.push({ rule, message, operations: told, ofPositions });
  };
  const writes = mergeByKey(operations, report);
  const orders = new Map<number, Write>();
  const cancellations = new Map<number, Operation>();
  for (const write of writes) {
    const { operation, outcome } = write;
    const { op, number } = operation;
    if (outcome !== "done" || number === undefined || !(op === "cancel" || placesOrder(operation))) continue;
    const other = op === "cancel" ? cancellations.get(number) : orders.get(number)?.operation;
    if (other !== undefined) {
      if (op === "cancel")
        report("cancelled-twice", `order ${number} was cancelled twice`, [other, operation]);
      else report("duplicate-number", `two orders have the number ${number}`, [other, operation]);
      // Only the first of these writes counts, so that one violation does not cause further reports.
      write.outcome = "nothing";
    } else if (op === "cancel") cancellations.set(number, operation);
    else orders.set(number, write);
  }
  for (const operation of operations) {
    const { op, status, number = -1, cancelled, position } = operation;
    if (status !== 200 || (op !== "query" && op !== "cancel")) continue;
    const order = orders.get(number);
    if (order !== undefined) compareWithOrder(order, operation, report);
    else if (op === "query") {
      orders.set(number, {
        operation,
        start: Number.NEGATIVE_INFINITY,
        end: endOf(operation),
        outcome: "done",
      });
    }
    if (cancelled !== true || typeof position !== "number") continue;
    const cancellation = cancellations.get(number);
    if (cancellation === undefined) cancellations.set(number, operation);
    else if (differ(cancellation.position, position)) {
      const message = `order ${number}: cancelled at another position`;
      report("query-mismatch", message, [cancellation, operation], true);
    }
  }
  return { writes, orders, cancellations, contradictions };
}

type Report = (rule: Rule, message: string, told: readonly Operation[], ofPositions?: boolean) => void;

function mergeByKey(operations: readonly Operation[], report: Report): Write[] {
  const writes: Write[] = [];
  const byKey = new Map<string, Write>();
  for (const operation of operations) {
    if (!isWrite(operation)) continue;
    const { key, start } = operation;
    const outcome = outcomeOf(operation);
    let write = key === undefined ? undefined : byKey.get(key);
    if (write === undefined) {
      write = { operation, start, end: Number.POSITIVE_INFINITY, outcome: "nothing" };
      writes.push(write);
      if (key !== undefined) byKey.set(key, write);
    }
    write.start = Math.min(write.start, start);
    if (outcome === "nothing") continue;
    if (outcome !== "unknown") write.end = Math.min(write.end, endOf(operation));
    if (write.outcome === "done" || write.outcome === "refused") {
      if (outcome !== "unknown") compareOutcomes(write, operation, report);
    } else if (outcome !== write.outcome || start < write.operation.start)
      Object.assign(write, { operation, outcome });
  }
  return writes;
}

/** Compares a line's outcome with the first outcome that was reported under the same idempotency key. */
function compareOutcomes(write: Write, line: Operation, report: Report): void {
  const { operation } = write;
  const isRefused = line.status === 409;
  if ((write.outcome === "refused") !== isRefused) {
    const done = isRefused ? operation : line;
    const what = placesOrder(done) ? `order ${done.number}` : "a change";
    report("key-two-outcomes", `one key, ${what} and a refusal`, [done, isRefused ? line : operation]);
    Object.assign(write, { operation: done, outcome: "done" });
  } else if (placesOrder(line) && differ(operation.number, line.number)) {
    report("key-two-numbers", `one key, orders ${operation.number} and ${line.number}`, [operation, line]);
  } else {
    const isOther =
      operation.op !== line.op ||
      differ(operation.reason, line.reason) ||
      !isDeepStrictEqual(operation.linked, line.linked);
    const fact = isOther ? "outcome" : differentFact(operation, line);
    if (fact === undefined && !differ(operation.position, line.position)) return;
    const message = `a repeated request with the same key got a different ${fact ?? "position"}`;
    report("answer-changed", message, [operation, line], fact === undefined);
  }
}

/** Compare a query or cancellation with the order that it is about. */
function compareWithOrder(order: Write, operation: Operation, report: Report): void {
  if (operation.op === "query") order.end = Math.min(order.end, endOf(operation));
  const fact = differentFact(order.operation, operation);
  if (fact === undefined && !differ(orderPosition(order.operation), orderPosition(operation))) return;
  const message = `order ${operation.number}: another ${fact ?? "position"}`;
  report("query-mismatch", message, [order.operation, operation], fact === undefined);
}
