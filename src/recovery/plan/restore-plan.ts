/**
 * Plans a restore from an archive, as a pure function. A *history* is one sequence of changes, which *positions* number.
 *
 * For example, the history A (the *source*) is restored to position 100. After that point, A took order 8 and shipped order
 * 7. The restore *gives up* (goes on without) that part of A, so order 8 is *dropped*. Nobody can take the shipment back,
 * so it is *carried over*: repeated in the restored market, at a new position. Its position in A remains its *origin*.
 * Whether a carried change conflicts with the customer's order shows only later, when the plan is applied.
 */

import type { Position } from "../../lib/units.ts";
import { isLostPosition, type PositionRanges } from "../../protocol/restoration.ts";
import {
  accountedForPositionRanges,
  maxPerKey,
  rangesContain,
} from "../../storage/archive/reading/position-ranges.ts";
import { restoredAtMs } from "../../storage/backup/restored-state.ts";
import type { DroppedShipping, Erasure } from "./later-history.ts";
import { mergeAccessCommands } from "./merge-access.ts";
import { type NetLosses, planNetLosses } from "./net-losses.ts";
import { type PlannedChange, planChanges, reviewRelatedMarket } from "./planned-changes.ts";
import { writeOffsGroup } from "./queries.ts";
import type { AcceptedLosses, GivenUpHistory, RestoreFacts } from "./restore-facts.ts";
import type { RestoreWarning } from "./restore-warning.ts";
import { planSkippedNumbers } from "./skipped-numbers.ts";

export interface RestorePlan extends Pick<RestoreFacts, "source" | "point"> {
  /** Whether an item import must be ended, in case one was unfinished at the restore point. */
  readonly endsImport: boolean;
  /** What is repeated. The net losses are those of `servedLast`. */
  readonly carried: NetLosses & {
    /** Commands that skip used order numbers and item ids, change access, erase customer data, and refuse payments again. */
    readonly commands: GivenUpHistory["commands"];
    /** The erasures of forked histories, whose customers must first be searched for in the restored market. */
    readonly erasures: readonly Erasure[];
    /** The shipments, refunds, returns and cancellations of kept orders. */
    readonly changes: readonly PlannedChange[];
    /** The ranges of origins that this restore has read, so that no later restore carries their changes over again. */
    readonly ranges: PositionRanges;
  };
  /**
   * What remains of the dropped orders: shipped `parcels` and `abandonedHolds`, to correct the stock, and `payments`, which
   * kept orders may share. `beyondDamage` are the requests after a damaged part of the archive, whose outcomes are unknown.
   */
  readonly dropped: DroppedShipping & Required<Pick<GivenUpHistory, "payments" | "beyondDamage">>;
  /**
   * The accepted losses: `{ A: 120 }` gives up A to log index 120, so that A cannot keep the restored market from starting.
   */
  readonly accepted: AcceptedLosses;
  /** Whether every history whose order changes are carried over could be read to its end. */
  readonly isComplete: boolean;
  readonly warnings: readonly RestoreWarning[];
}

/**
 * The given-up histories are `sourceTail` (the source after the restore point), `servedLast` (the other history that had
 * real customers last), and `related` (other markets with the same beginning, each `undefined` if it is unreadable).
 * `servedEarlier` had real customers before `servedLast`, and supplies only erasures and revocations. `undo` has the values
 * of `--undo`: the kinds of change, order numbers and markets that the operator does not want carried over.
 */
export function planRestore(facts: RestoreFacts): RestorePlan {
  const { source, point, undo, sourceTail, servedLast, servedEarlier, related } = facts;
  const relatedWithoutUndonePayments = related.map(
    (each) => each && { ...each, payments: reviewRelatedMarket(each, undo).payments },
  );
  const histories = [sourceTail, servedLast, ...relatedWithoutUndonePayments]
    .filter((history) => history !== undefined)
    .map(pendingChangesFilter(facts));
  const access = mergeAccessCommands(facts);
  const used = histories.map((history) => history.used);
  const skips = planSkippedNumbers(facts, used);
  // An earlier restore may have copied a parcel to a second history. Its origin identifies it in both.
  const parcels = new Map(histories.flatMap(({ parcels }) => parcels).map((each) => [each.origin, each]));
  const changes = histories.flatMap((history) => history.changes);
  const stockEdits = (servedLast && pendingChangesFilter(facts)(servedLast).stockEdits) ?? [];
  return {
    source,
    point,
    // An unfinished import locks the stock, which would block the changes that are repeated from these histories.
    endsImport: histories.length > 0,
    carried: {
      commands: [...skips.commands, ...access.commands, ...histories.flatMap(({ commands }) => commands)],
      // The erasures of `sourceTail` are in its `commands`. Those of `related` may be a test copy's, and are not carried
      // over.
      erasures: [servedLast, ...servedEarlier].flatMap((history) => history?.erasures ?? []),
      changes: planChanges(changes, undo),
      ...planNetLosses(undo.has(writeOffsGroup) ? [] : stockEdits),
      ranges: maxPerKey(histories.map(({ ranges }) => ranges)),
    },
    dropped: {
      parcels: [...parcels.values()].filter(
        ({ order, isCancelled }) => !isCancelled && !undo.has("fulfillments") && !undo.has(`${order}`),
      ),
      refunds: histories
        .flatMap(({ refunds }) => refunds)
        .filter(({ order, group }) => !undo.has(group) && !undo.has(`${order}`)),
      abandonedHolds: histories.flatMap(({ abandonedHolds }) => abandonedHolds),
      payments: histories.flatMap(({ payments }) => payments),
      beyondDamage: histories.flatMap(({ beyondDamage = [] }) => beyondDamage),
    },
    accepted: planAcceptedLosses(facts),
    isComplete: !related.includes(undefined) && histories.every((each) => each.beyondDamage === undefined),
    warnings: [...access.warnings, ...skips.warnings],
  };
}

/**
 * Returns a function that leaves in a history only the *pending* changes, parcels and payments: those that neither the
 * restored state has, nor the source's earlier restores (`restorations`) have read, nor the operator has rejected.
 *
 * For example, A is restored to position 100, and B forked from A at 80. The origin 70 is not pending, because A has that
 * change. B's own change at 90 is pending, because A's position 90 is a different change.
 */
function pendingChangesFilter({ restorations, point, related, undo }: RestoreFacts) {
  const inSourceOrCarriedBefore = accountedForPositionRanges(restorations, point.position);
  const carriedBefore = maxPerKey(restorations.map(({ carriedThrough = {} }) => carriedThrough));
  // What the operator has rejected of a related market is left out, even if an earlier restore has copied it elsewhere.
  const rejected = new Set(related.flatMap((each) => (each ? reviewRelatedMarket(each, undo).rejected : [])));
  return ({ changes, parcels, refunds, payments, fork, ...history }: GivenUpHistory): GivenUpHistory => {
    const isPending = ({ origin }: { readonly origin: Position }): boolean => {
      // A restored market's positions jump ahead. An origin within such a jump is another market's, and was carried over.
      const isCopied = fork && isLostPosition(fork.restorations, origin);
      const isMadeAfterFork = fork && origin > fork.position && !isCopied;
      const notPending = isMadeAfterFork ? carriedBefore : inSourceOrCarriedBefore;
      return !rangesContain(notPending, origin) && !rejected.has(origin);
    };
    const pending = { changes: changes.filter(isPending), parcels: parcels.filter(isPending) };
    return {
      ...history,
      ...pending,
      refunds: refunds.filter(isPending),
      payments: payments.filter(isPending),
      stockEdits: history.stockEdits?.filter(isPending) ?? [],
    };
  };
}

/** Keeps the earlier decisions, and gives up the source and `servedLast` to their last archived log indexes (`archivedEnds`). */
function planAcceptedLosses(facts: RestoreFacts): AcceptedLosses {
  const { acceptedBefore, archivedEnds, related, untilMs } = facts;
  const accepted = { ...maxPerKey(acceptedBefore), ...archivedEnds };
  for (const market of related) {
    // The unread part of a damaged history is not given up.
    if (market === undefined || market.beyondDamage !== undefined) continue;
    // `--until 09:14` asks to drop everything after 09:14, and so all irreversible changes of a market that a restore
    // created at 10:00.
    const isCreatedAfterUntil = market.restorations.some((each) => restoredAtMs(each) > untilMs);
    if (isCreatedAfterUntil) accepted[market.id] = market.lastIndex;
  }
  return accepted;
}
