/**
 * What a restored market remembers of the market that was backed up. The original market continued after the backup, and its
 * clients may still have positions, order numbers and keys from the lost time. The restored market reuses the lost
 * order numbers that no archive knows. Its positions start far above any that the earlier market can
 * have reached.
 */
export interface Restoration {
  /** The last position in the backup, and one more than the number of its last order. */
  readonly backupPosition: number;
  readonly backupOrders: number;
  /**
   * After a restore from an archive: the number of the first new order. The numbers from `backupOrders` up to this one
   * are skipped.
   */
  readonly nextOrder?: number;
  /** The position after which the restored market continues. */
  readonly resumedAfter: number;
  /**
   * For archived markets, by cluster id: the log index up to which the restore has included their history, or dropped it
   * on request. The highest index among a market's restorations counts. Versions before 0.5 did not write this field.
   */
  readonly accepted?: Readonly<Record<string, number>>;
  /** The branches of history whose order changes the restore has carried over, or undone on request. */
  readonly carriedThrough?: Branches;
}

/** Ranges of positions. Each key is 0 or a restoration's `resumedAfter`, and its value is the range's last position. */
export type Branches = Readonly<Record<string, number>>;

/** Whether this position was lost: it was assigned after a backup that the market was restored from. */
export function isLostPosition(restorations: readonly Restoration[], position: number): boolean {
  return restorations.some(
    ({ backupPosition, resumedAfter }) => position > backupPosition && position <= resumedAfter,
  );
}

/** Whether a lost order may have had this number, and a new one may get it. */
export function orderNumberMayBeReused(restorations: readonly Restoration[], order: number): boolean {
  const restoration = restorationOfOrder(restorations, order);
  return restoration !== undefined && order >= (restoration.nextOrder ?? 0);
}

/** The last restoration after which this order number was reassigned, if any. */
export function restorationOfOrder(
  restorations: readonly Restoration[],
  order: number,
): Restoration | undefined {
  return restorations.findLast(({ backupOrders }) => order >= backupOrders);
}
