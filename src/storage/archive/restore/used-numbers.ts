/**
 * Finds the order numbers and item ids that a restored market must not assign again. Other ids need no such care: they
 * are random, or are positions, which a restore advances anyway (restored-state.ts).
 */

import { type Command, schema } from "../../../app/schema.ts";
import { orderNumber } from "../../../lib/units.ts";
import { orderPlaced } from "../../../market/changes/order-changes.ts";
import type { Market } from "../../../market/state/market.ts";
import { newOrderNumber } from "../../../market/state/order-numbers.ts";
import { smallWork, workPerTurn } from "../../../market/values/work.ts";
import { readEntriesAfter } from "./later-entries.ts";
import type { ArchivedMarket, ReplayedMarket } from "./replay.ts";

/** The most orders that one log entry can hold, given the leader's limit on the work per entry. */
const ordersPerEntryMax = workPerTurn / smallWork;
/**
 * The cap on the number of orders that all unreadable log entries together are assumed to contain. The index of orders
 * needs order numbers below 2^32.
 */
const unreadOrdersMax = 100_000_000;
/**
 * A restore reserves dropped item ids by adding retired placeholder items. It fills at most this fraction of the
 * market's item limit, to leave room for new items.
 */
const itemLimitShareMax = 0.9;
/**
 * How many item ids one `skip-items` command may skip. All changes of one command must fit on one page of the change
 * feed.
 */
const itemsPerSkipCommand = 500;

export interface UsedNumbers {
  readonly nextOrder: number;
  readonly lastItem: number;
}

/**
 * Finds the order numbers and item ids that the archived market has assigned. `end` is the last state that could be
 * replayed; every later command is assumed to have succeeded.
 */
export async function findUsedNumbers(archive: ArchivedMarket, end: ReplayedMarket): Promise<UsedNumbers> {
  let nextOrder: number = newOrderNumber(end.market);
  let lastItem = end.market.items.length;
  let unread = 0;
  for await (const entry of readEntriesAfter(archive, end.last.index)) {
    if ("missing" in entry) {
      unread += entry.missing;
      continue;
    }
    nextOrder += entry.commands.filter((each) => schema.kindOf(each).changes.includes(orderPlaced)).length;
    lastItem += entry.commands.filter(({ kind }) => kind === "add-item").length;
  }
  return { nextOrder: nextOrder + Math.min(unread * ordersPerEntryMax, unreadOrdersMax), lastItem };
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
  const room = Math.max(market.items.length, Math.floor(itemLimitShareMax * market.rules.itemsMax));
  if (lastItem > room)
    warn(
      `The market is near its limit of items, so ids above ${room}, which belonged to items that the restore dropped, may be given to new items. Look items up by name or sku instead of by id.`,
    );
  const last = Math.min(lastItem, room);
  for (let count = market.items.length; count < last; count += itemsPerSkipCommand)
    commands.push({ kind: "skip-items", through: Math.min(last, count + itemsPerSkipCommand) });
  return commands;
}
