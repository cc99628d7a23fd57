/**
 * The facts from which a restore of an archive is planned (restore-plan.ts). A *history* is one sequence of changes. The
 * restore keeps one history, its *source*, up to the restore point. It *gives up* (goes on without) what any history did
 * after its *fork*, the last change that it shares with the kept part. But it repeats the given-up changes that must not
 * happen twice or be undone, such as shipments, refunds and erasures. An *index* counts log entries, and a *position*
 * their commands.
 */

import type { AnyCommand } from "../../market/core/command.ts";
import type { PositionRanges, Restoration } from "../../protocol/restoration.ts";
import type { RestorePoint } from "./facts.ts";
import type {
  DroppedPayment,
  DroppedShipping,
  Erasure,
  LaterChange,
  StockEdit,
  UncarriedChange,
  UsedNumbers,
} from "./later-history.ts";
import type { RestoreWarning } from "./restore-warning.ts";

/** For each history's id, the log index up to which it is given up, or in other words, its loss is accepted. */
export type AcceptedLosses = Readonly<Record<string, number>>;

/** Changes that protect customers. A restore takes them only from histories with real customers, never from a test copy. */
export interface AccessAndErasures {
  /** Commands that change access settings, keys and webhooks. */
  readonly access?: readonly AnyCommand[];
  /** Whether the history has changed the access settings after the fork, even if it then changed them back. */
  readonly hasChangedAccess?: boolean;
  /** The erased customers and purchases. The restore searches its state for each, because after a fork one order number may mean different orders. */
  readonly erasures?: readonly Erasure[];
}

/** What a given-up history did after it forked from the restored state. */
export interface GivenUpHistory extends DroppedShipping, AccessAndErasures {
  /** The order numbers and item ids that the history has assigned. */
  readonly used: UsedNumbers;
  /** Commands that repeat the history's refusals of payments, and its erasures of data that already existed at the fork. */
  readonly commands: readonly AnyCommand[];
  /** The shipments, refunds, returns and cancellations of orders that the restore keeps. */
  readonly changes: readonly LaterChange[];
  /** Read only of a history that served customers. */
  readonly stockEdits?: readonly StockEdit[];
  /** The payments of orders that the restore drops. */
  readonly payments: readonly DroppedPayment[];
  /**
   * Set if the history had real customers, and forked before the restore point. `restorations` are the restores that
   * led to the history's market.
   */
  readonly fork?: { readonly position: number; readonly restorations: readonly Restoration[] };
  /** The ranges of positions that were read. The restore records them, so that no later restore repeats their changes. */
  readonly ranges: PositionRanges;
  /** Set if the history is damaged: the client requests after the damage, whose outcomes are unknown. */
  readonly beyondDamage?: readonly UncarriedChange[];
}

/** The history of another market that has a common beginning with the source. That market may be a test copy. */
export interface RelatedMarket extends GivenUpHistory {
  readonly id: string;
  /** The history's last archived log index. */
  readonly lastIndex: number;
  /** The restores that led to this market, oldest first. */
  readonly restorations: readonly Restoration[];
  /** The operator has already given up the changes that this market made until this time. */
  readonly givenUpUntilMs: number;
}

export interface RestoreFacts {
  /** The name (`market`) and the id (`cluster`) of the source's market. */
  readonly source: { readonly market: string; readonly cluster: string };
  /** The earlier restores that led to the source. */
  readonly restorations: readonly Restoration[];
  readonly point: RestorePoint;
  /** The number of items at the restore point, and the market's limit. */
  readonly items: { readonly count: number; readonly max: number };
  /** The time of `--until`, or infinity. */
  readonly untilMs: number;
  /** What `--undo` says not to repeat: kinds of change, order numbers and markets' ids. */
  readonly undo: ReadonlySet<string>;
  /** What was given up before: by the source, and perhaps in the restores that led to `servedLast`. */
  readonly acceptedBefore: readonly AcceptedLosses[];
  /**
   * What this restore gives up in any case: the unkept parts of the source and `servedLast`, to their last archived
   * indexes.
   */
  readonly archivedEnds: AcceptedLosses;
  /** The source's own history after the restore point. */
  readonly sourceTail?: GivenUpHistory | undefined;
  /** The history besides the source that, according to the operator, had real customers last. */
  readonly servedLast?: GivenUpHistory | undefined;
  /** The other histories that had real customers. */
  readonly servedEarlier: readonly AccessAndErasures[];
  /** `undefined` stands for a market that could not be read. */
  readonly related: readonly (RelatedMarket | undefined)[];
}

/** Commands for the restored market, with warnings about what those commands cannot achieve. */
export type PlannedCommands = Readonly<{ commands: AnyCommand[]; warnings: RestoreWarning[] }>;
