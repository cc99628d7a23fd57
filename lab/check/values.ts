/**
 * Checks the quantities, volumes and prices that clients saw of each item against the item's writes, sorted by log
 * position.
 *
 * In any history, an item has one value at each position, and between two reads its volume rises at least by the known
 * orders between them. A complete history is also replayed exactly (replay.ts).
 *
 * This is the checker's own model of a market; it shares no code with the service.
 */
import { Cursor } from "./cursor.ts";
import {
  arePresentAndDiffer,
  type Operation,
  positionOf,
  type Recording,
  splitIntoItemShares,
} from "./history.ts";
import { type ItemHistory, isTrade, splitHistoryByItem } from "./item-history.ts";
import type { PositionLowerBounds } from "./real-time.ts";
import { replayItem } from "./replay.ts";
import { type MergedRequests, orderPosition } from "./requests.ts";
import type { ViolationCollector } from "./verdict.ts";

export function checkItemValues(
  history: Recording,
  requests: MergedRequests,
  floors: PositionLowerBounds,
  findings: ViolationCollector,
): void {
  const { complete, rules = {} } = history.header;
  const orders = new Map<number, Operation>();
  for (const { operation } of requests.orders.values()) {
    const position = orderPosition(operation);
    if (position !== undefined) orders.set(position, operation);
  }
  for (const item of splitHistoryByItem(history, requests, floors)) {
    const before = findings.total;
    checkValuesAtSamePosition(item, orders, complete, findings);
    if (!complete) checkVolumes(item, findings);
    else if (findings.total === before) replayItem(item, rules, findings);
  }
}

/**
 * Checks three rules: all answers at one log position show the same values of the item; a read at an order's position
 * shows that order's price; and a read never reports the position of an order for another item.
 */
function checkValuesAtSamePosition(
  { name, effects, unknown, shown }: ItemHistory,
  orders: ReadonlyMap<number, Operation>,
  isComplete: boolean,
  findings: ViolationCollector,
): void {
  // Whether a hold may have been confirmed by an unrecorded or unanswered request. If so, an order found by a query may
  // have the hold's price instead of the item's current price.
  const isConfirmed = !isComplete || unknown.some(({ operation }) => operation.op === "confirm-hold");
  let previous: Operation | undefined;
  let read: Operation | undefined;
  let next = 0;
  for (const operation of shown) {
    const { value = {} } = operation;
    const here = positionOf(operation);
    if ((value.quantity ?? 0) < 0) findings.add("negative-stock", `${name}: ${value.quantity}`, [operation]);
    if (operation.status !== 200) continue;
    const isChanged = (["quantity", "volume", "priceMinor"] as const).some((fact) => {
      return previous?.position === here && arePresentAndDiffer(previous.value?.[fact], value[fact]);
    });
    if (isChanged)
      findings.add("value-changed", `${name} has two values at position ${here}`, [previous, operation]);
    previous = operation;
    // Apply the checks below only to reads of a single item. An item in a list carries the position of the whole list,
    // whose last change may concern another item.
    if (operation.op !== "read" || read?.position === here) continue;
    read = operation;
    while ((effects[next]?.position ?? here) < here) next++;
    const effect = effects[next];
    if (effect?.position !== here) {
      const order = orders.get(here);
      if (order === undefined || splitIntoItemShares(order).length === 0) continue;
      const message = `position ${here} belongs to an order of an item other than ${name}`;
      findings.add("foreign-position", message, [order, operation]);
    } else if (
      reportsCurrentPrice(effect.operation, isConfirmed) &&
      arePresentAndDiffer(effect.share.priceMinor, value.priceMinor)
    ) {
      const message = `${name}: the order at position ${here} had another price`;
      findings.add("value", message, [effect.operation, operation]);
    }
  }
}

/**
 * Whether the price in the operation's answer is the item's current price. A cancellation reports the order's price
 * instead, and a confirmation or release reports the hold's price. If `isConfirmed` is true, a queried order may also
 * have a hold's price.
 */
const reportsCurrentPrice = ({ op }: Operation, isConfirmed: boolean): boolean =>
  !["cancel", "confirm-hold", "release-hold", ...(isConfirmed ? ["query"] : [])].includes(op);

/**
 * For incomplete histories: checks that between two reads the item's traded volume rises by at least the units of the
 * known orders.
 */
function checkVolumes({ name, effects, shown }: ItemHistory, findings: ViolationCollector): void {
  const passed = new Cursor(effects);
  let previous: Operation | undefined;
  let units = 0;
  for (const operation of shown) {
    const here = positionOf(operation);
    for (const effect of passed.takeWhile(({ position }) => position <= here))
      if (isTrade(effect)) units += effect.share.quantity ?? 0;
    const volume = operation.value?.volume;
    if (volume === undefined) continue;
    const rise = volume - (previous?.value?.volume ?? Number.NEGATIVE_INFINITY);
    if (rise < units) {
      const message = `${name}: its volume rose by ${rise} from position ${previous?.position} to ${here}, but the orders in between traded ${units} units`;
      findings.add("value", message, [previous, operation]);
      return;
    }
    units = 0;
    previous = operation;
  }
}
