/**
 * The *seal* is one row of hashes, with which a start verifies that it loads exactly what the last transaction wrote.
 * The state hash cannot show that, because it includes the whole history, which a start does not read. The seal covers:
 * - the rows that a market keeps in memory, by the hash that the market itself computed;
 * - the market's definition;
 * - the *frame*: counters, sessions, the file's format, and the live runs of the indexes that commands use. Healthy runs can have gaps
 *   between them, so only a stored hash shows that one is missing.
 *
 * A file without a seal is loaded unverified, and its next transaction seals it. A change to these hashes needs a new
 * file format.
 */

import type { DatabaseSync } from "node:sqlite";
import { schema } from "../../app/schema.ts";
import { formatHash, type Hash128, HashSum, hash128, parseHash } from "../../lib/hash128.ts";
import { hasOlderLayout, olderFrameQueries } from "./older/older-layout.ts";
import type { StateAfterEntry } from "./tables/entry-group.ts";
import { fileOf, prepare, prepareColumn } from "./tables/statements.ts";
import { readUnfinishedCopyHash } from "./tables/tables.ts";
import { loadedRowsPart, sealMismatch } from "./verify-loaded-rows.ts";

type SealColumns = Readonly<Record<"rows_hash" | "definition_hash" | "frame_hash", string>>;
type StateWriter = (state: StateAfterEntry) => void;

const definitionQueries = { market: "SELECT definition FROM market" };

const frameTables = [
  "state",
  ...schema.tables.filter(({ code }) => code === undefined).map(({ name }) => name),
];

const frameQueries: Readonly<Record<string, string>> = Object.fromEntries([
  ["format", "PRAGMA user_version"],
  ...frameTables.map((table) => [table, `SELECT * FROM "${table}"`]),
  // The index `change` is left out, because it changes in transactions that do not write the state.
  ...["order", "answer", "journal"].map((index) => [
    `${index}_runs`,
    `SELECT * FROM ${index}_runs WHERE live`,
  ]),
]);

/** Returns a function that sums the hashes of all rows of these named queries. */
function queryHasher(database: DatabaseSync, queries: Readonly<Record<string, string>>): () => string {
  const statements = Object.entries(queries).map(([name, sql]) => [name, prepare(database, sql)] as const);
  return () => {
    const sum = new HashSum();
    for (const [name, statement] of statements)
      for (const row of statement.iterate()) sum.add(hash128(Buffer.from(name + JSON.stringify(row))));
    return formatHash(sum.value());
  };
}

/** Wraps `writeState`, so that it seals what it wrote. The rest of the transaction must not change the frame. */
export function withSeal(database: DatabaseSync, writeState: StateWriter): StateWriter {
  const hashDefinition = queryHasher(database, definitionQueries);
  const hashFrame = queryHasher(database, frameQueries);
  const selectDefinitionHash = prepareColumn<[], string>(database, "SELECT definition_hash FROM state_seal");
  const upsert = database.prepare("INSERT OR REPLACE INTO state_seal VALUES (1, ?, ?, ?)");
  return (state) => {
    // An unchanged definition keeps its hash. It may be long, and hashing it again would seal any damage to it.
    const keptHash = state.definition === undefined ? selectDefinitionHash.get() : undefined;
    writeState(state);
    if (state.loadedHash === undefined) database.exec("DELETE FROM state_seal");
    else upsert.run(formatHash(state.loadedHash), keptHash ?? hashDefinition(), hashFrame());
  };
}

/**
 * Returns what `hashOfRows` must be for the stored state, or `undefined` if the file has no seal or an unfinished copy.
 * Throws `StoreDamage` if the definition or the frame differs from the seal. Call it in a transaction.
 */
export function readSealedHash(database: DatabaseSync): Hash128 | undefined {
  const seal = database.prepare("SELECT * FROM state_seal").get() as SealColumns | undefined;
  if (seal === undefined || readUnfinishedCopyHash(database) !== undefined) return undefined;
  if (seal.definition_hash !== queryHasher(database, definitionQueries)())
    throw sealMismatch(fileOf(database), "the market's definition");
  if (
    seal.frame_hash !== queryHasher(database, hasOlderLayout(database) ? olderFrameQueries : frameQueries)()
  )
    throw sealMismatch(fileOf(database), "the counters, the sessions and the list of index runs");
  const rowsHash = parseHash(seal.rows_hash);
  if (rowsHash === undefined) throw sealMismatch(fileOf(database), loadedRowsPart);
  return rowsHash;
}
