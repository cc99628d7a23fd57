/**
 * `change()` declares a kind of change that the change feed shows. Orders and cancellations have tables of their own;
 * all other changes are recorded in the journal. A change contains rows as they were after the change.
 */

import { type AnyFields, type Flat, type Member, member, type RecordOf } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { ItemId, Position } from "../../lib/units.ts";
import type { StockMovement } from "../items/item-stock.ts";
import type { Renderer } from "./renderer.ts";

export interface AnyChange {
  readonly kind: string;
}

/**
 * A row that may contain a customer's personal data. Its id is `position`, the log position of the command that created
 * it.
 */
export interface PersonalRow {
  /** The shop's reference for a payment. It is set only if it differs from this row's `reference` field. */
  readonly payment?: string;
  readonly position: Position;
  /** If this row replaces an earlier one: the log position of the command that created the original. */
  readonly rank?: Position;
  readonly customer?: string;
  readonly reference?: string;
}

export interface RenderedChange<Details = object> {
  /** Distinguishes the change from others of its kind at the same position. */
  readonly number: number;
  /** The change's own fields in the feed. */
  readonly details?: Details;
}

interface RenderContext {
  readonly position: Position;
  readonly at: number;
  /** The id of the hold that the same command confirmed (see `ChangeBehaviour.confirmedHold`). */
  readonly confirmedHold?: string | undefined;
}

interface ChangeBehaviour<T, Details> {
  /**
   * The name of this change's field that holds a `PersonalRow` (a row that may name a customer), if it has one. It is
   * used to filter changes by customer, and to erase a customer's data.
   */
  readonly personal: string | undefined;
  stockMovements(change: T): readonly StockMovement[];
  /** Returns the item that got another price by this change, if any. */
  repricedItem?(change: T): ItemId | undefined;
  /** Renders the change for the feed. */
  show(change: T, renderer: Renderer, row: RenderContext): RenderedChange<Details>;
  /** Set for a kind that the feed does not have. Returns the changes that the feed shows in its place. */
  shownAs?(change: T): readonly AnyChange[];
  /** Returns the id of the hold that this change confirmed. The feed adds it to the order of the same command. */
  confirmedHold?(change: T): string | undefined;
  /**
   * Set for a kind of change that happens automatically when stock is freed, such as a waiting-list offer. The change
   * feed shows it after the command's other changes, and does not attribute it to the command's sender.
   */
  readonly followsStockRelease?: true;
  /** Set for a kind that may describe the command's new order, which the feed must show first. */
  readonly followsOrder?: true;
  /**
   * Makes the change feed show who sent the command, even though `followsStockRelease` is set. It is for changes that
   * the caller explicitly requested.
   */
  readonly keepsActor?: true;
  /**
   * Returns the id under which the store indexes this change's journal row, so that it can be looked up later. It must
   * be a random id, such as a hold's id.
   */
  key?(change: T): Hash128;
  /** Returns the hold's id, if the change has the id of a payment that was refused for that hold. */
  refusedHold?(change: T): Hash128 | undefined;
}

export interface ChangeKind<T = AnyChange, Details = object> extends Member<T>, ChangeBehaviour<T, Details> {}

type ChangeOfKind<Kind, F> = Flat<{ readonly kind: Kind } & RecordOf<F>>;

export function change<const Kind extends string, F extends AnyFields, Details extends object = object>(
  description: {
    readonly kind: Kind;
    readonly code: number;
    readonly fields: F;
    readonly personal: NoInfer<keyof F> | undefined;
  } & ChangeBehaviour<ChangeOfKind<Kind, F>, Details>,
): ChangeKind<ChangeOfKind<Kind, F>, NoInfer<Details>> {
  const { kind, code, fields, ...behaviour } = description;
  return { ...(member("kind", kind, code, fields) as Member<never>), ...behaviour };
}

/**
 * One row of the journal: the changes that one command made. New orders and cancellations are left out, because they
 * have tables of their own. Together, the three tables record everything that happened since the market adopted rules
 * version 4.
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
