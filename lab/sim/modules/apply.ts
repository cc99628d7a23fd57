/** Wraps src/market/core/apply.ts, so that a history can see commands that no client sent and no reply shows. */
import type { Command } from "../../../src/app/schema.ts";
import { applyBatch as applyUnwatched } from "../../../src/market/core/apply.ts";
import type { Item } from "../../../src/market/state/market.ts";

/**
 * Called each time that a replica has applied an entry. `position` is that of the entry's first command. The remaining
 * arguments come from the market's state.
 */
type Watcher = (commands: readonly Command[], position: number, time: number, items: readonly Item[]) => void;

let watcher: Watcher | undefined;

export function watchEntries(next: Watcher | undefined): void {
  watcher = next;
}

export const applyBatch: typeof applyUnwatched = (schema, market, batch, stored) => {
  const first = market.position + 1;
  const result = applyUnwatched(schema, market, batch, stored);
  watcher?.(batch.commands as readonly Command[], first, market.time, market.items);
  return result;
};
