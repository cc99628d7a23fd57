/**
 * The texts of the warnings and the failure that arise while a restore reads other *histories* (sequences of changes).
 * The *served* history was the last to serve real customers, and is "the other history" in the texts. An *earlier* history
 * served them before. A *related market* has the same beginning as the restored one. A *timeline* is one of several
 * histories in one archive folder.
 */

import { unreachable } from "../../lib/assert.ts";
import { commandFailure } from "../../lib/command-line/command-failure.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { countWithNoun } from "../../protocol/process-events.ts";
import type { RelatedMarketWarning, RestoreWarning } from "../plan/restore-warning.ts";

export function describeWarning(warning: RestoreWarning): string {
  switch (warning.kind) {
    case "webhooks-moved-back":
      return "Webhooks that were moved after the restore point have their former URLs. Check them before you resume them.";
    case "erasures-in-gap":
      return "The archive has a gap after the restore point, so erasures of customers during that gap are lost. Erase those customers again.";
    case "item-ids-reused":
      return `The market is near its limit of items, so ids above ${warning.idMax}, which belonged to items that the restore dropped, may be given to new items. Look items up by name or sku instead of by id.`;
    case "order-numbers-reused":
      return `Order numbers that mean another order in dropped-orders.csv than in the restored market: ${warning.numbers.length}, from ${warning.numbers[0]} to ${warning.numbers.at(-1)}.`;
    case "items-visible-again":
      return `Items that were hidden after the restore point are visible again: ${warning.names.length}, such as ${JSON.stringify(warning.names[0])}. Hide them again before the public can reach the market.`;
    case "feed-forked":
      return `The two histories forked after position ${warning.position}. Readers of the feed must read again after position ${warning.position}, even if they get no 410.`;
    case "too-many-orders":
      return `At most ${warning.listed} orders of ${warning.location} are listed. If it served customers, count all stock.`;
    case "served-history-damaged":
      return `The archive cannot be read beyond ${isoTime(warning.atMs)}: ${warning.problem}. Later orders are not listed, and their units are on sale again. Later shipments, refunds and changes to access settings and API keys are lost. Check all of these.`;
    case "earlier-history-damaged":
      return `${warning.location} cannot be read beyond ${isoTime(warning.atMs)}: ${warning.problem}. Repeat its later erasures and revocations.`;
    case "related-market":
      return describeRelatedMarket(warning);
    case "related-market-unreadable":
      return `${warning.location} shares a part of this market's history, but cannot be read (${warning.problem}). Its shipments and refunds are unknown.`;
    case "timeline-damaged":
      return `${warning.location} cannot be read to its end (${warning.problem}), so its last orders, shipments and refunds are unknown.`;
    case "timeline-unreadable":
      return `${warning.location} cannot be read (${warning.problem}), so its orders, shipments and refunds are unknown.`;
    default:
      return unreachable(warning);
  }
}

/** In this text, "this market" is the restored one. "That market", "it" and "its" refer to the related market. */
function describeRelatedMarket(market: RelatedMarketWarning): string {
  const { id, location, position, damagedAfterMs } = market;
  const damage = damagedAfterMs === undefined ? "" : ` up to ${isoTime(damagedAfterMs)}, where it is damaged`;
  const erasures = market.repeatsErasures
    ? ""
    : " If it served your customers, repeat its erasures, and its changes of keys, access and webhooks.";
  const changes = market.carriesChanges
    ? ` Its shipments are applied too, and so are its refunds and cancellations of this market's orders. If it was only a trial, restore again with --undo ${id}, into an empty directory.`
    : "";
  return `${location} shares this market's history up to position ${position}. The restored market skips the order numbers and item ids of that market, and keeps its refused payments${damage}. It has ${countWithNoun(market.orders, "later order")}. The orders that only it has are neither restored nor listed.${erasures}${changes}`;
}

/** Stops a restore that cannot read a history whose erasures and revocations it must repeat. */
export function refuseUnreadable({ id, location }: { id: string; location: string }, error: Error): never {
  const message = `Nothing was restored, because the erasures and revocations of ${location} cannot be read: ${error.message}`;
  const advice = `Make it readable, or run this command again with --undo ${id} and repeat them by hand.`;
  throw commandFailure(message, advice);
}
