/**
 * Checks that the log positions in a history agree with real time: an operation must not show a state older than what
 * completed operations had seen when it began. The check is one pass over all start and end times.
 *
 * A read must include every change of its item up to the highest position in *any* completed answer. This holds even if
 * that answer concerned another item, came from another front-end, or arrived before the change was acknowledged.
 *
 * An operation precedes another one only if it ended strictly before the other began; equal times are concurrent.
 */
import { Cursor } from "./cursor.ts";
import {
  alreadyCancelledReason,
  endTimeOf,
  insufficientStockReason,
  isWrite,
  type Operation,
  placesOrder,
  positionOf,
  type Recording,
  splitIntoItemShares,
  splitListRows,
} from "./history.ts";
import { type MergedRequests, type MergedWrite, orderPosition } from "./requests.ts";
import type { ViolationCollector } from "./verdict.ts";

/**
 * For each write with unknown outcome, the highest log position that had been seen when it began. If the write took
 * effect, its own position is higher.
 */
export type PositionLowerBounds = ReadonlyMap<MergedWrite, number>;

/** Whether the operation reports a position at which its items changed. */
const reportsItemChange = ({ op, status, position }: Operation): boolean =>
  !["list", "extend-hold", "query-hold"].includes(op) && status === 200 && typeof position === "number";

export function checkRealTime(
  { operations }: Recording,
  requests: MergedRequests,
  findings: ViolationCollector,
): PositionLowerBounds {
  /**
   * Among the completed operations, the one with the highest log position, and the one with the highest order number.
   */
  let highestPositionOperation: Operation | undefined;
  let highestNumberOperation: Operation | undefined;
  let highestSeenPosition = positionOf(undefined);
  /** For each item, the completed operation that reported its latest change. */
  const lastSeenChangeByItem = new Map<string, Operation>();
  /** For each order number, the first completed operation that reported its cancellation. */
  const seenCancellationByNumber = new Map<number | undefined, Operation>();
  /**
   * A cursor over all operations that changed an item, sorted by log position. As `highestSeenPosition` advances, they
   * are moved to `lastChangeByItem`.
   */
  const remainingChanges = new Cursor(
    operations.filter(reportsItemChange).sort((a, b) => positionOf(a) - positionOf(b)),
  );
  /** For each hold, the confirmation or release that took effect. */
  const endingOperationByHold = new Map<string | undefined, Operation>();
  /** For each hold, the highest log position at which it is known not to have expired yet. */
  const lastUnexpiredPositionByHold = new Map<string | undefined, number>();
  /**
   * For each item with an expired hold: the operation whose answer showed the expiry (`told`), and a log position at
   * which the hold had not yet expired (`after`).
   */
  const seenExpiryByItem = new Map<string, { readonly after: number; readonly told: Operation }>();
  /**
   * For each item, the operation that made its latest change at or before `highestSeenPosition`. That operation may not
   * have completed yet.
   */
  const lastChangeByItem = new Map<string, Operation>();
  for (const { operation, outcome } of requests.writes) {
    const { op, hold } = operation;
    if (outcome === "done" && (op === "confirm-hold" || op === "release-hold"))
      endingOperationByHold.set(hold, operation);
  }

  const floors = new Map<MergedWrite, number>();
  const observations = operations.flatMap((one) => {
    if (one.op === "list") return splitListRows(one);
    return isWrite(one) ? [] : [one];
  });
  const begun = [...requests.writes, ...observations].sort((a, b) => a.start - b.start);
  const answered = operations
    .filter((one) => one.status === 200 || (isWrite(one) && one.status !== null))
    .sort((a, b) => endTimeOf(a) - endTimeOf(b));
  const ended = new Cursor(answered);
  for (const one of begun) {
    for (const earlier of ended.takeWhile((other) => endTimeOf(other) < one.start)) recordCompleted(earlier);
    if (!("outcome" in one)) checkObservation(one);
    else if (one.outcome === "unknown") {
      floors.set(one, highestSeenPosition);
      if (one.operation.op === "expire-hold") recordEarliestExpiry(one);
    } else checkWrite(one);
  }
  return floors;

  function recordCompleted(operation: Operation): void {
    recordSeenExpiry(operation);
    const { op, status, number = -1, cancelled, reason } = operation;
    const tellsOfCancellation =
      status === 200 ? cancelled === true || op === "cancel" : reason === alreadyCancelledReason;
    if (tellsOfCancellation && !seenCancellationByNumber.has(number))
      seenCancellationByNumber.set(number, operation);
    if (status === 200 && number > (highestNumberOperation?.number ?? -1)) highestNumberOperation = operation;
    if (reportsItemChange(operation)) {
      for (const { item } of splitIntoItemShares(operation)) {
        if (positionOf(operation) > positionOf(lastSeenChangeByItem.get(item)))
          lastSeenChangeByItem.set(item, operation);
      }
    }
    if (positionOf(operation) <= highestSeenPosition) return;
    highestPositionOperation = operation;
    highestSeenPosition = positionOf(operation);
    for (const change of remainingChanges.takeWhile((one) => positionOf(one) <= highestSeenPosition)) {
      for (const { item } of splitIntoItemShares(change)) lastChangeByItem.set(item, change);
    }
  }

  /**
   * Records the highest log position seen so far, as a lower bound for the position of a hold's expiry. Called when the
   * pass over the history reaches the earliest time at which the hold may expire.
   */
  function recordEarliestExpiry({ operation, end }: MergedWrite): void {
    if (Number.isFinite(end)) lastUnexpiredPositionByHold.set(operation.hold, highestSeenPosition);
  }

  function recordSeenExpiry(operation: Operation): void {
    const { hold, state } = operation;
    const after = lastUnexpiredPositionByHold.get(hold);
    if (state === "active" && after !== undefined)
      lastUnexpiredPositionByHold.set(hold, Math.max(after, positionOf(operation)));
    if (after === undefined || (state !== "expired" && operation.reason !== "hold-expired")) return;
    for (const { item } of splitIntoItemShares(operation))
      if (after > (seenExpiryByItem.get(item)?.after ?? -1))
        seenExpiryByItem.set(item, { after, told: operation });
  }

  function checkWrite({ operation, outcome }: MergedWrite): void {
    const { op, number = -1, item = "", reason, position } = operation;
    if (typeof position !== "number") return;
    if (outcome === "refused") {
      const seen = lastSeenChangeByItem.get(item);
      if (
        (op !== "order" && op !== "hold") ||
        reason !== insufficientStockReason ||
        position >= positionOf(seen)
      )
        return;
      const message = `a refusal at position ${position} began after position ${seen?.position} was seen`;
      findings.add("real-time-refusal", message, [seen, operation]);
    } else if (outcome === "done") {
      const isOrder = placesOrder(operation);
      const what = isOrder ? `order ${number}` : "a change";
      const highest = highestNumberOperation?.number ?? -1;
      if (position <= highestSeenPosition) {
        const message = `${what} is at position ${position}, and began after position ${highestSeenPosition} was seen`;
        findings.add("real-time-order", message, [highestPositionOperation, operation]);
      } else if (isOrder && number <= highest) {
        const message = `order ${number} began after order ${highest} was seen`;
        findings.add("real-time-number", message, [highestNumberOperation, operation]);
      }
    }
  }

  /**
   * Checks that an observation is not stale. `operation` is a read, a query of an order or a hold, or a row of a list.
   */
  function checkObservation(operation: Operation): void {
    if (operation.op === "query-hold") checkActiveHoldQuery(operation);
    else if (operation.op !== "query") checkReadIsFresh(operation);
    else if (operation.status === 404) checkOrderNotFound(operation);
    else if (operation.status === 200 && operation.cancelled === false) checkUncancelledOrderQuery(operation);
  }

  /**
   * Checks that a read of an item is not stale. It must reflect every change of the item up to the highest log position
   * that any client had seen before the read began. Also applies to each row of a list.
   */
  function checkReadIsFresh(operation: Operation): void {
    const { op, item = "", status, position } = operation;
    const expired = seenExpiryByItem.get(item);
    if (status === 200 && expired !== undefined && positionOf(operation) <= expired.after) {
      const message = `a ${op === "list" ? "list with" : "read of"} ${item} shows position ${position}, although an earlier answer showed that a hold expired after position ${expired.after}`;
      findings.add(op === "list" ? "older-list" : "real-time-read", message, [expired.told, operation]);
      return;
    }
    const change = lastChangeByItem.get(item);
    if (status !== 200 || typeof position !== "number" || position >= positionOf(change)) return;
    const seen = lastSeenChangeByItem.get(item);
    const isSeen = position < positionOf(seen);
    const where = `${op === "list" ? "a list with" : "a read of"} ${item} shows position ${position}, after`;
    const message = isSeen
      ? `${where} position ${seen?.position} was seen`
      : `${where} position ${highestSeenPosition} was seen, although the item changed at position ${change?.position}`;
    const rule = isSeen ? (seen?.op === "read" ? "backward-read" : "real-time-read") : "older-state";
    const culprits = isSeen ? [seen, operation] : [highestPositionOperation, change, operation];
    findings.add(op === "list" ? "older-list" : rule, message, culprits);
  }

  /**
   * Checks that a query does not show a hold as active after it is known to have ended: an earlier answer has reported
   * a log position at or after its confirmation or release.
   */
  function checkActiveHoldQuery(query: Operation): void {
    const end = endingOperationByHold.get(query.hold);
    if (query.state !== "active" || end === undefined || positionOf(end) > highestSeenPosition) return;
    const message = `hold ${query.hold} is shown as active after position ${highestSeenPosition} was seen, although it ended at position ${end.position}`;
    findings.add("hold-after-end", message, [highestPositionOperation, end, query]);
  }

  function checkOrderNotFound(query: Operation): void {
    const { number = -1, start } = query;
    const order = requests.orders.get(number);
    const position = order && orderPosition(order.operation);
    if (order !== undefined && order.end < start) {
      const message = `order ${number} was acknowledged and is not found`;
      findings.add("lost-order", message, [order.operation, query]);
    } else if (position !== undefined && position <= highestSeenPosition) {
      const message = `order ${number} at position ${position} is not found, after position ${highestSeenPosition} was seen`;
      findings.add("lost-order", message, [highestPositionOperation, order?.operation, query]);
    } else if (number < (highestNumberOperation?.number ?? -1)) {
      const message = `order ${number} is not found, after order ${highestNumberOperation?.number} was seen`;
      findings.add("lost-order", message, [highestNumberOperation, order?.operation, query]);
    }
  }

  /** An order must not be shown as active after its cancellation was seen. */
  function checkUncancelledOrderQuery(query: Operation): void {
    const { number = -1 } = query;
    const seen = seenCancellationByNumber.get(number);
    const cancellation = requests.cancellations.get(number);
    if (seen !== undefined) {
      const message = `order ${number} is shown as not cancelled, after an answer had shown it as cancelled`;
      findings.add("older-status", message, [seen, query]);
    } else if (cancellation !== undefined && positionOf(cancellation) <= highestSeenPosition) {
      const message = `order ${number} is shown as not cancelled after position ${highestSeenPosition} was seen, although it was cancelled at position ${cancellation.position}`;
      findings.add("older-status", message, [highestPositionOperation, cancellation, query]);
    }
  }
}
