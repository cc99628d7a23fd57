/** Writes the histories that releases have recorded (test/frozen) into a database, without threads. */
import { readFileSync } from "node:fs";
import type { DatabaseSync } from "node:sqlite";
import { gunzipSync } from "node:zlib";
import { apply, decodeBatch, emptyMarket, schema } from "../../src/app/schema.ts";
import { logIndex, term } from "../../src/lib/units.ts";
import { StoredRowCache } from "../../src/market/state/stored-rows.ts";
import { openForWriting } from "../../src/storage/sqlite/file/database.ts";
import { indexWriter } from "../../src/storage/sqlite/indexes/index-writer.ts";
import { revenueWriter } from "../../src/storage/sqlite/revenue/revenue-writer.ts";
import { sampleIdentity } from "../../src/storage/sqlite/scratch.test-support.ts";
import { EntryGroup } from "../../src/storage/sqlite/tables/entry-group.ts";
import { groupWriter } from "../../src/storage/sqlite/write-group.ts";
import { entriesOf, readRecordings } from "../frozen/shop/recordings.test-support.ts";

const readFrozen = (name: string): readonly Uint8Array[] =>
  entriesOf([
    JSON.parse(gunzipSync(readFileSync(new URL(`../frozen/${name}.json.gz`, import.meta.url))).toString()),
  ]);

export const recordedHistories = {
  shop: () => entriesOf(readRecordings()),
  upgrades: () => readFrozen("upgrades"),
  "rules 16": () => readFrozen("rules-16"),
};

const groupCount = 200;

/** `writeGroup` writes the next entries and their revenue sums, and returns whether more entries remain. */
export function replayInto(
  file: string,
  entries: readonly Uint8Array[],
): { readonly database: DatabaseSync; readonly writeGroup: () => boolean } {
  const database = openForWriting({ file, identity: sampleIdentity, create: true, checkpointPages: 1_000 });
  database.exec("PRAGMA synchronous = OFF");
  const write = groupWriter(
    database,
    indexWriter(database),
    revenueWriter(database, { stored: 1, step: 1e6 }),
  );
  const [market, known] = [emptyMarket(), new StoredRowCache(schema)];
  let index = 0;
  function writeGroup(): boolean {
    if (index === entries.length) return false;
    const group = new EntryGroup();
    for (const entry of entries.slice(index, index + Math.ceil(entries.length / groupCount))) {
      const { rows } = apply(market, decodeBatch(entry), known);
      known.remember(rows);
      group.add(logIndex(++index), term(1), rows);
    }
    write(group.seal());
    return index < entries.length;
  }
  return { database, writeGroup };
}
