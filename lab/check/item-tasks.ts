/**
 * Splits a history by item, as input for the linearizability search. For each item it lists the *tasks*, which are
 * operations that must take effect between their start and end, and the orders with unknown outcome, which may or may
 * not take effect.
 */
import { isRefusedByMaxPerOrder, refusedStockDelta } from "./answers.ts";
import {
  availableUnitsDelta,
  endTimeOf,
  type InitialItem,
  type ItemShare,
  type ItemValue,
  insufficientStockReason,
  type MarketLimits,
  type Operation,
  placesOrder,
  priceChangedReason,
  quantityExceededReason,
  type Recording,
  splitIntoItemShares,
  splitListRows,
} from "./history.ts";
import type { ItemAction } from "./item-model.ts";
import type { MergedRequests, MergedWrite } from "./requests.ts";
import type { ItemTasks, SearchTask } from "./search.ts";

const impossibleAction: ItemAction = { kind: "impossible" };

/**
 * Collects the operations of one item that the linearizability search must put in sequence. `initial` is set only if
 * the history contains every change of the item. In that case, the values in replies are checked exactly. `tradesOnly`
 * says whether the item is changed by orders alone, and by no cancellation, hold or adjustment.
 */
function createTasksBuilder(name: string, initial: InitialItem | undefined, tradesOnly: boolean) {
  const tasks: Omit<SearchTask, "index">[] = [];
  /** Orders with unknown outcome, by the units that they add to the stock. */
  const unknownOrdersByUnits = new Map<number, Operation[]>();
  /** Orders that a query found, although the history has no acknowledgement of them. */
  const ordersFoundByQuery: { readonly units: number; readonly query: Operation }[] = [];

  function add(
    operation: Operation,
    act: ItemAction | undefined,
    start = operation.start,
    end = endTimeOf(operation),
  ): void {
    if (act !== undefined) tasks.push({ operation, start, end, act });
  }

  return {
    add,
    initialState: initial,

    addUnknownOrder(operation: Operation, units: number): void {
      const alike = unknownOrdersByUnits.get(units);
      if (alike === undefined) unknownOrdersByUnits.set(units, [operation]);
      else alike.push(operation);
    },

    addOrderFoundByQuery(query: Operation, units: number): void {
      ordersFoundByQuery.push({ units, query });
    },

    observationAction(value: ItemValue = {}): ItemAction | undefined {
      if (initial !== undefined) return { kind: "shown", value, tradesOnly };
      if ((value.quantity ?? 0) < 0) return impossibleAction;
      return value.volume === undefined ? undefined : { kind: "reached", volume: value.volume };
    },

    build(): ItemTasks {
      const isExact = initial !== undefined;
      const byStart = (a: { readonly start: number }, b: { readonly start: number }): number =>
        a.start - b.start;
      const shapes = [...(isExact ? unknownOrdersByUnits : [])].map(([units, orders]) => {
        return { units, orders: orders.sort(byStart) };
      });
      // If a look-up found an order that was never acknowledged, then one of the requests with unknown outcome must have
      // placed it. Match them by the number of units.
      for (const [units, found] of isExact ? Map.groupBy(ordersFoundByQuery, (one) => one.units) : []) {
        const shape = shapes.findIndex((one) => one.units === units);
        const queries = found.map(({ query }) => query).sort((a, b) => Number(a.number) - Number(b.number));
        for (const [at, query] of queries.entries())
          add(query, { kind: "found-unknown", shape, count: at + 1 });
      }
      const state = {
        quantity: initial?.quantity ?? Number.NaN,
        volume: initial?.volume ?? 0,
        price: initial?.priceMinor,
        held: 0,
        placed: 0,
        lastNumber: -1,
        used: shapes.map(() => 0),
      };
      const sorted = tasks.sort(byStart).map((task, index) => ({ ...task, index }));
      return { name, isExact, initial: state, tasks: sorted, shapes };
    },
  };
}
type ItemTasksBuilder = ReturnType<typeof createTasksBuilder>;

/** Builds the search input for each item. `expiries` are the expiries of holds, which take effect without a request. */
export function buildSearchTasksByItem(
  { header, operations }: Recording,
  { writes, orders }: MergedRequests,
  expiries: readonly MergedWrite[],
): ItemTasks[] {
  const { complete, initial = [], rules = {} } = header;
  const beginnings = new Map(complete ? initial.map((item) => [item.item, item]) : []);
  const amended = new Set<string>();
  for (const { operation, outcome } of writes) {
    if (operation.op === "order" || operation.op === "extend-hold") continue;
    for (const { item } of splitIntoItemShares(operation)) {
      if (outcome === "done") amended.add(item);
      // Stop checking this item's exact values, because its traded volume does not reveal whether this write took
      // effect.
      else if (outcome === "unknown") beginnings.delete(item);
    }
  }
  const items = new Map<string, ItemTasksBuilder>();
  const itemOf = (name: string): ItemTasksBuilder => {
    const item = items.get(name) ?? createTasksBuilder(name, beginnings.get(name), !amended.has(name));
    items.set(name, item);
    return item;
  };

  let lowest = Number.POSITIVE_INFINITY;
  for (const { operation, start, end, outcome } of writes) {
    const { op, number = -1 } = operation;
    if (op === "extend-hold") continue;
    if (placesOrder(operation) && outcome === "done") lowest = Math.min(lowest, number);
    const isKnown = isPlacedOrder(orders.get(number)?.operation);
    for (const share of splitIntoItemShares(operation)) {
      const item = itemOf(share.item);
      if (outcome === "done")
        item.add(operation, successfulWriteToAction(item, operation, share, rules, isKnown), start, end);
      else if (outcome === "refused")
        item.add(operation, refusalToAction(item, operation, rules), start, end);
      else if (outcome === "unknown" && op === "order")
        item.addUnknownOrder(operation, availableUnitsDelta(operation, share));
    }
  }
  for (const { operation, start, end } of expiries) {
    for (const share of splitIntoItemShares(operation)) {
      const item = itemOf(share.item);
      if (item.initialState !== undefined)
        item.add(operation, { kind: "expired", units: share.quantity ?? 0 }, start, end);
    }
  }
  for (const operation of operations) {
    const { op, status, number = -1 } = operation;
    for (const read of op === "read" ? [operation] : splitListRows(operation)) {
      const item = itemOf(read.item ?? "");
      if (status === 200) item.add(read, item.observationAction(read.value));
      else if (status === 404 && item.initialState !== undefined) item.add(read, impossibleAction);
    }
    const order = orders.get(number)?.operation;
    if (op !== "query" || (status !== 200 && status !== 404) || order === undefined) continue;
    for (const share of splitIntoItemShares(order)) {
      const item = itemOf(share.item);
      if (isPlacedOrder(order)) item.add(operation, { kind: "query", number, isFound: status === 200 });
      // Skip orders numbered below `lowest`: they may have been placed before the recording began.
      else if (
        order === operation &&
        number > lowest &&
        order.side !== undefined &&
        share.quantity !== undefined
      )
        item.addOrderFoundByQuery(operation, availableUnitsDelta(order, share));
    }
  }
  return [...items.values()].map((item) => item.build());
}

const isPlacedOrder = (order: Operation | undefined): boolean => order !== undefined && placesOrder(order);

/**
 * Converts a successful write into an action of the item model. If the write refers to an order, `isKnown` says whether
 * the history shows that order being placed.
 */
function successfulWriteToAction(
  item: ItemTasksBuilder,
  operation: Operation,
  share: ItemShare,
  { maxQuantity: quantityMax }: MarketLimits,
  isKnown: boolean,
): ItemAction | undefined {
  const { op, number = -1, priceMinor: newPrice, value = {} } = operation;
  const units = availableUnitsDelta(operation, share);
  const isExact = item.initialState !== undefined;
  const { quantity = 0 } = share;
  // A confirmed hold keeps the price at which it was made, so it says nothing about the item's current price.
  const told = isExact && op !== "confirm-hold" ? { priceMinor: share.priceMinor } : {};
  if (op === "confirm-hold")
    return { kind: "placed", number, units, held: -quantity, traded: quantity, value: told };
  if (op === "order") return { kind: "placed", number, units, traded: quantity, quantityMax, value: told };
  if (op === "hold") return isExact ? { kind: "amended", units, held: quantity, value: told } : undefined;
  if (op === "release-hold")
    return isExact ? { kind: "amended", units, held: -quantity, value: {} } : undefined;
  if (op === "change")
    return isExact ? { kind: "amended", units, quantityMax, newPrice, value } : item.observationAction(value);
  if (!isExact) return isKnown ? { kind: "query", number, isFound: true } : undefined;
  // For a cancellation, check neither the maximum stock nor the price. It may raise the stock above the maximum, and
  // its reply shows the order's price instead of the item's current price.
  const shown = { quantity: value.quantity, volume: value.volume };
  return { kind: "amended", after: isKnown ? number : undefined, units, value: shown };
}

/** Converts a refusal into an observation of the item that caused it, or `undefined` if it reveals nothing. */
function refusalToAction(
  item: ItemTasksBuilder,
  operation: Operation,
  rules: MarketLimits,
): ItemAction | undefined {
  const { op, reason, value } = operation;
  const available = value?.quantity;
  const units = refusedStockDelta(operation);
  const isExact = item.initialState !== undefined;
  if (reason === insufficientStockReason) {
    const isPossible = units < 0 && (available === undefined || (available >= 0 && available < -units));
    if (!isPossible) return impossibleAction;
    return isExact ? { kind: "refused", asked: -units, available } : undefined;
  }
  if (reason === priceChangedReason) return item.observationAction({ priceMinor: value?.priceMinor });
  const { maxQuantity: quantityMax, cancellationsNeedRoom } = rules;
  if (
    reason !== quantityExceededReason ||
    quantityMax === undefined ||
    isRefusedByMaxPerOrder(operation, rules)
  )
    return undefined;
  if (op === "cancel" && cancellationsNeedRoom !== true) return impossibleAction;
  return isExact ? { kind: "refused", asked: units, available, quantityMax } : undefined;
}
