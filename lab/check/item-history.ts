/**
 * Groups a history's writes and observations by item, sorted by log position, so that each item's quantity, volume and
 * price can be checked.
 */
import {
  type InitialItem,
  type ItemShare,
  itemRefusalReasons,
  type Operation,
  placesOrder,
  positionOf,
  type Recording,
  splitIntoItemShares,
  splitListRows,
} from "./history.ts";
import type { PositionLowerBounds } from "./real-time.ts";
import { type MergedRequests, orderPosition } from "./requests.ts";

/** What an order, cancellation or change did to one item, or may have done. */
export interface ItemEffect {
  readonly operation: Operation;
  readonly share: ItemShare;
  /**
   * The log position at which the operation took effect. If its outcome is unknown, it can only have taken effect after
   * this position.
   */
  readonly position: number;
}

/** The writes and observations of one item. All lists are sorted by log position. */
export interface ItemHistory {
  readonly name: string;
  readonly initial: InitialItem | undefined;
  readonly effects: ItemEffect[];
  /** Effects of writes with unknown outcome. */
  readonly unknown: ItemEffect[];
  /**
   * The operations whose answers showed the item's state: reads, rows of lists, and changes to the item. If the history
   * records every client's requests, this also includes refusals caused by the item's stock or price.
   */
  readonly shown: Operation[];
}

/**
 * Whether the effect is an order, and so adds to the item's traded volume. A look-up of an order (`query`) counts too,
 * because it may be the only evidence of that order. Cancellations and item changes do not count.
 */
export const isTrade = ({ operation }: Pick<ItemEffect, "operation">): boolean =>
  placesOrder(operation) || operation.op === "query";

export function splitHistoryByItem(
  { header, operations }: Recording,
  { writes, orders }: MergedRequests,
  floors: PositionLowerBounds,
): Iterable<ItemHistory> {
  const initial = new Map((header.initial ?? []).map((item) => [item.item, item]));
  const items = new Map<string, ItemHistory>();
  const itemOf = (name: string): ItemHistory => {
    let item = items.get(name);
    if (item === undefined) {
      item = { name, initial: initial.get(name), effects: [], unknown: [], shown: [] };
      items.set(name, item);
    }
    return item;
  };
  const addEffects = (list: "effects" | "unknown", operation: Operation, position: number): void => {
    for (const share of splitIntoItemShares(operation))
      itemOf(share.item)[list].push({ operation, share, position });
  };
  const addShown = (operation: Operation): void => {
    if (operation.item !== undefined && typeof operation.position === "number")
      itemOf(operation.item).shown.push(operation);
  };
  for (const { operation } of orders.values()) {
    const position = orderPosition(operation);
    if (position !== undefined) addEffects("effects", operation, position);
  }
  for (const write of writes) {
    const { operation, outcome } = write;
    const { op, reason } = operation;
    if (outcome === "unknown" && op !== "extend-hold")
      addEffects("unknown", operation, floors.get(write) ?? -1);
    else if (outcome === "refused" && header.complete && itemRefusalReasons.includes(reason))
      addShown(operation);
    else if (outcome === "done" && !placesOrder(operation) && op !== "extend-hold")
      addEffects("effects", operation, positionOf(operation));
    if (outcome === "done" && op === "change") addShown(operation);
  }
  for (const operation of operations) {
    if (operation.status !== 200) continue;
    if (operation.op === "read") addShown(operation);
    else if (operation.op === "list") for (const row of splitListRows(operation)) addShown(row);
  }
  for (const { effects, unknown, shown } of items.values()) {
    effects.sort((a, b) => a.position - b.position);
    unknown.sort((a, b) => a.position - b.position);
    shown.sort((a, b) => positionOf(a) - positionOf(b));
  }
  return items.values();
}
