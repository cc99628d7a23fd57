/**
 * Prepares a recorded history for the two consistency checkers (by log position, and by linearizability search). It
 * merges all retries of one request into a single write. It also finds answers that contradict each other under any
 * ordering of the operations.
 */

import { isDeepStrictEqual } from "node:util";
import {
  arePresentAndDiffer,
  endTimeOf,
  isRefusedByMarket,
  isWrite,
  type Operation,
  placesOrder,
  type Recording,
  splitIntoItemShares,
} from "./history.ts";
import { type LinkedCall, showsLaterHold } from "./linked-history.ts";
import type { CheckerRule, Violation } from "./verdict.ts";

/** One order, cancellation or change, merged from all history lines with its idempotency key. */
export interface MergedWrite {
  /** The first history line that reported the outcome or, if none did, the attempt that began first. */
  operation: Operation;
  /** The earliest start of any attempt. The write cannot have taken effect before this time. */
  start: number;
  /** The earliest end of an attempt that reported the outcome. The write was decided by this time. */
  end: number;
  /**
   * `unknown` means that the write may take effect at any time after its start, or never. `nothing` means that it was
   * rejected before the market decided it, and had no effect.
   */
  outcome: "done" | "refused" | "unknown" | "nothing";
}

/** A violation that exists in every possible ordering of the events. */
export interface Contradiction extends Violation {
  /** Whether the contradiction can be seen only by comparing the log positions that the answers report. */
  readonly ofPositions: boolean;
}

export interface MergedRequests {
  readonly writes: readonly MergedWrite[];
  /** The placed orders, keyed by number. For an order that only queries report, `operation` is the first such query. */
  readonly orders: ReadonlyMap<number, MergedWrite>;
  /**
   * The cancellations that took effect, keyed by order number. If the history lacks the cancellation itself, the value
   * is the first query that reports the cancellation's log position.
   */
  readonly cancellations: ReadonlyMap<number, Operation>;
  readonly contradictions: readonly Contradiction[];
}

/**
 * Classifies a write by its HTTP status. The market stores a 200 or a 409 as the final reply for the idempotency key.
 * Except in a refusal for stock, any other status below 500 means only that this attempt had no effect.
 */
function writeOutcomeFromStatus(operation: Operation): MergedWrite["outcome"] {
  const { status } = operation;
  if (status === 200) return "done";
  if (isRefusedByMarket(operation)) return "refused";
  return status === null || status >= 500 ? "unknown" : "nothing";
}

/**
 * The log position at which an order was placed. Returns `undefined` for a cancellation, and for a query that shows a
 * cancelled order, because these report the position of the cancellation.
 */
export function orderPosition({ op, cancelled, position }: Operation): number | undefined {
  return op === "cancel" || cancelled === true ? undefined : (position ?? undefined);
}

/**
 * Names the first field that two history lines about the same write report differently, or returns `undefined`. Fields
 * that either line lacks are ignored.
 */
export function findDifferingField(a: Operation, b: Operation): string | undefined {
  if (a.status === 200 && arePresentAndDiffer(a.number, b.number)) return "number";
  const [sharesOfA, sharesOfB] = [splitIntoItemShares(a), splitIntoItemShares(b)];
  for (const [at, share] of sharesOfA.entries()) {
    for (const fact of ["item", "quantity", "priceMinor"] as const) {
      if (arePresentAndDiffer(share[fact], sharesOfB[at]?.[fact])) return fact;
    }
  }
  if (sharesOfA.length * sharesOfB.length > 0 && sharesOfA.length !== sharesOfB.length)
    return "number of items";
  if (arePresentAndDiffer(a.side, b.side)) return "side";
  if (arePresentAndDiffer(a.value?.quantity, b.value?.quantity)) return "quantity available";
  return arePresentAndDiffer(a.value?.volume, b.value?.volume) ? "volume" : undefined;
}

export function mergeRequests({ operations }: Recording): MergedRequests {
  const contradictions: Contradiction[] = [];
  const report: ReportContradiction = (rule, message, told, ofPositions = false) => {
    contradictions.push({ rule, message, operations: told, ofPositions });
  };
  const writes = mergeByIdempotencyKey(operations, report);
  const orders = new Map<number, MergedWrite>();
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
      // Ignore the duplicate from here on, so that one violation does not cause further reports.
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
        end: endTimeOf(operation),
        outcome: "done",
      });
    }
    if (cancelled !== true || typeof position !== "number") continue;
    const cancellation = cancellations.get(number);
    if (cancellation === undefined) cancellations.set(number, operation);
    else if (arePresentAndDiffer(cancellation.position, position)) {
      const message = `order ${number}: cancelled at another position`;
      report("query-mismatch", message, [cancellation, operation], true);
    }
  }
  return { writes, orders, cancellations, contradictions };
}

type ReportContradiction = (
  rule: CheckerRule,
  message: string,
  told: readonly Operation[],
  ofPositions?: boolean,
) => void;

function mergeByIdempotencyKey(operations: readonly Operation[], report: ReportContradiction): MergedWrite[] {
  const writes: MergedWrite[] = [];
  const byKey = new Map<string, MergedWrite>();
  for (const operation of operations) {
    if (!isWrite(operation)) continue;
    const { key, start } = operation;
    const outcome = writeOutcomeFromStatus(operation);
    let write = key === undefined ? undefined : byKey.get(key);
    if (write === undefined) {
      write = { operation, start, end: Number.POSITIVE_INFINITY, outcome: "nothing" };
      writes.push(write);
      if (key !== undefined) byKey.set(key, write);
    }
    write.start = Math.min(write.start, start);
    if (outcome === "nothing") continue;
    if (outcome !== "unknown") write.end = Math.min(write.end, endTimeOf(operation));
    if (write.outcome === "done" || write.outcome === "refused") {
      if (outcome !== "unknown") compareOutcomes(write, operation, report);
    } else if (outcome !== write.outcome || start < write.operation.start)
      Object.assign(write, { operation, outcome });
  }
  return writes;
}

function agreeOnLinked(a: LinkedCall | undefined, b: LinkedCall | undefined): boolean {
  const [one, other] = [a?.answer, b?.answer];
  return (
    isDeepStrictEqual(a?.request, b?.request) &&
    (isDeepStrictEqual({ ...one, replayed: true }, { ...other, replayed: true }) ||
      showsLaterHold(one, other) ||
      showsLaterHold(other, one))
  );
}

/** Compares a line's outcome with the first outcome that was reported under the same idempotency key. */
function compareOutcomes(write: MergedWrite, line: Operation, report: ReportContradiction): void {
  const { operation } = write;
  const isRefused = isRefusedByMarket(line);
  if ((write.outcome === "refused") !== isRefused) {
    const done = isRefused ? operation : line;
    const what = placesOrder(done) ? `order ${done.number}` : "a change";
    report("key-two-outcomes", `one key, ${what} and a refusal`, [done, isRefused ? line : operation]);
    Object.assign(write, { operation: done, outcome: "done" });
  } else if (placesOrder(line) && arePresentAndDiffer(operation.number, line.number)) {
    report("key-two-numbers", `one key, orders ${operation.number} and ${line.number}`, [operation, line]);
  } else {
    const isOther =
      operation.op !== line.op ||
      arePresentAndDiffer(operation.reason, line.reason) ||
      !agreeOnLinked(operation.linked, line.linked);
    const fact = isOther ? "outcome" : findDifferingField(operation, line);
    if (fact === undefined && !arePresentAndDiffer(operation.position, line.position)) return;
    const message = `a repeated request with the same key got a different ${fact ?? "position"}`;
    report("answer-changed", message, [operation, line], fact === undefined);
  }
}

/** Reports a violation if a query or a cancellation describes an order differently from the order's own answer. */
function compareWithOrder(order: MergedWrite, operation: Operation, report: ReportContradiction): void {
  if (operation.op === "query") order.end = Math.min(order.end, endTimeOf(operation));
  const fact = findDifferingField(order.operation, operation);
  if (fact === undefined && !arePresentAndDiffer(orderPosition(order.operation), orderPosition(operation)))
    return;
  const message = `order ${operation.number}: another ${fact ?? "position"}`;
  report("query-mismatch", message, [order.operation, operation], fact === undefined);
}
