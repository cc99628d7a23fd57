/**
 * The interface to the model market of random-history.test-support.ts. Features such as holds use it to generate their
 * random operations.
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
 * Random order lines. `drawn` has the lines as generated, and may repeat an item. The other fields have the same lines
 * as a history records them: either `item` and `quantity`, or `lines`.
 */
export type DrawnLines = Pick<Operation, "item" | "quantity" | "lines"> & {
  readonly drawn: readonly OrderedLine[];
};

export interface ModelMarket {
  nextNumber(): number;
  nextPosition(): number;
  itemOf(line: OrderedLine): ModelItem;
  drawLines(): DrawnLines;
  /** Moves the stock for an order or a hold with these lines, or refuses it because of a price or a quantity. */
  trade(side: "buy" | "sell", lines: readonly OrderedLine[]): WriteDecision;
  /** Returns the fields in which an answer reports the current prices of these lines. */
  pricesOf(lines: DrawnLines): Pick<Operation, "value" | "lines">;
}
