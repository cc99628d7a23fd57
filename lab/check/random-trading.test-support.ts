/**
 * The interface through which a feature's generator of random operations, such as holds, uses the model market in
 * random-history.test-support.ts.
 */
import type { Operation, OrderedLine } from "./history.ts";

export interface ModelItem {
  readonly name: string;
  quantity: number;
  /** Units in holds. */
  held: number;
  volume: number;
  priceMinor: number;
  position: number;
}

/** The model market's answer to a write: its log position and status and, if it was refused, the reason. */
export type WriteDecision = Pick<Operation, "item" | "status" | "reason" | "value"> & {
  readonly position: number;
};

export type ClientInterval = Pick<Operation, "client" | "start" | "end">;

/**
 * Randomly drawn order lines (`drawn`), which may repeat an item, and their form in a history: either `item` and
 * `quantity`, or `lines`.
 */
export type DrawnLines = Pick<Operation, "item" | "quantity" | "lines"> & {
  readonly drawn: readonly OrderedLine[];
};

export interface RandomTrading {
  nextNumber(): number;
  nextPosition(): number;
  itemOf(line: OrderedLine): ModelItem;
  drawLines(): DrawnLines;
  /** Moves the stock for an order or a hold with these lines, or refuses it because of a price or a quantity. */
  trade(side: "buy" | "sell", lines: readonly OrderedLine[]): WriteDecision;
  /** Returns the fields in which an answer reports the current prices of these lines. */
  pricesOf(lines: DrawnLines): Pick<Operation, "value" | "lines">;
}
