/**
 * A fake leader's side of the lease protocol. It sends lease holders an invalidation for every entry, waits for their
 * acknowledgements, applies the entry, and pushes the changed rows. A test decides whether leases are granted, for how
 * long, whether entries are applied, and whether rows are pushed.
 */

import { type ByteReader, ByteWriter } from "../../../lib/bytes.ts";
import type { Connection } from "../../../lib/net/connection.ts";
import { type ItemId, logIndex, type Position, position, term } from "../../../lib/units.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { itemsTable } from "../../../market/tables/rows.ts";
import type { InvalidationScope } from "../../../protocol/lease.ts";
import { serviceFrames } from "../../../protocol/service.ts";

export interface CommittedEntry {
  readonly position: Position;
  readonly items: readonly ItemRow[];
}

interface Entry {
  readonly index: number;
  readonly commit: () => CommittedEntry;
}

interface Session {
  readonly number: number;
  acknowledged: number;
}

export class FakeLeases {
  /** How long each grant lasts. With 0, no lease is granted. */
  remainingMs = 0;
  /** Whether the fake leader pushes changed rows to lease holders after applying an entry. */
  pushesRows = true;
  /** `sessionsBegun` counts the lease sessions that have started, and `sessionsEnded` those that were released or lost. */
  sessionsBegun = 0;
  sessionsEnded = 0;
  requests = 0;
  acknowledgements = 0;
  #term: number | undefined;
  #appendedPosition = 0;
  #index = 0;
  #commitsEntries = true;
  readonly #sessions = new Map<Connection, Session>();
  #entries: Entry[] = [];

  /** While false, appended entries stay uncommitted even if all lease holders have acknowledged them. */
  set commits(on: boolean) {
    this.#commitsEntries = on;
    this.#commitAcknowledgedEntries();
  }

  setLeadership(term: number | undefined, at: number): void {
    this.#term = term;
    this.#appendedPosition = at;
    this.sessionsEnded += this.#sessions.size;
    this.#sessions.clear();
  }

  append(touched: readonly (readonly ItemId[] | undefined)[], commit: () => CommittedEntry): void {
    this.#appendedPosition += touched.length;
    const index = ++this.#index;
    this.#entries.push({ index, commit });
    const all = touched.includes(undefined);
    const items = touched.flatMap((ids) => ids ?? []);
    const scope: InvalidationScope = all ? { kind: "all" } : { kind: "items", items };
    const invalidation = { index: logIndex(index), position: position(this.#appendedPosition), scope };
    for (const connection of this.#sessions.keys()) connection.send(serviceFrames.invalidation, invalidation);
    this.#commitAcknowledgedEntries();
  }

  frame(connection: Connection, kind: number, body: ByteReader): void {
    switch (kind) {
      case serviceFrames.leaseRequest.kind: {
        const { request, session } = serviceFrames.leaseRequest.read(body);
        this.#handleLeaseRequest(connection, request, session);
        return;
      }
      case serviceFrames.acknowledgement.kind: {
        const { session, index } = serviceFrames.acknowledgement.read(body);
        this.acknowledgements++;
        const held = this.#sessions.get(connection);
        if (held?.number === session) held.acknowledged = index;
        break;
      }
      case serviceFrames.announcement.kind: {
        // An announcement is a front-end's advance acknowledgement of a cache invalidation. This fake leader always sends
        // ordinary invalidations instead, so it ends each announcement at once.
        const { session, number } = serviceFrames.announcement.read(body);
        connection.send(serviceFrames.announcementsEnd, { session, through: number });
        return;
      }
      case serviceFrames.leaseEnd.kind:
        if (this.#sessions.get(connection)?.number === serviceFrames.leaseEnd.read(body).session)
          this.leave(connection);
        break;
    }
    this.#commitAcknowledgedEntries();
  }

  /** Discards the entries that are not applied yet, as happens when a leader is deposed. */
  discardUncommitted(): void {
    this.#entries = [];
  }

  /** Ends the connection's lease session without waiting for the lease to expire. */
  leave(connection: Connection): void {
    if (this.#sessions.delete(connection)) this.sessionsEnded++;
    this.#commitAcknowledgedEntries();
  }

  recall(): void {
    for (const [connection, { number: session }] of this.#sessions)
      connection.send(serviceFrames.leaseRecall, { session });
  }

  #handleLeaseRequest(connection: Connection, request: number, session: number): void {
    this.requests++;
    if (this.#term === undefined || this.remainingMs === 0) return;
    let held = this.#sessions.get(connection);
    if (held === undefined || held.number !== session) {
      held = { number: ++this.sessionsBegun, acknowledged: this.#index };
      this.#sessions.set(connection, held);
    }
    const grant = {
      request,
      term: term(this.#term),
      session: held.number,
      remainingMs: this.remainingMs,
      start: position(this.#appendedPosition),
    };
    connection.send(serviceFrames.leaseGrant, grant);
  }

  #commitAcknowledgedEntries(): void {
    for (;;) {
      const [entry] = this.#entries;
      if (entry === undefined || !this.#commitsEntries) return;
      for (const { acknowledged } of this.#sessions.values()) if (acknowledged < entry.index) return;
      this.#entries.shift();
      const { position: at, items } = entry.commit();
      if (!this.pushesRows) continue;
      const rows = new ByteWriter();
      rows.varint(items.length);
      for (const row of items) itemsTable.row.write(rows, row);
      const change = { index: logIndex(entry.index), position: at, rows: rows.finish() };
      for (const connection of this.#sessions.keys()) connection.send(serviceFrames.change, change);
    }
  }
}
