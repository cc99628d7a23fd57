/** What the readers of records hand to a book (book/book.ts). */
import type { OrderNumber } from "../../lib/units.ts";
import type { BookChange, MovementRow } from "../tables/book-change.ts";

export interface Movement extends MovementRow {
  readonly order: OrderNumber;
  readonly position: number;
  readonly at: number;
  /** The refund whose `paidElsewhere` this movement is. */
  readonly refundId?: number;
  /** The movement whose method applies if the command's actor names none. */
  readonly methodOf?: string | undefined;
  /** Set for an older release's correction by amount, which does not say what it takes back. */
  readonly corrects?: "amount" | "method";
}

/** What one record changes. Several can have the same position. */
export interface BookStep extends Omit<BookChange, "movements"> {
  readonly position: number;
  readonly at?: number;
  readonly chargeMinor?: number;
  readonly movements?: readonly Movement[];
  readonly cause?: "copy" | "erasure" | "restore" | "lost-order";
}
