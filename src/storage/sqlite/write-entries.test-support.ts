/** Writes log entries to a database as the writer thread does, for tests that cannot afford threads. */
import type { DatabaseSync } from "node:sqlite";
import { logIndex, term } from "../../lib/units.ts";
import type { RowChanges } from "../../market/state/state.ts";
import { openForWriting } from "./file/database.ts";
import { indexWriter } from "./indexes/index-writer.ts";
import { revenueWriter } from "./revenue/revenue-writer.ts";
import { sampleIdentity } from "./scratch.test-support.ts";
import { changeIndexWriter } from "./search/change-index.ts";
import { searchWriter } from "./search/search-writer.ts";
import { EntryGroup } from "./tables/entry-group.ts";
import { transactional } from "./tables/statements.ts";
import { copyWriter } from "./write-copy.ts";
import { groupWriter } from "./write-group.ts";

export const openSampleDatabase = (file: string): DatabaseSync =>
  openForWriting({ file, identity: sampleIdentity, create: false, checkpointPages: 1_000 });

export const createMemoryDatabase = (): DatabaseSync => openSampleDatabase(":memory:");

/** Returns a function that writes entries in one transaction. Their positions serve as log indexes. */
export function entriesWriter(database: DatabaseSync): (entries: readonly RowChanges[]) => void {
  const [indexes, search] = [indexWriter(database), searchWriter(database)];
  // Store the revenue sums at once, so that short histories have some.
  const revenue = revenueWriter(database, { stored: 1, step: 1_000 });
  const changes = changeIndexWriter(database, { lagMax: 0, stepMs: 1_000 });
  const write = groupWriter(database, indexes, revenue, search);
  // The thread prepares these statements too, which finds damaged names of columns.
  copyWriter(database, indexes);
  return (entries) => {
    const group = new EntryGroup();
    for (const rows of entries) group.add(logIndex(rows.counters.position), term(1), rows);
    write(group.seal());
    for (const lagging of [revenue, search, changes])
      while (lagging.isBehind) transactional(database, lagging.step)();
  };
}
