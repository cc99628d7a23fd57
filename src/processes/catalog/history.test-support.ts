/** A market's history, in the form of change feed frames. Shared by the tests in this folder. */

import { changedItems } from "../../app/fixture.test-support.ts";
import type { Command } from "../../app/schema.ts";
import { apply, emptyMarket, schema } from "../../app/schema.ts";
import { ByteReader, ByteWriter } from "../../lib/bytes.ts";
import { itemId, type LogIndex, logIndex, type Position, position } from "../../lib/units.ts";
import { allItems } from "../../market/state/market.ts";
import { StoredRowCache } from "../../market/state/stored-rows.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { itemsTable } from "../../market/tables/rows.ts";
import type { AppliedChange, FeedItems } from "../../protocol/feed.ts";
import { encodeRows } from "../../protocol/reads/pages.ts";
import { catalogRow } from "./catalog-items.ts";
import type { FeedFrame } from "./feed-decoder.ts";
import type { FeedInput, FeedState } from "./feed-follower.ts";

/** The state after one entry, and what the entry changed. */
interface Entry {
  readonly index: LogIndex;
  readonly position: Position;
  readonly items: readonly ItemRow[];
  readonly changed: readonly ItemRow[];
}

export class History {
  readonly #market = emptyMarket();
  readonly #storedRows = new StoredRowCache(schema);
  /** `entries[i]` is the entry with log index `i`. Entry 0 stands for the empty market. */
  readonly entries: Entry[] = [{ index: logIndex(0), position: position(0), items: [], changed: [] }];

  get last(): Entry {
    return this.at(this.entries.length - 1);
  }

  at(index: number): Entry {
    const entry = this.entries[index];
    if (entry === undefined) throw new Error(`no entry ${index}`);
    return entry;
  }

  /** Adds one entry. An entry without commands is internal to the log, and changes nothing. */
  add(...commands: Command[]): Entry {
    const changed: ItemRow[] = [];
    if (commands.length > 0) {
      const { rows } = apply(this.#market, { at: 0, commands }, this.#storedRows);
      changed.push(...changedItems(rows));
      this.#storedRows.remember(rows);
    }
    const entry = {
      index: logIndex(this.entries.length),
      position: this.#market.position,
      items: allItems(this.#market),
      changed,
    };
    this.entries.push(entry);
    return entry;
  }

  change(index: number): AppliedChange {
    const entry = this.at(index);
    return {
      index: entry.index,
      position: entry.position,
      rows: encodeRows(entry.changed, itemsTable.row.write).rows,
    };
  }

  /** Returns all items as they were after entry `index`, split into frames of `itemsPerPart` items. */
  parts(index: number, itemsPerPart: number): FeedItems[] {
    const { items, ...at } = this.at(index);
    const parts: FeedItems[] = [];
    for (let start = 0; start === 0 || start < items.length; start += itemsPerPart) {
      const { rows } = encodeRows(items.slice(start, start + itemsPerPart), itemsTable.row.write);
      parts.push({
        index: at.index,
        position: at.position,
        last: start + itemsPerPart >= items.length,
        rows,
      });
    }
    return parts;
  }
}

/** Returns the rows of all items that the catalog currently serves. */
export function servedRows({ items }: FeedState): ItemRow[] {
  const rows = new ByteWriter();
  rows.varint(items.items.length);
  for (const item of items.items) itemsTable.row.write(rows, catalogRow(item));
  return decodeItems(rows.finish());
}

/** Decodes a frame of the change feed into an input for the catalog's `FeedFollower`. */
export function decodeFeedFrame(frame: FeedFrame): FeedInput {
  if (frame.kind === "change")
    return { kind: "change", change: { ...frame.change, rows: decodeItems(frame.change.rows) } };
  return { kind: "items", part: { ...frame.part, rows: decodeItems(frame.part.rows) } };
}

export function decodeItems(rows: Uint8Array): ItemRow[] {
  const reader = new ByteReader(rows);
  const items = Array.from({ length: reader.varint() }, () => itemsTable.row.read(reader));
  reader.end();
  return items;
}

/** Encodes rows with arbitrary item ids and names, which no market created. Tests use them as bulk or invalid input. */
export function madeUpRows(...items: (readonly [id: number, name: string])[]): Uint8Array {
  const writer = new ByteWriter();
  writer.varint(items.length);
  for (const [id, name] of items) {
    const counts = { priceMinor: 1, quantity: 1, volume: 0, supplied: 1, changed: position(1) };
    itemsTable.row.write(writer, { id: itemId(id), name, ...counts });
  }
  return writer.finish();
}
