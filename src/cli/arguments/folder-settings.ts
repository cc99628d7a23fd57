/**
 * Makes every command in a shop's folder use the shop's settings. Without `--config`, a command's settings file is the
 * `bazaar.json` that names its data directory, either in the working directory or beside the data.
 */
import { existsSync, realpathSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { usageFailure } from "../../lib/command-line/command-failure.ts";
import type { EffectiveSetting } from "../../lib/command-line/setting.ts";
import { data } from "../../lib/command-line/subcommand.ts";
import { askStatus } from "../../processes/supervisor/control/control-client.ts";
import { containsCluster } from "../../processes/supervisor/data-directory/data-directory.ts";
import { followSuccessors, outerDataDirectory } from "../../processes/supervisor/data-directory/successor.ts";
import { type ParsedSubcommand, subcommandSpec } from "./parse.ts";

export const folderSettingsFile = "bazaar.json";

/** Whether the subcommand can mean a shop. `tier` has its own default, and a staging copy is another market. */
export const mayMeanShop = ({ subcommand, given }: ParsedSubcommand): boolean =>
  subcommandSpec(subcommand).flags.data === data && !given.has("staging");

export interface ShopSettingsFile {
  readonly path: string;
  /** The file's setting `data`, if it has one. */
  readonly data?: { readonly value: string; readonly line: number } | undefined;
}

const realPath = (path: string): string => (existsSync(path) ? realpathSync(path) : resolve(path));

/**
 * Finds the settings file of a command that has no `--config`. `statedData` comes from `--data` or its variable. Throws
 * `CommandFailure` if it cannot be read which data a file names.
 */
export async function findShopSettings(
  statedData: string | undefined,
): Promise<ShopSettingsFile | undefined> {
  const meant = statedData && outerDataDirectory(resolve(statedData));
  const folders = [".", ...(meant ? [dirname(meant)] : [])];
  for (const path of folders.map((folder) => join(folder, folderSettingsFile)).filter(existsSync)) {
    const entry = await (await import("./settings-files.ts")).readDataSetting(path);
    if (typeof entry === "string")
      throw usageFailure(
        entry,
        "Repair the file. Until then, a running market can be reached with --data DIR.",
      );
    const named = outerDataDirectory(resolve(dirname(path), entry?.value ?? data.default));
    if (!meant || realPath(named) === realPath(meant)) return { path, data: entry };
  }
  return undefined;
}

export const settingNamed = (
  settings: readonly EffectiveSetting[],
  name: string,
): EffectiveSetting | undefined => settings.find((setting) => setting.name === name);

/** Whether the command has taken its market from the settings file of the working directory, without being told to. */
export const usesFolderShop = (settings: readonly EffectiveSetting[]): boolean =>
  ["data", "config"].every(
    (name) => !["flag", "variable"].includes(`${settingNamed(settings, name)?.source}`),
  ) && Boolean(settingNamed(settings, "config")?.value);

/** Returns the settings file that describes the command's market. */
export function describingSettingsFile(settings: readonly EffectiveSetting[]): string | undefined {
  if (usesFolderShop(settings)) return folderSettingsFile;
  const named = settingNamed(settings, "data")?.source === "file" && settingNamed(settings, "config")?.value;
  return named ? String(named) : undefined;
}

/** Says what a command takes from a settings file that nobody has named, apart from its data directory. */
export function unnamedSettingsNotice(settings: readonly EffectiveSetting[]): string | undefined {
  const { source, origin: file } = settingNamed(settings, "config") ?? {};
  const taken = settings.flatMap(({ name, origin }) =>
    name !== "data" && origin?.startsWith(`${file}, line`) ? `--${name}` : [],
  );
  return source === "file" && taken.length > 0 ? `Taking ${taken.join(", ")} from ${file}.` : undefined;
}

/** Finds another market in the default directory, from which the folder's settings lead away. */
export async function findOtherMarket(
  settings: readonly EffectiveSetting[],
): Promise<{ readonly warning: string; readonly isRunning: boolean } | undefined> {
  const usual = resolve(data.default);
  const { source, value } = settingNamed(settings, "data") ?? {};
  if (source !== "file" || !usesFolderShop(settings) || !containsCluster(usual)) return undefined;
  const named = String(value);
  if (existsSync(named) && realpathSync(outerDataDirectory(named)) === realpathSync(usual)) return undefined;
  const isRunning = await askStatus(followSuccessors(usual).directory).then(Boolean, () => false);
  const other = isRunning
    ? `Another market is running in ${usual}. To reach that one, add --data ${data.default}.`
    : `${usual} has another market. Name that one with --data, or move it away if you no longer use it.`;
  return {
    warning: `This command means the market in ${named}, as ${folderSettingsFile} says. ${other}`,
    isRunning,
  };
}
