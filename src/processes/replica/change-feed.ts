/**
 * The change feed: publishes every applied entry to processes outside the Raft group. Catalogs follow any replica;
 * front-ends that hold a lease follow the leader. The rows of an entry are encoded once for all of them.
 */

import { latestRules } from "../../app/schema.ts";
import { ByteWriter } from "../../lib/bytes.ts";
import { preEncodedFrame } from "../../lib/net/frame.ts";
import type { LogIndex } from "../../lib/units.ts";
import { allItems, isBootstrapped, type Market } from "../../market/state/market.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { itemsTable } from "../../market/tables/rows.ts";
import { encodeRows } from "../../protocol/reads/pages.ts";
import type { LeadershipNotice } from "../../protocol/service.ts";
import { serviceFrames } from "../../protocol/service.ts";
import type { AppliedProgress } from "./applied-progress.ts";
import type { CatalogLink } from "./catalog-link.ts";
import type { LeaseTable } from "./lease-table.ts";

const encodedChange = preEncodedFrame(serviceFrames.change);

/** A change larger than this is not sent as one frame; see `publish`. About 100,000 items of ordinary size. */
const changeBytesMax = 8 * 1024 * 1024;

export interface ChangeFeedHost {
  readonly market: Market;
  readonly applied: Pick<AppliedProgress, "index">;
  readonly leases: Pick<LeaseTable, "held" | "broadcast">;
  notice(): LeadershipNotice;
  readonly leads: () => boolean;
}

export class ChangeFeed {
  readonly #host: ChangeFeedHost;
  readonly #catalogs = new Set<CatalogLink>();
  /** Catalogs that wait until the market has all of its initial items. */
  readonly #waiting = new Set<CatalogLink>();
  /** The buffer in which every change is encoded. */
  readonly #body = new ByteWriter(4_096);

  constructor(host: ChangeFeedHost) {
    this.#host = host;
  }

  /**
   * Sends the catalog all current items, then every change. If the market is still being created, this begins
   * afterwards.
   */
  follow(link: CatalogLink): void {
    const { market, applied } = this.#host;
    if (!isBootstrapped(market)) {
      this.#waiting.add(link);
      return;
    }
    if (!this.#sendGateNotice(link, this.#host.notice())) return;
    const rows = allItems(market);
    this.#catalogs.add(link);
    link.sendItems({ index: applied.index, position: market.position, rows });
  }

  announce(notice: LeadershipNotice): void {
    for (const link of this.#catalogs) this.#sendGateNotice(link, notice);
  }

  /**
   * Tells a catalog which front-ends to serve. A catalog whose version cannot enforce this is disconnected, and this
   * returns false.
   */
  #sendGateNotice(link: CatalogLink, notice: LeadershipNotice): boolean {
    if (notice.gate === undefined) return true;
    const canEnforce = link.knownRules >= notice.gate.rules;
    if (canEnforce) link.sendNotice(notice);
    else link.disconnect("the catalog's version is too old to enforce the market's access settings");
    return canEnforce;
  }

  /** Starts the catalogs that waited for the market to be complete. */
  #followWaiting(): void {
    if (this.#waiting.size === 0 || !isBootstrapped(this.#host.market)) return;
    const waiting = [...this.#waiting];
    this.#waiting.clear();
    for (const link of waiting) this.follow(link);
  }

  /** The newest version of the rules that all connected catalogs support, waiting ones included. */
  get knownRules(): number {
    const links = [...this.#catalogs, ...this.#waiting];
    return Math.min(latestRules, ...links.map((link) => link.knownRules));
  }

  /** Whether a catalog waits for a later entry. */
  get isAwaited(): boolean {
    for (const { awaited } of this.#catalogs) if (awaited > this.#host.market.position) return true;
    return false;
  }

  leave(link: CatalogLink): void {
    this.#catalogs.delete(link);
    this.#waiting.delete(link);
  }

  /**
   * Publishes an applied entry: the market is in the state after it, and `items` are the items that it changed. An
   * entry without changes is published too, because followers wait for its position. If the rows exceed the largest
   * frame, catalogs are disconnected and fetch all items again in parts; lease holders get the position without rows,
   * and request the items that they need.
   */
  publish(index: LogIndex, items: readonly ItemRow[]): void {
    const { market, leases, leads } = this.#host;
    if (this.#waiting.size > 0) {
      this.#followWaiting();
      return;
    }
    if (this.#catalogs.size === 0 && !leases.held) return;
    const page = encodeRows(items, itemsTable.row.write, changeBytesMax);
    if (page.more) this.restart();
    const { rows } = page.more ? encodeRows([], itemsTable.row.write) : page;
    this.#body.reset();
    serviceFrames.change.write(this.#body, { index, position: market.position, rows });
    const body = this.#body.peek();
    for (const link of this.#catalogs) link.sendChange(body, market.position, leads());
    leases.broadcast(encodedChange, body);
  }

  /**
   * Disconnects all catalogs, because the changes they received do not lead to the current state. They reconnect and
   * start again.
   */
  restart(): void {
    for (const link of this.#catalogs) link.disconnect("the change feed was restarted from a new state");
    this.#catalogs.clear();
    this.#followWaiting();
  }
}
