/**
 * The order numbers and item ids that a restored market must not give out again. All other ids are random, or are
 * positions, which a restore advances anyway (restored-state.ts).
 */

import { type Command, schema } from "../../../app/schema.ts";
import { orderNumber } from "../../../lib/units.ts";
import { orderPlaced } from "../../../market/changes/order-changes.ts";
import type { Market } from "../../../market/state/market.ts";
import { newOrderNumber } from "../../../market/state/order-numbers.ts";
import { smallWork, workPerTurn } from "../../../market/values/work.ts";
import { laterEntries } from "./later-entries.ts";
import type { ArchivedMarket, ReplayedMarket } from "./replay.ts";

/** The most orders that one log entry can hold, given the leader's limit on the work per entry. */
const ordersPerEntryMax = workPerTurn / smallWork;
/** The most orders that are assumed for all unreadable entries together. The index of orders needs numbers below 2^32. */
const unreadOrdersMax = 100_000_000;
/**
 * Dropped item ids are reserved by retired placeholder items, but only up to this share of the item limit, to leave
 * room for new items.
 */
const itemsShareMax = 0.9;
/** Items per command are limited, because all changes of one command must fit on one page of the feed. */
const itemsPerCommand = 500;

export interface UsedNumbers {
  readonly nextOrder: number;
  readonly lastItem: number;
}

/**
 * Finds the numbers that were given out. `end` is the last state that could be replayed; every later command is assumed
 * to have succeeded.
 */
export async function usedNumbers(archive: ArchivedMarket, end: ReplayedMarket): Promise<UsedNumbers> {
  let nextOrder: number = newOrderNumber(end.market);
  let lastItem = end.market.items.length;
  let unread = 0;
  for await (const entry of laterEntries(archive, end.last.index)) {
    if ("missing" in entry) {
      unread += entry.missing;
      continue;
    }
    nextOrder += entry.commands.filter((each) => schema.kindOf(each).changes.includes(orderPlaced)).length;
    lastItem += entry.commands.filter(({ kind }) => kind === "add-item").length;
  }
  return { nextOrder: nextOrder + Math.min(unread * ordersPerEntryMax, unreadOrdersMax), lastItem };
}

/** Returns the commands that make `market` skip the numbers that were already given out. */
export function skippingCommands(
  market: Market,
  used: readonly UsedNumbers[],
  warn: (message: string) => void,
): readonly Command[] {
  const next = orderNumber(Math.max(0, ...used.map(({ nextOrder }) => nextOrder)));
  const commands: Command[] = next > newOrderNumber(market) ? [{ kind: "skip-orders", next }] : [];
  const lastItem = Math.max(0, ...used.map((each) => each.lastItem));
  const room = Math.max(market.items.length, Math.floor(itemsShareMax * market.rules.itemsMax));
  if (lastItem > room)
    warn(
      `The market is near its limit of items, so new items may get the dropped ids above ${room}. Look items up by name or sku.`,
    );
  const last = Math.min(lastItem, room);
  for (let count = market.items.length; count < last; count += itemsPerCommand)
    commands.push({ kind: "skip-items", through: Math.min(last, count + itemsPerCommand) });
  return commands;
}
