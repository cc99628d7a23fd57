/** `evaluate`: repeats the published systems' experiments on markets of its own, and writes a page with the results. */
import { renameSync, rmdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { FlagsOf } from "../../../src/cli/arguments/subcommand-table.ts";
import { killedCode, onStopSignals } from "../../../src/cli/output/stop-signals.ts";
import { exactVersion } from "../../../src/cli/output/version.ts";
import {
  CommandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../../src/lib/command-line/command-failure.ts";
import { systemCode } from "../../../src/lib/failure.ts";
import { makeDirectory } from "../../../src/lib/files/sync-directory.ts";
import { evaluate, evaluationPage, isSound } from "../../evaluate/main.ts";

interface PageFile {
  readonly path: string;
  finish(page: string): void;
  /** Leave everything as it was. */
  discard(): void;
}

/**
 * Find out now whether the page can be written, not after ten minutes of measuring. An old page stays until the new
 * one is complete; nothing else in the directory is touched.
 */
function openPage(directory: string): PageFile {
  const path = join(directory, "index.html");
  const part = `${path}.part`;
  let created = 0;
  const discard = (): void => {
    rmSync(part, { force: true });
    // From the innermost of the new directories to the outermost; one that somebody else uses by now stays.
    try {
      for (let inner = resolve(directory); created > 0; created--, inner = dirname(inner)) rmdirSync(inner);
    } catch (error) {
      if (systemCode(error) === undefined) throw error;
    }
  };
  try {
    created = makeDirectory(directory).length;
    if (statSync(path, { throwIfNoEntry: false })?.isDirectory()) {
      throw usageFailure(`${path} is a directory.`, "Choose another directory with --out.");
    }
    writeFileSync(part, "");
  } catch (error) {
    const code = systemCode(error);
    if (code === undefined) throw error;
    if (created > 0) discard();
    if (code === "EEXIST" || code === "ENOTDIR") {
      throw usageFailure(`--out must be a directory, but ${directory} is or contains a file.`);
    }
    throw new CommandFailure(exitCodes.failure, `${path} cannot be written: ${(error as Error).message}.`);
  }
  const finish = (page: string): void => {
    writeFileSync(part, page);
    renameSync(part, path);
  };
  return { path, finish, discard };
}

export async function run({ out, quick, json }: FlagsOf<"evaluate">): Promise<ExitCode> {
  // The sources may be edited while the evaluation runs.
  const version = exactVersion();
  const file = openPage(out);
  const stopped = new AbortController();
  const reason = new CommandFailure(exitCodes.failure, "The evaluation was stopped; there is no new report.");
  onStopSignals({
    stop: () => {
      process.stderr.write("stopping the market\n");
      stopped.abort(reason);
    },
    kill: () => {
      file.discard();
      process.exit(killedCode);
    },
  });
  try {
    const evaluation = await evaluate({ quick, signal: stopped.signal }, (line) =>
      process.stderr.write(`${line}\n`),
    );
    const command = ["bazaar", ...process.argv.slice(2)].join(" ");
    file.finish(evaluationPage(evaluation, version, command));
    if (json) process.stdout.write(`${JSON.stringify({ version, command, ...evaluation }, undefined, 2)}\n`);
    process.stderr.write(`written: ${file.path}\n`);
    return isSound(evaluation) ? exitCodes.ok : exitCodes.verification;
  } catch (error) {
    file.discard();
    throw error;
  }
}
