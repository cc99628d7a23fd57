/** The entry point of the command line: runs the subcommand, and turns every failure into a message and an exit code. */

import { unreachable } from "../lib/assert.ts";
import { bypassProxy } from "../lib/bypass-proxy.ts";
import {
  CommandFailure,
  commandFailure,
  type ExitCode,
  exitCodes,
} from "../lib/command-line/command-failure.ts";
import { quoteCommand } from "../lib/command-to-type.ts";
import { askSupervisorOrThrow } from "../processes/supervisor/control/control-client.ts";
import { readCourseClusterFile } from "../processes/supervisor/data-directory/data-directory.ts";
import { followSuccessors } from "../processes/supervisor/data-directory/successor.ts";
import { isDiskFull } from "../replication/wal/disk-full.ts";
import { findOtherMarket, unnamedSettingsNotice, usesFolderShop } from "./arguments/folder-settings.ts";
import { helpText } from "./arguments/help-text.ts";
import { isInstalledPackage, npmBannerWarning } from "./arguments/invocation.ts";
import {
  type ParsedSubcommand,
  parseCommandLine,
  rejectFlagsSwallowedByNpm,
  subcommandSpec,
} from "./arguments/parse.ts";
import {
  misspeltVariableWarnings,
  type ResolvedFlags,
  resolveFlags,
  withSettingOrigins,
} from "./arguments/settings.ts";
import { requireCourseSupportsSubcommand } from "./diagnosis/course-limits.ts";
import { versionText } from "./output/version.ts";
import { actAsMarketUser } from "./programs/market-user.ts";
import { loadProgram } from "./subcommand-program.ts";

/** Replaces `--data` by the directory in which a recovery has continued its market, if there is one. */
function withCurrentData({ subcommand }: ParsedSubcommand, resolved: ResolvedFlags): ResolvedFlags {
  const { flags } = resolved;
  // These may create a market in the given directory. `up` and `recover` follow the pointers themselves.
  const needsGiven = ["up", "recover", "restore"].includes(subcommand) && !flags["keep-log"];
  if (needsGiven || typeof flags.data !== "string") return resolved;
  const { directory, problem } = followSuccessors(flags.data);
  if (problem !== undefined) process.stderr.write(`Warning: ${problem}\n`);
  return { ...resolved, flags: { ...flags, data: directory } };
}

async function runSubcommand(
  parsed: ParsedSubcommand,
  { flags, settings }: ResolvedFlags,
): Promise<ExitCode> {
  const { subcommand, operands } = parsed;
  requireCourseSupportsSubcommand(subcommand, flags);
  const { request } = subcommandSpec(subcommand);
  if (request === undefined)
    return await (await loadProgram(subcommand)).run(flags as never, operands, settings);
  const asked = request(operands, flags);
  const { causesFault, refuseRealShopIn } = await import("./diagnosis/real-shop.ts");
  if (causesFault(asked) && flags["real-shop"] !== true) refuseRealShopIn(String(flags.data), "fault");
  const reply = await askSupervisorOrThrow(String(flags.data), asked);
  if (reply.kind === "done") process.stderr.write(`${reply.message}\n`);
  return exitCodes.ok;
}

/** Warns on standard error if the banner of `npm run` has ended up in machine-readable output. */
function warnAboutNpmBanner({ subcommand, given, operands }: ParsedSubcommand): void {
  const writesData = subcommand === "export" || (subcommand === "backup" && operands[0] === "-");
  const isForPrograms = (writesData || given.has("json")) && process.stdout.isTTY !== true;
  const note = isForPrograms ? npmBannerWarning(process.env) : undefined;
  if (note !== undefined) process.stderr.write(`${note}\n`);
}

async function run(words: readonly string[]): Promise<ExitCode> {
  rejectFlagsSwallowedByNpm(words, process.env);
  const parsed = parseCommandLine(words);
  switch (parsed.kind) {
    case "help":
      process.stdout.write(helpText(parsed.subcommand, process.stdout.columns));
      return exitCodes.ok;
    case "version":
      process.stdout.write(`${versionText()}\n`);
      return exitCodes.ok;
    case "run": {
      if (subcommandSpec(parsed.subcommand).settings !== undefined)
        for (const warning of misspeltVariableWarnings(process.env)) process.stderr.write(`${warning}\n`);
      const stated = await resolveFlags(parsed, process.env);
      warnAboutNpmBanner(parsed);
      const notice = unnamedSettingsNotice(stated.settings);
      if (notice !== undefined) process.stderr.write(`${notice}\n`);
      const otherMarket = await findOtherMarket(stated.settings);
      if (otherMarket !== undefined) process.stderr.write(`Warning: ${otherMarket.warning}\n`);
      actAsMarketUser(parsed, stated.flags);
      const resolved = withCurrentData(parsed, stated);
      return await runSubcommand(parsed, resolved).catch(async (error: unknown) => {
        // Advice to start this market would leave the folder with two that run.
        if (otherMarket?.isRunning && error instanceof Error && error.name === "NotRunning")
          throw new CommandFailure(exitCodes.unreachable, error.message);
        const failure =
          (await explainNotRunning(error, parsed, resolved)) ??
          toCommandFailure(error, usesFolderShop(resolved.settings));
        // A usage error may be about a value that the user cannot see. A settings file is open to read, a variable is not.
        const variables = resolved.settings.filter(({ source }) => source === "variable");
        throw failure.exitCode === exitCodes.usage ? withSettingOrigins(failure, variables) : failure;
      });
    }
    default:
      return unreachable(parsed);
  }
}

/**
 * If `status`, `doctor` or `check` failed because the market is not running, returns an error that explains how to
 * start it, or why it cannot be started. These and `down` also say if the market is just starting. For a published
 * system all subcommands explain, because its tiers may run without a supervisor.
 */
async function explainNotRunning(
  error: unknown,
  { subcommand }: ParsedSubcommand,
  { flags, settings }: ResolvedFlags,
): Promise<CommandFailure | undefined> {
  const diagnoses = ["status", "doctor", "check", "down"].includes(subcommand);
  if (!(error instanceof Error) || error.name !== "NotRunning") return undefined;
  if (!diagnoses && readCourseClusterFile(String(flags.data)) === undefined) return undefined;
  const { pendingMarketText, stoppedMarketAdvice } = await import("./diagnosis/stopped-market.ts");
  const pending = pendingMarketText(String(flags.data));
  if (pending !== undefined) return new CommandFailure(exitCodes.unreachable, pending);
  const advice = subcommand === "down" ? undefined : await stoppedMarketAdvice(String(flags.data), settings);
  return advice === undefined
    ? undefined
    : new CommandFailure(exitCodes.unreachable, `${error.message}\n${advice}`);
}

/**
 * Converts any error to a message and an exit code. Error classes are recognized by name rather than `instanceof`,
 * because the bundled CLI and separately loaded modules each have their own copy of a class.
 */
function toCommandFailure(error: unknown, isInShop = false): CommandFailure {
  if (!(error instanceof Error)) return commandFailure(String(error));
  if (isDiskFull(error)) {
    return commandFailure(
      `The disk is full (${error.message}).`,
      "Free some space or enlarge the disk, and try again. In a data directory, delete only *.set-aside-*.",
      `Meanwhile ${quoteCommand("backup", "FILE")} can copy the market to another disk.`,
    );
  }
  switch (error.name) {
    case "CommandFailure":
      return error as CommandFailure;
    case "NotRunning": {
      const up = isInstalledPackage || isInShop ? quoteCommand("up") : "`npm start`";
      const start = `${up} starts ${isInShop ? "this folder's shop" : "the default market"}.`;
      return new CommandFailure(exitCodes.unreachable, error.message, [
        `If your market runs, give its data directory with --data DIR. ${start}`,
      ]);
    }
    case "OperatingFailure":
      return commandFailure(error.message);
    default:
      // A bug in Bazaar: print the stack trace.
      return commandFailure(error.stack ?? error.message);
  }
}

export async function main(words: readonly string[]): Promise<void> {
  bypassProxy();
  // The reader of a pipe may close it early (`watch | head`): that is not a failure.
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code === "EPIPE") process.exit(exitCodes.ok);
    throw error;
  });
  try {
    process.exitCode = await run(words);
  } catch (error) {
    const { message, advice, exitCode } = toCommandFailure(error);
    const text = [message, ...advice].join("\n        ");
    process.stderr.write(`bazaar: ${text}\n`);
    process.exitCode = exitCode;
  }
}
