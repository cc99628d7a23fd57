/** A part of the market that cannot be split by item, with a model of its own. Both checkers judge it as a whole. */
import { endOf, isWrite, type Operation } from "./history.ts";
import type { Requests } from "./requests.ts";

/** An answered operation that took effect at one moment from `start` to `end`. */
export interface Call {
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
  step(state: State, call: Call): { readonly state: State } | { readonly fault: string };
  /** The states after one event that needs no request, and may have happened by this time. */
  unrequested(state: State, time: number): readonly State[];
  /** Returns a key that is equal for states that allow the same answers. */
  keyOf(state: State): string;
}

/** A read or a refusal: it changes nothing. */
export const isObservation = ({ operation }: Call): boolean =>
  !isWrite(operation) || operation.status !== 200;

/**
 * Returns the object's checkable calls, sorted by start time. A write with unknown outcome leaves the state unknown, so
 * the calls that begin after it are left out. `unknownFrom` is that write's start.
 */
export function callsOf(
  object: SequentialObject,
  operations: readonly Operation[],
  { writes }: Requests,
): { readonly calls: readonly Call[]; readonly unknownFrom: number } {
  const own = writes.filter(({ operation }) => object.has(operation));
  const unknownFrom = own.reduce(
    (first, { outcome, start }) => (outcome === "unknown" ? Math.min(first, start) : first),
    Number.POSITIVE_INFINITY,
  );
  const reads = operations
    .filter((operation) => object.has(operation) && !isWrite(operation) && operation.status === 200)
    .map((operation) => ({ operation, start: operation.start, end: endOf(operation) }));
  const calls = [...own.filter(({ outcome }) => outcome === "done" || outcome === "refused"), ...reads]
    .filter(({ start }) => start < unknownFrom)
    .sort((a, b) => a.start - b.start);
  return { calls, unknownFrom };
}
