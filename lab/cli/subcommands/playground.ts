/**
 * The `playground` subcommand: copies the playground's HTML file (built by scripts/playground/build.ts) to an output
 * path, and prints the URLs that open it.
 */
import { existsSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { pathToFileURL } from "node:url";
import type { FlagsOf } from "../../../src/cli/arguments/subcommand-table.ts";
import {
  CommandFailure,
  type ExitCode,
  exitCodes,
  usageFailure,
} from "../../../src/lib/command-line/command-failure.ts";
import { systemErrorCode } from "../../../src/lib/failure.ts";
import { makeDirectoryDurably } from "../../../src/lib/files/sync-directory.ts";
import { programFolder } from "../../../src/lib/module-url.ts";
import { storyTitles } from "../../playground/protocol.ts";

const chooseOtherFileAdvice = "Name another file with --out.";

const isPlaygroundFile = (path: string): boolean =>
  statSync(path).isFile() && readFileSync(path).includes("<title>Bazaar playground");

export async function run({ out }: FlagsOf<"playground">): Promise<ExitCode> {
  const built = new URL("dist/playground.html", programFolder);
  if (!existsSync(built))
    throw new CommandFailure(exitCodes.failure, "The playground is not built.", [
      "Run `npm ci` in Bazaar's source directory.",
    ]);
  try {
    if (existsSync(out) && !isPlaygroundFile(out))
      throw usageFailure(
        `${out} exists and is not an HTML file that this command generated, so it is not replaced.`,
        chooseOtherFileAdvice,
      );
    makeDirectoryDurably(dirname(out));
    writeFileSync(out, readFileSync(built));
  } catch (error) {
    const code = systemErrorCode(error);
    if (code === undefined) throw error;
    throw new CommandFailure(exitCodes.failure, `${out} cannot be written (${code}).`, [
      chooseOtherFileAdvice,
    ]);
  }
  const { href } = pathToFileURL(out);
  const stories = Object.entries(storyTitles).map(
    ([name, title]) => `  ${title.padEnd(28)} ${href}#story=${name}\n`,
  );
  process.stdout.write(
    `Open this in a browser. It needs no server and no network:\n  ${href}\n\nOr begin with a story:\n${stories.join("")}`,
  );
  return exitCodes.ok;
}
