/** What the random operations of a feature need of the market in random-history.test-support.ts. */
import type { Operation, OrderedLine } from "./history.ts";

export interface Item {
  readonly name: string;
  quantity: number;
  /** Units in holds. */
  held: number;
  volume: number;
  priceMinor: number;
  position: number;
}

/** The result of a write: its position, or why it was refused. */
export type Decision = Pick<Operation, "item" | "status" | "reason" | "value"> & {
  readonly position: number;
};

export type Interval = Pick<Operation, "client" | "start" | "end">;

/** Lines that may name an item several times, and the fields with which a history records them. */
export type DrawnLines = Pick<Operation, "item" | "quantity" | "lines"> & {
  readonly drawn: readonly OrderedLine[];
};

export interface RandomTrading {
  nextNumber(): number;
  nextPosition(): number;
  itemOf(line: OrderedLine): Item;
  drawLines(): DrawnLines;
  /** Trade the lines, or hold them. */
  trade(side: "buy" | "sell", lines: readonly OrderedLine[]): Decision;
  /** The fields with which an answer reports the current prices. */
  pricesOf(lines: DrawnLines): Pick<Operation, "value" | "lines">;
}
