/** `count FILE`: replaces the stock of the items on a count sheet by the units that were counted. */

import type { importSubcommands } from "../../features/imports/operation.ts";
import type { ExitCode } from "../../lib/command-line/command-failure.ts";
import type { FlagValues } from "../../lib/command-line/flags.ts";
import { importFile } from "./import.ts";

export async function run(
  flags: FlagValues<typeof importSubcommands.count.flags>,
  [path = ""]: readonly string[],
): Promise<ExitCode> {
  return await importFile(path, flags, { job: "count", answer: flags.answer });
}
