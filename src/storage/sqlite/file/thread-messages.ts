/** What the store and its threads send each other. */
import type { FailureCode } from "../../../lib/failure.ts";

/** The number of a state's items, and of the rows in its other declared tables. `otherRows` may be too high. */
export interface StateSize {
  readonly items: number;
  readonly otherRows: number;
}

export interface Call {
  readonly id: number;
  readonly name: string;
  readonly args: readonly unknown[];
}

/** Messages from a thread. Nothing follows `failed`. */
export type ThreadReport =
  | { readonly kind: "result"; readonly id: number; readonly result: unknown }
  /** One call has failed, and the thread keeps running. */
  | { readonly kind: "rejected"; readonly id: number; readonly code: FailureCode; readonly message: string }
  /** The disk has become full, or has space again. The thread retries the current call by itself. */
  | { readonly kind: "full"; readonly full: boolean }
  | {
      readonly kind: "failed";
      readonly code: FailureCode;
      readonly message: string;
      /** Whether the failure is a `StoreDamage`. */
      readonly damage: boolean;
    };
