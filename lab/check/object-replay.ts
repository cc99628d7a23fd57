/**
 * Checks the recorded calls on a *sequential object*: a group of items that one reference model describes. The calls
 * are replayed on the model, ordered by their log positions.
 *
 * A read must match the model's state at the read's own position. To rule out stale reads, it must also match the state
 * at the highest position that any answer had reported before the read began.
 *
 * Events without a request, such as expiries, have no known position. So the replay keeps every state that they may
 * have led to.
 */
import { Cursor } from "./cursor.ts";
import { endTimeOf, type Operation, positionOf } from "./history.ts";
import type { MergedRequests } from "./requests.ts";
import {
  collectCheckableCalls,
  isObservation,
  type ObjectCall,
  type SequentialObject,
} from "./sequential-object.ts";
import type { ViolationCollector } from "./verdict.ts";

/** If more states than this are possible, the replay stops without a verdict, rather than risk a false violation. */
const maxPossibleStates = 1_024;

interface CallAtPosition {
  readonly call: ObjectCall;
  readonly position: number;
  /**
   * The operation whose answer had reported `position` before this read began. Set only if the read is checked at that
   * position instead of its own.
   */
  readonly seen?: Operation | undefined;
}

/**
 * Replays the object's calls and adds the first violation to `findings`. It stops there, because later violations would
 * be consequences of the first.
 */
export function replayObject(
  object: SequentialObject,
  operations: readonly Operation[],
  requests: MergedRequests,
  findings: ViolationCollector,
): void {
  let states: readonly unknown[] = [object.initial];
  let lastWrite: Operation | undefined;
  for (const { call, position, seen } of orderCallsByPosition(object, operations, requests)) {
    const possible = addStatesAfterUnrequestedEvents(object, states, call.end);
    if (possible.length > maxPossibleStates) return;
    const steps = possible.map((state) => object.step(state, call));
    states = steps.flatMap((step) => ("state" in step ? [step.state] : []));
    const [first] = steps;
    if (states.length === 0 && first !== undefined && "fault" in first) {
      const message = `${object.name} at position ${position}: ${first.fault}`;
      findings.add(seen === undefined ? "value" : "older-state", message, [lastWrite, seen, call.operation]);
      return;
    }
    if (!isObservation(call)) lastWrite = call.operation;
  }
}

function orderCallsByPosition(
  object: SequentialObject,
  operations: readonly Operation[],
  requests: MergedRequests,
): readonly CallAtPosition[] {
  const { calls, unknownFrom } = collectCheckableCalls(object, operations, requests);
  const answers = new Cursor(operations.toSorted((a, b) => endTimeOf(a) - endTimeOf(b)));
  let seen: Operation | undefined;
  const seeBefore = (time: number): number => {
    for (const answer of answers.takeWhile((one) => endTimeOf(one) < time))
      if (positionOf(answer) > positionOf(seen)) seen = answer;
    return positionOf(seen);
  };
  const checkpoints: CallAtPosition[] = [];
  for (const call of calls) {
    const [position, floor] = [positionOf(call.operation), seeBefore(call.start)];
    if (position >= 0) checkpoints.push({ call, position });
    if (position >= 0 && floor > position && isObservation(call))
      checkpoints.push({ call, position: floor, seen });
  }
  const known = seeBefore(unknownFrom);
  const rank = ({ call }: CallAtPosition): number => Number(isObservation(call));
  return checkpoints
    .filter(({ position }) => position <= known)
    .sort((a, b) => a.position - b.position || rank(a) - rank(b));
}

function addStatesAfterUnrequestedEvents(
  object: SequentialObject,
  states: readonly unknown[],
  time: number,
): readonly unknown[] {
  if (states.length === 1 && object.unrequested(states[0], time).length === 0) return states;
  const found = new Map(states.map((state) => [object.keyOf(state), state]));
  // A `Map` iterator also visits entries that are added during the loop, so this finds all reachable states.
  for (const state of found.values()) {
    if (found.size > maxPossibleStates) break;
    for (const next of object.unrequested(state, time)) found.set(object.keyOf(next), next);
  }
  return [...found.values()];
}
