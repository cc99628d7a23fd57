/**
 * Finds out from the files whether a market with the embedded log has lost its state. A replica needs a database that
 * reaches the beginning of its log, or else a peer that has one.
 */
import { existsSync } from "node:fs";
import { basename, join } from "node:path";
import { OperatingFailure, systemCode } from "../../lib/failure.ts";
import { type Deployment, rebuildSteps } from "../../protocol/recovery-advice.ts";
import { readBase } from "../../replication/wal/base-record.ts";
import { WalDamaged } from "../../replication/wal/damage.ts";
import { LogDirectory } from "../../replication/wal/log-directory.ts";
import {
  damageFoundEarlier,
  markFile,
  readRefillNote,
  StoreDamage,
  storeFile,
} from "../sqlite/file/damage.ts";
import { storedIndex } from "../sqlite/file/stored-index.ts";

/** Why the replica in `directory` cannot use its database. */
export interface DatabaseLoss {
  readonly directory: string;
  readonly cause: string;
  /** Whether the file is damaged, as opposed to missing, incomplete or too old. */
  readonly isDamaged: boolean;
}

/** The index of the last entry that a replica's log has compacted. 0 for a lost log, which the replica's start reports. */
export async function compactedThrough(directory: string): Promise<number> {
  try {
    return (await readBase(new LogDirectory(join(directory, "log")))).index;
  } catch (error) {
    if (error instanceof WalDamaged || systemCode(error) !== undefined) return 0;
    throw error;
  }
}

/**
 * Returns why the replica's database is unusable, or `undefined` if no problem is found. This reads only a few pages,
 * and the replica may be running.
 */
export async function databaseLoss(directory: string): Promise<DatabaseLoss | undefined> {
  // Read the log first: it is never compacted beyond the database, so a running replica cannot cause a false alarm.
  const base = await compactedThrough(directory);
  if (base === 0) return undefined;
  const marked = damageFoundEarlier(directory);
  if (marked !== undefined) return { directory, cause: marked, isDamaged: true };
  try {
    const index = storedIndex(directory);
    return index >= base ? undefined : shortDatabase(directory, index);
  } catch (error) {
    if (!(error instanceof OperatingFailure)) throw error;
    return error instanceof StoreDamage ? { directory, cause: error.message, isDamaged: true } : undefined;
  }
}

/** Describes a database that ends with the entry `index`, before its log begins. */
export function shortDatabase(directory: string, index: number): DatabaseLoss {
  const aside = readRefillNote(directory);
  const found = index === 0 ? "is missing or incomplete" : `ends at entry ${index}, before the log begins`;
  const cause = aside?.file
    ? `${aside.reason}; it is kept as ${aside.file}`
    : `${storeFile(directory)} ${found}`;
  return { directory, cause, isDamaged: false };
}

/** The losses of all these replicas; `undefined` if one of them may still have the state. */
export async function totalLoss<Files>(
  replicas: readonly Files[],
  lossOf: (files: Files) => Promise<DatabaseLoss | undefined>,
): Promise<readonly DatabaseLoss[] | undefined> {
  const losses: DatabaseLoss[] = [];
  for (const files of replicas) {
    const loss = await lossOf(files);
    if (loss === undefined) return undefined;
    losses.push(loss);
  }
  return losses.length === 0 ? undefined : losses;
}

export const causesOf = (losses: readonly DatabaseLoss[]): string =>
  losses.map(({ cause }) => `${cause}.`).join("\n");

/**
 * Lines for the operator: why the databases are lost, and which commands recover the market. The market must have
 * stopped or be stopping.
 */
export function lossAdvice(losses: readonly DatabaseLoss[], market: Deployment): string {
  const damaged = losses.find(({ isDamaged }) => isDamaged)?.directory;
  const marks = losses.map(({ directory }) => markFile(directory)).filter((mark) => existsSync(mark));
  return [
    "The market has no usable database, and its log does not reach back far enough to rebuild one.",
    causesOf(losses),
    ...rebuildSteps({ ...market, readableReplica: damaged && basename(damaged) }),
    ...(market.archive === undefined ? [] : ["With --auto-restore, the next start does this by itself."]),
    ...marks.map((mark) => `If you have repaired or replaced the file yourself, delete ${mark}.`),
  ].join("\n");
}
