/**
 * `log show NAME`: prints the entries of one replica's log, each command with its outcome. Uncommitted entries have
 * no outcome, because a leader may still replace them; they are shown only with `--uncommitted`.
 */

import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { replayLog } from "../../processes/inspection/replayed-log.ts";
import {
  type ReplicaFiles,
  replicaFilesOf,
  resolveReplicaName,
  runningReplicaStatus,
} from "../../processes/inspection/replica-files.ts";
import { openReadOnlyView } from "../../storage/sqlite/read-only-view.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { formatEntryJson, formatEntryLines, logHeader } from "../output/log-lines.ts";

const printToStderr = (line: string): boolean => process.stderr.write(`${line}\n`);

/**
 * Returns the index of the last entry known to be committed. For a running replica, that is its commit index. Otherwise
 * it is the last entry in the replica's database, which includes only committed entries.
 */
async function lastCommittedIndex(data: string, name: string, { directory }: ReplicaFiles): Promise<number> {
  const running = await runningReplicaStatus(data, name);
  if (running?.commitIndex !== undefined) return running.commitIndex;
  using view = openReadOnlyView(directory);
  printToStderr(
    `${name} is not running. Entries that its database does not include yet may be shown as uncommitted.`,
  );
  return view?.index ?? 0;
}

interface ScanSummary {
  first: number;
  last: number;
  shown: number;
  /** The number of log entries that were not printed because they are not known to be committed. */
  uncommitted: number;
}

function printScanNotes(name: string, { from, limit }: FlagsOf<"log">, found: ScanSummary): void {
  const { first, last, shown, uncommitted } = found;
  if (first > 1) {
    printToStderr(
      `The log of ${name} was compacted and begins at entry ${first}, so the outcomes of its commands are not known.`,
    );
  }
  if (uncommitted > 0) {
    printToStderr(`${uncommitted} more entries are not known to be committed; show them with --uncommitted.`);
  } else if (shown === 0) {
    printToStderr(
      `${name} has no entry ${from} or later; its last one is ${last}. (One entry has several positions.)`,
    );
  }
  if (shown === limit)
    printToStderr(`${shown} entries shown; continue with --from ${last + 1}, or raise --limit.`);
}

export async function run(flags: FlagsOf<"log">, operands: readonly string[]): Promise<ExitCode> {
  const [action, given = ""] = operands;
  if (action !== "show") throw usageFailure("`log` needs the action `show`. Usage: `log show NAME`.");
  const name = await resolveReplicaName(flags.data, given);
  const files = replicaFilesOf(flags.data, name);
  const through = await lastCommittedIndex(flags.data, name, files);
  const from = flags.last === undefined ? flags.from : through - flags.last + 1;
  const found: ScanSummary = { first: 0, last: 0, shown: 0, uncommitted: 0 };
  if (!flags.json) process.stdout.write(logHeader);
  await replayLog(files, through, (entry) => {
    found.last = entry.index;
    if (found.first === 0) found.first = entry.index;
    if (!entry.committed && !flags.uncommitted) found.uncommitted++;
    else if (entry.index >= from) {
      process.stdout.write(flags.json ? formatEntryJson(entry) : formatEntryLines(entry));
      found.shown++;
    }
    return found.shown < flags.limit;
  });
  printScanNotes(name, { ...flags, from }, found);
  return exitCodes.ok;
}
