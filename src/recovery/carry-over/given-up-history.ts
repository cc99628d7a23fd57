/**
 * Reads the histories that a restore *gives up*, that is, does not continue. A *history* is one market's sequence of changes.
 * For example, A is restored to position 120, and B has A's changes up to position 100, the *fork*, and then its own.
 * `atRestorePoint` is A's state at 120. B is replayed to its `newest` state, to find what B did after the fork. If B's archive
 * is damaged, the replay stops early, and `newest.problem` says why.
 * A *position* counts commands, and an *index* counts log entries.
 *
 * What the restore repeats of B depends on whether B *served* real customers, which only the operator can say:
 * - `readRelatedMarket`: B may be a test copy. Reads its shipments, refunds and the like, the order numbers and item ids that
 *   it used, and the payments that it refused, which must stay refused.
 * - `readServedHistory`: B served last. Reads all that, its erasures and write-offs, and its access settings, keys and webhooks.
 * - `readEarlierHistory`: B served, and then another history did. Reads only B's erasures, revoked keys and removed webhooks.
 */

import { lastArchivedIndex } from "../../storage/archive/maintenance/inventory.ts";
import {
  type NewestState,
  type ScratchOptions,
  withNewestState,
} from "../../storage/archive/reading/newest-state.ts";
import { accountedForPositionRanges } from "../../storage/archive/reading/position-ranges.ts";
import type { NamedHistory, RelatedHistory } from "../../storage/archive/reading/related-histories.ts";
import type { ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import { reviewRelatedMarket } from "../plan/planned-changes.ts";
import type { AccessAndErasures, GivenUpHistory, RelatedMarket } from "../plan/restore-facts.ts";
import type { RestoreWarning } from "../plan/restore-warning.ts";
import { findDroppedParcels } from "./dropped-parcels.ts";
import { findDroppedPayments } from "./dropped-payments.ts";
import { findErasures } from "./erasures.ts";
import {
  type ArchivedHistory,
  type ComparedStates,
  findFork,
  findForkPosition,
  forkWarnings,
  summarizeAfter,
} from "./fork.ts";
import { findLaterChanges, findRequestsBeyondDamage } from "./later-changes.ts";
import {
  collectAccessCommands,
  collectPaymentRefusals,
  type DroppedHistorySink,
  itemsHiddenLater,
  scanGivenUpHistory,
} from "./protecting-commands.ts";
import { findStockEdits } from "./stock-edits.ts";
import { findUsedNumbers } from "./used-numbers.ts";

export interface HistoryReadOptions extends ScratchOptions {
  /** Receives a warning from the storage or from a feature, as a finished sentence. */
  warn(message: string): void;
  /** Receives a warning of the restore itself, as data. */
  onWarning(warning: RestoreWarning): void;
  refuseUnreadable(history: NamedHistory, error: Error): never;
  /** What the operator chose not to carry over (`--undo`): groups of changes, order numbers, and ids of other markets. */
  readonly undo: ReadonlySet<string>;
  /** The histories for `readEarlierHistory`. */
  readonly servedEarlier?: readonly NamedHistory[] | undefined;
  /** A writer that lists the given-up changes in files for the operator. */
  readonly dropped?: DroppedHistorySink | undefined;
}

export interface ServedHistory extends ArchivedHistory {
  /** The history's id and end in the market's archive, if archived. The log or the disk may have later entries. */
  readonly archived?: { readonly id: string; readonly lastIndex: number } | undefined;
  /** Whether this history is known to contain all log entries of the restored history, so that no fork must be searched for. */
  readonly continuesSource?: boolean;
}

/** Reads the order numbers and item ids that the history used, and what it did with orders after the fork. */
async function readOrderFacts(history: ArchivedHistory, states: ComparedStates<NewestState>) {
  const { newest } = states;
  return {
    used: await findUsedNumbers(history, newest),
    changes: await findLaterChanges(states),
    payments: await findDroppedPayments(states),
    ...(await findDroppedParcels(states)),
    // The restored market records these ranges of positions, so that no later restore repeats the same changes again.
    ranges: accountedForPositionRanges(history.restorations, newest.market.position),
    // Log entries after a damaged part cannot be replayed, but their requests can still be listed.
    ...(newest.problem !== undefined && { beyondDamage: await findRequestsBeyondDamage(history, states) }),
  };
}

/** Reads a market that has a common beginning with the restored history. If it is unreadable, warns and returns `undefined`. */
export function readRelatedMarket(
  options: HistoryReadOptions,
  atRestorePoint: ReplayedMarket,
  history: RelatedHistory,
): Promise<RelatedMarket | undefined> {
  const { id, location, restorations, sharedThrough, givenUpUntilMs } = history;
  return withNewestState(history, options, async (newest) => {
    // The two histories agree at most up to the position `sharedThrough`. They may have forked before it.
    const forkPosition = await findForkPosition(atRestorePoint, newest, sharedThrough);
    const states = { atRestorePoint, newest, forkPosition };
    // `givenUpUntilMs` is the time up to which an earlier decision has given up this market's changes.
    const details = { id, restorations, givenUpUntilMs, lastIndex: lastArchivedIndex(history.inventory) };
    const related = { ...details, ...(await readOrderFacts(history, states)) };
    options.onWarning({
      ...{ kind: "related-market", id, location, position: forkPosition },
      orders: (await summarizeAfter(newest, forkPosition)).orders.size,
      damagedAfterMs: newest.problem === undefined ? undefined : newest.atMs,
      carriesChanges: reviewRelatedMarket({ ...related, commands: [] }, options.undo).carriesAny,
      repeatsErasures: options.servedEarlier?.some((each) => each.id === id) === true,
    });
    return { ...related, commands: await collectPaymentRefusals(states) };
  }).catch(({ message }: Error) => {
    options.onWarning({ kind: "related-market-unreadable", location, problem: message });
    return undefined;
  });
}

/** Reads a history that served customers. That may be the restored history's own part after the restore point. */
export function readServedHistory(
  options: HistoryReadOptions,
  atRestorePoint: ReplayedMarket,
  history: ServedHistory,
): Promise<GivenUpHistory> {
  const { warn, onWarning, dropped: droppedWriter } = options;
  let forkPosition = atRestorePoint.market.position;
  const read = async (newest: NewestState): Promise<GivenUpHistory> => {
    const { problem, atMs } = newest;
    if (problem !== undefined) onWarning({ kind: "served-history-damaged", atMs, problem });
    // `fork` is absent if the history has every change up to the restore point, which then counts as the fork's position.
    const foundFork = history.continuesSource ? undefined : await findFork(history, atRestorePoint, newest);
    // The functions that build the commands to repeat call `fork.warn` if the fork keeps them from repeating a change.
    const fork = foundFork && { ...foundFork, warn };
    forkPosition = fork?.position ?? forkPosition;
    const states = { atRestorePoint, newest, forkPosition };
    for (const warning of fork ? await forkWarnings(states) : []) onWarning(warning);
    const orderFacts = {
      ...(await readOrderFacts(history, states)),
      stockEdits: await findStockEdits(states),
    };
    const access = collectAccessCommands(atRestorePoint.market, newest.market, fork);
    const hasChangedAccess =
      !!fork && (await summarizeAfter(newest, forkPosition)).kinds.has("access-changed");
    // B's command to erase Ann misses an order that she placed in A after the fork. `erasures` find that order by her name.
    const erasures = fork ? await findErasures(history, states, fork) : [];
    // `commands` repeat the erasure commands and the refusals of payments. The scan may also erase customers (but no items)
    // from `newest`, so the orders and erasures had to be read first.
    const { commands, hasLogGap } = await scanGivenUpHistory(history, states, droppedWriter, fork);
    if (hasLogGap) onWarning({ kind: "erasures-in-gap" });
    const names = itemsHiddenLater(states);
    if (names.length > 0) onWarning({ kind: "items-visible-again", names });
    const forkField = fork && { fork: { position: forkPosition, restorations: history.restorations } };
    return { ...orderFacts, commands, access, hasChangedAccess, erasures, ...forkField };
  };
  // Runs after `read` has set `forkPosition`, and before the scratch database with `newest` is deleted.
  const finishDroppedFiles = (): void => droppedWriter?.finish(options.scratch, forkPosition);
  return withNewestState(history, options, read, finishDroppedFiles);
}

/**
 * Reads the erasures and revocations of a history that served customers earlier. The history that served last lacks them
 * if it was restored from a time before those customers and keys existed. If `history` is unreadable, the restore is refused.
 */
export function readEarlierHistory(
  options: HistoryReadOptions,
  atRestorePoint: ReplayedMarket,
  history: NamedHistory,
): Promise<AccessAndErasures> {
  const [{ location }, { market, last: lastEntry }] = [history, atRestorePoint];
  return withNewestState(history, options, async (newest) => {
    const { problem, atMs } = newest;
    if (problem !== undefined)
      options.onWarning({ kind: "earlier-history-damaged", location, atMs, problem });
    const forkAtRestorePoint = {
      position: market.position,
      nextOrder: market.nextOrder,
      index: lastEntry.index,
    };
    const fork = (await findFork(history, atRestorePoint, newest)) ?? forkAtRestorePoint;
    return {
      // The plan takes only revoked keys and removed webhooks from these commands, so the features' warnings do not apply.
      access: collectAccessCommands(market, newest.market, { ...fork, warn: () => {} }),
      erasures: await findErasures(history, { atRestorePoint, newest, forkPosition: fork.position }, fork),
    };
  }).catch((error: Error) => options.refuseUnreadable(history, error));
}
