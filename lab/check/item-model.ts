/**
 * A sequential model of one item: the effect of each operation, and whether its answer is possible in a given state.
 * It belongs to the linearizability checker and shares no code with the service.
 *
 * Either the initial state is known and only recorded operations change it, or other clients order, restock and
 * change prices too. Then any quantity and price may be observed at any time, but a volume never falls, and rises
 * with every placed order.
 */
import { unreachable } from "../../src/lib/assert.ts";
import { differ, type ItemValue } from "./history.ts";

export interface ItemState {
  /** The available units, or NaN if unrecorded clients may change them. */
  readonly quantity: number;
  /** Units in holds. */
  readonly held: number;
  /** The units traded so far. If unrecorded clients may order, this is a lower bound. */
  readonly volume: number;
  /** `undefined` until a price is known. */
  readonly price: number | undefined;
  /** How many of the placed orders have taken effect, and the number of the last one. */
  readonly placed: number;
  readonly lastNumber: number;
  /** How many orders with unknown outcome have taken effect, for each shape (a group of interchangeable orders). */
  readonly used: readonly number[];
}

/** A change of the stock that must not bring it, with the units in holds, above `quantityMax`. */
interface StockChange {
  /** The units added to the stock, negative if units are removed. */
  readonly units: number;
  /** Units that enter holds; negative if they leave them. */
  readonly held?: number | undefined;
  readonly quantityMax?: number | undefined;
  /** What the answer showed of the item afterwards. */
  readonly value: ItemValue;
}

/** The effect or observation of an operation. */
export type ItemAction =
  /** An order. Orders take effect in the order of their numbers. */
  | (StockChange & { readonly kind: "placed"; readonly number: number; readonly traded: number })
  /** A cancellation or change, which does not count as a trade. A cancellation comes `after` the order of that number. */
  | (StockChange & {
      readonly kind: "amended";
      readonly after?: number | undefined;
      readonly newPrice?: number | undefined;
    })
  /** A hold expires, and its units come back. */
  | { readonly kind: "expired"; readonly units: number }
  /** `tradesOnly`: only orders change this item, so that every change of its quantity also shows in its volume. */
  | { readonly kind: "shown"; readonly value: ItemValue; readonly tradesOnly: boolean }
  /** An observation of an item that unrecorded clients may change. */
  | { readonly kind: "reached"; readonly volume: number }
  /** A refusal because the stock was too low, or would have exceeded `quantityMax`. */
  | {
      readonly kind: "refused";
      readonly asked: number;
      readonly available: number | undefined;
      readonly quantityMax?: number;
    }
  /** A query that found the order, or did not. */
  | { readonly kind: "query"; readonly number: number; readonly isFound: boolean }
  /** At least `count` orders of this shape with unknown outcome have taken effect. */
  | { readonly kind: "found-unknown"; readonly shape: number; readonly count: number }
  /** No correct market can give this answer. */
  | { readonly kind: "impossible" };

/**
 * The state after an act, or `undefined` if the act is impossible in this state. Returns the same object if nothing
 * changes.
 */
export function step(state: ItemState, act: ItemAction): ItemState | undefined {
  switch (act.kind) {
    case "placed": {
      if (act.number <= state.lastNumber) return undefined;
      const volume = state.volume + act.traded;
      return applyStockChange({ ...state, volume, placed: state.placed + 1, lastNumber: act.number }, act);
    }
    case "amended":
      if (act.after !== undefined && act.after > state.lastNumber) return undefined;
      return applyStockChange({ ...state, price: act.newPrice ?? state.price }, act);
    case "expired":
      return { ...state, quantity: state.quantity + act.units, held: state.held - act.units };
    case "shown":
      return applyObservation(state, act.value);
    case "reached":
      if (act.volume < state.volume) return undefined;
      return act.volume === state.volume ? state : { ...state, volume: act.volume };
    case "refused": {
      const { quantityMax } = act;
      const available =
        quantityMax === undefined ? state.quantity : Math.max(0, quantityMax - state.quantity - state.held);
      return available < act.asked && !differ(act.available, available) ? state : undefined;
    }
    case "query":
      return state.lastNumber >= act.number === act.isFound ? state : undefined;
    case "found-unknown":
      return (state.used[act.shape] ?? 0) >= act.count ? state : undefined;
    case "impossible":
      return undefined;
    default:
      return unreachable(act);
  }
}

function applyStockChange(
  state: ItemState,
  { units, held: entering = 0, quantityMax = Infinity, value }: StockChange,
): ItemState | undefined {
  const quantity = state.quantity + units;
  const held = state.held + entering;
  if (quantity < 0 || (units > 0 && quantity + held > quantityMax)) return undefined;
  return applyObservation({ ...state, quantity, held }, value);
}

/** The state, if it agrees with what was observed. The first observed price holds until the price is changed. */
function applyObservation(
  state: ItemState,
  { quantity, volume, priceMinor }: ItemValue,
): ItemState | undefined {
  if (differ(quantity, state.quantity) || differ(volume, state.volume) || differ(priceMinor, state.price))
    return undefined;
  return state.price !== undefined || priceMinor === undefined ? state : { ...state, price: priceMinor };
}

/** Whether an act has become impossible in every later state. */
export function isTooLate(state: ItemState, act: ItemAction): boolean {
  switch (act.kind) {
    case "placed":
      return act.number <= state.lastNumber;
    case "query":
      return !act.isFound && act.number <= state.lastNumber;
    case "reached":
      return act.volume < state.volume;
    case "shown": {
      const { quantity = state.quantity, volume } = act.value;
      if (volume === undefined) return false;
      // A trade changes both volume and quantity by its units, so the trades up to here must explain the change of the
      // quantity.
      const spare = volume - state.volume - (act.tradesOnly ? Math.abs(quantity - state.quantity) : 0);
      return spare < 0 || (act.tradesOnly && act.value.quantity !== undefined && spare % 2 !== 0);
    }
    default:
      return act.kind === "impossible";
  }
}
