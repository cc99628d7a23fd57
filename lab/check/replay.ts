/**
 * Replays one item of a complete history in the order of log positions. A read must show the initial value plus all
 * known orders, cancellations and changes up to its position. Any difference must be explained by writes with unknown
 * outcome, or by expired holds. For these, only necessary conditions are checked, so a valid history is never rejected:
 * - Orders with unknown outcome: the units bought and sold must each be the sum of some of these orders' quantities,
 *   and must never decrease.
 * - Cancellations and changes with unknown outcome: they do not show in the traded volume, so afterwards only bounds of
 *   the stock are checked.
 * - Holds: one may expire at any position after its expiry time. The returned units must be the sum of some of these
 *   holds' units, and must never decrease.
 */
import { isRefusedByMaxPerOrder, refusedStockDelta } from "./answers.ts";
import { Cursor } from "./cursor.ts";
import {
  arePresentAndDiffer,
  availableUnitsDelta,
  insufficientStockReason,
  isRefusedByMarket,
  type MarketLimits,
  type Operation,
  positionOf,
  quantityExceededReason,
  totalUnitsDelta,
} from "./history.ts";
import { type ItemEffect, type ItemHistory, isTrade } from "./item-history.ts";
import { PossibleSums } from "./possible-sums.ts";
import type { CheckerRule, ViolationCollector } from "./verdict.ts";

const isExpiry = ({ operation: { op } }: ItemEffect): boolean => op === "expire-hold";

/** The log position of the answer that showed the hold as expired, or infinity if no answer did. */
const reportedExpiryPosition = ({ operation }: ItemEffect): number =>
  operation.position ?? Number.POSITIVE_INFINITY;

/**
 * The replay tries every subset sum of the possibly expired holds, as long as they have at most this many units in
 * total. Beyond that, it checks only the stock's bounds.
 */
const maxEnumeratedExpiredUnits = 1_000;

interface ReplayViolation {
  readonly rule: CheckerRule;
  readonly message: string;
}

/**
 * Replays the item's writes and adds the first violation to `findings`. It stops there, because later violations would
 * be consequences of the first.
 */
export function replayItem(item: ItemHistory, rules: MarketLimits, findings: ViolationCollector): void {
  const { name, initial, shown } = item;
  if (initial === undefined) return;
  /** The item's available units, counting only writes with a known outcome. */
  let knownQuantity = initial.quantity;
  /** The available units plus the held units. */
  let totalUnits = initial.quantity;
  let knownVolume = initial.volume;
  let price = initial.priceMinor;
  /**
   * The log position of the item's last known change. Until the replay reaches a change, it is taken from the first
   * read of the item.
   */
  let lastChangePosition: number | undefined;
  /** The operation that made the item's last known change. */
  let lastChange: Operation | undefined;
  /** Whether any write with unknown outcome may have taken effect by now. */
  let hasUnknownWrites = false;
  /**
   * The possible totals of units bought and sold by orders with unknown outcome. `minUnacknowledgedUnitsBought` and
   * `minUnacknowledgedUnitsSold` are lower bounds on those totals, inferred from later answers.
   */
  const possibleBoughtUnits = new PossibleSums();
  const possibleSoldUnits = new PossibleSums();
  let minUnacknowledgedUnitsBought = 0;
  let minUnacknowledgedUnitsSold = 0;
  /**
   * Whether a cancellation, an item change or a hold's confirmation may have taken effect without its client learning
   * the outcome. `maxAddedUnits`, `maxRemovedUnits` and `possibleNewPrices` record the possible effects.
   */
  let hasUnknownNonTrade = false;
  /**
   * Whether a hold's confirmation with unknown outcome may have placed an order, at the hold's price instead of the
   * current one.
   */
  let hasUnknownConfirmation = false;
  let maxAddedUnits = 0;
  let maxRemovedUnits = 0;
  const possibleNewPrices = new Set<number | undefined>();
  /**
   * The holds that may have expired by now. The next three fields describe their units:
   * - `possibleExpiredUnits`: the totals that any subset of these holds could return to the stock.
   * - `inferredExpiredUnits`: the units that must be back in stock, judging by reads of the item.
   * - `reportedExpiredUnits`: the units of the holds that an answer showed as expired.
   */
  const possiblyExpiredHolds = new Set<ItemEffect>();
  let possibleExpiredUnits = new PossibleSums();
  let inferredExpiredUnits = 0;
  let reportedExpiredUnits = 0;

  const effects = new Cursor(item.effects);
  const unknown = new Cursor(item.unknown);
  const admitBelow = (here: number): void => {
    for (const effect of unknown.takeWhile(({ position }) => position < here)) addPossibleEffect(effect);
  };
  const expired = new Cursor(
    item.unknown.filter(isExpiry).sort((a, b) => reportedExpiryPosition(a) - reportedExpiryPosition(b)),
  );
  const applyUpTo = (here: number): boolean => {
    for (const effect of effects.takeWhile(({ position }) => position <= here)) {
      const { operation, share, position } = effect;
      // Stop the replay if an order is known only from a query that omits its side or quantity: the stock is unknown
      // from here on.
      const isVague = share.quantity === undefined || operation.side === undefined;
      if (operation.op === "query" && isVague) return false;
      admitBelow(position);
      const fault = apply(effect);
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
      recordReportedExpiry(effect);
    const fault = findRefusalViolation(operation) ?? findValueViolation(operation);
    if (fault === undefined) continue;
    findings.add(fault.rule, `${name} at position ${position}: ${fault.message}`, [lastChange, operation]);
    return;
  }
  applyUpTo(Number.POSITIVE_INFINITY);

  /** Records that a write with unknown outcome, or a hold's expiry, may have taken effect by now. */
  function addPossibleEffect(effect: ItemEffect): void {
    const { operation, share } = effect;
    if (isExpiry(effect)) {
      possiblyExpiredHolds.add(effect);
      possibleExpiredUnits.add(share.quantity ?? 0);
      return;
    }
    hasUnknownWrites = true;
    if (isTrade(effect)) {
      (operation.side === "sell" ? possibleSoldUnits : possibleBoughtUnits).add(share.quantity ?? 0);
      if (operation.op !== "confirm-hold") return;
      // The confirmation's units may be subtracted twice: once for the hold, and again if a query later reveals the
      // order. Raise the stock's upper bound to allow for that.
      hasUnknownNonTrade = true;
      hasUnknownConfirmation = true;
      maxAddedUnits += share.quantity ?? 0;
      return;
    }
    const units = availableUnitsDelta(operation, share);
    hasUnknownNonTrade = true;
    maxAddedUnits += Math.max(0, units);
    maxRemovedUnits += Math.max(0, -units);
    possibleNewPrices.add(operation.priceMinor);
  }

  /** Records that an answer showed the hold as expired, so that its units must be back in stock. */
  function recordReportedExpiry(effect: ItemEffect): void {
    if (possiblyExpiredHolds.has(effect)) reportedExpiredUnits += effect.share.quantity ?? 0;
  }

  function apply(effect: ItemEffect): ReplayViolation | undefined {
    const { operation, share, position } = effect;
    const units = availableUnitsDelta(operation, share);
    const what = isTrade(effect) ? `order ${operation.number}` : `the change at ${position}`;
    const existing = totalUnitsDelta(operation, share);
    knownQuantity += units;
    totalUnits += existing;
    lastChangePosition = position;
    lastChange = operation;
    if (isTrade(effect)) knownVolume += share.quantity ?? 0;
    // Skip the price check for an order made from a hold, which has the hold's price instead of the current one. An
    // order that is known only from a query may also have come from a hold.
    const isOfHold = operation.op === "confirm-hold" || (operation.op === "query" && hasUnknownConfirmation);
    if (operation.op === "hold" || (isTrade(effect) && !isOfHold)) {
      if (isUnexpectedPrice(share.priceMinor)) return { rule: "value", message: `${what} has another price` };
      price ??= share.priceMinor;
    } else price = operation.priceMinor ?? price;
    const { most } = availableUnitsBounds();
    const { least } = totalUnitsBounds();
    if (most < 0) return { rule: "negative-stock", message: `the stock is at most ${most} after ${what}` };
    const { maxQuantity = Number.POSITIVE_INFINITY } = rules;
    // Cancellations and returns may raise the stock above the maximum.
    if (existing <= 0 || ["cancel", "return"].includes(operation.op) || least <= maxQuantity)
      return undefined;
    const message = `the stock is at least ${least} after ${what}, but the maximum is ${maxQuantity}`;
    return { rule: "quantity-limit", message };
  }

  /** The highest and lowest possible number of available units. */
  function availableUnitsBounds(): { most: number; least: number } {
    const { most, least } = totalUnitsBounds();
    const held = totalUnits - knownQuantity;
    const returned = Math.max(inferredExpiredUnits, reportedExpiredUnits);
    return { most: most - held + possibleExpiredUnits.total, least: least - held + returned };
  }

  /** The highest and lowest possible number of available plus held units. */
  function totalUnitsBounds(): { most: number; least: number } {
    return {
      most: totalUnits + possibleSoldUnits.total - minUnacknowledgedUnitsBought + maxAddedUnits,
      least: totalUnits - possibleBoughtUnits.total + minUnacknowledgedUnitsSold - maxRemovedUnits,
    };
  }

  function isUnexpectedPrice(told: number | undefined): boolean {
    return arePresentAndDiffer(price, told) && !possibleNewPrices.has(told);
  }

  /**
   * Checks that a refusal for too little or too much stock is justified by some possible stock. If the refusal reports
   * the available units, `findValueViolation` checks that number.
   */
  function findRefusalViolation(operation: Operation): ReplayViolation | undefined {
    if (!isRefusedByMarket(operation)) return undefined;
    const { reason, value } = operation;
    const told = value?.quantity;
    const units = refusedStockDelta(operation);
    const { least } = availableUnitsBounds();
    if (reason === insufficientStockReason && told === undefined && least >= -units)
      return {
        rule: "refused-in-stock",
        message: `${-units} units were refused although at least ${least} were left`,
      };
    const { maxQuantity } = rules;
    if (reason !== quantityExceededReason || maxQuantity === undefined) return undefined;
    const room = Math.max(0, maxQuantity - totalUnitsBounds().most);
    if (isRefusedByMaxPerOrder(operation, rules) || (units > room && (told ?? room) >= room))
      return undefined;
    const message = `${units} units were refused for exceeding the maximum stock, although there was room for at least ${room}`;
    return { rule: "quantity-limit", message };
  }

  /**
   * A refusal for exceeding the maximum stock reports how many more units fit. This checks that figure against the
   * possible total of available and held units.
   */
  function findRemainingCapacityError(operation: Operation): string | undefined {
    const room = operation.value?.quantity;
    const { maxQuantity } = rules;
    // If the refusal says that no more units fit, skip the check: the stock may be anywhere at or above the maximum.
    if (maxQuantity === undefined || !room || isRefusedByMaxPerOrder(operation, rules)) return undefined;
    const { most, least } = totalUnitsBounds();
    const existing = maxQuantity - room;
    return existing >= least && existing <= most
      ? undefined
      : `the refusal reports room for ${room}, although between ${least} and ${most} units exist`;
  }

  /**
   * Checks the price, quantity and volume that an answer shows, and returns the violation, if any. Also records what
   * the answer proves about writes with unknown outcome.
   */
  function findValueViolation(operation: Operation): ReplayViolation | undefined {
    const { value = {} } = operation;
    const fault = isUnexpectedPrice(value.priceMinor)
      ? `the price differs from the expected ${price}`
      : findStockError(operation);
    price ??= value.priceMinor;
    return fault === undefined ? undefined : { rule: "value", message: fault };
  }

  function findStockError(operation: Operation): string | undefined {
    const { quantity, volume } = operation.value ?? {};
    if (operation.reason === quantityExceededReason) return findRemainingCapacityError(operation);
    const isBounded = hasUnknownNonTrade || possibleExpiredUnits.total > maxEnumeratedExpiredUnits;
    if (isBounded) return findStockBoundsError(quantity, volume);
    if (possibleExpiredUnits.total > 0) return findStockErrorWithExpiries(operation);
    return findPositionError(operation) ?? findStockErrorWithUnknownOrders(quantity, volume);
  }

  /**
   * Checks the stock that an answer shows, for an item whose holds may have expired. Some combination of expired holds
   * and orders with unknown outcome must explain it. Returns an error message if none does.
   */
  function findStockErrorWithExpiries(operation: Operation): string | undefined {
    const { quantity, volume } = operation.value ?? {};
    if (quantity === undefined || volume === undefined) return findStockBoundsError(quantity, volume);
    const traded = volume - knownVolume;
    const gain = quantity - knownQuantity;
    const before = Math.max(inferredExpiredUnits, reportedExpiredUnits);
    const solutions: { readonly returned: number; readonly bought: number; readonly sold: number }[] = [];
    for (let returned = before; returned <= possibleExpiredUnits.total; returned++) {
      const bought = (traded - gain + returned) / 2;
      const sold = (traded + gain - returned) / 2;
      const isPossible =
        possibleExpiredUnits.has(returned) &&
        possibleBoughtUnits.has(bought) &&
        possibleSoldUnits.has(sold) &&
        bought >= minUnacknowledgedUnitsBought &&
        sold >= minUnacknowledgedUnitsSold;
      if (isPossible) solutions.push({ returned, bought, sold });
    }
    const [first] = solutions;
    const last = solutions.at(-1);
    if (first === undefined || last === undefined)
      return `quantity ${quantity} and volume ${volume ?? "unknown"}, but the orders and holds imply ${knownQuantity} and ${knownVolume}, plus ${before} to ${possibleExpiredUnits.total} units of expired holds`;
    const isSame = last.returned === inferredExpiredUnits;
    const fault = isSame ? findPositionError(operation) : undefined;
    // If more units have returned, a hold has expired, and that is now the item's last change. Only a read reports the
    // position of that change; after any other answer the position is unknown.
    if (!isSame) lastChangePosition = operation.op === "read" ? positionOf(operation) : undefined;
    inferredExpiredUnits = first.returned;
    minUnacknowledgedUnitsBought = Math.min(...solutions.map(({ bought }) => bought));
    minUnacknowledgedUnitsSold = Math.min(...solutions.map(({ sold }) => sold));
    if (solutions.length === 1 && first.returned === possibleExpiredUnits.total) addExpiredUnitsToStock();
    return fault;
  }

  /** Called once all holds that could have expired are known to have expired. Adds their units to the known stock. */
  function addExpiredUnitsToStock(): void {
    knownQuantity += possibleExpiredUnits.total;
    possiblyExpiredHolds.clear();
    possibleExpiredUnits = new PossibleSums();
    inferredExpiredUnits = 0;
    reportedExpiredUnits = 0;
  }

  /**
   * Checks that a read reports the log position of the item's last known change, and returns an error message if not.
   * The check is skipped if an order with unknown outcome has taken effect.
   */
  function findPositionError(operation: Operation): string | undefined {
    if (operation.op !== "read" || (hasUnknownWrites && operation.value?.volume !== knownVolume))
      return undefined;
    lastChangePosition ??= positionOf(operation);
    if (operation.position === lastChangePosition) return undefined;
    return `nothing changed the item at this position; its last change is at ${lastChangePosition}`;
  }

  function findStockErrorWithUnknownOrders(
    quantity: number | undefined,
    volume: number | undefined,
  ): string | undefined {
    if (quantity === undefined) return undefined;
    const gain = quantity - knownQuantity;
    const fault = `quantity ${quantity} and volume ${volume ?? "unknown"}, but the orders imply ${knownQuantity} and ${knownVolume}`;
    if (volume === undefined)
      return gain >= -possibleBoughtUnits.total && gain <= possibleSoldUnits.total ? undefined : fault;
    const bought = (volume - knownVolume - gain) / 2;
    const sold = (volume - knownVolume + gain) / 2;
    const isPossible =
      possibleBoughtUnits.has(bought) &&
      possibleSoldUnits.has(sold) &&
      possibleBoughtUnits.has(bought - minUnacknowledgedUnitsBought) &&
      possibleSoldUnits.has(sold - minUnacknowledgedUnitsSold);
    minUnacknowledgedUnitsBought = bought;
    minUnacknowledgedUnitsSold = sold;
    return isPossible ? undefined : fault;
  }

  function findStockBoundsError(quantity: number | undefined, volume = knownVolume): string | undefined {
    const traded = volume - knownVolume;
    if (traded < 0 || traded > possibleBoughtUnits.total + possibleSoldUnits.total)
      return `${traded} more units were traded than the orders explain`;
    if (quantity === undefined) return undefined;
    const returned = Math.max(inferredExpiredUnits, reportedExpiredUnits);
    const gain = quantity - knownQuantity;
    if (gain < returned - possibleBoughtUnits.total - maxRemovedUnits)
      return `${returned - gain} fewer units are left than the orders and changes explain`;
    return gain > possibleSoldUnits.total + maxAddedUnits + possibleExpiredUnits.total
      ? `${gain} more units are left than the orders and changes explain`
      : undefined;
  }
}
