/**
 * The description of a kind of change, as the feed of changes shows it. Orders and cancellations have tables of their
 * own; all other changes are recorded in the journal. Rows in a change are as they were after it.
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

export interface ShownChange {
  /** Distinguishes the change from others of its kind at the same position. */
  readonly number: number;
  /** The change's own fields as JSON, without braces. */
  readonly details?: string;
}

interface ShownRow {
  readonly position: Position;
  readonly at: number;
  /** The text produced by `orderFields` of the row's changes. */
  readonly orderFields?: string | undefined;
}

interface ChangeBehaviour<T> {
  /** The field that has a `PersonalRow`, if there is one. Filters and erasure use it. */
  readonly personal: string | undefined;
  movements(change: T): readonly StockMovement[];
  /** Renders the change for the feed. */
  show(change: T, renderer: Renderer, row: ShownRow): ShownChange;
  /** Fields that the feed adds to an order of the same command, as JSON without braces. */
  orderFields?(change: T): string | undefined;
  /**
   * Set if the change results from stock that its command freed. The feed shows it after the command's other changes,
   * without an actor.
   */
  readonly followsStockRelease?: true;
  /** Set if the caller requested the change. The feed then shows the actor despite `followsStockRelease`. */
  readonly keepsActor?: true;
  /** A random id by which the store finds the change's journal row. */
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
 * What one command changed besides orders and cancellations. Together with their rows, the journal tells everything
 * that happened since the market adopted rules version 4.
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
