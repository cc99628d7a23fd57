/**
 * Derives the initial state of a restored market from the state in the backup. The original market kept running after
 * the backup. Its later commands are lost, but clients may still send log positions and idempotency keys from that time
 * (see protocol/restoration.ts).
 */

import { schema } from "../../app/schema.ts";
import { assert } from "../../lib/assert.ts";
import { HashSum } from "../../lib/hash128.ts";
import { position } from "../../lib/units.ts";
import type { MarketState } from "../../market/state/state.ts";
import { rowsByTableName, rowsIn } from "../../market/tables/table.ts";
import type { Counters } from "../../market/values/counters.ts";
import type { Restoration } from "../../protocol/restoration.ts";

/**
 * A restored market's starting position is derived from the clock, at this many positions per millisecond. No market
 * applies commands that fast, so the result is ahead of every existing market's position.
 */
const positionsPerMs = 1_000;
/** The time that corresponds to position 0. It is 2020 rather than 1970, to keep positions small. */
const positionEpochMs = Date.UTC(2020, 0);
/**
 * A restored market normally continues at a log position that is computed from the clock. If that is not beyond the
 * backup's position, it skips this many positions instead.
 */
const fallbackPositionGap = 1_000_000_000_000;
/**
 * The limit for a restored market's starting position, because SQLite stores larger numbers from JavaScript as floating
 * point. Positions derived from the clock reach this limit in 2091.
 */
const positionMax = 2 ** 51;

/**
 * Returns the position at which a restored market continues. It is beyond every position that the original market, or
 * another market restored from the same backup, can have reached by now. Pass `wallClockMs` with the clock's full
 * precision: two markets restored at the same moment would otherwise issue the same keys and order secrets.
 */
export function positionAfterRestore(backupPosition: number, wallClockMs: number): number {
  const byClock = Math.floor((wallClockMs - positionEpochMs) * positionsPerMs);
  const restored = byClock > backupPosition ? byClock : backupPosition + fallbackPositionGap;
  assert(restored < positionMax, () => `position ${restored} is too high to continue from`);
  return restored;
}

/**
 * Builds the record that describes a restore happening now: the backup's position and order count, and the position at
 * which the restored market continues.
 */
export function newRestoration({ position: backupPosition, nextOrder: backupOrders }: Counters): Restoration {
  const resumedAfter = positionAfterRestore(backupPosition, performance.timeOrigin + performance.now());
  return { backupPosition, backupOrders, resumedAfter };
}

/** When the restore took place, in Unix milliseconds. */
export const restoredAtMs = ({ resumedAfter }: Restoration): number =>
  Math.floor(positionEpochMs + resumedAfter / positionsPerMs);

/**
 * Returns the restored market's initial state: the backup's state, with its log position advanced to where the restored
 * market continues. A table that declares a `restored` function has its rows adjusted by that function.
 */
export function restoredState(state: MarketState, restoration: Restoration): MarketState {
  const at = restoredAtMs(restoration);
  const hash = new HashSum(state.counters.hash);
  const changed = rowsByTableName(
    schema.tables.filter(({ restored }) => restored !== undefined),
    (table) =>
      rowsIn(state, table).map((row) => {
        const after = table.restored?.(row, state.counters, at);
        hash.subtract(table.hash(row));
        hash.add(table.hash(after));
        return after;
      }),
  );
  return {
    ...state,
    ...changed,
    counters: { ...state.counters, position: position(restoration.resumedAfter), hash: hash.value() },
  };
}
