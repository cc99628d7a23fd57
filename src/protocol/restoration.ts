/**
 * The record of one restore from a backup, which the restored market keeps.
 *
 * Changes made after the backup are lost, but clients may still have log positions, order numbers and idempotency keys
 * from that period. The restored market's log positions therefore start far above any that the original market can have
 * reached. Its order numbers skip the lost ones too, as recovery/plan/skipped-numbers.ts decides.
 */
export interface Restoration {
  /** The last log position in the backup. */
  readonly backupPosition: number;
  /** The first order number that the backup does not contain. */
  readonly backupOrders: number;
  /**
   * The number that the first new order gets. The numbers from `backupOrders` up to this one are skipped. Release 1.0
   * and earlier ones wrote this field only for a restore from an archive.
   */
  readonly nextOrder?: number;
  /** The restored market's new commands get log positions above this one. */
  readonly resumedAfter: number;
  /**
   * Maps the cluster id of each market in the archive to a log index. This restore has dealt with that market's entries
   * up to that index: each was either restored, or dropped at the operator's request. If several restores name a
   * market, the highest index counts. Versions before 0.5 did not write this field.
   */
  readonly accepted?: Readonly<Record<string, number>>;
  /**
   * The ranges of log positions, later than the backup, that this restore has dealt with. Each change to an order in
   * these ranges, such as a refund, was either replayed in the restored market or undone at the operator's request.
   */
  readonly carriedThrough?: PositionRanges;
}

/**
 * Ranges of log positions, one for each branch of a market's history; every restore starts a new branch. The key is the
 * position at which the branch begins (0, or the restore's `resumedAfter`). The value is the range's last position.
 */
export type PositionRanges = Readonly<Record<string, number>>;

/**
 * Whether this log position was lost, because it was assigned after a backup that the market was later restored from.
 */
export function isLostPosition(restorations: readonly Restoration[], position: number): boolean {
  return restorations.some(
    ({ backupPosition, resumedAfter }) => position > backupPosition && position <= resumedAfter,
  );
}

/**
 * Whether this order number may have been used twice: by an order that was lost in a restore, and again by a new order.
 */
export function orderNumberMayBeReused(restorations: readonly Restoration[], order: number): boolean {
  const restoration = lastRestoreFromBeforeOrder(restorations, order);
  return restoration !== undefined && order >= (restoration.nextOrder ?? 0);
}

export function lastRestoreFromBeforeOrder(
  restorations: readonly Restoration[],
  order: number,
): Restoration | undefined {
  return restorations.findLast(({ backupOrders }) => order >= backupOrders);
}
