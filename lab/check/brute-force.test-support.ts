/**
 * A brute-force linearizability checker: it tries every permutation of one item's operations, without any optimization.
 * Tests compare the real checker with it on histories of a few operations.
 */
import type { HistoryHeader, Operation } from "./history.ts";

interface State {
  readonly quantity: number;
  readonly volume: number;
  readonly price: number | undefined;
  readonly lastNumber: number;
  /** Numbers of the orders that have been placed. */
  readonly numbers: readonly number[];
}

/** Whether a history of one item is linearizable. No idempotency key may occur twice in the history. */
export function isLinearizableByBruteForce(header: HistoryHeader, operations: readonly Operation[]): boolean {
  const [initial] = header.initial ?? [];
  const told = operations.filter(({ status, op }) => status !== null && (status < 500 || op !== "order"));
  const unknown = operations.filter(({ status, op }) => op === "order" && (status === null || status >= 500));
  const exact = header.complete && initial !== undefined;
  const first = {
    quantity: initial?.quantity ?? 0,
    volume: exact ? initial.volume : 0,
    price: initial?.priceMinor,
    lastNumber: -1,
    numbers: [],
  };
  const from = (state: State, open: readonly Operation[], possible: readonly Operation[]): boolean => {
    if (open.length === 0) return true;
    const next = (one: Operation): boolean =>
      open.every((other) => other === one || !((other.end ?? Number.POSITIVE_INFINITY) < one.start));
    for (const one of open) {
      if (!next(one)) continue;
      const after = exact ? stepWithKnownStock(state, one) : stepWithUnknownStock(state, one);
      if (
        after !== undefined &&
        from(
          after,
          open.filter((other) => other !== one),
          possible,
        )
      )
        return true;
    }
    for (const one of exact ? possible : []) {
      if (!next(one)) continue;
      const after = stepWithKnownStock(state, { ...one, status: 200 });
      if (
        after !== undefined &&
        from(
          after,
          open,
          possible.filter((other) => other !== one),
        )
      )
        return true;
    }
    return false;
  };
  return from(first, told, unknown);
}

function stepWithKnownStock(state: State, operation: Operation): State | undefined {
  const { op, side, quantity = 0, status, number, value } = operation;
  const { quantity: left, volume } = state;
  switch (op) {
    case "order": {
      if (status === 409) {
        if (side === "sell" || left >= quantity) return undefined;
        return value?.quantity === undefined || value.quantity === left ? state : undefined;
      }
      if (side === "buy" && left < quantity) return undefined;
      const after = side === "buy" ? left - quantity : left + quantity;
      return withOrderNumber({ ...state, quantity: after, volume: volume + quantity }, number);
    }
    case "cancel": {
      const after = side === "buy" ? left + quantity : left - quantity;
      return after < 0 || !state.numbers.includes(number ?? -1) ? undefined : { ...state, quantity: after };
    }
    case "change": {
      const { delta = 0, priceMinor = state.price } = operation;
      const after = { ...state, quantity: left + delta, price: priceMinor };
      return after.quantity < 0 || !matchesState(after, operation) ? undefined : after;
    }
    case "read":
      return matchesState(state, operation) ? state : undefined;
    default:
      return state.numbers.includes(number ?? -1) === (status === 200) ? state : undefined;
  }
}

function matchesState(state: State, { value = {} }: Operation): boolean {
  return (
    (value.quantity === undefined || value.quantity === state.quantity) &&
    (value.volume === undefined || value.volume === state.volume) &&
    (value.priceMinor === undefined || value.priceMinor === state.price)
  );
}

function stepWithUnknownStock(state: State, operation: Operation): State | undefined {
  const { op, side, quantity = 0, status, number, value } = operation;
  switch (op) {
    case "order":
      if (status === 409) {
        const available = value?.quantity ?? 0;
        return side === "buy" && available >= 0 && available < quantity ? state : undefined;
      }
      return withOrderNumber({ ...state, volume: state.volume + quantity }, number);
    case "cancel":
      return state.numbers.includes(number ?? -1) ? state : undefined;
    case "change":
    case "read":
      if ((value?.quantity ?? 0) < 0) return undefined;
      if (value?.volume === undefined) return state;
      return value.volume < state.volume ? undefined : { ...state, volume: value.volume };
    default:
      return state.numbers.includes(number ?? -1) === (status === 200) ? state : undefined;
  }
}

/**
 * Records a placed order's number in the state, or returns `undefined` if the number is not higher than the previous
 * one. An order with an unknown outcome has no number, and leaves the state unchanged.
 */
function withOrderNumber(state: State, number: number | undefined): State | undefined {
  if (number === undefined) return state;
  if (number <= state.lastNumber) return undefined;
  return { ...state, lastNumber: number, numbers: [...state.numbers, number] };
}
