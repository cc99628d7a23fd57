/** `restore`: checks a backup or an archive, and then creates a new market from it, or rebuilds an existing market's databases. */
import { type ExitCode, exitCodes } from "../../lib/command-line/command-failure.ts";
import { showProgress } from "../../lib/command-line/progress.ts";
import { restore, sayWithProgress } from "../../recovery/entrances/restore.ts";
import { findShopSettings } from "../arguments/folder-settings.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";

export async function run(flags: FlagsOf<"restore">, [path = ""]: readonly string[]): Promise<ExitCode> {
  const isShopData = (await findShopSettings(flags.data)) !== undefined;
  const otherShopSettings = isShopData ? undefined : (await findShopSettings(undefined))?.path;
  await showProgress(async (progress) => {
    const print = (text: string): void => {
      progress.eraseBar();
      process.stdout.write(text);
    };
    print(await restore(path, { ...flags, otherShopSettings }, { say: sayWithProgress(progress), print }));
  });
  return exitCodes.ok;
}
