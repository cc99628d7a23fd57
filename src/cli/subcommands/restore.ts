/** `restore`: checks a backup or an archive, and then creates a new market from it, or rebuilds an existing market's databases. */
import { resolve } from "node:path";
import { type ExitCode, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { usesEmbeddedLog } from "../../processes/inspection/replica-files.ts";
import {
  containsCluster,
  prepareForRestore,
} from "../../processes/supervisor/data-directory/data-directory.ts";
import type { FirstStart } from "../../processes/supervisor/hosts/host-setup.ts";
import { rebuildDatabases } from "../../recovery/carry-out/rebuild-database.ts";
import { restoreInto } from "../../recovery/carry-out/restore-market.ts";
import { openSource, type RestoreSource } from "../../recovery/carry-out/restore-source.ts";
import { isArchiveLocation } from "../../recovery/sources/backup-file.ts";
import { type RestoreOutput, RestoreProgressReporter } from "../../recovery/sources/restore-progress.ts";
import { retryIfPruned } from "../../storage/archive/objects/pruned.ts";
import { deleteArchiveNotes } from "../../storage/archive/shipping/local-notes.ts";
import { lockDirectory } from "../../storage/sqlite/file/directory-lock.ts";
import { rewriteCommandHints } from "../arguments/invocation.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";

export async function run(flags: FlagsOf<"restore">, [path = ""]: readonly string[]): Promise<ExitCode> {
  const say = (line: string): boolean => process.stderr.write(`${line}\n`);
  const output = {
    print: (text: string) => process.stdout.write(text),
    say,
    progress: new RestoreProgressReporter(say),
  };
  let source: RestoreSource | undefined;
  try {
    if (flags.replaces && (flags["keep-log"] || flags.staging))
      throw usageFailure("--staging and --keep-log replace no market.", "Leave --replaces out.");
    if (flags["keep-log"]) return await restoreKeepingLog(path, flags, output);
    await retryIfPruned(async () => {
      source = await openSource(path, flags, output);
      await (flags.check ? source.check() : restoreAsNewMarket(source, flags, output));
      if (!flags.check && !isArchiveLocation(path))
        say(
          `Any customers who were erased after ${source.origin.begun} are in this market again. Erase them again before you resume webhooks (docs/erasure.md).`,
        );
    }, say);
    return exitCodes.ok;
  } finally {
    output.progress.close();
    await source?.close?.();
  }
}

async function restoreKeepingLog(
  path: string,
  flags: FlagsOf<"restore">,
  output: RestoreOutput,
): Promise<ExitCode> {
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
      "Pass the same --log value that you use with `bazaar up`.",
    );
  const lock = lockDirectory(data);
  await rebuildDatabases(path, { data, engineUrl }, output).finally(() => lock.release());
  output.print(
    rewriteCommandHints(
      `Start it with \`bazaar up --data ${quoteForShell(flags.data)}\` and its usual flags.\n`,
      process.env,
    ),
  );
  return exitCodes.ok;
}

async function restoreAsNewMarket(
  source: RestoreSource,
  flags: FlagsOf<"restore">,
  output: RestoreOutput,
): Promise<void> {
  const { staging: isStaging, orders } = flags;
  // The log's address may come from the original's variables or settings file, so a staging copy ignores it.
  const [directory, external] = [resolve(flags.data), isStaging ? undefined : flags.log];
  const replaced = flags.replaces?.url;
  const beforeCompletion =
    replaced === undefined
      ? undefined
      : await (await import("../../recovery/carry-out/replace-market.ts")).prepareReplacement(
          replaced,
          source,
        );
  prepareForRestore(directory);
  const lock = lockDirectory(directory);
  try {
    const { engine, url } = external ?? { engine: "embedded" };
    const { host } = url === undefined ? {} : await setUpFirstHost(url, flags["host-name"]);
    await deleteArchiveNotes(directory);
    await restoreInto(
      { directory, log: { engine, url }, host, orders, isStaging, beforeCompletion },
      source,
      output,
    );
  } finally {
    lock.release();
  }
  if (external !== undefined && replaced === undefined)
    output.say(
      "No market was marked as replaced (--replaces), so see that no host of the old one runs or starts again. Both would sell the same units.",
    );
  const log = external === undefined ? "" : " --log URL";
  const start = `restored to ${directory}; start it with \`bazaar up --data ${quoteForShell(flags.data)}${log}\`\n`;
  const settings = isStaging
    ? "This staging copy has no webhooks. Give it a --port of its own, and none of the original's --archive, --log and --join.\n"
    : "Settings are not restored. If it replaces the old market, add the flags that you gave that one, such as --archive and --port, and name the new directory in BAZAAR_DATA or bazaar.json.\n";
  const join =
    log && "URL is the new address; --join URL works too. Other hosts join it with empty directories.\n";
  process.stdout.write(rewriteCommandHints(start, process.env) + join + settings);
}

/**
 * Prepares this host as the first one of a market whose log is on an external engine. Throws `CommandFailure` if the
 * engine already has a market at this URL.
 */
async function setUpFirstHost(url: string, name: string | undefined): Promise<FirstStart> {
  const { HostSetup } = await import("../../processes/supervisor/hosts/host-setup.ts");
  return await new HostSetup({
    url,
    joins: false,
    name,
    address: undefined,
    secret: undefined,
  }).prepareFirstStart();
}
