/** `backup FILE`: copies a running market into one file, without stopping orders, or the files of a stopped replica. */
import { randomBytes } from "node:crypto";
import { constants, setPriority } from "node:os";
import { resolve } from "node:path";
import { CommandFailure, type ExitCode, exitCodes } from "../../lib/command-line/command-failure.ts";
import { seededRandom } from "../../lib/random.ts";
import { filesOf, type ReplicaFiles, runningReplica } from "../../processes/inspection/replica-files.ts";
import { askStatus, NotRunning } from "../../processes/supervisor/control/control-client.ts";
import { holdsCluster } from "../../processes/supervisor/data-directory/data-directory.ts";
import { readHighestPosition } from "../../processes/supervisor/data-directory/highest-position.ts";
import type { ClusterStatus } from "../../protocol/process.ts";
import { backUpFiles } from "../../storage/backup/back-up-files.ts";
import type { Contents } from "../../storage/backup/metadata.ts";
import { openFileOutput, openStandardOutput } from "../../storage/backup/output.ts";
import { namedSource, sourcesOf } from "../../storage/backup/sources.ts";
import { takeBackup } from "../../storage/backup/take-backup.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { killedCode, onStopSignals } from "../output/stop-signals.ts";
import { readOrigin } from "../restore/backup-origin.ts";

/** Leave the processor to the market's processes first. */
function yieldToOrders(): void {
  try {
    setPriority(constants.priority.PRIORITY_LOW);
  } catch {
    // Some systems do not allow it.
  }
}

function describe({ orders, position }: Contents, bytes: number): string {
  return `${orders} orders, as of position ${position}, in ${(bytes / 1e6).toFixed(1)} MB`;
}

/** The files of the named replica, unless it runs and can be copied as usual. */
async function stoppedReplica(data: string, name: string): Promise<ReplicaFiles | undefined> {
  const running = await runningReplica(data, name);
  return running === undefined || running.silent === true ? filesOf(data, name) : undefined;
}

/** Throws `NotRunning` if the market does not run, with the other way to a backup. */
async function requireRunning(data: string): Promise<void> {
  try {
    await askStatus(data);
  } catch (error) {
    if (!(error instanceof NotRunning) || !holdsCluster(resolve(data))) throw error;
    throw new CommandFailure(exitCodes.unreachable, error.message, [
      "Start it, or copy the database of one stopped replica with --from NAME.",
    ]);
  }
}

export async function run(flags: FlagsOf<"backup">, operands: readonly string[]): Promise<ExitCode> {
  const [file = ""] = operands;
  const { data, from, force } = flags;
  const status = (): Promise<ClusterStatus> => askStatus(data);
  // These throw before anything is created.
  if (from === undefined) await requireRunning(data);
  const files = from === undefined ? undefined : await stoppedReplica(data, from);
  const highest = readHighestPosition(resolve(data));
  const origin = readOrigin(resolve(data));
  yieldToOrders();
  const stopped = new AbortController();
  const stop = (): void =>
    stopped.abort(
      new CommandFailure(exitCodes.failure, "The backup was stopped, and the incomplete file was removed."),
    );
  const output = file === "-" ? openStandardOutput() : await openFileOutput(file, force);
  onStopSignals({ stop, kill: () => process.exit(killedCode) });
  try {
    const contents =
      files !== undefined
        ? await backUpFiles(files, origin, output, stopped.signal)
        : await takeBackup({
            origin,
            output,
            sources: async () =>
              from === undefined ? await sourcesOf(status) : namedSource(await status(), from),
            onEvent: (event) => {
              if (event.kind === "warning") process.stderr.write(`${event.message}\n`);
            },
            signal: stopped.signal,
            random: seededRandom(randomBytes(6).readUIntLE(0, 6)),
          });
    const bytes = await output.finish();
    process.stderr.write(`${file === "-" ? "written" : file}: ${describe(contents, bytes)}\n`);
    if (from !== undefined && contents.position < highest) {
      process.stderr.write(
        `Warning: the market had reached position ${highest}, so the newest orders may be missing. Prefer a replica with a higher position, if there is one.\n`,
      );
    }
  } catch (error) {
    await output.discard();
    throw error;
  }
  return exitCodes.ok;
}
