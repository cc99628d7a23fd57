/**
 * A *scrub* verifies a whole database while it is in use. Whatever a query reads is either in the state hash, or is
 * recomputed here from rows that are. A replica's regular scrubs and `check --deep` both run this code.
 */
import type { DatabaseSync } from "node:sqlite";
import { schema } from "../../app/schema.ts";
import { assert, present } from "../../lib/assert.ts";
import type { Counters } from "../../market/values/counters.ts";
import type { Digest } from "../store/port.ts";
import { condenseTables, recomputeStoreDigest, unreadableDigest } from "../store/recompute.ts";
import { checkDerivedTables } from "./check-derived-tables.ts";
import { StoreDamage } from "./file/damage.ts";
import { toReadFailure } from "./file/file-failure.ts";
import { indexProblems } from "./indexes/index-problems.ts";
import { readLoadedState } from "./load-state.ts";
import { hasOlderLayout } from "./older/older-layout.ts";
import { customerErasedFailure, noStateFailure } from "./read-failures.ts";
import type { Check } from "./scrub/check.ts";
import { checkChangeIndex } from "./scrub/check-change-index.ts";
import { checkOrderIndexes } from "./scrub/check-order-indexes.ts";
import { checkOrderTexts } from "./scrub/check-order-texts.ts";
import { checkRevenue } from "./scrub/check-revenue.ts";
import { checkDeclarations, checkIndexLayout, checkPages } from "./scrub/check-structure.ts";
import type { Pace } from "./scrub/pace.ts";
import { readTable } from "./tables/described-tables.ts";
import { fileOf, prepareColumn, selectValue, transactional } from "./tables/statements.ts";
import {
  allOrderStates,
  countersFromColumns,
  readRowsFrom,
  readSessionAnswers,
  readState,
  readUnfinishedCopyHash,
} from "./tables/tables.ts";

/** Repeats a start's checks of the counters, the sessions and the definition, which throw. */
const checkFrame: Check = (database) =>
  void transactional(database, readLoadedState)(database, schema.tables);

/** The checks that precede the state hash, and those of what it does not cover. Each may rely on those before it. */
const structureChecks: readonly Check[] = [checkPages, checkDeclarations];
const contentChecks: readonly Check[] = [
  (database, { position }, pace) => indexProblems(database, position, pace)[0],
  checkFrame,
  checkIndexLayout,
  checkDerivedTables,
  checkOrderIndexes,
  checkOrderTexts,
  checkChangeIndex,
  checkRevenue,
];

/** How often the state hash is computed, if erasures keep changing the rows meanwhile. */
const hashAttemptsMax = 3;

/**
 * Returns any damage as the digest's `problems`, and stops at the first check that finds some. Throws an
 * `OperatingFailure` if there is no verdict: the store is empty or receives a copy, erasures interfered, the disk failed,
 * or `pace` threw one. In a file of an older format, it verifies only what a rebuild copies.
 */
export function scrub(database: DatabaseSync, pace: Pace = () => {}): Digest {
  const paceOutsideTransaction: Pace = (isUrgent) => {
    assert(!database.isTransaction, "a scrub rests only between transactions");
    pace(isUrgent);
  };
  let digest = unreadableDigest;
  try {
    const bounds = transactional(database, readCounters)(database);
    digest = { ...digest, position: bounds.position, stored: bounds.hash };
    const run = (check: Check): void => {
      if (digest.problems.length > 0) return;
      paceOutsideTransaction();
      const problem = check(database, bounds, paceOutsideTransaction);
      if (problem !== undefined) digest = { ...digest, problems: [problem] };
    };
    const isOlder = hasOlderLayout(database);
    (isOlder ? [checkPages] : structureChecks).forEach(run);
    if (digest.problems.length === 0) digest = computeDigest(database, paceOutsideTransaction);
    (isOlder ? [checkFrame] : contentChecks).forEach(run);
    if (isCopying(database)) throw noStateFailure(true);
    return digest;
  } catch (error) {
    const failure = toReadFailure(fileOf(database), error, true);
    if (!(failure instanceof StoreDamage)) throw failure;
    return { ...digest, problems: [failure.message] };
  }
}

const isCopying = (database: DatabaseSync): boolean => readUnfinishedCopyHash(database) !== undefined;

/** Call it in a transaction. */
function readCounters(database: DatabaseSync): Counters {
  if (isCopying(database)) throw noStateFailure(true);
  const row = readState(database);
  if (row === undefined && selectValue(database, "SELECT definition FROM market") === null)
    throw noStateFailure(false);
  return countersFromColumns(present(row, "the market's state"));
}

/**
 * Recomputes the state hash from all rows, which takes minutes for millions of orders. The rows are read in ranges, so
 * that no transaction stays open. If an erasure may explain a mismatch, it starts over without rests, so as to finish
 * before the next erasure.
 */
function computeDigest(database: DatabaseSync, pace: Pace, attempt = 1): Digest {
  function* paced<Row>(rows: Iterable<Row>): Iterable<Row> {
    for (const row of rows) {
      pace(attempt > 1);
      yield row;
    }
  }
  const countErasures = prepareColumn(database, "SELECT count(*) FROM erasures");
  const erasures = countErasures.get();
  const { tables, omittedHash, ...state } = transactional(database, () => ({
    counters: readCounters(database),
    sessionAnswers: [...readSessionAnswers(database)],
    ...condenseTables((table) => readTable(database, table)),
  }))();
  const digest = recomputeStoreDigest({
    state: { ...state, ...tables },
    omittedHash,
    orders: paced(allOrderStates(database, state.counters)),
    journal: paced(readRowsFrom(database, "journal", 0, state.counters)),
    answers: paced(readRowsFrom(database, "answers", 0, state.counters)),
  });
  if (digest.problems.length === 0 || countErasures.get() === erasures) return digest;
  if (attempt === hashAttemptsMax) throw customerErasedFailure;
  return computeDigest(database, pace, attempt + 1);
}
