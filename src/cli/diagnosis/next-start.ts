/**
 * Finds out what would happen if the running market were started again in the same way. Its flags and variables are taken
 * as it recorded them. Its files are read anew, because a mistake in one shows only at the next start, which may be a reboot.
 */
import { existsSync, statSync } from "node:fs";
import { dirname, join, relative, resolve } from "node:path";
import type { Problem } from "../../health/problems.ts";
import { CommandFailure } from "../../lib/command-line/command-failure.ts";
import { type EffectiveSetting, secretPlaceholder, secretVariables } from "../../lib/command-line/setting.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { isSingleUse } from "../../lib/files/single-use.ts";
import { followSuccessors, outerDataDirectory } from "../../processes/supervisor/data-directory/successor.ts";
import {
  readSupervisorFile,
  supervisorFileName,
} from "../../processes/supervisor/data-directory/supervisor-file.ts";
import { isUrl } from "../../storage/archive/objects/location.ts";
import { folderSettingsFile, settingNamed } from "../arguments/folder-settings.ts";
import { acceptedFlags } from "../arguments/parse.ts";
import { resolveFlags } from "../arguments/settings.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { applyCourseFlags } from "../startup/course-flags.ts";
import { validateUpFlags } from "../startup/run-settings.ts";
import { applyStandaloneFlags } from "../startup/standalone-flags.ts";

export type NextStart =
  | { readonly kind: "same" }
  | { readonly kind: "unchecked"; readonly reason: string }
  | { readonly kind: "refused"; readonly reason: string; readonly advice: readonly string[] }
  | { readonly kind: "other-data"; readonly config: string; readonly current: string }
  | { readonly kind: "other-settings"; readonly config: string; readonly names: readonly string[] };

type Settings = readonly EffectiveSetting[];

function statIfReadable(path: unknown) {
  try {
    return statSync(`${path}`);
  } catch {
    return undefined;
  }
}

/** Whether a path is a pipe or a credential of systemd, which each start gets anew, and which no other process can read. */
const isPerStart = (path: unknown): boolean =>
  `${path}`.startsWith("/run/credentials/") || isSingleUse(`${path}`);

/**
 * Runs `act` with the variables that complete the engine's address as the market has them, and not as this shell does.
 * The market records whether it has a password. It has accepted its own TLS variables, so those are left out.
 */
async function withMarketVariables<T>(running: Settings, act: () => Promise<T>): Promise<T> {
  const own = process.env;
  const password = settingNamed(running, "BAZAAR_LOG_PASSWORD")?.value ? secretPlaceholder : undefined;
  process.env = { ...own, BAZAAR_LOG_PASSWORD: password, PGSSLMODE: undefined, PGSSLROOTCERT: undefined };
  try {
    return await act();
  } finally {
    process.env = own;
  }
}

/** Resolves the settings with the running market's flags, variables and files. Throws `CommandFailure`. */
async function resolveAgain(running: Settings) {
  const [given, secretFiles] = [new Map<string, string[]>(), {} as NodeJS.ProcessEnv];
  for (const { name, value, source, origin } of running) {
    const isStated = source === "flag" || source === "variable";
    if (isStated && name in acceptedFlags("up")) given.set(name, [value].flat().map(String));
    if (source === "file" && secretVariables.includes(name) && !isPerStart(origin))
      secretFiles[`${name}_FILE`] = origin;
  }
  const [data, config] = ["data", "config"].map((name) => settingNamed(running, name)?.value);
  // A start without --data and --config has run in the data directory's parent, and looks for a settings file there.
  const folderFile = join(dirname(`${data}`), folderSettingsFile);
  if (config) given.set("config", [`${config}`]);
  else if (!given.has("data") && existsSync(folderFile)) given.set("config", [folderFile]);
  else given.set("data", [`${data}`]);
  const next = await resolveFlags({ kind: "run", subcommand: "up", given, operands: [] }, secretFiles);
  const course = await applyCourseFlags(next.flags as FlagsOf<"up">, next.settings);
  return applyStandaloneFlags(course.flags, course.settings);
}

/** Leaves out the flags whose validation needs the market's own secrets or pipes. */
function withoutPrivateFlags(flags: FlagsOf<"up">): FlagsOf<"up"> {
  return {
    ...flags,
    ...{ "no-token": false, "guard-sells": false },
    ...(isUrl(flags.archive ?? "") && { archive: undefined, "auto-restore": false }),
    ...(isPerStart(flags.market) && { market: undefined }),
    ...([flags["tls-cert"], flags["tls-key"]].some(isPerStart) && {
      "tls-cert": undefined,
      "tls-key": undefined,
    }),
  };
}

/** A path inside the settings file's folder is written relative to it, so that the folder can be moved or copied. */
const pathForFile = (config: string, path: string): string =>
  path.startsWith(`${dirname(config)}/`) ? relative(dirname(config), path) : path;

/** `data` is the running market's directory. */
export async function examineNextStart(data: string): Promise<NextStart> {
  const running = readSupervisorFile(data)?.settings;
  if (running === undefined) return { kind: "unchecked", reason: "The market has stopped." };
  return await withMarketVariables(running, () => examineWithSettings(data, running));
}

async function examineWithSettings(data: string, running: Settings): Promise<NextStart> {
  const usedConfig = settingNamed(running, "config")?.value;
  if (isPerStart(usedConfig))
    return { kind: "unchecked", reason: `Only the market itself could read ${usedConfig}.` };
  try {
    const { flags, settings } = await resolveAgain(running);
    const config = `${settingNamed(settings, "config")?.value}`;
    const names = settings.flatMap(({ name, value, source }) => {
      const before = settingNamed(running, name);
      const isInFile =
        [source, before?.source].includes("file") && ![...secretVariables, "config"].includes(name);
      return isInFile && `${value}` !== `${before?.value}` ? name : [];
    });
    const current = resolve(data);
    if (names.includes("data") && resolve(followSuccessors(flags.data).directory) !== current)
      return { kind: "other-data", config, current: pathForFile(config, outerDataDirectory(data)) };
    // Comparing a large market file takes much memory, so one that the start has accepted is not read again.
    const startedMs = statIfReadable(join(data, supervisorFileName))?.mtimeMs ?? 0;
    const isAccepted =
      !names.includes("market") && (statIfReadable(flags.market)?.ctimeMs ?? startedMs) < startedMs;
    const checked = withoutPrivateFlags(flags);
    await validateUpFlags({ ...checked, data, ...(isAccepted && { market: undefined }) }, current);
    if (names.some((name) => Reflect.get(checked, name) !== Reflect.get(flags, name)))
      return {
        kind: "unchecked",
        reason: `These have changed in ${config}: ${names.join(", ")}. Before a restart, run ${quoteCommand("config", "--next")} with the market's flags and variables.`,
      };
    return names.length === 0 ? { kind: "same" } : { kind: "other-settings", config, names };
  } catch (error) {
    if (error instanceof OperatingFailure) return { kind: "refused", reason: error.message, advice: [] };
    if (!(error instanceof CommandFailure)) throw error;
    return { kind: "refused", reason: error.message, advice: error.advice };
  }
}

/** These are notices, because a deployment may change or remove its files on purpose, and scripts rely on `doctor`'s exit code. */
export function nextStartProblems(next: NextStart): readonly Problem[] {
  const notice = (title: string, meaning: string, ...advice: readonly string[]): readonly Problem[] => [
    { severity: "notice", title, meaning, remedy: { advice: advice.join("\n") } },
  ];
  switch (next.kind) {
    case "same":
      return [];
    case "unchecked":
      return [{ severity: "notice", title: "The next start was not checked", meaning: next.reason }];
    case "refused":
      return notice(
        "The next start would fail",
        next.reason,
        "Repair the file before the market stops.",
        ...next.advice,
      );
    case "other-data":
      return notice(
        "The next start would use other data",
        `${next.config} no longer names the running market's directory.`,
        `Unless you mean to change markets, set "data" in that file to ${JSON.stringify(next.current)}.`,
      );
    case "other-settings":
      return notice(
        "The next start would use other settings",
        `These have changed in ${next.config} since the start: ${next.names.join(", ")}.`,
        "Restart the market to apply them, or undo the changes.",
      );
  }
}
