/**
 * Finds the consistency violations in a history of the published protocol. Bazaar's linearizability checker
 * (lab/check/linearizable.ts) judges what the clients saw. The kind of violation is derived from the files at the end
 * of the run: the replicas' order logs, and the catalog's stock.
 *
 * All orders of an item have different quantities, each a power of four, and no order is tried more than three times.
 * So the base-four digits of the stock taken say how often each order took effect.
 *
 * A violation is reported only with a history that the checker rejects, reduced to as few operations as possible
 * (lab/check/minimize.ts).
 */
import type { Operation, Recording } from "../../check/history.ts";
import { checkLinearizable } from "../../check/linearizable.ts";
import { minimizeHistory, type ViolationPredicate } from "../../check/minimize.ts";
import { drawTimeline } from "../../check/timeline.ts";

/** Each kind of violation, with its effect on clients. */
export const violationDescriptions = {
  lost: "an order that was acknowledged is not found, or its number belongs to another order",
  doubled: "one order was applied twice, under two numbers",
  "refused but placed": "an order was refused, although a log contains it",
  unrecorded: "stock was taken more often than the logs record the order",
  "stale read": "an item was shown as it was before an order that was acknowledged",
  "one number twice": "two orders were acknowledged with one number",
} as const;
export type ViolationKind = keyof typeof violationDescriptions;

export interface ProvenViolation {
  readonly kind: ViolationKind;
  /** The smallest history that proves the violation. */
  readonly recording: Recording;
}

/** A line of a replica's order log. */
export interface LoggedOrder {
  readonly number: number;
  readonly name: string;
  readonly quantity: number;
}

/** The replicas' order logs and the catalog's stock, as their files have them after all requests have ended. */
export interface FinalState {
  readonly logs: readonly (readonly LoggedOrder[])[];
  /** The units of each item that the catalog has taken from the stock. */
  readonly taken: ReadonlyMap<string, number>;
}

/**
 * The quantity of an item's nth order, where n is `digit` and counts from 0. Quantities are powers of four, so that the
 * base-four digits of the stock taken show how often each order took effect.
 */
export const quantityOfNthOrder = (digit: number): number => 4 ** digit;

/**
 * The most states that the linearizability checker may explore for one item. A history that needs more is too large to
 * be a useful proof.
 */
const exploredStatesMax = 50_000;

function linearizabilityVerdict(recording: Recording) {
  return checkLinearizable(recording, { configurationsMax: exploredStatesMax }).kind;
}

const violatesLinearizability = (recording: Recording): boolean =>
  linearizabilityVerdict(recording) === "illegal";

/**
 * Returns at most one violation of each kind, each with its smallest proof. `whole` must contain all operations of the
 * run.
 */
export function findViolations(whole: Recording, finalState: FinalState): ProvenViolation[] {
  const found: ProvenViolation[] = [];
  const report = (kind: ViolationKind, recordings: readonly (Recording | undefined)[]): void => {
    const [least] = recordings
      .filter((one) => one !== undefined)
      .sort((a, b) => a.operations.length - b.operations.length);
    if (least !== undefined) found.push({ kind, recording: least });
  };
  const orders = whole.operations.filter(({ op }) => op === "order");
  const ofEffects = (
    isViolation: (effects: OrderEffects, order: Operation) => boolean,
  ): readonly (Recording | undefined)[] =>
    orders
      .filter((order) => isViolation(countOrderEffects(order, finalState), order))
      .map((order) => smallestDuplicationProof(whole, order, finalState));
  report("lost", [minimizeIfViolated(whole, hasLostOrder)]);
  report(
    "doubled",
    ofEffects(({ numbers }) => numbers > 1),
  );
  report(
    "refused but placed",
    ofEffects(({ numbers }, { status }) => numbers > 0 && status === 409),
  );
  report(
    "unrecorded",
    ofEffects(({ taken, numbers }) => taken > numbers),
  );
  const items = whole.header.initial ?? [];
  report(
    "stale read",
    items.map(({ item }) => minimizeIfViolated(historyOfItem(whole, item), hasStaleRead)),
  );
  report("one number twice", [minimizeIfViolated(whole, hasDuplicateOrderNumber)]);
  return found;
}

/** How often one order took effect, in the stock and in the order logs. */
interface OrderEffects {
  /** How many times the catalog took this order's units from the stock. More than once is a violation. */
  readonly taken: number;
  /** Under how many different order numbers the order appears in the replicas' logs. */
  readonly numbers: number;
}

function countOrderEffects(
  { item = "", quantity = 1 }: Operation,
  { logs, taken }: FinalState,
): OrderEffects {
  const lines = logs.flat().filter((line) => line.name === item && line.quantity === quantity);
  return {
    taken: Math.floor((taken.get(item) ?? 0) / quantity) % quantityOfNthOrder(1),
    numbers: new Set(lines.map(({ number }) => number)).size,
  };
}

function minimizeIfViolated(
  recording: Recording,
  hasViolation: (recording: Recording) => boolean,
): Recording | undefined {
  const faulty: ViolationPredicate = (candidate) =>
    hasViolation(candidate) && violatesLinearizability(candidate);
  return faulty(recording) ? minimizeHistory(recording, faulty) : undefined;
}

/**
 * Returns the smallest history that proves that `order` was executed more than once. The checker rejects that history,
 * but would accept it if the client had really sent the duplicates. Returns `undefined` if no client could have noticed
 * the duplication.
 */
function smallestDuplicationProof(
  whole: Recording,
  order: Operation,
  finalState: FinalState,
): Recording | undefined {
  const { header, operations } = historyOfItem(whole, order.item);
  const stale = new Set(findStaleReads({ header, operations }));
  const fresh = { header, operations: operations.filter((operation) => !stale.has(operation)) };
  const faulty: ViolationPredicate = (candidate) => {
    if (!candidate.operations.includes(order) || !violatesLinearizability(candidate)) return false;
    const others = candidate.operations.filter((one) => one !== order);
    return (
      violatesLinearizability(withDuplicateOrders(candidate, others, finalState)) &&
      linearizabilityVerdict(withDuplicateOrders(candidate, candidate.operations, finalState)) === "ok"
    );
  };
  return faulty(fresh) ? minimizeHistory(fresh, faulty) : undefined;
}

/**
 * Returns the history with extra copies of the orders in `some`, as if the clients had placed each as often as it
 * really took effect.
 */
function withDuplicateOrders(
  { header, operations }: Recording,
  some: readonly Operation[],
  finalState: FinalState,
): Recording {
  const more = some
    .filter(({ op }) => op === "order")
    .flatMap((order) => {
      const known = order.status === 409 ? 0 : 1;
      const { number: _, value: __, ...asked } = order;
      const again: Operation = { ...asked, end: null, status: null };
      return Array.from(
        { length: Math.max(0, countOrderEffects(order, finalState).taken - known) },
        () => again,
      );
    });
  return { header, operations: [...operations, ...more] };
}

/** Orders and reads of one item, with its initial state. */
function historyOfItem({ header, operations }: Recording, item: string | undefined): Recording {
  const initial = (header.initial ?? []).filter((one) => one.item === item);
  const some = operations.filter((one) => one.item === item && one.op !== "query");
  return { header: { ...header, initial }, operations: some };
}

const isAcknowledgedOrder = ({ op, status }: Operation): boolean => op === "order" && status === 200;
const endTimeOrInfinity = ({ end }: Operation): number => end ?? Number.POSITIVE_INFINITY;

function hasLostOrder({ operations }: Recording): boolean {
  const placed = operations.filter(isAcknowledgedOrder);
  const queries = operations.filter(({ op }) => op === "query");
  return placed.some((order) =>
    queries.some(({ number, start, status, item, quantity }) => {
      if (number !== order.number || start <= endTimeOrInfinity(order)) return false;
      return status === 404 || item !== order.item || quantity !== order.quantity;
    }),
  );
}

function hasDuplicateOrderNumber({ operations }: Recording): boolean {
  const numbers = operations.filter(isAcknowledgedOrder).map(({ number }) => number);
  return new Set(numbers).size < numbers.length;
}

const hasStaleRead = (recording: Recording): boolean => findStaleReads(recording).length > 0;

/**
 * Returns the stale reads: those that do not reflect an order of their item, although that order was acknowledged
 * before the read began.
 */
function findStaleReads({ header, operations }: Recording): readonly Operation[] {
  const before = header.initial?.[0]?.volume;
  if (before === undefined) return [];
  const placed = operations.filter(isAcknowledgedOrder);
  return operations.filter(({ op, start, value }) => {
    if (op !== "read") return false;
    const known = placed.filter((order) => endTimeOrInfinity(order) < start);
    const least = known.reduce((sum, { quantity = 0 }) => sum + quantity, before);
    const shown = value?.volume ?? least;
    return before <= shown && shown < least;
  });
}

/** Formats a violation as text, with a timeline diagram of the smallest history that proves it. */
export function formatViolation({ kind, recording: { header, operations } }: ProvenViolation): string {
  const items = new Set(operations.flatMap(({ item }) => (item === undefined ? [] : [item])));
  const begins = (header.initial ?? [])
    .filter(({ item }) => items.has(item))
    .map(({ item, quantity, volume }) => `${item} begins with quantity ${quantity}, volume ${volume}\n`);
  const picture = drawTimeline({ header, operations }, operations);
  return `${kind}: ${violationDescriptions[kind]}\n${[...begins, picture].join("\n").replace(/^(?=.)/gm, "    ")}`;
}
