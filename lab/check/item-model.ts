/**
 * A sequential model of one item: the effect of each operation, and whether its answer is possible in a given state. It
 * belongs to the linearizability checker and shares no code with the service.
 *
 * The model has two modes. In the exact mode, the initial state is known and only recorded operations change it.
 * Otherwise, unrecorded clients may also order, restock and change prices. Then any quantity and price may be observed
 * at any time, but the traded volume never falls, and rises with every placed order.
 */
import { unreachable } from "../../src/lib/assert.ts";
import { arePresentAndDiffer, type ItemValue } from "./history.ts";

export interface ItemState {
  /** The available units. NaN means unknown, because clients that the history does not record may change the stock. */
  readonly quantity: number;
  /** Units in holds. */
  readonly held: number;
  /**
   * The units traded so far. It is only a lower bound if clients that the history does not record may also place
   * orders.
   */
  readonly volume: number;
  /** `undefined` until a price is known. */
  readonly price: number | undefined;
  /** `placed` counts the acknowledged orders that have taken effect so far. `lastNumber` is the latest one's number. */
  readonly placed: number;
  readonly lastNumber: number;
  /**
   * How many orders with unknown outcome are assumed to have taken effect. Such orders are grouped if they are
   * interchangeable, and there is one count for each group.
   */
  readonly used: readonly number[];
}

/** A change of an item's stock. If it adds units, the stock plus the units in holds must not exceed `quantityMax`. */
interface StockChange {
  /** The units added to the stock, negative if units are removed. */
  readonly units: number;
  /** Units that enter holds; negative if they leave them. */
  readonly held?: number | undefined;
  readonly quantityMax?: number | undefined;
  /** The item's values after the change, as the answer reported them. */
  readonly value: ItemValue;
}

/** What an operation does to one item, or observes about it. */
export type ItemAction =
  /** A placed order. Orders with lower numbers take effect first. */
  | (StockChange & { readonly kind: "placed"; readonly number: number; readonly traded: number })
  /**
   * A write that is not a trade. For a cancellation, `after` is the number of the cancelled order, which must already
   * have been placed.
   */
  | (StockChange & {
      readonly kind: "amended";
      readonly after?: number | undefined;
      readonly newPrice?: number | undefined;
    })
  /** A hold expires, and its units come back. */
  | { readonly kind: "expired"; readonly units: number }
  /** An exact observation. With `tradesOnly`, only orders change the item, so its volume reflects every stock change. */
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
  /** A query for an order by its number. `isFound` says whether the order existed. */
  | { readonly kind: "query"; readonly number: number; readonly isFound: boolean }
  /** At least `count` of the interchangeable orders with unknown outcome in group `shape` have taken effect. */
  | { readonly kind: "found-unknown"; readonly shape: number; readonly count: number }
  /** No correct market can give this answer. */
  | { readonly kind: "impossible" };

/**
 * Returns the item's state after the action, or `undefined` if the action is impossible in this state. Returns the same
 * object if nothing changes.
 */
export function applyItemAction(state: ItemState, act: ItemAction): ItemState | undefined {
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
      return available < act.asked && !arePresentAndDiffer(act.available, available) ? state : undefined;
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

/**
 * Returns the state if it matches the observed values, otherwise `undefined`. If no price is known yet, the observed
 * price becomes the state's price.
 */
function applyObservation(
  state: ItemState,
  { quantity, volume, priceMinor }: ItemValue,
): ItemState | undefined {
  if (
    arePresentAndDiffer(quantity, state.quantity) ||
    arePresentAndDiffer(volume, state.volume) ||
    arePresentAndDiffer(priceMinor, state.price)
  )
    return undefined;
  return state.price !== undefined || priceMinor === undefined ? state : { ...state, price: priceMinor };
}

/** Whether the action is impossible in this state and in all later ones, so that the search can backtrack early. */
export function isActionNoLongerPossible(state: ItemState, act: ItemAction): boolean {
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
      // Each traded unit raises `volume` by one, and raises or lowers `quantity` by one. So if only trades change the
      // item, `volume` must have grown by at least as much as `quantity` has changed.
      const spare = volume - state.volume - (act.tradesOnly ? Math.abs(quantity - state.quantity) : 0);
      return spare < 0 || (act.tradesOnly && act.value.quantity !== undefined && spare % 2 !== 0);
    }
    default:
      return act.kind === "impossible";
  }
}
