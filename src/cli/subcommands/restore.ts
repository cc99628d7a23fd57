/** `restore`: checks a backup or an archive, and then creates a new market from it, or rebuilds an existing market's databases. */
import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { type ExitCode, exitCodes } from "../../lib/command-line/command-failure.ts";
import { showProgress } from "../../lib/command-line/progress.ts";
import type { EffectiveSetting } from "../../lib/command-line/setting.ts";
import { restore, sayWithProgress } from "../../recovery/entrances/restore.ts";
import { findShopSettings, folderSettingsFile, settingNamed } from "../arguments/folder-settings.ts";
import { readSettingOfFile } from "../arguments/settings.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";

/** A new directory in a shop's folder is meant for that shop, although the shop's settings do not name it yet. */
async function findArchive(data: string, settings: readonly EffectiveSetting[]): Promise<string | undefined> {
  const file = `${settingNamed(settings, "config")?.value || join(dirname(resolve(data)), folderSettingsFile)}`;
  return (
    process.env.BAZAAR_ARCHIVE?.trim() ||
    (existsSync(file) ? await readSettingOfFile(file, "archive") : undefined)
  );
}

export async function run(
  flags: FlagsOf<"restore">,
  [path = ""]: readonly string[],
  settings: readonly EffectiveSetting[],
): Promise<ExitCode> {
  const isShopData = (await findShopSettings(flags.data)) !== undefined;
  const otherShopSettings = isShopData ? undefined : (await findShopSettings(undefined))?.path;
  const archive = flags.check ? undefined : (flags.archive ?? (await findArchive(flags.data, settings)));
  await showProgress(async (progress) => {
    const print = (text: string): void => {
      progress.eraseBar();
      process.stdout.write(text);
    };
    print(
      await restore(
        path,
        { ...flags, archive, otherShopSettings },
        { say: sayWithProgress(progress), print },
      ),
    );
  });
  return exitCodes.ok;
}
