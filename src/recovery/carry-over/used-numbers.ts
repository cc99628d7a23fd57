/**
 * Finds the order numbers and item ids that a restored market must not assign again. Other ids cannot be reused by
 * accident: they are either random, or log positions, and a restore skips ahead to a new position (restored-state.ts).
 */

import { type Command, schema } from "../../app/schema.ts";
import { orderNumber } from "../../lib/units.ts";
import { orderPlaced } from "../../market/changes/order-changes.ts";
import type { Market } from "../../market/state/market.ts";
import { newOrderNumber } from "../../market/state/order-numbers.ts";
import { singleItemWork, workPerTurn } from "../../market/values/work.ts";
import { readEntriesAfter } from "../../storage/archive/reading/later-entries.ts";
import type { ArchivedMarket, ReplayedMarket } from "../../storage/archive/reading/replay.ts";

/**
 * The most orders that one log entry can hold. It follows from the leader's limit on an entry's estimated processing
 * cost.
 */
const ordersPerEntryMax = workPerTurn / singleItemWork;
/**
 * A restore skips the order numbers that unreadable log entries may have used, but no more than this many in total. The
 * limit exists because the order index requires numbers below 2^32.
 */
const unreadableOrdersSkippedMax = 100_000_000;
/**
 * The fraction of the market's item limit that a restore may fill with placeholder items; the rest stays free for new
 * items. The placeholders prevent reuse of the dropped items' ids.
 */
const placeholderItemShareMax = 0.9;
/**
 * The most item ids that one `skip-items` command may mark as used. The limit ensures that the command's changes fit on
 * one page of the change feed.
 */
const itemsPerSkipCommand = 500;

export interface UsedNumbers {
  readonly nextOrder: number;
  readonly lastItem: number;
}

/**
 * Finds the order numbers and item ids that the archived market has assigned. `end` is the newest state that could be
 * rebuilt from the archive. Commands after it cannot be replayed, so each is assumed to have succeeded.
 */
export async function findUsedNumbers(archive: ArchivedMarket, end: ReplayedMarket): Promise<UsedNumbers> {
  let nextOrder: number = newOrderNumber(end.market);
  let lastItem = end.market.items.length;
  let unreadableEntries = 0;
  for await (const entry of readEntriesAfter(archive, end.last.index)) {
    if ("missing" in entry) {
      unreadableEntries += entry.missing;
      continue;
    }
    nextOrder += entry.commands.filter((each) => schema.kindOf(each).changes.includes(orderPlaced)).length;
    lastItem += entry.commands.filter(({ kind }) => kind === "add-item").length;
  }
  return {
    nextOrder: nextOrder + Math.min(unreadableEntries * ordersPerEntryMax, unreadableOrdersSkippedMax),
    lastItem,
  };
}

/** Returns the commands that make `market` skip the order numbers and item ids that were already assigned. */
export function commandsToSkipUsedNumbers(
  market: Market,
  used: readonly UsedNumbers[],
  warn: (message: string) => void,
): readonly Command[] {
  const next = orderNumber(Math.max(0, ...used.map(({ nextOrder }) => nextOrder)));
  const commands: Command[] = next > newOrderNumber(market) ? [{ kind: "skip-orders", next }] : [];
  const lastItem = Math.max(0, ...used.map((each) => each.lastItem));
  const idMax = Math.max(market.items.length, Math.floor(placeholderItemShareMax * market.rules.itemsMax));
  if (lastItem > idMax)
    warn(
      `The market is near its limit of items, so ids above ${idMax}, which belonged to items that the restore dropped, may be given to new items. Look items up by name or sku instead of by id.`,
    );
  const lastSkippedId = Math.min(lastItem, idMax);
  for (let count = market.items.length; count < lastSkippedId; count += itemsPerSkipCommand)
    commands.push({ kind: "skip-items", through: Math.min(lastSkippedId, count + itemsPerSkipCommand) });
  return commands;
}
