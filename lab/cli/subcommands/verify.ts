/** `verify FILE`: checks a history that `shop --record` wrote. The market need not run. */
import { statSync } from "node:fs";
import type { FlagsOf } from "../../../src/cli/arguments/subcommand-table.ts";
import { type ExitCode, usageFailure } from "../../../src/lib/command-line/command-failure.ts";
import { formatVerdict, verdictExitCode, verifyHistory } from "../../check/main.ts";

export async function run(flags: FlagsOf<"verify">, operands: readonly string[]): Promise<ExitCode> {
  const [file = ""] = operands;
  if (statSync(file, { throwIfNoEntry: false })?.isDirectory() !== false) {
    throw usageFailure(`There is no file ${file}.`, "Record one with `shop --record FILE`.");
  }
  const { linearizable, smallest } = flags;
  const result = await verifyHistory(file, { linearizable, smallest });
  process.stdout.write(flags.json ? `${JSON.stringify(result, undefined, 2)}\n` : formatVerdict(result));
  return verdictExitCode(result);
}
