/**
 * Replays one item of a complete history exactly: a read shows the initial value plus all known orders, cancellations
 * and changes up to its position, and any difference must come from those with unknown outcome. For these only
 * necessary conditions are checked, so a valid history is never rejected: the units that orders bought and sold must
 * be sums of their quantities and never fall. Cancellations and changes do not show in volumes, so after one with
 * unknown outcome only bounds of the stock are known.
 *
 * Holds may expire at any position after their time. The units that came back must be a sum of theirs, and never fall.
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

/** The first violation ends the replay, because it would cause further ones. */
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
      // A query did not record what it found, so nothing can be checked after it.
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

/** The position at which an answer says that the hold has expired. */
const reportedExpiryPosition = ({ operation }: Effect): number =>
  operation.position ?? Number.POSITIVE_INFINITY;

/** Above this many returned units, only their bounds are checked. */
const returnsTriedMax = 1_000;

interface Fault {
  readonly rule: Rule;
  readonly message: string;
}

class Replay {
  readonly #rules: MarketRules;
  /** The state according to all known operations. */
  #quantity: number;
  /** The available units plus the held units. */
  #existing: number;
  #volume: number;
  #price: number | undefined;
  /** The position of the item's last known change; before that, the position that reads show. */
  #changed: number | undefined;
  /** The last known change. */
  last: Operation | undefined;
  /** Whether any write with unknown outcome may have taken effect by now. */
  #isUnsure = false;
  /** Units that orders with unknown outcome may have traded, and those that they must have traded. */
  readonly #buys = new PossibleSums();
  readonly #sells = new PossibleSums();
  #bought = 0;
  #sold = 0;
  /** Units that cancellations and changes with unknown outcome may have added and removed, and their prices. */
  #isAmended = false;
  /** Whether a confirmation with unknown outcome may have ordered held units, at a price of their own. */
  #isConfirmed = false;
  #added = 0;
  #removed = 0;
  readonly #prices = new Set<number | undefined>();
  /** Holds that may have expired, the sums of their units, and how many units must have come back. */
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

  /** Consider the possible effect of a write with unknown outcome. */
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
      // If a query finds its order, that looks like a purchase, but the units had left the stock before.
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

  /** An answer says that the hold has expired, so its units are back. */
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
    // A confirmed hold keeps its own price. An order that only a query reports may have been one.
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
    // A cancellation returns its units regardless of the maximum.
    if (existing <= 0 || ["cancel", "return"].includes(operation.op) || least <= maxQuantity)
      return undefined;
    const message = `the stock is at least ${least} after ${what}, but the maximum is ${maxQuantity}`;
    return { rule: "quantity-limit", message };
  }

  /** Bounds of the units that can be bought. */
  #bounds(): { most: number; least: number } {
    const { most, least } = this.#existingBounds();
    const held = this.#existing - this.#quantity;
    const returned = Math.max(this.#returned, this.#expired);
    return { most: most - held + this.#returns.total, least: least - held + returned };
  }

  /** Bounds of the units that exist, held ones included. */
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
   * A refusal for stock must be justified by the possible stock. If the refusal reports the stock, `valueFault` checks
   * it instead.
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

  /** A refusal for exceeding the maximum stock reveals how many units exist. This checks that number. */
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

  /** What is wrong with the values that an answer shows. Remembers what it proves about unknown outcomes. */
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
    // Only a read shows at which position the units came back.
    if (!isSame) this.#changed = operation.op === "read" ? positionOf(operation) : undefined;
    this.#returned = first.returned;
    this.#bought = Math.min(...solutions.map(({ bought }) => bought));
    this.#sold = Math.min(...solutions.map(({ sold }) => sold));
    if (solutions.length === 1 && first.returned === this.#returns.total) this.#settleReturns();
    return fault;
  }

  /** All holds that may have expired have done so. From here on their units are part of the known stock. */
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
