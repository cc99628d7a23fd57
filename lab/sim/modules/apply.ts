/**
 * Wraps src/market/core/apply.ts so that the simulator can observe every applied command, including those that no
 * client sent, such as ticks.
 */
import type { Command } from "../../../src/app/schema.ts";
import { applyBatch as applyUnwatched } from "../../../src/market/core/apply.ts";
import type { Item } from "../../../src/market/state/market.ts";

/**
 * Called each time that a replica has applied a log entry. `position` is that of the entry's first command. `time` and
 * `items` are the market's clock and items after the entry.
 */
type EntryWatcher = (
  commands: readonly Command[],
  position: number,
  time: number,
  items: readonly Item[],
) => void;

const watchers = new Set<EntryWatcher>();

/** Adds a watcher. `undefined` removes all of them. */
export function watchEntries(watcher: EntryWatcher | undefined): void {
  if (watcher === undefined) watchers.clear();
  else watchers.add(watcher);
}

export const applyBatch: typeof applyUnwatched = (schema, market, batch, stored) => {
  const first = market.position + 1;
  const result = applyUnwatched(schema, market, batch, stored);
  for (const watcher of watchers)
    watcher(batch.commands as readonly Command[], first, market.time, market.items);
  return result;
};
