/**
 * Detects at startup that all replicas have lost their databases. Such a market would wait forever, so `bazaar up`
 * either rebuilds the databases or exits.
 */
import { present } from "../../lib/assert.ts";
import { CommandFailure, exitCodes } from "../../lib/command-line/command-failure.ts";
import {
  allReplicaFiles,
  type ReplicaFiles,
  usesEmbeddedLog,
} from "../../processes/inspection/replica-files.ts";
import type { Deployment } from "../../protocol/recovery-advice.ts";
import { ArchiveFailure } from "../../storage/archive/objects/objects.ts";
import {
  type DatabaseLoss,
  findDatabaseLoss,
  findLossOnAllReplicas,
  formatLossCauses,
  formatRecoveryAdvice,
  readLastCompactedIndex,
} from "../../storage/backup/lost-database.ts";
import { StoreDamage } from "../../storage/sqlite/file/damage.ts";

type Warn = (message: string) => void;

/**
 * Returns the files of all replicas. Returns none if the log is in etcd or PostgreSQL, because another host, currently
 * down, may then still have a usable database.
 */
const embeddedLogReplicas = (data: string): readonly ReplicaFiles[] =>
  usesEmbeddedLog(data) ? allReplicaFiles(data) : [];

/** If the market has no usable database, returns the cause and the commands that recover it. The market may be running. */
export async function lostDatabaseAdvice(market: Deployment): Promise<string | undefined> {
  const losses = await findLossOnAllReplicas(embeddedLogReplicas(market.data), ({ directory }) =>
    findDatabaseLoss(directory),
  );
  return losses && formatRecoveryAdvice(losses, market);
}

/**
 * Checks that at least one replica has a usable database. If none has, rebuilds them from the archive if `autoRestores`
 * is set, and otherwise throws `CommandFailure`. Call it with the data directory locked, before any replica runs.
 */
export async function requireDatabase(market: Deployment, autoRestores: boolean, warn: Warn): Promise<void> {
  const losses = await findLossOnAllReplicas(
    embeddedLogReplicas(market.data),
    async (files) =>
      (await findDatabaseLoss(files.directory)) ??
      (autoRestores ? await detectDamageOnOpen(files, warn) : undefined),
  );
  if (losses === undefined) return;
  if (!autoRestores) throw new CommandFailure(exitCodes.failure, formatRecoveryAdvice(losses, market));
  const archive = present(market.archive, "the archive of --auto-restore");
  warn(`${formatLossCauses(losses)}\nRebuilding the database from ${archive} and the log. Check the disk.`);
  await rebuildFromArchive(archive, market, warn);
}

/** Detects database damage before the replica starts, so that this run of `up` can repair it. */
async function detectDamageOnOpen(
  { directory, identity }: ReplicaFiles,
  warn: Warn,
): Promise<DatabaseLoss | undefined> {
  if ((await readLastCompactedIndex(directory)) === 0) return undefined;
  const { openSqliteStore } = await import("../../storage/sqlite/open-sqlite-store.ts");
  try {
    const { store } = await openSqliteStore({
      dir: directory,
      identity,
      create: false,
      canRefill: () => Promise.resolve(false),
      onFatal: ({ message }) => warn(message),
      onFull: (full) => full && warn(`The disk of ${directory} is full: waiting for space.`),
    });
    await store.close();
    return undefined;
  } catch (error) {
    // Report only database damage here. After any other error, the other replicas can still start, and this replica
    // reports the error itself.
    return error instanceof StoreDamage ? { directory, cause: error.message, isDamaged: true } : undefined;
  }
}

async function rebuildFromArchive(archive: string, market: Deployment, say: Warn): Promise<void> {
  const { rebuildDatabases } = await import("../restore/rebuild-database.ts");
  const progress = new (await import("../restore/restore-progress.ts")).RestoreProgressReporter(say);
  try {
    await rebuildDatabases(archive, market, { say, print: (text) => say(text.trimEnd()), progress });
  } catch (error) {
    if (!(error instanceof ArchiveFailure)) throw error;
    throw new CommandFailure(
      exitCodes.failure,
      `--auto-restore cannot read the archive ${archive}: ${error.message}`,
      ["Start again when it can be read."],
    );
  } finally {
    progress.close();
  }
}
