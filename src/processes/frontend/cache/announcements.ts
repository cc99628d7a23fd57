/**
 * With an *announcement*, a front-end tells the leader that it is about to write some items, and acknowledges their cache
 * invalidations in advance (protocol/lease.ts). While the announcement is open, the leader may have committed changes whose
 * invalidations have not arrived, so reads of those items must wait. This module tracks the open announcements and the waiting
 * reads.
 *
 * The waiting reads need no timer. The leader ends all announcements that it has received before it renews the front-end's
 * lease. So within one lease duration, either the announcement ends or the lease is lost.
 */
import {
  type AnnounceableItem,
  type AnnouncementKey,
  isAnnounced,
} from "../../../market/items/announced-items.ts";

export interface AnnouncementWaiter {
  /** Resumes the waiting read. Called once the blocking announcement and all earlier announcements have ended. */
  resume(nowMs: number): void;
  /** Called if the front-end loses its cache lease while this read is still waiting. */
  leaseLost(): void;
}

export class Announcements {
  /**
   * Maps each announced item's id or name to the number of its newest open announcement. The entries are in ascending order of
   * announcement number.
   */
  readonly #newestAnnouncementByKey = new Map<AnnouncementKey, number>();
  /** Pending reads, keyed by the announcement that blocks them. */
  readonly #waitersByAnnouncement = new Map<number, AnnouncementWaiter[]>();
  #waiterCount = 0;
  /**
   * The number of the most recent announcement. It is not reset when the front-end gets a new cache lease, so that no number
   * is ever reused.
   */
  #lastAnnouncementNumber = 0;
  #lastEndedAnnouncement = 0;

  /** The number for the next announcement. */
  get next(): number {
    return this.#lastAnnouncementNumber + 1;
  }

  /** The number of the newest open announcement, or 0 if none is open. */
  get newest(): number {
    return this.#lastAnnouncementNumber > this.#lastEndedAnnouncement ? this.#lastAnnouncementNumber : 0;
  }

  get waiting(): number {
    return this.#waiterCount;
  }

  isOpen(announcement: number): boolean {
    return announcement > this.#lastEndedAnnouncement;
  }

  /**
   * Records that an announcement was sent to the leader: this front-end is about to write the items with these ids or names.
   * The announcement gets the number `this.next`.
   */
  add(keys: readonly AnnouncementKey[]): void {
    this.#lastAnnouncementNumber++;
    for (const key of keys) {
      this.#newestAnnouncementByKey.delete(key);
      this.#newestAnnouncementByKey.set(key, this.#lastAnnouncementNumber);
    }
  }

  includesAny(items: readonly AnnounceableItem[]): boolean {
    return items.some((item) => isAnnounced(this.#newestAnnouncementByKey, item));
  }

  /**
   * Makes a read wait until the announcement with this number ends. The caller must have checked with `isOpen` that it has not
   * ended yet.
   */
  wait(announcement: number, waiter: AnnouncementWaiter): void {
    this.#waiterCount++;
    const waiters = this.#waitersByAnnouncement.get(announcement);
    if (waiters === undefined) this.#waitersByAnnouncement.set(announcement, [waiter]);
    else waiters.push(waiter);
  }

  /**
   * Ends all announcements numbered up to `through`, and returns the reads that waited for them. (An announcement blocks
   * reads of items that this front-end is writing.)
   */
  end(through: number): readonly AnnouncementWaiter[] {
    const resumed: AnnouncementWaiter[] = [];
    while (this.#lastEndedAnnouncement < Math.min(through, this.#lastAnnouncementNumber)) {
      const announcement = ++this.#lastEndedAnnouncement;
      for (const waiter of this.#waitersByAnnouncement.get(announcement) ?? []) resumed.push(waiter);
      this.#waitersByAnnouncement.delete(announcement);
    }
    this.#waiterCount -= resumed.length;
    for (const [key, announcement] of this.#newestAnnouncementByKey) {
      if (announcement > through) break;
      this.#newestAnnouncementByKey.delete(key);
    }
    return resumed;
  }

  /** Ends all announcements, and returns all waiting reads. */
  clear(): readonly AnnouncementWaiter[] {
    return this.end(this.#lastAnnouncementNumber);
  }
}
