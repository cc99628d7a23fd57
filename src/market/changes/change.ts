/**
 * `change()` declares a kind of change that the change feed shows. Orders and cancellations have tables of their own;
 * all other changes are recorded in the journal. A change contains rows as they were after the change.
 */

import { type AnyFields, type Flat, type Member, member, type RecordOf } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { Position } from "../../lib/units.ts";
import type { StockMovement } from "../items/item-stock.ts";
import type { Renderer } from "./renderer.ts";

export interface AnyChange {
  readonly kind: string;
}

/** A row that may name a customer. The position of the command that created the row is its id. */
export interface PersonalRow {
  /** The payment's reference, if it differs from the row's reference. */
  readonly payment?: string;
  readonly position: Position;
  /** The position of the original row, if this row replaces an earlier one. */
  readonly rank?: Position;
  readonly customer?: string;
  readonly reference?: string;
}

export interface RenderedChange {
  /** Distinguishes the change from others of its kind at the same position. */
  readonly number: number;
  /** The change's own JSON properties, without the enclosing braces. */
  readonly details?: string;
}

interface RenderContext {
  readonly position: Position;
  readonly at: number;
  /** The extra JSON properties that the same command's other changes add to its order (see `orderFields` below). */
  readonly orderFields?: string | undefined;
}

interface ChangeBehaviour<T> {
  /** The name of the change's field that may name a customer (a `PersonalRow`), if any. Filters and erasure use it. */
  readonly personal: string | undefined;
  movements(change: T): readonly StockMovement[];
  /** Renders the change for the feed. */
  show(change: T, renderer: Renderer, row: RenderContext): RenderedChange;
  /** Fields that the feed adds to an order of the same command, as JSON without braces. */
  orderFields?(change: T): string | undefined;
  /**
   * Set if the change is a consequence of freed stock, such as a waiting-list offer. The feed shows it after the
   * command's other changes, and without the caller.
   */
  readonly followsStockRelease?: true;
  /** Set if the caller asked for this change, so that the feed shows the caller even with `followsStockRelease`. */
  readonly keepsActor?: true;
  /** Returns a random id, such as a hold's id, under which the store indexes the change's journal row. */
  key?(change: T): Hash128;
}

export interface ChangeKind<T = AnyChange> extends Member<T>, ChangeBehaviour<T> {}

type Tagged<Kind, F> = Flat<{ readonly kind: Kind } & RecordOf<F>>;

export function change<const Kind extends string, F extends AnyFields>(
  description: {
    readonly kind: Kind;
    readonly code: number;
    readonly fields: F;
    readonly personal: NoInfer<keyof F> | undefined;
  } & ChangeBehaviour<Tagged<Kind, F>>,
): ChangeKind<Tagged<Kind, F>> {
  const { kind, code, fields, ...behaviour } = description;
  return { ...(member("kind", kind, code, fields) as Member<never>), ...behaviour };
}

/**
 * The changes of one command, other than new orders and cancellations. The journal and the tables of those two together
 * record everything that happened since the market adopted rules version 4.
 */
export interface JournalRow<Change = AnyChange> {
  readonly position: Position;
  readonly at: number;
  readonly entries: readonly Change[];
}

/** Everything that one command changed. */
export interface ChangeRow<Change = AnyChange> {
  readonly position: Position;
  readonly at: number;
  readonly changes: readonly Change[];
}

/** Returns the changes of one kind from these journal rows, each paired with its row. */
export function changesIn<T extends AnyChange>(
  journal: Iterable<JournalRow>,
  { name }: ChangeKind<T>,
): readonly [change: T, row: JournalRow][] {
  const found: [T, JournalRow][] = [];
  for (const row of journal)
    for (const entry of row.entries) if (entry.kind === name) found.push([entry as T, row]);
  return found;
}
