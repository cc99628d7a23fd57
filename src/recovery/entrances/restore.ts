/**
 * Runs `restore` on the *source*: the backup file or archive that the operator names. `rebuildReplica` is a separate entrance,
 * for a running host. A *history* is one sequence of a market's changes. An *engine* is an etcd or PostgreSQL that holds a log.
 */

import { resolve } from "node:path";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { usesEmbeddedLog } from "../../processes/inspection/replica-files.ts";
import {
  containsCluster,
  prepareForRestore,
} from "../../processes/supervisor/data-directory/data-directory.ts";
import type { FirstStart } from "../../processes/supervisor/hosts/host-setup.ts";
import { retryIfPruned } from "../../storage/archive/objects/pruned.ts";
import { deleteArchiveNotes } from "../../storage/archive/shipping/local-notes.ts";
import { lockDirectory } from "../../storage/sqlite/file/directory-lock.ts";
import { type RebuildTarget, rebuildDatabases } from "../carry-out/rebuild-database.ts";
import { type RestoreTarget, restoreInto } from "../carry-out/restore-market.ts";
import { openSource, type RestoreSource } from "../carry-out/restore-source.ts";
import { withoutArchiveWarning } from "../report/restore-text.ts";
import { isArchiveLocation } from "../sources/backup-file.ts";
import { findHistoryToCheck } from "../sources/history-to-check.ts";
import { type RestoreOutput, type Say, withProgress } from "../sources/restore-progress.ts";

export { sayWithProgress } from "../sources/restore-progress.ts";

/**
 * The flags of `restore` (docs/reference/commands.md). `orders` is the number of order replicas, and `replaces`
 * the old market's log, which the restore seals. `staging` makes a copy for tests.
 * `undo` names later changes not to repeat. `keep-log` rebuilds the existing market's databases, and creates no market.
 */
interface Flags {
  readonly data: string;
  readonly check: boolean;
  readonly staging: boolean;
  readonly "keep-log": boolean;
  readonly until: string | undefined;
  readonly archive?: string | undefined;
  readonly undo: readonly string[];
  readonly orders: string | undefined;
  readonly "host-name": string | undefined;
  readonly log: RestoreTarget["log"] | undefined;
  readonly replaces: RestoreTarget["log"] | undefined;
  /** The settings file of the working directory, if its `data` is another directory than the one to restore into. */
  readonly otherShopSettings?: string | undefined;
}

/** Checks or restores the source at `path`, and returns the advice on how to start its market. */
export function restore(
  path: string,
  flags: Flags,
  { say, print }: Omit<RestoreOutput, "progress">,
): Promise<string> {
  if (flags.replaces && (flags["keep-log"] || flags.staging))
    throw usageFailure("--staging and --keep-log replace no market.", "Leave --replaces out.");
  if (flags["keep-log"]) return withProgress(say, (output) => restoreKeepingLog(path, flags, output), print);
  return withProgress(say, (output) => retryIfPruned(() => checkOrRestore(path, flags, output), say), print);
}

/** Builds a new database from the archive, beside that of `target.runningReplica`. The caller installs the new one. */
export const rebuildReplica = (archive: string, target: RebuildTarget, say: Say): Promise<void> =>
  withProgress(say, (output) => rebuildDatabases(archive, target, output));

async function checkOrRestore(path: string, flags: Flags, output: RestoreOutput): Promise<string> {
  // If an archive has several histories, only a check picks one by itself, because a check changes nothing. With `--until`,
  // several histories may cover that time, so the operator must name one even for a check.
  const picksHistory = flags.check && isArchiveLocation(path) && flags.until === undefined;
  const location = picksHistory ? await findHistoryToCheck(path, output) : path;
  const source = await openSource(location, flags, output);
  try {
    if (flags.check) return await source.check().then(() => "");
    if (!isArchiveLocation(path) && flags.archive === undefined)
      output.say(withoutArchiveWarning(source.origin));
    return await createMarket(source, flags, output);
  } finally {
    await source.close?.();
  }
}

async function restoreKeepingLog(path: string, flags: Flags, output: RestoreOutput): Promise<string> {
  const [data, engineUrl] = [resolve(flags.data), flags.log?.url];
  if (flags.check || flags.staging || flags.until !== undefined || flags.undo.length > 0)
    throw usageFailure(
      "--keep-log rebuilds the market's newest state, so it cannot be combined with --check, --staging, --until or --undo.",
      "Leave one of the flags out.",
    );
  if (!containsCluster(data))
    throw usageFailure(
      `--keep-log needs an existing market, but ${data} has none.`,
      "Correct --data, or leave --keep-log out.",
    );
  if (usesEmbeddedLog(data) !== (engineUrl === undefined))
    throw usageFailure(
      `The market in ${data} uses a different kind of log storage than --log specifies.`,
      `Pass the same --log value that you use with ${quoteCommand("up")}.`,
    );
  using _lock = lockDirectory(data);
  await rebuildDatabases(path, { data, engineUrl }, output);
  return `Start it with ${quoteCommand("up", `--data ${quoteForShell(flags.data)}`)} and its usual flags.\n`;
}

async function createMarket(source: RestoreSource, flags: Flags, output: RestoreOutput): Promise<string> {
  const { staging: isStaging, orders } = flags;
  // The log's address may come from the original market's environment or settings file, so a staging copy ignores it.
  const [directory, externalLog] = [resolve(flags.data), isStaging ? undefined : flags.log];
  const replacedUrl = flags.replaces?.url;
  const sealReplacedLog =
    replacedUrl === undefined
      ? undefined
      : await (await import("../carry-out/replace-market.ts")).prepareReplacement(replacedUrl, source);
  prepareForRestore(directory);
  using _lock = lockDirectory(directory);
  const { engine, url } = externalLog ?? { engine: "embedded" };
  const { host } = url === undefined ? {} : await setUpFirstHost(url, flags["host-name"]);
  // The new market must not inherit the warnings and comparison results that an interrupted attempt has left.
  await deleteArchiveNotes(directory);
  const target = {
    directory,
    log: { engine, url },
    host,
    orders,
    isStaging,
    beforeCompletion: sealReplacedLog,
  };
  await restoreInto(target, source, output);
  if (externalLog !== undefined && replacedUrl === undefined)
    output.say(
      "No market was marked as replaced (--replaces), so see that no host of the old one runs or starts again. Both would sell the same units.",
    );
  if (flags.otherShopSettings !== undefined && !isStaging && externalLog === undefined)
    return `restored to ${directory}, but ${flags.otherShopSettings} still names the old market. To replace that market, stop it, set "data" to ${JSON.stringify(flags.data)} in that file, and run ${quoteCommand("up")}. Never run both, because they would sell the same units.\n`;
  const logFlag = externalLog === undefined ? "" : " --log URL";
  const startAdvice = `restored to ${directory}; start it with ${quoteCommand("up", `--data ${quoteForShell(flags.data)}${logFlag}`)}\n`;
  const settingsAdvice = isStaging
    ? "This staging copy has no webhooks. Give it a --port of its own, and none of the original's --archive, --log and --join.\n"
    : "Settings are not restored. If it replaces the old market, add the flags that you gave that one, such as --archive and --port, and name the new directory in BAZAAR_DATA, or in the file that you give to --config.\n";
  const joinAdvice =
    externalLog === undefined
      ? ""
      : "URL is the new address; --join URL works too. Other hosts join it with empty directories.\n";
  return startAdvice + joinAdvice + settingsAdvice;
}

/**
 * Prepares this host as the first one of a market whose log is on an external engine. Throws `CommandFailure` if the
 * engine already has a market at this URL.
 */
async function setUpFirstHost(url: string, name: string | undefined): Promise<FirstStart> {
  const { HostSetup } = await import("../../processes/supervisor/hosts/host-setup.ts");
  const setup = new HostSetup({ url, joins: false, name, address: undefined, secret: undefined });
  return await setup.prepareFirstStart();
}
