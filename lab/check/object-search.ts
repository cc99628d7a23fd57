/**
 * The linearizability search for a *sequential object*: a group of items that one reference model describes. It uses no
 * log positions. As in search.ts, the search is depth first, and a read that matches the model's state is linearized at
 * once. Each combination of a state and a set of linearized calls is visited only once.
 */
import type { Operation } from "./history.ts";
import { plural } from "./plural.ts";
import type { MergedRequests } from "./requests.ts";
import {
  collectCheckableCalls,
  isObservation,
  type ObjectCall,
  type SequentialObject,
} from "./sequential-object.ts";

interface SearchConfiguration {
  readonly state: unknown;
  /** The calls that may be linearized next: each began before any other remaining call ended. */
  readonly open: readonly ObjectCall[];
  /** The index in `calls` of the first call that is neither linearized nor in `open`. */
  readonly next: number;
  readonly lastWrite?: Operation | undefined;
}

export type ObjectSearchResult = { readonly operations: number; readonly configurations: number } & (
  | { readonly kind: "ok" | "undecided" }
  | { readonly kind: "illegal"; readonly message: string; readonly culprits: readonly Operation[] }
);

/**
 * The search's memory limit is measured in single-item states. A state here covers several items, so it counts as this
 * many single-item states.
 */
const searchStateMemoryWeight = 20;

const earliestEndTime = (open: readonly ObjectCall[]): number => Math.min(...open.map(({ end }) => end));
const linearizedCount = ({ next, open }: SearchConfiguration): number => next - open.length;

export function searchObject(
  object: SequentialObject,
  operations: readonly Operation[],
  requests: MergedRequests,
  configurationsMax: number,
): ObjectSearchResult {
  const { calls, unknownFrom } = collectCheckableCalls(object, operations, requests);
  const indexes = new Map(calls.map((call, index) => [call, index]));
  const tried = new Set<string>();
  const counts = () => ({ operations: calls.length, configurations: tried.size });
  let furthest: SearchConfiguration = { state: object.initial, open: [], next: 0 };
  const stack = [furthest];
  for (let top = stack.pop(); top !== undefined; top = stack.pop()) {
    const one = linearizeObservations(object, calls, top);
    const { state, open, next } = one;
    if (earliestEndTime(open) >= unknownFrom) return { kind: "ok", ...counts() };
    if (tried.size * searchStateMemoryWeight >= configurationsMax) return { kind: "undecided", ...counts() };
    const key = `${next} ${open.map((call) => indexes.get(call))} ${object.keyOf(state)}`;
    if (tried.has(key)) continue;
    tried.add(key);
    if (linearizedCount(one) > linearizedCount(furthest) || furthest.open.length === 0) furthest = one;
    for (const after of object.unrequested(state, earliestEndTime(open)))
      stack.push({ ...one, state: after });
    // Push the writes on the stack latest first, so that the write that was answered earliest is tried first.
    for (const call of open.filter((each) => !isObservation(each)).sort((a, b) => b.end - a.end)) {
      const step = object.step(state, call);
      const left = open.filter((other) => other !== call);
      if ("state" in step) stack.push({ ...step, open: left, next, lastWrite: call.operation });
    }
  }
  const stuck = furthest.open.reduce((a, b) => (b.end < a.end ? b : a));
  const step = object.step(furthest.state, stuck);
  const message = `${object.name}: no sequence of their operations explains all answers; the longest valid sequence has ${plural(linearizedCount(furthest), "operation")}${"fault" in step ? `, and then ${step.fault}` : ""}`;
  const culprits = [furthest.lastWrite ?? [], stuck.operation].flat();
  return { kind: "illegal", message, culprits, ...counts() };
}

/**
 * Extends `open`, the list of calls that may be linearized next. Every read among them that matches the current state
 * is linearized at once, and so left out of the list.
 */
function linearizeObservations(
  object: SequentialObject,
  calls: readonly ObjectCall[],
  one: SearchConfiguration,
): SearchConfiguration {
  const isLeft = (call: ObjectCall): boolean =>
    !isObservation(call) || "fault" in object.step(one.state, call);
  const open = one.open.filter(isLeft);
  let { next } = one;
  for (
    let call = calls[next];
    call !== undefined && call.start <= earliestEndTime(open);
    call = calls[++next]
  )
    if (isLeft(call)) open.push(call);
  return { ...one, open, next };
}
