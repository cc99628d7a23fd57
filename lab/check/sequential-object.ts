/**
 * A *sequential object* is a group of items that one request can change together, such as a bundle and its components.
 * Their history cannot be checked item by item. So the consistency checkers check the group as a whole, against its own
 * sequential model.
 */
import { endTimeOf, isWrite, type Operation } from "./history.ts";
import type { MergedRequests } from "./requests.ts";

/** An answered operation that took effect at some instant between `start` and `end`. */
export interface ObjectCall {
  readonly operation: Operation;
  readonly start: number;
  readonly end: number;
}

/** A sequential model of an object. Its states are immutable. */
export interface SequentialObject<State = unknown> {
  readonly name: string;
  readonly initial: State;
  /** Whether the operation is about this object. */
  has(operation: Operation): boolean;
  /** The state after the call, or why its answer is impossible. */
  step(state: State, call: ObjectCall): { readonly state: State } | { readonly fault: string };
  /**
   * Returns the states that can follow from one spontaneous event up to `time`. Such an event needs no request; an
   * example is a hold's expiry.
   */
  unrequested(state: State, time: number): readonly State[];
  /**
   * Returns a string that identifies the state for deduplication: states with the same string allow the same answers.
   */
  keyOf(state: State): string;
}

/** Whether the call is a read or a refused write, and so changes nothing. */
export const isObservation = ({ operation }: ObjectCall): boolean =>
  !isWrite(operation) || operation.status !== 200;

/**
 * Returns the object's checkable calls, sorted by start time. A write with unknown outcome leaves the state unknown, so
 * the calls that begin after it are left out. `unknownFrom` is that write's start.
 */
export function collectCheckableCalls(
  object: SequentialObject,
  operations: readonly Operation[],
  { writes }: MergedRequests,
): { readonly calls: readonly ObjectCall[]; readonly unknownFrom: number } {
  const own = writes.filter(({ operation }) => object.has(operation));
  const unknownFrom = own.reduce(
    (first, { outcome, start }) => (outcome === "unknown" ? Math.min(first, start) : first),
    Number.POSITIVE_INFINITY,
  );
  const reads = operations
    .filter((operation) => object.has(operation) && !isWrite(operation) && operation.status === 200)
    .map((operation) => ({ operation, start: operation.start, end: endTimeOf(operation) }));
  const calls = [...own.filter(({ outcome }) => outcome === "done" || outcome === "refused"), ...reads]
    .filter(({ start }) => start < unknownFrom)
    .sort((a, b) => a.start - b.start);
  return { calls, unknownFrom };
}
