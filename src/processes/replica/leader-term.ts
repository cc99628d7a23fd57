/**
 * Tracks the entries that this replica appends during one term as leader. Tracking begins once the replica has applied
 * everything that earlier leaders appended. From then on only this replica appends commands, so it knows the position
 * of each command long before the command is applied.
 */

import { assert } from "../../lib/assert.ts";
import { type LogIndex, type Position, position, type Term } from "../../lib/units.ts";
import { combinePendingEffects, type UnappliedEntries, type WriteSet } from "../../market/core/write-set.ts";
import type { ItemRow } from "../../market/tables/rows.ts";

/** An entry of this term that is appended and not yet applied. */
interface PendingEntry {
  readonly index: LogIndex;
  /** The market's position after the entry's last command. */
  readonly position: Position;
  readonly writeSet: WriteSet;
  /** The number of items in the market when the entry was appended. */
  readonly itemCount: number;
}

export class LeaderTerm {
  readonly term: Term;
  /** When the term began, in monotonic milliseconds. */
  readonly startedMs = performance.now();
  #position: Position;
  /** The entries that are appended and not yet applied, ascending by index. The log limits how many can be uncommitted. */
  readonly #unappliedEntries: PendingEntry[] = [];

  /** `applied` is the market's position after applying every entry that was in the log when the term began. */
  constructor(term: Term, applied: Position) {
    this.term = term;
    this.#position = applied;
  }

  /** The position of the newest appended command. */
  get position(): Position {
    return this.#position;
  }

  /** The predicted effects of the commands that are appended but not yet applied. */
  get unapplied(): UnappliedEntries {
    const forecast = combinePendingEffects(this.#unappliedEntries.map(({ writeSet }) => writeSet.forecast));
    return Object.assign(forecast, { writeSets: this.writeSets });
  }

  readonly writeSets = (): readonly WriteSet[] => this.#unappliedEntries.map(({ writeSet }) => writeSet);

  /** Records an entry that this replica has just appended. `commands` is the number of commands in it. */
  appended(index: LogIndex, commands: number, writeSet: WriteSet): void {
    this.#position = position(this.#position + commands);
    this.#unappliedEntries.push({
      index,
      position: this.#position,
      writeSet,
      itemCount: writeSet.market.items.length,
    });
  }

  /**
   * Call this when an entry of this term is applied. `reached` is the market's position after it. Throws if that
   * position, or the changed items, differ from what was predicted when the entry was appended.
   */
  applied(index: LogIndex, reached: Position, changed: readonly ItemRow[]): void {
    const [first] = this.#unappliedEntries;
    if (first === undefined || first.index > index) return;
    assert(
      first.index === index && first.position === reached,
      () =>
        `entry ${index} ended at position ${reached}, but the leader expected entry ${first.index} to end at ${first.position}`,
    );
    this.#unappliedEntries.shift();
    const { writeSet, itemCount } = first;
    // Every changed item must have been invalidated, or a cache could keep serving its old value.
    for (const { id } of writeSet.all ? [] : changed)
      assert(
        id > itemCount ? writeSet.lists : writeSet.items.has(id),
        () => `entry ${index} changed item ${id} outside its write set`,
      );
  }
}
