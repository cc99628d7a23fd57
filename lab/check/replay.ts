/**
 * Replays one item of a complete history in the sequence of log positions. A read must show the initial value plus all
 * known orders, cancellations and changes up to its position. Any difference must come from writes with unknown
 * outcome.
 *
 * For those writes only necessary conditions are checked, so a valid history is never rejected. The units that orders
 * with unknown outcome bought and sold must be subset sums of their quantities, and must never fall. Cancellations and
 * changes do not show in the volume, so after one with unknown outcome only bounds of the stock are known.
 *
 * A hold may expire at any position after its expiry time. The units that expiries returned must be a subset sum of
 * those holds' units, and must never fall.
 */
import { isRefusedForItsSize, refusedUnits } from "./answers.ts";
import { Cursor } from "./cursor.ts";
import {
  differ,
  existingUnitsOf,
  type InitialItem,
  insufficientStock,
  type MarketRules,
  type Operation,
  positionOf,
  quantityExceeded,
  unitsOf,
} from "./history.ts";
import { type Effect, type ItemHistory, isTrade } from "./item-history.ts";
import { PossibleSums } from "./possible-sums.ts";
import type { Findings, Rule } from "./verdict.ts";

/**
 * Replays the item's writes and adds the first violation to `findings`. It stops there, because later violations would
 * be consequences of the first.
 */
export function replay(item: ItemHistory, rules: MarketRules, findings: Findings): void {
  const { name, initial, shown } = item;
  if (initial === undefined) return;
  const state = new Replay(initial, rules);
  const effects = new Cursor(item.effects);
  const unknown = new Cursor(item.unknown);
  const admitBelow = (here: number): void => {
    for (const effect of unknown.takeWhile(({ position }) => position < here)) state.admit(effect);
  };
  const expired = new Cursor(
    item.unknown.filter(isExpiry).sort((a, b) => reportedExpiryPosition(a) - reportedExpiryPosition(b)),
  );
  const applyUpTo = (here: number): boolean => {
    for (const effect of effects.takeWhile(({ position }) => position <= here)) {
      const { operation, share, position } = effect;
      // If the order is known only from a query that lacks its side or quantity, the stock is unknown from here on.
      const isVague = share.quantity === undefined || operation.side === undefined;
      if (operation.op === "query" && isVague) return false;
      admitBelow(position);
      const fault = state.apply(effect);
      if (fault === undefined) continue;
      findings.add(fault.rule, `${name}: ${fault.message}`, [operation]);
      return false;
    }
    return true;
  };
  for (const operation of shown) {
    const position = positionOf(operation);
    if (!applyUpTo(position)) return;
    admitBelow(position);
    for (const effect of expired.takeWhile((one) => reportedExpiryPosition(one) <= position))
      state.expired(effect);
    const fault = state.refusalFault(operation) ?? state.valueFault(operation);
    if (fault === undefined) continue;
    findings.add(fault.rule, `${name} at position ${position}: ${fault.message}`, [state.last, operation]);
    return;
  }
  applyUpTo(Number.POSITIVE_INFINITY);
}

const isExpiry = ({ operation: { op } }: Effect): boolean => op === "expire-hold";

/** The log position of the answer that showed the hold as expired, or infinity if no answer did. */
const reportedExpiryPosition = ({ operation }: Effect): number =>
  operation.position ?? Number.POSITIVE_INFINITY;

/**
 * If the holds that may have expired total more units than this, the replay checks only bounds of the stock instead of
 * trying every subset sum.
 */
const returnsTriedMax = 1_000;

interface Fault {
  readonly rule: Rule;
  readonly message: string;
}

class Replay {
  readonly #rules: MarketRules;
  /** The item's available units, counting only writes with a known outcome. */
  #quantity: number;
  /** The available units plus the held units. */
  #existing: number;
  #volume: number;
  #price: number | undefined;
  /**
   * The log position of the item's last known change. Before the first change, it is the position that the first read
   * reports.
   */
  #changed: number | undefined;
  /** The operation that made the item's last known change. */
  last: Operation | undefined;
  /** Whether any write with unknown outcome may have taken effect by now. */
  #isUnsure = false;
  /**
   * Of the orders with unknown outcome: the totals that they may have bought and sold. `#bought` and `#sold` are the
   * totals that answers have proved.
   */
  readonly #buys = new PossibleSums();
  readonly #sells = new PossibleSums();
  #bought = 0;
  #sold = 0;
  /**
   * Whether a cancellation, change or confirmation with unknown outcome may have taken effect. `#added`, `#removed` and
   * `#prices` record what such writes may have done.
   */
  #isAmended = false;
  /**
   * Whether a hold's confirmation with unknown outcome may have placed an order, at the hold's price instead of the
   * current one.
   */
  #isConfirmed = false;
  #added = 0;
  #removed = 0;
  readonly #prices = new Set<number | undefined>();
  /**
   * The holds that may have expired by now. `#returns` has the subset sums of their units. The units that must be back
   * in stock are inferred from reads (`#returned`), or reported by answers about the holds (`#expired`).
   */
  readonly #expiring = new Set<Effect>();
  #returns = new PossibleSums();
  #returned = 0;
  #expired = 0;

  constructor({ quantity, volume, priceMinor }: InitialItem, rules: MarketRules) {
    this.#quantity = quantity;
    this.#existing = quantity;
    this.#volume = volume;
    this.#price = priceMinor;
    this.#rules = rules;
  }

  /** Records that a write with unknown outcome, or a hold's expiry, may have taken effect by now. */
  admit(effect: Effect): void {
    const { operation, share } = effect;
    if (isExpiry(effect)) {
      this.#expiring.add(effect);
      this.#returns.add(share.quantity ?? 0);
      return;
    }
    this.#isUnsure = true;
    if (isTrade(effect)) {
      (operation.side === "sell" ? this.#sells : this.#buys).add(share.quantity ?? 0);
      if (operation.op !== "confirm-hold") return;
      // If a query finds the confirmed order, the replay subtracts it like a purchase, although the hold had already
      // taken the units. Allow for the difference.
      this.#isAmended = true;
      this.#isConfirmed = true;
      this.#added += share.quantity ?? 0;
      return;
    }
    const units = unitsOf(operation, share);
    this.#isAmended = true;
    this.#added += Math.max(0, units);
    this.#removed += Math.max(0, -units);
    this.#prices.add(operation.priceMinor);
  }

  /** Records that an answer showed the hold as expired, so that its units must be back in stock. */
  expired(effect: Effect): void {
    if (this.#expiring.has(effect)) this.#expired += effect.share.quantity ?? 0;
  }

  apply(effect: Effect): Fault | undefined {
    const { operation, share, position } = effect;
    const units = unitsOf(operation, share);
    const what = isTrade(effect) ? `order ${operation.number}` : `the change at ${position}`;
    const existing = existingUnitsOf(operation, share);
    this.#quantity += units;
    this.#existing += existing;
    this.#changed = position;
    this.last = operation;
    if (isTrade(effect)) this.#volume += share.quantity ?? 0;
    // An order from a confirmed hold has the hold's price, not the current one. An order that is known only from a
    // query may be such an order.
    const isOfHold = operation.op === "confirm-hold" || (operation.op === "query" && this.#isConfirmed);
    if (operation.op === "hold" || (isTrade(effect) && !isOfHold)) {
      if (this.#isAnotherPrice(share.priceMinor))
        return { rule: "value", message: `${what} has another price` };
      this.#price ??= share.priceMinor;
    } else this.#price = operation.priceMinor ?? this.#price;
    const { most } = this.#bounds();
    const { least } = this.#existingBounds();
    if (most < 0) return { rule: "negative-stock", message: `the stock is at most ${most} after ${what}` };
    const { maxQuantity = Number.POSITIVE_INFINITY } = this.#rules;
    // Cancellations and returns may raise the stock above the maximum.
    if (existing <= 0 || ["cancel", "return"].includes(operation.op) || least <= maxQuantity)
      return undefined;
    const message = `the stock is at least ${least} after ${what}, but the maximum is ${maxQuantity}`;
    return { rule: "quantity-limit", message };
  }

  /** The highest and lowest possible number of available units. */
  #bounds(): { most: number; least: number } {
    const { most, least } = this.#existingBounds();
    const held = this.#existing - this.#quantity;
    const returned = Math.max(this.#returned, this.#expired);
    return { most: most - held + this.#returns.total, least: least - held + returned };
  }

  /** The highest and lowest possible number of available plus held units. */
  #existingBounds(): { most: number; least: number } {
    return {
      most: this.#existing + this.#sells.total - this.#bought + this.#added,
      least: this.#existing - this.#buys.total + this.#sold - this.#removed,
    };
  }

  #isAnotherPrice(told: number | undefined): boolean {
    return differ(this.#price, told) && !this.#prices.has(told);
  }

  /**
   * Checks that a refusal for too little or too much stock is justified by some possible stock. If the refusal reports
   * the available units, `valueFault` checks that number.
   */
  refusalFault(operation: Operation): Fault | undefined {
    if (operation.status !== 409) return undefined;
    const { reason, value } = operation;
    const told = value?.quantity;
    const units = refusedUnits(operation);
    const { least } = this.#bounds();
    if (reason === insufficientStock && told === undefined && least >= -units)
      return {
        rule: "refused-in-stock",
        message: `${-units} units were refused although at least ${least} were left`,
      };
    const { maxQuantity } = this.#rules;
    if (reason !== quantityExceeded || maxQuantity === undefined) return undefined;
    const room = Math.max(0, maxQuantity - this.#existingBounds().most);
    if (isRefusedForItsSize(operation, this.#rules) || (units > room && (told ?? room) >= room))
      return undefined;
    const message = `${units} units were refused for exceeding the maximum stock, although there was room for at least ${room}`;
    return { rule: "quantity-limit", message };
  }

  /**
   * A refusal for exceeding the maximum stock reports how many more units fit. This checks that figure against the
   * possible total of available and held units.
   */
  #existingFault(operation: Operation): string | undefined {
    const room = operation.value?.quantity;
    const { maxQuantity } = this.#rules;
    // If the refusal reports no room at all, the stock may even exceed the maximum.
    if (maxQuantity === undefined || !room || isRefusedForItsSize(operation, this.#rules)) return undefined;
    const { most, least } = this.#existingBounds();
    const existing = maxQuantity - room;
    return existing >= least && existing <= most
      ? undefined
      : `the refusal reports room for ${room}, although between ${least} and ${most} units exist`;
  }

  /**
   * Checks the price, quantity and volume that an answer shows, and returns the violation, if any. Also records what
   * the answer proves about writes with unknown outcome.
   */
  valueFault(operation: Operation): Fault | undefined {
    const { value = {} } = operation;
    const fault = this.#isAnotherPrice(value.priceMinor)
      ? `the price differs from the expected ${this.#price}`
      : this.#stockFault(operation);
    this.#price ??= value.priceMinor;
    return fault === undefined ? undefined : { rule: "value", message: fault };
  }

  #stockFault(operation: Operation): string | undefined {
    const { quantity, volume } = operation.value ?? {};
    if (operation.reason === quantityExceeded) return this.#existingFault(operation);
    const isBounded = this.#isAmended || this.#returns.total > returnsTriedMax;
    if (isBounded) return this.#boundsFault(quantity, volume);
    if (this.#returns.total > 0) return this.#returnsFault(operation);
    return this.#positionFault(operation) ?? this.#tradesFault(quantity, volume);
  }

  /**
   * Extends `#tradesFault` to items whose holds may have expired: some possible sum of the holds' units must explain
   * the stock.
   */
  #returnsFault(operation: Operation): string | undefined {
    const { quantity, volume } = operation.value ?? {};
    if (quantity === undefined || volume === undefined) return this.#boundsFault(quantity, volume);
    const traded = volume - this.#volume;
    const gain = quantity - this.#quantity;
    const before = Math.max(this.#returned, this.#expired);
    const solutions: { readonly returned: number; readonly bought: number; readonly sold: number }[] = [];
    for (let returned = before; returned <= this.#returns.total; returned++) {
      const bought = (traded - gain + returned) / 2;
      const sold = (traded + gain - returned) / 2;
      const isPossible =
        this.#returns.has(returned) &&
        this.#buys.has(bought) &&
        this.#sells.has(sold) &&
        bought >= this.#bought &&
        sold >= this.#sold;
      if (isPossible) solutions.push({ returned, bought, sold });
    }
    const [first] = solutions;
    const last = solutions.at(-1);
    if (first === undefined || last === undefined)
      return `quantity ${quantity} and volume ${volume ?? "unknown"}, but the orders and holds imply ${this.#quantity} and ${this.#volume}, plus ${before} to ${this.#returns.total} units of expired holds`;
    const isSame = last.returned === this.#returned;
    const fault = isSame ? this.#positionFault(operation) : undefined;
    // The expiry changed the item. A read reports the position of that change; other answers leave it unknown.
    if (!isSame) this.#changed = operation.op === "read" ? positionOf(operation) : undefined;
    this.#returned = first.returned;
    this.#bought = Math.min(...solutions.map(({ bought }) => bought));
    this.#sold = Math.min(...solutions.map(({ sold }) => sold));
    if (solutions.length === 1 && first.returned === this.#returns.total) this.#settleReturns();
    return fault;
  }

  /** Called once all holds that could have expired are known to have expired. Adds their units to the known stock. */
  #settleReturns(): void {
    this.#quantity += this.#returns.total;
    this.#expiring.clear();
    this.#returns = new PossibleSums();
    this.#returned = 0;
    this.#expired = 0;
  }

  /** Unless an order with unknown outcome took effect, a read shows the position of the last known change. */
  #positionFault(operation: Operation): string | undefined {
    if (operation.op !== "read" || (this.#isUnsure && operation.value?.volume !== this.#volume))
      return undefined;
    this.#changed ??= positionOf(operation);
    if (operation.position === this.#changed) return undefined;
    return `nothing changed the item at this position; its last change is at ${this.#changed}`;
  }

  #tradesFault(quantity: number | undefined, volume: number | undefined): string | undefined {
    if (quantity === undefined) return undefined;
    const gain = quantity - this.#quantity;
    const fault = `quantity ${quantity} and volume ${volume ?? "unknown"}, but the orders imply ${this.#quantity} and ${this.#volume}`;
    if (volume === undefined)
      return gain >= -this.#buys.total && gain <= this.#sells.total ? undefined : fault;
    const bought = (volume - this.#volume - gain) / 2;
    const sold = (volume - this.#volume + gain) / 2;
    const isPossible =
      this.#buys.has(bought) &&
      this.#sells.has(sold) &&
      this.#buys.has(bought - this.#bought) &&
      this.#sells.has(sold - this.#sold);
    this.#bought = bought;
    this.#sold = sold;
    return isPossible ? undefined : fault;
  }

  #boundsFault(quantity: number | undefined, volume = this.#volume): string | undefined {
    const traded = volume - this.#volume;
    if (traded < 0 || traded > this.#buys.total + this.#sells.total)
      return `${traded} more units were traded than the orders explain`;
    if (quantity === undefined) return undefined;
    const returned = Math.max(this.#returned, this.#expired);
    const gain = quantity - this.#quantity;
    if (gain < returned - this.#buys.total - this.#removed)
      return `${returned - gain} fewer units are left than the orders and changes explain`;
    return gain > this.#sells.total + this.#added + this.#returns.total
      ? `${gain} more units are left than the orders and changes explain`
      : undefined;
  }
}
