/** Splits a history by item, for the value rules: everything that happened to each item, by position. */
import {
  type InitialItem,
  type ItemShare,
  insufficientStock,
  type Operation,
  placesOrder,
  positionOf,
  priceChanged,
  quantityExceeded,
  type Recording,
  sharesOf,
  splitListRows,
} from "./history.ts";
import type { PositionLowerBounds } from "./real-time.ts";
import { orderPosition, type Requests } from "./requests.ts";

/** What an order, cancellation or change did to one item, or may have done. */
export interface Effect {
  readonly operation: Operation;
  readonly share: ItemShare;
  /** The log position of the effect. If the outcome is unknown, this is an exclusive lower bound. */
  readonly position: number;
}

/** Everything about one item; all lists are sorted by position. */
export interface ItemHistory {
  readonly name: string;
  readonly initial: InitialItem | undefined;
  readonly effects: Effect[];
  /** Effects of writes with unknown outcome. */
  readonly unknown: Effect[];
  /** Reads, rows of lists and changes that show the item; in a complete history also refusals because of it. */
  readonly shown: Operation[];
}

/** The refusal reasons that reveal something about an item's stock or price. */
const itemRefusalReasons: readonly unknown[] = [insufficientStock, quantityExceeded, priceChanged];

/** Orders change the volume; cancellations and changes of items do not. An order may be known only from a query. */
export const isTrade = ({ operation }: Effect): boolean => placesOrder(operation) || operation.op === "query";

export function itemHistories(
  { header, operations }: Recording,
  { writes, orders }: Requests,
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
    for (const share of sharesOf(operation)) itemOf(share.item)[list].push({ operation, share, position });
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
