/**
 * The search for a valid order of one item's operations: the algorithm of Wing and Gong ("Testing and verifying
 * concurrent objects", 1993) with Lowe's cache of configurations that led nowhere ("Testing for linearizability",
 * 2017).
 *
 * A configuration is the set of placed operations and the resulting state. The set is stored as the operations that
 * may come next and the first one behind them. So its size depends on the concurrency, not on the length of the
 * history. At moments without concurrent operations only the possible states remain, so that a long history splits
 * into short ones automatically.
 *
 * Three rules reduce the search without losing solutions:
 * - an observation that fits the state changes nothing, so it is placed at once: later it can only be harder;
 * - a configuration is given up when an open operation has become impossible in every later state;
 * - an order with unknown outcome, or the expiry of a hold, is placed only right before an operation that is impossible
 *   without it, or that begins after the expiry was reported.
 */
import type { Operation } from "./history.ts";
import { type ItemAction, type ItemState, isTooLate, step } from "./item-model.ts";

/** An operation that took effect at one moment in [start, end]. */
export interface Task {
  /** The task's index in the list of all tasks. */
  readonly index: number;
  readonly operation: Operation;
  readonly start: number;
  readonly end: number;
  readonly act: ItemAction;
}

/**
 * Orders with unknown outcome that differ only in their starts. If one of them is needed, the earliest one is
 * sufficient. So they are used in that order, and only their number matters.
 */
export interface Shape {
  /** The units that each of these orders adds to the stock, negative if it removes units. */
  readonly units: number;
  /** The orders, sorted by start time. */
  readonly orders: readonly Operation[];
}

export interface ItemTasks {
  readonly name: string;
  /** Whether values are checked exactly. */
  readonly isExact: boolean;
  readonly initial: ItemState;
  /** The tasks, sorted by start time. */
  readonly tasks: readonly Task[];
  readonly shapes: readonly Shape[];
}

/** A linearized operation, with the state after it. */
interface Step {
  readonly operation: Operation;
  readonly state: ItemState;
  readonly previous: Step | undefined;
}

interface StateBeforeOptionalStep {
  readonly state: ItemState;
  /** The latest time of the last step. An operation that begins later may follow even if it did not need that step. */
  readonly until: number;
}

interface Configuration {
  readonly state: ItemState;
  /** Tasks that may come next: open ones that began before any open one ended. */
  readonly open: readonly Task[];
  /** The index of the first task after the open tasks. */
  readonly next: number;
  readonly last: Step | undefined;
  /** The state before the last step, if that step was an order with unknown outcome or an expiry. */
  readonly unaided: StateBeforeOptionalStep | undefined;
  /** Whether the open tasks have been tried: only orders with unknown outcome and expiries are left. */
  readonly isTried: boolean;
}

/** The longest valid order that was found. */
export interface DeadEnd {
  /** The number of linearized operations. */
  readonly placed: number;
  /** The last few linearized operations, in order. */
  readonly last: readonly Step[];
  readonly state: ItemState;
  /** The operation that must be placed next, but cannot. */
  readonly stuck: Operation;
  /** Other open operations at that point. */
  readonly open: readonly Operation[];
}

export type SearchResult =
  | { readonly kind: "ok"; readonly configurations: number }
  | { readonly kind: "illegal"; readonly configurations: number; readonly deadEnd: DeadEnd }
  | { readonly kind: "undecided"; readonly configurations: number };

/** The maximum number of linearized operations that an explanation lists. */
const stepsListedMax = 6;
/** A configuration has a count for each shape. This many counts take as much memory as the rest of the configuration. */
const shapesPerConfiguration = 16;

export function search(item: ItemTasks, configurationsMax: number): SearchResult {
  const { tasks, shapes, initial: state } = item;
  const queue = new Queue();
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
      configurations += aided.length * Math.ceil(shapes.length / shapesPerConfiguration);
      continue;
    }
    if (linearizedCount(one) > linearizedCount(furthest)) furthest = one;
    const key = keyOf(one);
    if (seen.has(key) || one.open.some(({ act }) => isTooLate(one.state, act))) continue;
    seen.add(key);
    configurations++;
    for (const next of successorsByTask(item, one)) queue.add(next);
    if (shapes.length > 0 || one.open.some(isExpiry)) queue.add({ ...one, isTried: true });
  }
  return { kind: "illegal", configurations, deadEnd: deadEndOf(furthest) };
}

function keyOf({ state, open, next }: Configuration): string {
  const { quantity, volume, price, used } = state;
  return `${next} ${open.map(({ index }) => index)} ${used} ${quantity} ${volume} ${price}`;
}

const isExpiry = ({ act }: Task): boolean => act.kind === "expired";

/** The configurations after each of the open tasks that is possible now, without expiries. */
function successorsByTask({ tasks }: ItemTasks, one: Configuration): Configuration[] {
  const { state, open, unaided, last: previous } = one;
  return open.flatMap((task) => {
    const { operation, act } = task;
    const after = isExpiry(task) ? undefined : step(state, act);
    if (after === undefined) return [];
    if (unaided !== undefined && task.start <= unaided.until && step(unaided.state, act) !== undefined)
      return [];
    const last = { operation, state: after, previous };
    const left = open.filter((other) => other !== task);
    return [linearizeObservations(tasks, { ...one, state: after, open: left, last, unaided: undefined })];
  });
}

/** The configurations after the expiry of a hold that has been made. */
function successorsByExpiry({ tasks }: ItemTasks, one: Configuration): Configuration[] {
  const { state, open, last: previous } = one;
  return open.filter(isExpiry).flatMap((task) => {
    const { operation, act, end: until } = task;
    const isMade = !open.some(
      (other) => other.operation.op === "hold" && other.operation.hold === operation.hold,
    );
    const after = isMade ? step(state, act) : undefined;
    if (after === undefined) return [];
    const left = open.filter((other) => other !== task);
    const last = { operation, state: after, previous };
    return [
      linearizeObservations(tasks, {
        ...one,
        state: after,
        open: left,
        last,
        unaided: { state, until },
        isTried: false,
      }),
    ];
  });
}

/** The configurations after an order with unknown outcome, one of each shape. */
function successorsByUnknownOrder({ tasks, shapes }: ItemTasks, one: Configuration): Configuration[] {
  const { state, open, last: previous } = one;
  const deadline = Math.min(...open.map(({ end }) => end));
  return shapes.flatMap(({ units, orders }, shape) => {
    const count = state.used[shape] ?? 0;
    const operation = orders[count];
    const quantity = state.quantity + units;
    if (operation === undefined || operation.start > deadline || quantity < 0) return [];
    const used = state.used.with(shape, count + 1);
    const after = { ...state, quantity, volume: state.volume + Math.abs(units), used };
    const last = { operation, state: after, previous };
    return [
      linearizeObservations(tasks, {
        ...one,
        state: after,
        last,
        unaided: { state, until: Infinity },
        isTried: false,
      }),
    ];
  });
}

const linearizedCount = ({ next, open }: Configuration): number => next - open.length;

/** Adds the tasks that may now come next, and linearizes the observations that match the state. */
function linearizeObservations(tasks: readonly Task[], configuration: Configuration): Configuration {
  const { state } = configuration;
  let { open, next, last, unaided } = configuration;
  for (let isDone = false; !isDone; ) {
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
        step(state, act) !== state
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

/** Returns the configurations with the most placed operations first, and of these the one that was added first. */
class Queue {
  readonly #levels = new Map<number, { readonly added: Configuration[]; taken: number }>();
  #highest = 0;

  add(one: Configuration): void {
    const level = linearizedCount(one);
    const known = this.#levels.get(level);
    if (known === undefined) this.#levels.set(level, { added: [one], taken: 0 });
    else known.added.push(one);
    this.#highest = Math.max(this.#highest, level);
  }

  take(): Configuration | undefined {
    for (; this.#highest >= 0; this.#highest--) {
      const level = this.#levels.get(this.#highest);
      const one = level?.added[level.taken++];
      if (one !== undefined) return one;
      this.#levels.delete(this.#highest);
    }
    return undefined;
  }
}

function deadEndOf(one: Configuration): DeadEnd {
  const { state, open } = one;
  const last: Step[] = [];
  for (let step = one.last; step !== undefined && last.length < stepsListedMax; step = step.previous)
    last.unshift(step);
  const tooLate = open.find(({ act }) => isTooLate(state, act));
  const stuck = tooLate ?? open.reduce((a, b) => (b.end < a.end ? b : a));
  return {
    placed: linearizedCount(one),
    last,
    state,
    stuck: stuck.operation,
    open: open.filter((task) => task !== stuck).map(({ operation }) => operation),
  };
}
