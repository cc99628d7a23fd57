/**
 * The internal subcommand `rebuild-replica`: builds a database from the archive, beside that of a running replica. The
 * supervisor runs it, and installs the result (processes/supervisor/hosts/state-recovery.ts).
 */
import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { rebuildReplica } from "../../recovery/entrances/restore.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";

export async function run({ replica, archive, data }: FlagsOf<"rebuild-replica">): Promise<ExitCode> {
  const engineUrl = process.env.BAZAAR_REBUILD_LOG;
  if (replica === undefined || archive === undefined || engineUrl === undefined)
    throw usageFailure("`rebuild-replica` is internal: `up --auto-restore` runs it.");
  // Use SIGKILL, because `process.exit` would wait for a thread that hangs in a file system call.
  process.stdin.resume().once("end", () => process.kill(process.pid, "SIGKILL"));
  const say = (line: string): boolean => process.stdout.write(`${line}\n`);
  try {
    await rebuildReplica(archive, { data, engineUrl, runningReplica: replica }, say);
    return exitCodes.ok;
  } catch (error) {
    // Leave out the error's advice, which is about a stopped market.
    process.stderr.write((error as Error).message);
    return exitCodes.failure;
  } finally {
    process.stdin.destroy();
  }
}
