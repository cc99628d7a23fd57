/**
 * What a shop with one item must look like after its operator has gone back in time. Price, stock and orders go back.
 * Erasures, revocations and used order numbers never do. Whoever replaces lost data does not get written-off units back.
 * The model knows nothing of logs, archives or forks.
 */
import assert from "node:assert/strict";

export type Change =
  | { readonly kind: "sell"; readonly customer: string; readonly reference: string }
  | { readonly kind: "erase"; readonly customer: string }
  | { readonly kind: "set-price"; readonly priceMinor: number }
  | { readonly kind: "add-stock"; readonly delta: number }
  | { readonly kind: "add-key" | "revoke-key" | "add-webhook" | "remove-webhook"; readonly name: string };

export interface Order {
  readonly number: number;
  readonly totalMinor: number;
  customer: string | undefined;
  reference: string | undefined;
}

export interface ShopState {
  readonly priceMinor: number;
  readonly quantity: number;
  /** Oldest first, as are the other lists. */
  readonly orders: readonly Order[];
  /** The names of the keys that work or can be resumed. */
  readonly keys: readonly string[];
  /** The last parts of their URLs. */
  readonly webhooks: readonly string[];
}

export class UndoModel {
  state: ShopState = { priceMinor: 1_000, quantity: 1, orders: [], keys: [], webhooks: [] };
  /** The orders of all histories. The states share these objects, so an erasure reaches every state. */
  readonly #orders: Order[] = [];
  readonly #withdrawn = new Set<string>();
  /** The deliveries and removals that led to each state. */
  readonly #supplies = new Map<ShopState, readonly number[]>();

  /** `number` is the one that the market gave to a sale. */
  apply(change: Change, number = Number.NaN): void {
    const state = { ...this.state, ...this.#effectOf(change, number) };
    const supplies = this.#supplies.get(this.state) ?? [];
    this.#supplies.set(state, change.kind === "add-stock" ? [...supplies, change.delta] : supplies);
    this.goTo(state);
  }

  /**
   * What `earlier` becomes if it replaces the state `lost`, which descends from it. Its stock falls by the net loss of
   * the later deliveries and removals, and never rises.
   */
  withWriteOffs(earlier: ShopState, lost: ShopState): ShopState {
    const later = (this.#supplies.get(lost) ?? []).slice(this.#supplies.get(earlier)?.length);
    const net = Math.min(
      0,
      later.reduce((sum, delta) => sum + delta, 0),
    );
    const state = { ...earlier, quantity: earlier.quantity + net };
    this.#supplies.set(state, [...(this.#supplies.get(earlier) ?? []), net]);
    return state;
  }

  /** Returns the orders that are dropped. */
  goTo(state: ShopState): readonly Order[] {
    const dropped = this.state.orders.filter((order) => !state.orders.includes(order));
    const remains = (name: string): boolean => !this.#withdrawn.has(name);
    this.state = { ...state, keys: state.keys.filter(remains), webhooks: state.webhooks.filter(remains) };
    this.#supplies.set(this.state, this.#supplies.get(state) ?? []);
    return dropped;
  }

  #effectOf(change: Change, number: number): Partial<ShopState> {
    const { priceMinor, quantity, orders, keys, webhooks } = this.state;
    switch (change.kind) {
      case "sell": {
        assert.ok(
          this.#orders.every((each) => each.number < number),
          `the number ${number} is not new`,
        );
        const order = {
          number,
          totalMinor: priceMinor,
          customer: change.customer,
          reference: change.reference,
        };
        this.#orders.push(order);
        return { quantity: quantity - 1, orders: [...orders, order] };
      }
      case "erase":
        for (const order of this.#orders.filter(({ customer }) => customer === change.customer))
          [order.customer, order.reference] = [undefined, undefined];
        return {};
      case "set-price":
        return { priceMinor: change.priceMinor };
      case "add-stock":
        return { quantity: quantity + change.delta };
      case "add-key":
        return { keys: [...keys, change.name] };
      case "add-webhook":
        return { webhooks: [...webhooks, change.name] };
      case "revoke-key":
      case "remove-webhook":
        this.#withdrawn.add(change.name);
        return {};
    }
  }
}
