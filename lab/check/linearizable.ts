/**
 * The linearizability checker. It searches for a sequence of the operations that agrees with real time, and in which a
 * market that executes one operation after another would give the recorded answers. It uses only start and end times,
 * requests and answers, never `Bazaar-Position`. So it is an independent check on the positions, and also works for
 * systems that have none.
 *
 * Linearizability is local (Herlihy and Wing, 1990): a history is linearizable if the history of each object is. So
 * each item is searched separately (Horn and Kroening, "Faster linearizability checking via P-compositionality", 2015).
 * Linked items are searched together (object-search.ts).
 *
 * Checked for each item:
 * - orders, cancellations and changes, whether carried out or refused because of the item's stock or price;
 * - reads, and each row of a list as a read;
 * - queries for the item's orders, as far as they show whether the order had been placed;
 * - holds and their outcomes. A hold may expire at any moment after its expiry time.
 *
 * Requests with the same idempotency key must have equal answers and at most one effect, not before the first of them
 * began. The counter of order numbers is checked for all items together. For each order, it is checked whether it is
 * cancelled. An order without an answer, or with 5xx, takes effect at any time after its start, or never.
 *
 * An item's values are checked exactly if the header is complete and lists the item in `initial`, and no cancellation
 * or change of the item has an unknown outcome. For any other item the initial state is unknown and other clients may
 * change it, so only its volume is checked: it must rise with the placed orders.
 *
 * Not checked:
 * - that the rows of a list, or the lines of an order, belong to one moment, and sequences of events that are
 *   impossible only for two items together (by-position.ts checks all of these with positions);
 * - that a cancellation and the return of its stock are one event;
 * - prices of items that are not checked exactly, and their refusals for other reasons;
 * - whether every order number belongs to an order.
 *
 * The checker is sound and, within these limits, complete: "illegal" means that no valid sequence exists. A search that
 * exceeds its size limit ends as "undecided".
 */
import { Cursor } from "./cursor.ts";
import { runFeatureModels } from "./feature-models.ts";
import { alreadyCancelledReason, endTimeOf, type Operation, type Recording } from "./history.ts";
import { buildSearchTasksByItem } from "./item-tasks.ts";
import { searchObject } from "./object-search.ts";
import { plural } from "./plural.ts";
import { type MergedRequests, mergeRequests } from "./requests.ts";
import { type DeadEnd, type SearchResult, searchLinearization } from "./search.ts";
import type { Violation } from "./verdict.ts";

/** The most configurations (search states) to explore for one item. Each takes a few hundred bytes of memory. */
const defaultMaxConfigurations = 1_000_000;

/** The result of checking one item's operations for linearizability. */
export interface ItemVerdict {
  readonly item: string;
  readonly kind: SearchResult["kind"];
  /**
   * True if the item's quantity and price were checked. If false, the only check was that its traded volume never
   * falls.
   */
  readonly exact: boolean;
  /** The number of operations that the search had to put in sequence. */
  readonly operations: number;
  readonly configurations: number;
}

/** Why a history is not linearizable. */
export interface Contradiction {
  readonly violation: Violation;
  /** How far the search got, if one item's operations have no valid ordering. */
  readonly deadEnd?: DeadEnd;
}

export interface LinearizableVerdict {
  /** The verdict is `undecided` if some item is undecided and no contradiction was found. */
  readonly kind: "ok" | "illegal" | "undecided";
  readonly items: readonly ItemVerdict[];
  readonly contradictions: readonly Contradiction[];
}

export function checkLinearizable(
  history: Recording,
  { configurationsMax = defaultMaxConfigurations }: { readonly configurationsMax?: number } = {},
): LinearizableVerdict {
  const requests = mergeRequests(history);
  const { unrequested, contradictions: ofFeatures, objects } = runFeatureModels(history, requests);
  const contradictions: Contradiction[] = [
    ...requests.contradictions.filter(({ ofPositions }) => !ofPositions),
    ...ofFeatures,
    ...orderNumberViolations(history, requests),
    ...cancellationViolations(history, requests),
  ].map(({ message, operations }) => ({ violation: { rule: "linearizable", message, operations } }));
  const items: ItemVerdict[] = [];
  for (const item of buildSearchTasksByItem(history, requests, unrequested)) {
    const result = searchLinearization(item, configurationsMax);
    const { kind, configurations } = result;
    const { name, isExact, tasks } = item;
    items.push({ item: name, kind, exact: isExact, operations: tasks.length, configurations });
    if (kind !== "illegal") continue;
    const { deadEnd } = result;
    const message = `${name}: no sequence of its operations explains all answers; the longest valid sequence has ${plural(deadEnd.placed, "operation")}`;
    const operations = [...new Set([...deadEnd.last.map(({ operation }) => operation), deadEnd.stuck])];
    contradictions.push({ violation: { rule: "linearizable", message, operations }, deadEnd });
  }
  for (const object of objects) {
    const result = searchObject(object, history.operations, requests, configurationsMax);
    const { kind, operations, configurations } = result;
    items.push({ item: object.name, kind, exact: true, operations, configurations });
    if (kind === "illegal")
      contradictions.push({
        violation: { rule: "linearizable", message: result.message, operations: result.culprits },
      });
  }
  const undecided = items.some(({ kind }) => kind === "undecided");
  return {
    kind: contradictions.length > 0 ? "illegal" : undecided ? "undecided" : "ok",
    items,
    contradictions,
  };
}

/**
 * An operation's evidence that a rising value, such as the order counter, was at least (or at most) `value` at `time`.
 */
interface TimedBound {
  readonly time: number;
  readonly value: number;
  readonly operation: Operation;
}

/**
 * Finds places where a value that must never decrease has decreased: one operation saw a value, and an operation that
 * began after it ended saw a lower one.
 *
 * `atLeast` has the value's lower bounds, each valid when its operation ends. `atMost` has its upper bounds, each valid
 * when its operation starts.
 */
function findDecreases(
  atLeast: TimedBound[],
  atMost: TimedBound[],
): { readonly seen: TimedBound; readonly later: TimedBound }[] {
  const found = [];
  const byTime = (a: TimedBound, b: TimedBound): number => a.time - b.time;
  const ended = new Cursor(atLeast.sort(byTime));
  let seen: TimedBound | undefined;
  for (const later of atMost.sort(byTime)) {
    for (const one of ended.takeWhile(({ time }) => time < later.time))
      if (seen === undefined || one.value > seen.value) seen = one;
    if (seen !== undefined && seen.value > later.value) found.push({ seen, later });
  }
  return found;
}

type Finding = Omit<Violation, "rule">;

/**
 * Checks that order numbers behave like one counter for all items. Each order takes the counter's value and increments
 * it. A query that finds number n proves that the counter was above n; a query that does not find it proves that it was
 * at most n.
 */
function orderNumberViolations({ operations }: Recording, { orders }: MergedRequests): Finding[] {
  const atLeast: TimedBound[] = [];
  const atMost: TimedBound[] = [];
  for (const [number, { operation, start, end }] of orders) {
    atMost.push({ time: start, value: number, operation });
    atLeast.push({ time: end, value: number + 1, operation });
  }
  for (const operation of operations) {
    const { op, status, start, number: value = -1 } = operation;
    if (op === "query" && status === 404) atMost.push({ time: start, value, operation });
  }
  return findDecreases(atLeast, atMost).map(({ seen, later: { value, operation } }) => {
    const after = `after order ${seen.value - 1} had been seen`;
    const message =
      operation.op === "query"
        ? `order ${value} is not found, ${after}`
        : `an order that began ${after} got the number ${value}`;
    return { message, operations: [seen.operation, operation] };
  });
}

/** Checks that an order is active until a cancellation takes effect, and stays cancelled afterwards. */
function cancellationViolations({ operations }: Recording, { writes }: MergedRequests): Finding[] {
  const atLeast: TimedBound[] = [];
  const atMost: TimedBound[] = [];
  for (const { operation, start, end, outcome } of writes) {
    const isDone = outcome === "done";
    if (operation.op !== "cancel" || !(isDone || operation.reason === alreadyCancelledReason)) continue;
    atLeast.push({ time: end, value: 1, operation });
    if (isDone) atMost.push({ time: start, value: 0, operation });
  }
  for (const operation of operations) {
    if (operation.op !== "query" || operation.status !== 200) continue;
    if (operation.cancelled === true) atLeast.push({ time: endTimeOf(operation), value: 1, operation });
    else if (operation.cancelled === false) atMost.push({ time: operation.start, value: 0, operation });
  }
  const numberOf = ({ operation }: TimedBound): number | undefined => operation.number;
  const later = Map.groupBy(atMost, numberOf);
  return [...Map.groupBy(atLeast, numberOf)].flatMap(([number, seen]) =>
    findDecreases(seen, later.get(number) ?? []).map(({ seen, later: { operation } }) => {
      const what = operation.op === "query" ? "is not cancelled" : "is cancelled";
      const message = `order ${number} ${what} after an answer had shown it as cancelled`;
      return { message, operations: [seen.operation, operation] };
    }),
  );
}
