/** `restore`: checks a backup or an archive, and creates a new market from it in an empty data directory. */
import { resolve } from "node:path";
import { type ExitCode, exitCodes } from "../../lib/command-line/command-failure.ts";
import { prepareForRestore } from "../../processes/supervisor/data-directory/data-directory.ts";
import type { FirstStart } from "../../processes/supervisor/hosts/host-setup.ts";
import { despitePruning } from "../../storage/archive/maintenance/pruned.ts";
import { forgetNotes } from "../../storage/archive/shipping/local-notes.ts";
import { lockDirectory } from "../../storage/sqlite/file/directory-lock.ts";
import { asInvoked } from "../arguments/invocation.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { restoreInto } from "../restore/restore-market.ts";
import { RestoreProgress } from "../restore/restore-progress.ts";
import { openSource, type RestoreOutput, type RestoreSource } from "../restore/restore-source.ts";

export async function run(flags: FlagsOf<"restore">, [path = ""]: readonly string[]): Promise<ExitCode> {
  const say = (line: string): boolean => process.stderr.write(`${line}\n`);
  const output = {
    print: (text: string) => process.stdout.write(text),
    say,
    progress: new RestoreProgress(say),
  };
  let source: RestoreSource | undefined;
  try {
    await despitePruning(async () => {
      source = await openSource(path, flags, output);
      await (flags.check ? source.check() : createMarket(source, flags, output));
    }, say);
    return exitCodes.ok;
  } finally {
    output.progress.close();
    await source?.close?.();
  }
}

async function createMarket(
  source: RestoreSource,
  flags: FlagsOf<"restore">,
  output: RestoreOutput,
): Promise<void> {
  const directory = resolve(flags.data);
  prepareForRestore(directory);
  const lock = lockDirectory(directory);
  try {
    const { engine, url } = flags.log ?? { engine: "embedded" };
    const { host } = url === undefined ? {} : await firstHost(url, flags["host-name"]);
    await forgetNotes(directory);
    await restoreInto({ directory, log: { engine, url }, host, orders: flags.orders }, source, output);
  } finally {
    lock.release();
  }
  const log = flags.log === undefined ? "" : " --log URL";
  const start = `restored to ${directory}; start it with \`bazaar up --data ${flags.data}${log}\`\n`;
  const settings =
    "Settings are not restored. If it replaces the old market, add the flags that you gave that one, such as --archive and --port.\n";
  process.stdout.write(asInvoked(start, process.env) + settings);
}

/** Throws `CommandFailure` if the log belongs to a market already. */
async function firstHost(url: string, name: string | undefined): Promise<FirstStart> {
  const { HostSetup } = await import("../../processes/supervisor/hosts/host-setup.ts");
  return await new HostSetup({ url, joins: false, name, address: undefined, secret: undefined }).begin();
}
