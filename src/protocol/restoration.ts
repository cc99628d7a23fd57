/**
 * The record of one restore from a backup, which the restored market keeps. The original market continued after the
 * backup, so its clients may still have log positions, order numbers and idempotency keys from the lost period. The
 * restored market reuses the lost order numbers that appear in no archive. Its log positions start far above any that
 * the original market can have reached.
 */
export interface Restoration {
  /** The last log position in the backup. `backupOrders` is one more than the number of the backup's last order. */
  readonly backupPosition: number;
  readonly backupOrders: number;
  /**
   * After a restore from an archive: the number of the first new order. The numbers from `backupOrders` up to this one
   * are skipped.
   */
  readonly nextOrder?: number;
  /** The log position after which the restored market continues. */
  readonly resumedAfter: number;
  /**
   * For each archived market, keyed by cluster id, the log index up to which this restore has included that market's
   * history, or dropped it at the operator's request. If several restores name a market, the highest index counts.
   * Versions before 0.5 did not write this field.
   */
  readonly accepted?: Readonly<Record<string, number>>;
  /**
   * The ranges of log positions whose order changes this restore has carried over, or undone at the operator's request.
   */
  readonly carriedThrough?: HistoryBranches;
}

/**
 * Ranges of log positions, one for each branch of a market's history. The key is where the branch begins (0, or a
 * restore's `resumedAfter`), and the value is the range's last position.
 */
export type HistoryBranches = Readonly<Record<string, number>>;

/**
 * Whether this log position was lost, because it was assigned after a backup that the market was later restored from.
 */
export function isLostPosition(restorations: readonly Restoration[], position: number): boolean {
  return restorations.some(
    ({ backupPosition, resumedAfter }) => position > backupPosition && position <= resumedAfter,
  );
}

/** Whether an order that was lost in a restore may have had this number, so that a new order may get it again. */
export function orderNumberMayBeReused(restorations: readonly Restoration[], order: number): boolean {
  const restoration = restorationOfOrder(restorations, order);
  return restoration !== undefined && order >= (restoration.nextOrder ?? 0);
}

/** Returns the latest restore whose backup did not yet contain this order number, if any. */
export function restorationOfOrder(
  restorations: readonly Restoration[],
  order: number,
): Restoration | undefined {
  return restorations.findLast(({ backupOrders }) => order >= backupOrders);
}
