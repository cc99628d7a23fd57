/** The messages between the SQLite store and its worker threads. */
import type { FailureCode } from "../../../lib/failure.ts";

/**
 * The size of a market's state: its number of items, and the number of rows in its other tables. `otherRows` may be an
 * overestimate.
 */
export interface StateSize {
  readonly items: number;
  readonly otherRows: number;
}

export interface ThreadCall {
  readonly id: number;
  readonly name: string;
  readonly args: readonly unknown[];
}

/** The messages that a worker thread sends to the store. After `failed`, the thread sends nothing more. */
export type ThreadReport =
  | { readonly kind: "result"; readonly id: number; readonly result: unknown }
  /** One call has failed, and the thread keeps running. */
  | { readonly kind: "rejected"; readonly id: number; readonly code: FailureCode; readonly message: string }
  /** The disk has become full, or has space again. The thread retries the current call by itself. */
  | { readonly kind: "full"; readonly full: boolean }
  | { readonly kind: "warning"; readonly message: string }
  | {
      readonly kind: "failed";
      readonly code: FailureCode;
      readonly message: string;
      /** Whether the failure means that the database is corrupt (a `StoreDamage` error). */
      readonly damage: boolean;
    };
