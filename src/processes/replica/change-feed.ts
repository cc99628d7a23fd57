/**
 * The change feed: publishes every applied entry to processes outside the Raft group. Catalogs follow any replica;
 * front-ends that hold a lease follow the leader. The rows of an entry are encoded once for all of them.
 */

import { latestRules } from "../../app/schema.ts";
import { ByteWriter } from "../../lib/bytes.ts";
import { preEncodedFrame } from "../../lib/net/frame.ts";
import type { LogIndex } from "../../lib/units.ts";
import { allItems, type Market } from "../../market/state/market.ts";
import { type ItemRow, itemsTable } from "../../market/tables/rows.ts";
import { encodeRows } from "../../protocol/reads/pages.ts";
import { type LeadershipNotice, serviceFrames } from "../../protocol/service.ts";
import type { AppliedProgress } from "./applied-progress.ts";
import type { CatalogLink } from "./catalog-link.ts";
import type { LeaseTable } from "./lease-table.ts";
import { isServable } from "./rules-upgrade.ts";

const preEncodedChangeFrame = preEncodedFrame(serviceFrames.change);

/**
 * The maximum size of the rows in one change frame: about 100,000 items of ordinary size. See `publish` for what
 * happens to a larger change.
 */
const changeBytesMax = 8 * 1024 * 1024;

export interface ChangeFeedOwner {
  readonly market: Market;
  readonly applied: Pick<AppliedProgress, "index">;
  readonly leases: Pick<LeaseTable, "held" | "broadcast">;
  notice(): LeadershipNotice;
  readonly leads: () => boolean;
}

export class ChangeFeed {
  readonly #owner: ChangeFeedOwner;
  readonly #catalogs = new Set<CatalogLink>();
  /** Catalogs that wait until the market can serve. */
  readonly #waitingCatalogs = new Set<CatalogLink>();
  /** The buffer in which every change is encoded. */
  readonly #encodeBuffer = new ByteWriter(4_096);

  constructor(host: ChangeFeedOwner) {
    this.#owner = host;
  }

  /**
   * Subscribes a catalog to the feed: sends it all current items, and then every change. If the market cannot serve
   * yet, sending begins once it can.
   */
  follow(link: CatalogLink): void {
    const { market, applied } = this.#owner;
    if (!isServable(market)) {
      this.#waitingCatalogs.add(link);
      return;
    }
    if (!this.#sendAccessSettings(link, this.#owner.notice())) return;
    const rows = allItems(market);
    this.#catalogs.add(link);
    link.sendItems({ index: applied.index, position: market.position, rows });
  }

  announce(notice: LeadershipNotice): void {
    for (const link of this.#catalogs) this.#sendAccessSettings(link, notice);
  }

  /**
   * If the market has access settings, sends them to a catalog, so that it serves only front-ends that are new enough
   * to enforce them. If the catalog itself is too old, disconnects it and returns false.
   */
  #sendAccessSettings(link: CatalogLink, notice: LeadershipNotice): boolean {
    if (notice.gate === undefined) return true;
    const canEnforce = link.knownRules >= notice.gate.rules;
    if (canEnforce) link.sendNotice(notice);
    else link.disconnect("the catalog's version is too old to enforce the market's access settings");
    return canEnforce;
  }

  /** Starts the feed for the catalogs that were waiting until the market can serve. */
  #startWaitingCatalogs(): void {
    if (this.#waitingCatalogs.size === 0 || !isServable(this.#owner.market)) return;
    const waiting = [...this.#waitingCatalogs];
    this.#waitingCatalogs.clear();
    for (const link of waiting) this.follow(link);
  }

  /**
   * The newest version of the market's rules that all connected catalogs support, including catalogs whose feed has not
   * started yet.
   */
  get knownRules(): number {
    const links = [...this.#catalogs, ...this.#waitingCatalogs];
    return Math.min(latestRules, ...links.map((link) => link.knownRules));
  }

  /** Whether a read at any catalog is waiting for this replica to reach a later log position. */
  get isAwaited(): boolean {
    for (const { awaited } of this.#catalogs) if (awaited > this.#owner.market.position) return true;
    return false;
  }

  leave(link: CatalogLink): void {
    this.#catalogs.delete(link);
    this.#waitingCatalogs.delete(link);
  }

  /**
   * Publishes an entry that was just applied. `items` are the items that it changed. An entry without changes is
   * published too, because subscribers may wait for its position. If the rows are too large for one frame, catalogs are
   * disconnected and fetch all items again in parts. Lease holders then get the position without rows, and request the
   * items that they need.
   */
  publish(index: LogIndex, items: readonly ItemRow[]): void {
    const { market, leases, leads } = this.#owner;
    if (this.#waitingCatalogs.size > 0) {
      this.#startWaitingCatalogs();
      return;
    }
    if (this.#catalogs.size === 0 && !leases.held) return;
    const page = encodeRows(items, itemsTable.row.write, changeBytesMax);
    if (page.more) this.restart();
    const { rows } = page.more ? encodeRows([], itemsTable.row.write) : page;
    this.#encodeBuffer.reset();
    serviceFrames.change.write(this.#encodeBuffer, { index, position: market.position, rows });
    const body = this.#encodeBuffer.peek();
    for (const link of this.#catalogs) link.sendChange(body, market.position, leads());
    leases.broadcast(preEncodedChangeFrame, body);
  }

  /**
   * Disconnects all catalogs, because their feeds cannot be continued to the current state. They reconnect and start
   * again.
   */
  restart(): void {
    for (const link of this.#catalogs) link.disconnect("the change feed was restarted from a new state");
    this.#catalogs.clear();
    this.#startWaitingCatalogs();
  }
}
