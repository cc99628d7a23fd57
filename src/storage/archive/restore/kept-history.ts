/**
 * Reads what a restore must keep from the history that it otherwise drops: the source market's history after the
 * restore point, and the histories of related markets.
 */
import { isoTime } from "../../../lib/iso-time.ts";
import { position } from "../../../lib/units.ts";
import type { AnyCommand } from "../../../market/core/command.ts";
import type { HistoryBranches, Restoration } from "../../../protocol/restoration.ts";
import { handledBranches } from "./branches.ts";
import { type DroppedShipping, findDroppedParcels } from "./dropped-parcels.ts";
import {
  findLaterChanges,
  findRequestsBeyondDamage,
  type LaterChange,
  type UncarriedChange,
} from "./later-changes.ts";
import { type NewestState, type ScratchOptions, withNewestState } from "./newest-state.ts";
import type { RelatedMarket } from "./relatives.ts";
import type { ArchivedMarket, ReplayedMarket } from "./replay.ts";
import {
  collectIrreversibleCommands,
  collectProtectingCommands,
  type DroppedHistorySink,
  itemsHiddenLater,
} from "./rewind.ts";
import { findUsedNumbers, type UsedNumbers } from "./used-numbers.ts";

export interface HistoryReadOptions extends ScratchOptions {
  warn(message: string): void;
  /**
   * What the operator chose not to carry over (`--undo`): groups of changes, order numbers, and ids of related markets.
   */
  readonly undo?: ReadonlySet<string>;
  readonly dropped?: DroppedHistorySink;
  /**
   * Called during a point-in-time restore, while the directory `scratch` still holds the closed database of the
   * archive's newest state. `moment` is the market at the restore point.
   */
  onNewest?(moment: ReplayedMarket): void;
}

export interface KeptHistory extends DroppedShipping {
  readonly used: UsedNumbers;
  /**
   * The commands to apply to the restored market because they protect it or its customers, such as erasures of customer
   * data.
   */
  readonly commands: readonly AnyCommand[];
  readonly changes: readonly LaterChange[];
  /**
   * The original positions of the changes that the operator has chosen to drop. Copies of those changes in other
   * markets are dropped too.
   */
  readonly dismissed?: readonly number[];
  /** The ranges of positions that were read from this history. */
  readonly branches: HistoryBranches;
  /**
   * The client requests found after a damaged part of the archive, whose outcomes are unknown. Present only if the
   * history could not be replayed to its end.
   */
  readonly beyondDamage?: readonly UncarriedChange[];
}

type ArchivedHistory = ArchivedMarket & { readonly restorations: readonly Restoration[] };

async function readKeptHistory(
  history: ArchivedHistory,
  moment: ReplayedMarket,
  end: NewestState,
  shared = moment.market.position,
): Promise<Omit<KeptHistory, "commands">> {
  return {
    used: await findUsedNumbers(history, end),
    changes: await findLaterChanges(moment, end, shared),
    ...(await findDroppedParcels(moment, end, shared)),
    branches: handledBranches(history.restorations, end.market.position),
    ...(end.problem !== undefined && {
      beyondDamage: await findRequestsBeyondDamage(moment, history, end),
    }),
  };
}

/**
 * Reads what the restore must keep from a related market: one that descends from the same original. If that market
 * cannot be read, this warns and returns `undefined`, so that the restore can continue.
 */
export function readRelatedMarketHistory(
  reading: HistoryReadOptions,
  moment: ReplayedMarket,
  relative: RelatedMarket,
): Promise<KeptHistory | undefined> {
  const { id, location, sharedThrough, dismissedUntilMs } = relative;
  const shared = position(Math.min(sharedThrough, moment.market.position));
  return withNewestState(relative, reading, async (end) => {
    const read = await readKeptHistory(relative, moment, end, shared);
    const begunAfter = relative.restorations.at(-1)?.resumedAfter ?? 0;
    const changes = read.changes.map(({ origin, row }) => ({ origin, atMs: row.at }));
    const own = [...changes, ...read.parcels].filter(({ origin }) => origin > begunAfter);
    const dismissed = own
      .filter(({ atMs }) => reading.undo?.has(id) || atMs <= dismissedUntilMs)
      .map(({ origin }) => origin);
    const readable = end.problem === undefined ? "" : ` up to ${isoTime(end.atMs)}, where it is damaged,`;
    const carried =
      own.length > dismissed.length
        ? ` Its shipments are applied too, and so are its refunds and cancellations of this market's orders. If it was only a trial, restore again with --undo ${id}.`
        : "";
    reading.warn(
      `${location} descends from the same market. The restored market skips its order numbers and item ids, and its refused payments${readable} are kept, but its orders and erasures are neither restored nor listed.${carried}`,
    );
    return { ...read, dismissed, commands: await collectIrreversibleCommands(moment, end, shared) };
  }).catch((error: Error) => {
    reading.warn(
      `${location} is related to this market, but cannot be read (${error.message}). Its order numbers may be used again, and its shipments and refunds are unknown.`,
    );
    return undefined;
  });
}

export function readHistoryAfterRestorePoint(
  reading: HistoryReadOptions,
  moment: ReplayedMarket,
  source: ArchivedHistory,
): Promise<KeptHistory> {
  const { warn, dropped, onNewest } = reading;
  const keep = async (end: NewestState): Promise<KeptHistory> => {
    if (end.problem !== undefined) {
      warn(
        `The archive cannot be read beyond ${isoTime(end.atMs)}: ${end.problem}. Later orders are not listed, and their units are on sale again. Later shipments, refunds and changes to access settings and API keys are lost. Check all of these.`,
      );
    }
    // Read the history before calling `collectProtectingCommands`, because that modifies `end` by applying erasures to it.
    const read = await readKeptHistory(source, moment, end);
    const { commands, isComplete } = await collectProtectingCommands(source, moment, end, dropped);
    if (!isComplete)
      warn(
        "The archive has a gap after the restore point, so erasures of customers during that gap are lost. Erase those customers again.",
      );
    const revealed = itemsHiddenLater(moment.market, end.market);
    if (revealed.length > 0)
      warn(
        `Items that were hidden after the restore point are visible again: ${revealed.length}, such as ${JSON.stringify(revealed[0])}. Hide them again before the public can reach the market.`,
      );
    return { ...read, commands };
  };
  return withNewestState(source, reading, keep, () => onNewest?.(moment));
}
