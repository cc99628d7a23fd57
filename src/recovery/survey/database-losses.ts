/** Finds out whether a market with an embedded log has lost all its databases. A start would then wait forever for a copy. */

import { existsSync } from "node:fs";
import {
  allReplicaFiles,
  type ReplicaFiles,
  usesEmbeddedLog,
} from "../../processes/inspection/replica-files.ts";
import { hasLog } from "../../processes/inspection/stored-log.ts";
import type { Deployment } from "../../protocol/recovery-advice.ts";
import {
  type DatabaseLoss,
  findDatabaseLoss,
  findLossOnAllReplicas,
  formatRecoveryAdvice,
  readLastCompactedIndex,
} from "../../storage/backup/lost-database.ts";
import { StoreDamage, storeFile } from "../../storage/sqlite/file/damage.ts";

/** With these options, each database is also opened as its replica would. The caller must lock the data directory. */
interface OpenOptions {
  /** Whether to *scrub*, that is, to check all rows too, which is too slow for a start. */
  readonly scrubs: boolean;
  warn(message: string): void;
}

/** If the market has no usable database, returns the cause and the commands that recover it. The market may be running. */
export async function lostDatabaseAdvice(market: Deployment): Promise<string | undefined> {
  const losses = await findDatabaseLosses(market.data);
  return losses && formatRecoveryAdvice(losses, market);
}

/** Says why each database is unusable. Returns `undefined` if any may be usable, or if the log is not embedded. */
export function findDatabaseLosses(
  data: string,
  openOptions?: OpenOptions,
): Promise<readonly DatabaseLoss[] | undefined> {
  // If the log is in etcd or PostgreSQL, another host, currently down, may still have a usable database.
  const replicas = usesEmbeddedLog(data) ? allReplicaFiles(data) : [];
  const findLoss = async (files: ReplicaFiles) =>
    (await findDatabaseLoss(files.directory)) ??
    (openOptions && (await detectDamageOnOpen(files, openOptions)));
  return findLossOnAllReplicas(replicas, findLoss);
}

/**
 * Detects database damage before the replica starts, so that this run of `up` can repair it. Returns `undefined`
 * if the database is intact, was not examined, or failed for another reason than damage. `mayStart` is set if the replica
 * would start anyway: only a scrub sees the damage, or the log can refill the database.
 */
async function detectDamageOnOpen(
  { directory, identity }: ReplicaFiles,
  { warn, scrubs }: OpenOptions,
): Promise<DatabaseLoss | undefined> {
  const isCompacted = (await readLastCompactedIndex(directory)) > 0;
  // A replica with an uncompacted log can refill its database by itself, so only a scrub examines that database.
  if (!isCompacted) {
    if (!scrubs || !existsSync(storeFile(directory))) return undefined;
    // If the log is lost, even a damaged database is the best that the replica has.
    if (!(await hasLog({ directory, identity }))) return undefined;
  }
  const { checkStore } = await import("../../storage/sqlite/check-store.ts");
  try {
    const digest = await checkStore(
      {
        dir: directory,
        identity,
        onFatal: ({ message }) => warn(message),
        onFull: (full) => full && warn(`The disk of ${directory} is full: waiting for space.`),
      },
      scrubs,
    );
    const problem = digest?.problems[0];
    if (problem === undefined) return undefined;
    const cause = `The check of the database in ${directory} found damage: ${problem}`;
    return { directory, cause, isDamaged: true, mayStart: true };
  } catch (error) {
    // Report only database damage here. After any other error, the other replicas can still start, and this replica
    // reports the error itself.
    if (!(error instanceof StoreDamage)) return undefined;
    return { directory, cause: error.message, isDamaged: true, ...(!isCompacted && { mayStart: true }) };
  }
}
