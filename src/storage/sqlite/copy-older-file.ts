/** Fills a new database from one of an older format, with the writer that installs another replica's state. */
import type { DatabaseSync } from "node:sqlite";
import { schema } from "../../app/schema.ts";
import { equalHash } from "../../lib/hash128.ts";
import { type AppendOnlyTable, encodeRange, rowFormats } from "../store/row-ranges.ts";
import { indexWriter } from "./indexes/index-writer.ts";
import { encodeTable, readLoadedState } from "./load-state.ts";
import { revenueWriter } from "./revenue/revenue-writer.ts";
import { searchWriter } from "./search/search-writer.ts";
import { fileOf, transactional } from "./tables/statements.ts";
import { countersFromColumns, readRowsFrom, readState } from "./tables/tables.ts";
import { loadedRowsPart, sealMismatch } from "./verify-loaded-rows.ts";
import { copyWriter, hashOfInstalledRows, type StateToInstall } from "./write-copy.ts";

/** The encoded size of the rows that one transaction copies. */
const bytesPerTransaction = 1024 * 1024;

export interface OlderState {
  /** Undefined if the file has applied no log entry. */
  readonly own: StateToInstall | undefined;
  readonly isSealed: boolean;
  /** Whether a copy of another replica's state was begun and not installed. */
  readonly copying: boolean;
}

/** Reads and verifies what a start loads. Throws any kind of error if that is damaged. */
export function readOlderState(old: DatabaseSync): OlderState {
  const { index, term, state, copying, loadedHash } = readLoadedState(old, schema.tables);
  const row = readState(old);
  if (row === undefined) return { own: undefined, isSealed: false, copying };
  const tables = schema.tables.map((table) => [table.name, [encodeTable(old, table)]]);
  const own: StateToInstall = {
    index,
    term,
    tables: Object.fromEntries(tables),
    state: state ?? { definition: undefined, counters: countersFromColumns(row), sessionAnswers: [] },
  };
  if (loadedHash !== undefined && !equalHash(loadedHash, hashOfInstalledRows(own)))
    throw sealMismatch(fileOf(old), loadedRowsPart);
  return { own, isSealed: loadedHash !== undefined, copying };
}

/**
 * Copies the old file's own state and its history. Throws unless the copied rows have the old state hash. Of an
 * unfinished copy, only the mark is kept. `onStep` is called between transactions.
 */
export function copyOlderFile(
  old: DatabaseSync,
  { own, isSealed, copying }: OlderState,
  target: DatabaseSync,
  onStep: () => void,
): void {
  const writer = copyWriter(target, indexWriter(target));
  if (own !== undefined) {
    const copyTable = <Table extends AppendOnlyTable>(table: Table): void => {
      for (;;) {
        onStep();
        const rows = readRowsFrom(old, table, writer.progress()[table], own.state.counters);
        const range = encodeRange(rows, rowFormats[table].write, bytesPerTransaction);
        // A range begins with its number of rows.
        if (range[0] === 0) return;
        writer.add(table, range);
      }
    };
    writer.begin();
    for (const table of ["orders", "cancellations", "journal", "answers"] as const) copyTable(table);
    writer.install(own);
    // Reports are refused, and searches are slow, while these two lag behind.
    for (const derived of [revenueWriter(target), searchWriter(target)])
      do {
        onStep();
        transactional(target, derived.step)();
      } while (derived.isBehind);
  }
  // The state hash does not cover the counters and the definition. A seal would claim that they were verified.
  if (!isSealed) target.exec("DELETE FROM state_seal");
  if (copying) writer.begin();
}
