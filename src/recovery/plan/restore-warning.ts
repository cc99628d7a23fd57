/**
 * The warnings of a restore, as data; report/restore-problems.ts has their texts. A *history* is one sequence of changes in
 * the archive, and `location` names one that the restore drops. The *served* history is the last that real customers used,
 * and an *earlier* history is one that they used before. A *related market* began like the restored market, and may be a
 * test copy. A *timeline* is one of several histories in one archive folder. A `position` counts the commands in the log.
 */

type Unreadable = Readonly<{ location: string; problem: string }>;
/** A history can be read only up to `atMs`, because of `problem`. */
type Damage = Readonly<{ atMs: number; problem: string }>;
/** A related market. It shares the changes up to `position`, and `orders` counts its orders since then. */
export type RelatedMarketWarning = Readonly<{
  id: string;
  location: string;
  position: number;
  orders: number;
  /** If the market's archive is damaged: the last time that can be read. */
  damagedAfterMs: number | undefined;
  /** Whether the restore repeats any of that market's shipments and refunds, and its erasures of customer data. */
  carriesChanges: boolean;
  repeatsErasures: boolean;
}>;

export type RestoreWarning = Readonly<
  | { kind: "webhooks-moved-back" } // Later changes of webhook URLs are not repeated.
  | { kind: "erasures-in-gap" } // Some erasures of customer data may not be repeated.
  // Only ids up to `idMax` can be reserved for the items that the restore drops. Higher ids may be assigned again.
  | { kind: "item-ids-reused"; idMax: number }
  | { kind: "order-numbers-reused"; numbers: readonly number[] }
  | { kind: "items-visible-again"; names: readonly string[] } // They were hidden after the restore point.
  | { kind: "feed-forked"; position: number } // Readers of the change feed must read again after `position`.
  // The report lists only `listed` of this history's orders.
  | { kind: "too-many-orders"; location: string; listed: number }
  | ({ kind: "served-history-damaged" } & Damage)
  | ({ kind: "earlier-history-damaged"; location: string } & Damage)
  | ({ kind: "related-market" } & RelatedMarketWarning)
  | ({ kind: "related-market-unreadable" | "timeline-damaged" | "timeline-unreadable" } & Unreadable)
>;
