/**
 * Counts the *irreversible changes* that a choice of `recover` keeps and loses: `orders`, and `others` such as shipments
 * and refunds. A *source* is "disk", "log", or the location of a *history*, one sequence of changes in the archive.
 * `facts.contents` has the counts of each readable source; `facts.disk` and `facts.log` are statuses. A count that is not
 * `isExact` is a lower bound. To *give up* irreversible changes is to decide to go on without them.
 */

import type { Contents, Count, Facts, IrreversibleCounts } from "./facts.ts";
import { canContinue, isDisputed, isPartlyUnread, localSources } from "./queries.ts";

type Outcome = { readonly keeps: Count; readonly loses: Count };

/**
 * Lists the sources besides the log that `recover` offers to restore. These are the *disputed* histories, which keep the
 * market from starting, and the substitutes for a log that cannot be continued: the disk, and the market's own history.
 */
export function restorableSources(facts: Facts): readonly string[] {
  const { disk, log, contents, histories } = facts;
  const hasLogLostEntries = disk === "ahead-of-log" || log === "absent";
  const isLogUnreadable = !canContinue(facts) && !("log" in contents);
  const offersDisk = localSources(facts).includes("disk") && (hasLogLostEntries || isLogUnreadable);
  // A readable disk stands in for the lost entries. If the market's own history has further irreversible changes, it is
  // listed as disputed.
  const diskReplacesLog = hasLogLostEntries && "disk" in contents;
  const offersOwnArchive = !canContinue(facts) && !diskReplacesLog;
  const archived = histories.filter((each) => isDisputed(each) || (offersOwnArchive && each.isOwn));
  return [...(offersDisk ? ["disk"] : []), ...archived.map(({ location }) => location)];
}

/**
 * Counts what a market keeps and loses if it continues from `chosen`, or starts empty. A source's change is not counted
 * as lost if `chosen` has it, if `chosen` gave it up earlier, or if it was counted for another source. Forked histories
 * never meet again, so each of these groups is a prefix of the source's irreversible changes, and the longest covers the
 * others. For example, of a source's 8 orders, `chosen` has the first 5 and has given up the first 7. It loses 8 - 7 = 1
 * order.
 */
export function countOutcome(facts: Facts, chosen: string | undefined): Outcome {
  const none = { orders: 0, others: 0, isExact: false };
  const kept = chosen === undefined ? none : facts.contents[chosen];
  // Nothing is known about a source that could not be read.
  if (kept === undefined) return { keeps: none, loses: none };
  // An unread part of the archive may have more irreversible changes. So may the lost logs, if most replicas have lost theirs.
  const loses = { ...none, isExact: !isPartlyUnread(facts) && !facts.lacksMajority };
  const counted = chosen === undefined ? [] : [chosen];
  for (const source of new Set([...localSources(facts), ...restorableSources(facts)])) {
    const contents = facts.contents[source];
    loses.isExact &&= contents?.isExact === true;
    if (contents === undefined) continue;
    const givenUpByChosen = chosen === undefined ? undefined : contents.givenUpBy?.[chosen];
    const sharedWithCounted = counted.map((each) => contents.shared[each]);
    const prefixes = [givenUpByChosen, ...sharedWithCounted];
    for (const kind of ["orders", "others"] as const)
      loses[kind] += contents[kind] - Math.max(0, ...prefixes.map((counts) => counts?.[kind] ?? 0));
    counted.push(source);
  }
  return { keeps: { orders: kept.orders, others: kept.others, isExact: true }, loses };
}

/**
 * Counts the outcome of going back to `source`, a history from which the market has forked. With `--until`, the restore
 * keeps only a part of that history, `kept`, so the counts of `source` are cut to that part.
 *
 * Earlier decisions to give up irreversible changes (`givenUpBy`) are not counted. For example, the market went from
 * history A to B, which gave up an order, and then back to A, which has that order. Going to B now loses the order again.
 */
export function countWayBack(facts: Facts, source: string, kept: IrreversibleCounts): Outcome {
  const upToKept = (counts: IrreversibleCounts | undefined): IrreversibleCounts => ({
    orders: Math.min(kept.orders, counts?.orders ?? 0),
    others: Math.min(kept.others, counts?.others ?? 0),
  });
  const contents = Object.entries(facts.contents).map(([name, each]): [string, Contents] => {
    const shared = { ...each.shared, [source]: upToKept(each.shared[source]) };
    return [name, { ...each, ...(name === source && upToKept(each)), shared, givenUpBy: {} }];
  });
  return countOutcome({ ...facts, contents: Object.fromEntries(contents) }, source);
}
