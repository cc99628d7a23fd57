/**
 * The linearizability search for one item: the algorithm of Wing and Gong ("Testing and verifying concurrent objects",
 * 1993) with Lowe's cache of configurations that led nowhere ("Testing for linearizability", 2017).
 *
 * A configuration is the set of linearized operations and the resulting state. The set is stored as the *open*
 * operations, which may come next, and the index of the first operation after them. So its size depends on the
 * concurrency, not on the length of the history. At moments without concurrent operations, configurations differ only
 * in their state, so a long history splits into short ones automatically.
 *
 * Three rules reduce the search without losing solutions:
 * - an observation that matches the state is linearized at once, since it changes nothing and waiting cannot help;
 * - a configuration is abandoned when an open operation has become impossible in every later state;
 * - an order with unknown outcome, or the expiry of a hold, is linearized only right before an operation that is
 *   impossible without it, or that begins after the expiry was reported.
 */
import type { Operation } from "./history.ts";
import { applyItemAction, type ItemAction, type ItemState, isActionNoLongerPossible } from "./item-model.ts";

/** An operation that the search must linearize at one moment in [start, end], with its action on the item. */
export interface SearchTask {
  /** The task's index in the list of all tasks. */
  readonly index: number;
  readonly operation: Operation;
  readonly start: number;
  readonly end: number;
  readonly act: ItemAction;
}

/**
 * A group of orders with unknown outcome that differ only in their start times. If the search needs one of them, the
 * earliest will do. So it uses them by start time, and only tracks how many it has used.
 */
export interface UnknownOrderGroup {
  /** The units that each of these orders adds to the stock, negative if it removes units. */
  readonly units: number;
  /** The orders, sorted by start time. */
  readonly orders: readonly Operation[];
}

export interface ItemTasks {
  readonly name: string;
  /** Whether the item's initial state and all its changes are known, so that quantities and prices can be checked. */
  readonly isExact: boolean;
  readonly initial: ItemState;
  /** The tasks, sorted by start time. */
  readonly tasks: readonly SearchTask[];
  readonly shapes: readonly UnknownOrderGroup[];
}

/** A linearized operation, with the state after it. */
interface LinearizedStep {
  readonly operation: Operation;
  readonly state: ItemState;
  readonly previous: LinearizedStep | undefined;
}

interface StateBeforeOptionalStep {
  readonly state: ItemState;
  /**
   * The latest time at which the optional step (a hold's expiry, or an order with unknown outcome) can have happened.
   * Normally the search tries only operations that need the optional step right after it. Operations that begin after
   * this time are exempt from that rule.
   */
  readonly until: number;
}

interface SearchConfiguration {
  readonly state: ItemState;
  /** The tasks that may be linearized next: each began before any other remaining task ended. */
  readonly open: readonly SearchTask[];
  /** The index of the first task that is neither linearized nor in `open`. */
  readonly next: number;
  readonly last: LinearizedStep | undefined;
  /** The state before the last step, if that step was an order with unknown outcome or an expiry. */
  readonly unaided: StateBeforeOptionalStep | undefined;
  /**
   * Whether the search has already tried each of the `open` operations as the next step. If so, only orders with
   * unknown outcome and hold expiries remain to be tried.
   */
  readonly isTried: boolean;
}

/** The longest valid sequence of operations that a failed search found, and why it cannot be extended. */
export interface DeadEnd {
  /** The number of linearized operations. */
  readonly placed: number;
  /** The last few linearized operations, in order. */
  readonly last: readonly LinearizedStep[];
  readonly state: ItemState;
  /** The operation that must be linearized next, but is impossible in `state`. */
  readonly stuck: Operation;
  /** The other operations whose start and end times allow them to be linearized next. */
  readonly open: readonly Operation[];
}

export type SearchResult =
  | { readonly kind: "ok"; readonly configurations: number }
  | { readonly kind: "illegal"; readonly configurations: number; readonly deadEnd: DeadEnd }
  | { readonly kind: "undecided"; readonly configurations: number };

/** The maximum number of linearized operations that an explanation lists. */
const maxListedSteps = 6;
/**
 * Used to estimate the search's memory. Each search state (configuration) has one counter per `UnknownOrderGroup`. This
 * many counters take as much memory as the rest of the state.
 */
const baseStateSizeInCounters = 16;

export function searchLinearization(item: ItemTasks, configurationsMax: number): SearchResult {
  const { tasks, shapes, initial: state } = item;
  const queue = createConfigurationQueue();
  const seen = new Set<string>();
  let configurations = 0;
  const beginning = { state, open: [], next: 0, last: undefined, unaided: undefined, isTried: false };
  let furthest = linearizeObservations(tasks, beginning);
  queue.add(furthest);
  for (let one = queue.take(); one !== undefined; one = queue.take()) {
    if (one.next === tasks.length && one.open.every(isExpiry)) return { kind: "ok", configurations };
    if (configurations >= configurationsMax) return { kind: "undecided", configurations };
    if (one.isTried) {
      const aided = [...successorsByExpiry(item, one), ...successorsByUnknownOrder(item, one)];
      for (const next of aided) queue.add(next);
      configurations += aided.length * Math.ceil(shapes.length / baseStateSizeInCounters);
      continue;
    }
    if (linearizedCount(one) > linearizedCount(furthest)) furthest = one;
    const key = configurationCacheKey(one);
    if (seen.has(key) || one.open.some(({ act }) => isActionNoLongerPossible(one.state, act))) continue;
    seen.add(key);
    configurations++;
    for (const next of successorsByTask(item, one)) queue.add(next);
    if (shapes.length > 0 || one.open.some(isExpiry)) queue.add({ ...one, isTried: true });
  }
  return { kind: "illegal", configurations, deadEnd: toDeadEnd(furthest) };
}

function configurationCacheKey({ state, open, next }: SearchConfiguration): string {
  const { quantity, volume, price, used } = state;
  return `${next} ${open.map(({ index }) => index)} ${used} ${quantity} ${volume} ${price}`;
}

const isExpiry = ({ act }: SearchTask): boolean => act.kind === "expired";

/** The configuration after linearizing `operation`, which leads to `state`. `until` is given for an optional step. */
function successor(
  tasks: readonly SearchTask[],
  one: SearchConfiguration,
  step: Pick<LinearizedStep, "operation" | "state"> & { readonly task?: SearchTask },
  until?: number,
): SearchConfiguration {
  const { operation, state, task } = step;
  const open = one.open.filter((other) => other !== task);
  const last = { operation, state, previous: one.last };
  const unaided = until === undefined ? undefined : { state: one.state, until };
  return linearizeObservations(tasks, { state, open, next: one.next, last, unaided, isTried: false });
}

/**
 * Returns one successor search state for each operation that may come next and is possible in the current state.
 * Expiries of holds are left to `successorsByExpiry`.
 */
function successorsByTask({ tasks }: ItemTasks, one: SearchConfiguration): SearchConfiguration[] {
  const { state, open, unaided } = one;
  return open.flatMap((task) => {
    const { operation, act } = task;
    const after = isExpiry(task) ? undefined : applyItemAction(state, act);
    if (after === undefined) return [];
    if (
      unaided !== undefined &&
      task.start <= unaided.until &&
      applyItemAction(unaided.state, act) !== undefined
    )
      return [];
    return [successor(tasks, one, { operation, state: after, task })];
  });
}

/**
 * Returns one successor search state for each hold expiry that may come next, if its hold has already been linearized.
 */
function successorsByExpiry({ tasks }: ItemTasks, one: SearchConfiguration): SearchConfiguration[] {
  const { state, open } = one;
  return open.filter(isExpiry).flatMap((task) => {
    const { operation, act, end: until } = task;
    const isMade = !open.some(
      (other) => other.operation.op === "hold" && other.operation.hold === operation.hold,
    );
    const after = isMade ? applyItemAction(state, act) : undefined;
    return after === undefined ? [] : [successor(tasks, one, { operation, state: after, task }, until)];
  });
}

/**
 * Returns one successor configuration for each `UnknownOrderGroup`, in which the next of its orders with unknown outcome takes
 * effect.
 */
function successorsByUnknownOrder(
  { tasks, shapes }: ItemTasks,
  one: SearchConfiguration,
): SearchConfiguration[] {
  const { state, open } = one;
  const deadline = Math.min(...open.map(({ end }) => end));
  return shapes.flatMap(({ units, orders }, shape) => {
    const count = state.used[shape] ?? 0;
    const operation = orders[count];
    const quantity = state.quantity + units;
    if (operation === undefined || operation.start > deadline || quantity < 0) return [];
    const used = state.used.with(shape, count + 1);
    const after = { ...state, quantity, volume: state.volume + Math.abs(units), used };
    return [successor(tasks, one, { operation, state: after }, Infinity)];
  });
}

const linearizedCount = ({ next, open }: SearchConfiguration): number => next - open.length;

/**
 * Adds the operations that may now come next to `open`. Each read-only operation whose answer matches the current state
 * is linearized at once.
 */
function linearizeObservations(
  tasks: readonly SearchTask[],
  configuration: SearchConfiguration,
): SearchConfiguration {
  const { state } = configuration;
  let { open, next, last, unaided } = configuration;
  for (let isDone = false; !isDone;) {
    const candidates = [...open];
    let deadline = Math.min(...open.map(({ end }) => end));
    for (let task = tasks[next]; task !== undefined && task.start <= deadline; task = tasks[++next]) {
      candidates.push(task);
      deadline = Math.min(deadline, task.end);
    }
    open = candidates.filter(({ operation, act }) => {
      if (
        act.kind === "placed" ||
        act.kind === "amended" ||
        act.kind === "expired" ||
        applyItemAction(state, act) !== state
      )
        return true;
      last = { operation, state, previous: last };
      return false;
    });
    isDone = open.length === candidates.length;
    if (!isDone) unaided = undefined;
  }
  return { ...configuration, open, next, last, unaided };
}

/**
 * A priority queue of search configurations: the one with the most linearized operations comes first, and ties are
 * first in, first out.
 */
function createConfigurationQueue() {
  const levels = new Map<number, { readonly added: SearchConfiguration[]; taken: number }>();
  let highest = 0;
  return {
    add(one: SearchConfiguration): void {
      const count = linearizedCount(one);
      const known = levels.get(count);
      if (known === undefined) levels.set(count, { added: [one], taken: 0 });
      else known.added.push(one);
      highest = Math.max(highest, count);
    },

    take(): SearchConfiguration | undefined {
      for (; highest >= 0; highest--) {
        const level = levels.get(highest);
        const one = level?.added[level.taken++];
        if (one !== undefined) return one;
        levels.delete(highest);
      }
      return undefined;
    },
  };
}

function toDeadEnd(one: SearchConfiguration): DeadEnd {
  const { state, open } = one;
  const last: LinearizedStep[] = [];
  for (let step = one.last; step !== undefined && last.length < maxListedSteps; step = step.previous)
    last.unshift(step);
  const tooLate = open.find(({ act }) => isActionNoLongerPossible(state, act));
  const stuck = tooLate ?? open.reduce((a, b) => (b.end < a.end ? b : a));
  return {
    placed: linearizedCount(one),
    last,
    state,
    stuck: stuck.operation,
    open: open.filter((task) => task !== stuck).map(({ operation }) => operation),
  };
}
