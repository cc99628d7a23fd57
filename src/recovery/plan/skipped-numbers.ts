/**
 * Keeps a restored market from assigning a number that a client was given for something else. `planSkippedNumbers` skips
 * the order numbers and item ids that the restore has read, and `planFirstOrder` the order numbers that it cannot know.
 */

import type { Command } from "../../app/schema.ts";
import { accessSettingsIn } from "../../features/access/tables.ts";
import { orderNumber } from "../../lib/units.ts";
import { isBuiltinMarket } from "../../market/definition/builtin-markets.ts";
import type { MarketState } from "../../market/state/state.ts";
import type { UsedNumbers } from "./later-history.ts";
import type { PlannedCommands, RestoreFacts } from "./restore-facts.ts";

/** A placeholder item takes each skipped id. Placeholders may fill this share of the item limit; the rest stays free. */
const placeholderItemShareMax = 0.9;
/** The most ids in one `skip-items` command, so that the command's changes fit on one page of the change feed. */
const itemsPerSkipCommand = 500;

/** `used` has the numbers that each given-up history has reached. */
export function planSkippedNumbers(facts: RestoreFacts, used: readonly UsedNumbers[]): PlannedCommands {
  const { point, items } = facts;
  const next = orderNumber(Math.max(0, ...used.map(({ nextOrder }) => nextOrder)));
  const commands: Command[] = next > point.nextOrder ? [{ kind: "skip-orders", next }] : [];
  const lastItem = Math.max(0, ...used.map((each) => each.lastItem));
  const idMax = Math.max(items.count, Math.floor(placeholderItemShareMax * items.max));
  const lastSkippedId = Math.min(lastItem, idMax);
  for (let count = items.count; count < lastSkippedId; count += itemsPerSkipCommand)
    commands.push({ kind: "skip-items", through: Math.min(lastSkippedId, count + itemsPerSkipCommand) });
  return { commands, warnings: lastItem > idMax ? [{ kind: "item-ids-reused", idMax }] : [] };
}

/** Assumption: a market has given out at most this many order numbers that a restore cannot read. */
const unknownOrdersMax = 1_000_000;

/**
 * Whether the market is built in and open, as the samples and the dialects are. Their clients expect orders to be numbered
 * without a jump. A built-in market that requires keys has become a real shop.
 */
export const isSampleMarket = (state: MarketState): boolean =>
  isBuiltinMarket(state.definition) && accessSettingsIn(state).kind === "open";

export interface NumberingFacts {
  /** See `isSampleMarket`. */
  readonly isSample: boolean;
  /** Whether the restore has read the stopped market's log to its end, and so every order that it has acknowledged. */
  readonly hasWholeLog: boolean;
  /** One more than the highest number that the restore has read, or that its source has skipped. */
  readonly nextKnown: number;
  /** The highest number with which an earlier restore is noted to have begun, or 0. */
  readonly highestNoted: number;
}

/** The number of a restored market's first new order. */
export function planFirstOrder({ isSample, hasWholeLog, nextKnown, highestNoted }: NumberingFacts): number {
  // A note beyond the log is that of another restored market, whose orders the log lacks.
  const knowsAllNumbers = hasWholeLog && highestNoted <= nextKnown;
  return isSample || knowsAllNumbers ? nextKnown : Math.max(nextKnown, highestNoted) + unknownOrdersMax;
}
