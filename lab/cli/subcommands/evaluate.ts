/** `evaluate`: repeats the published systems' experiments, prints the findings, and writes a page with plots. */
import { renameSync, rmdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { createInterface } from "node:readline";
import type { FlagsOf } from "../../../src/cli/arguments/subcommand-table.ts";
import { forcedStopExitCode, onStopSignals } from "../../../src/cli/output/stop-signals.ts";
import { exactVersion } from "../../../src/cli/output/version.ts";
import {
  CommandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../../src/lib/command-line/command-failure.ts";
import { systemErrorCode } from "../../../src/lib/failure.ts";
import { makeDirectoryDurably } from "../../../src/lib/files/sync-directory.ts";
import {
  evaluate,
  isEvaluationErrorFree,
  renderEvaluationPage,
  renderEvaluationSummary,
} from "../../evaluate/main.ts";
import {
  evaluateProtocol,
  isBazaarErrorFree,
  renderProtocolEvaluation,
} from "../../evaluate/protocol/main.ts";
import { evaluateRemote, renderRemotePage } from "../../evaluate/remote.ts";
import { refuseRealShopAt } from "../real-shop-at-url.ts";

/**
 * Prepares the report file, so that an unwritable directory fails now and not after ten minutes of measuring. An
 * existing report stays until the new one is complete; nothing else in the directory is touched.
 */
function openReportFile(directory: string) {
  const path = join(directory, "index.html");
  const part = `${path}.part`;
  let created = 0;
  /** Deletes the unfinished report file, and the directories that were created for it. */
  const discard = (): void => {
    rmSync(part, { force: true });
    // Remove the directories that `openReportFile` created, innermost first. One that is no longer empty stays.
    try {
      for (let inner = resolve(directory); created > 0; created--, inner = dirname(inner)) rmdirSync(inner);
    } catch (error) {
      if (systemErrorCode(error) === undefined) throw error;
    }
  };
  try {
    created = makeDirectoryDurably(directory).length;
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) {
      throw usageFailure(
        `The report cannot be written to ${path}, because a directory has that name.`,
        "Choose another output directory with --out.",
      );
    }
    writeFileSync(part, "");
  } catch (error) {
    const code = systemErrorCode(error);
    if (code === undefined) throw error;
    if (created > 0) discard();
    if (code === "EEXIST" || code === "ENOTDIR") {
      throw usageFailure(`--out must be a directory, but ${directory} or one of its parents is a file.`);
    }
    throw new CommandFailure(exitCodes.failure, `${path} cannot be written: ${(error as Error).message}.`);
  }
  const finish = (page: string): void => {
    writeFileSync(part, page);
    renameSync(part, path);
  };
  return { path, finish, discard };
}

const printProgress = (line: string): void => void process.stderr.write(`${line}\n`);

/**
 * Prints `text`, which announces the orders that will be placed. At a terminal, it then asks for confirmation, and
 * throws unless the user agrees.
 */
async function announceAndConfirm(text: string, signal: AbortSignal): Promise<void> {
  printProgress(text);
  if (!process.stdin.isTTY) return;
  process.stderr.write("Continue? [y/N] ");
  const lines = createInterface({ input: process.stdin, signal });
  const { value: answer = "" } = await lines[Symbol.asyncIterator]().next();
  lines.close();
  if (!/^y(es)?$/i.test(answer.trim()))
    throw new CommandFailure(exitCodes.failure, "The evaluation was cancelled. No order was placed.");
}

/** Runs the experiments that the flags choose, and renders their results. */
async function measure(
  { url: urls, protocol, quick }: FlagsOf<"evaluate">,
  signal: AbortSignal,
  version: string,
  command: string,
) {
  if (protocol !== undefined) {
    const evaluation = await evaluateProtocol(protocol, { quick, signal }, printProgress);
    return {
      evaluation,
      ...renderProtocolEvaluation(evaluation, version, command),
      isErrorFree: isBazaarErrorFree(evaluation),
    };
  }
  const token = process.env.BAZAAR_TOKEN || undefined;
  const announce = (text: string) => announceAndConfirm(text, signal);
  const evaluation =
    urls.length === 0
      ? await evaluate({ quick, signal }, printProgress)
      : await evaluateRemote({ quick, signal, urls, token, announce });
  return {
    evaluation,
    page:
      "markets" in evaluation
        ? renderRemotePage(evaluation, version, command)
        : renderEvaluationPage(evaluation, version, command),
    summary: renderEvaluationSummary(evaluation),
    isErrorFree: isEvaluationErrorFree(evaluation),
  };
}

export async function run(flags: FlagsOf<"evaluate">): Promise<ExitCode> {
  const { out, json } = flags;
  if (flags.protocol !== undefined && flags.url.length > 0)
    throw usageFailure(
      "--protocol starts markets of its own, so it cannot be used with --url.",
      "`shop --dialect NAME --url URL` measures a running server.",
    );
  if (!flags["real-shop"]) for (const url of flags.url) await refuseRealShopAt(url);
  // The version is read first, because the sources may be edited while the evaluation runs.
  const version = exactVersion();
  const file = openReportFile(out);
  const stopped = new AbortController();
  const reason = new CommandFailure(exitCodes.failure, "The evaluation was stopped; there is no new report.");
  onStopSignals({
    stop: () => {
      printProgress("stopping");
      stopped.abort(reason);
    },
    kill: () => {
      file.discard();
      process.exit(forcedStopExitCode);
    },
  });
  try {
    const command = ["bazaar", ...process.argv.slice(2)].join(" ");
    const { evaluation, page, summary, isErrorFree } = await measure(flags, stopped.signal, version, command);
    file.finish(page);
    if (json) process.stdout.write(`${JSON.stringify({ version, command, ...evaluation }, undefined, 2)}\n`);
    else process.stdout.write(summary);
    printProgress(`written: ${file.path}`);
    if (isErrorFree) return exitCodes.ok;
    printProgress(
      "A client got an error or a wrong answer, or a database was wrong. The page has the details.",
    );
    return exitCodes.verification;
  } catch (error) {
    file.discard();
    throw error;
  }
}
