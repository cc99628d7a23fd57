/**
 * `backup FILE`: writes a backup to one file, either from a running market (without stopping orders) or from a stopped
 * replica's files.
 */
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { constants, setPriority, tmpdir } from "node:os";
import { basename, dirname, resolve } from "node:path";
import {
  CommandFailure,
  commandFailure,
  type ExitCode,
  exitCodes,
} from "../../lib/command-line/command-failure.ts";
import { type Progress, showProgress } from "../../lib/command-line/progress.ts";
import { withAccessTo } from "../../lib/command-line/root-access.ts";
import { seededRandom } from "../../lib/random.ts";
import { readMarketOrigin } from "../../processes/inspection/market-origin.ts";
import {
  allReplicaFiles,
  type ReplicaFiles,
  replicaFilesOf,
  runningReplicaStatus,
  usesEmbeddedLog,
} from "../../processes/inspection/replica-files.ts";
import { listReplicaLogs, type ReplicaLog } from "../../processes/inspection/replica-logs.ts";
import { askStatus, NotRunning } from "../../processes/supervisor/control/control-client.ts";
import { containsCluster } from "../../processes/supervisor/data-directory/data-directory.ts";
import { readHighestPosition } from "../../processes/supervisor/data-directory/highest-position.ts";
import type { ClusterStatus } from "../../protocol/process.ts";
import { backUpFiles } from "../../storage/backup/back-up-files.ts";
import { backUpWithLog } from "../../storage/backup/back-up-with-log.ts";
import type { BackupOutput } from "../../storage/backup/backup-writer.ts";
import type { BackupContents } from "../../storage/backup/metadata.ts";
import { openFileOutput, openStandardOutput } from "../../storage/backup/output.ts";
import { chooseBackupSources, chooseNamedSource } from "../../storage/backup/sources.ts";
import { takeBackup } from "../../storage/backup/take-backup.ts";
import { lacksSpace } from "../../storage/sqlite/file/file-failure.ts";
import type { AppendOnlyTable } from "../../storage/store/row-ranges.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { onStopSignals } from "../output/stop-signals.ts";

/** Lowers this process's priority, so that the backup does not slow down orders. */
function lowerProcessPriority(): void {
  try {
    setPriority(constants.priority.PRIORITY_LOW);
  } catch {
    // Some systems do not allow a process to change its priority.
  }
}

const activityByTable: Readonly<Record<AppendOnlyTable, string>> = {
  orders: "copying the orders (table 1 of 4)",
  cancellations: "copying the cancellations (table 2 of 4)",
  journal: "copying the change feed (table 3 of 4)",
  answers: "copying the stored replies (table 4 of 4)",
};

const trackOutput = (output: BackupOutput, progress: Progress): BackupOutput => ({
  write: (bytes) => output.write(bytes),
  restart: (why) => output.restart(why),
  onRows: (table, share) => progress.report(activityByTable[table], share),
  onState: () => progress.report("writing the items and the rest of the state"),
});

function describeBackup({ orders, position }: BackupContents, bytes: number): string {
  return `${orders} orders, as of position ${position}, in ${Math.max(bytes / 1e6, 0.1).toFixed(1)} MB`;
}

/** Returns the named replica's files, or `undefined` if it is running and can serve a live backup. */
async function filesIfReplicaUnavailable(data: string, name: string): Promise<ReplicaFiles | undefined> {
  const running = await runningReplicaStatus(data, name);
  return running === undefined || running.silent || running.diskFull ? replicaFilesOf(data, name) : undefined;
}

/**
 * Chooses a replica for a backup from its files, if the replicas' disks are too full for a live backup. Returns the
 * replica named by `from`, or else the one with the newest log.
 */
async function findReplicaOnFullDisk(
  data: string,
  from: string | undefined,
): Promise<ReplicaLog | undefined> {
  if (!usesEmbeddedLog(data)) return undefined;
  const isCandidate = ({ directory }: ReplicaFiles): boolean =>
    existsSync(directory) && (from === undefined || basename(directory) === from);
  for (const { directory } of allReplicaFiles(data).filter(isCandidate))
    if (!lacksSpace(directory) && !(await runningReplicaStatus(data, basename(directory)))?.diskFull)
      return undefined;
  return (await listReplicaLogs(data)).find(isCandidate);
}

/** Throws `NotRunning` if the market is stopped. The message explains how to back up a stopped replica. */
async function requireRunning(data: string): Promise<void> {
  try {
    await askStatus(data);
  } catch (error) {
    if (!(error instanceof NotRunning) || !containsCluster(resolve(data))) throw error;
    throw new CommandFailure(exitCodes.unreachable, error.message, [
      "Start the market, or back up the database of one stopped replica with --from NAME.",
    ]);
  }
}

export async function run(flags: FlagsOf<"backup">, operands: readonly string[]): Promise<ExitCode> {
  const [file = ""] = operands;
  const { data, from, force } = flags;
  const status = (): Promise<ClusterStatus> => askStatus(data);
  // Run these checks before the output file is opened, so that a failure leaves no file behind.
  const onFullDisk = await findReplicaOnFullDisk(data, from);
  if (from === undefined && onFullDisk === undefined) await requireRunning(data);
  const files = from === undefined ? undefined : await filesIfReplicaUnavailable(data, from);
  const highest = readHighestPosition(resolve(data));
  const origin = readMarketOrigin(resolve(data));
  lowerProcessPriority();
  const stopped = new AbortController();
  const stop = (): void =>
    stopped.abort(commandFailure("The backup was stopped, and the incomplete file was removed."));
  const parent = file === "-" ? tmpdir() : dirname(resolve(file));
  const output =
    file === "-" ? openStandardOutput() : await withAccessTo(parent, () => openFileOutput(file, force));
  onStopSignals({ stop });
  const take = (progress: Progress): Promise<BackupContents> => {
    const tracked = trackOutput(output, progress);
    progress.report("opening a snapshot of the database");
    if (onFullDisk !== undefined) {
      progress.say(`The disk of ${onFullDisk.directory} is full: copying its database and its log.`);
      return withAccessTo(parent, () => backUpWithLog(onFullDisk, parent, origin, tracked, stopped.signal));
    }
    if (files !== undefined) return backUpFiles(files, origin, tracked, stopped.signal);
    return takeBackup({
      origin,
      output: tracked,
      sources: async () =>
        from === undefined ? await chooseBackupSources(status) : chooseNamedSource(await status(), from),
      onEvent: (event) => {
        if (event.kind === "warning") progress.say(event.message);
      },
      signal: stopped.signal,
      random: seededRandom(randomBytes(6).readUIntLE(0, 6)),
    });
  };
  try {
    const { contents, bytes } = await showProgress(async (progress) => {
      const contents = await take(progress);
      progress.report("finishing the backup");
      return { contents, bytes: await withAccessTo(parent, () => output.finish()) };
    });
    process.stderr.write(`${file === "-" ? "written" : file}: ${describeBackup(contents, bytes)}\n`);
    if ((from ?? onFullDisk) !== undefined && contents.position < highest) {
      process.stderr.write(
        `Warning: the market had reached position ${highest}, so the newest orders may be missing. Prefer a replica with a higher position, if there is one.\n`,
      );
    }
  } catch (error) {
    await withAccessTo(parent, () => output.discard());
    throw error;
  }
  return exitCodes.ok;
}
