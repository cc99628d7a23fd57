/**
 * `config`: prints the settings that the running market was started with or, if none runs, those that `up` would use.
 */

import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import { accessStatus } from "../../health/access-status.ts";
import { type ExitCode, exitCodes } from "../../lib/command-line/command-failure.ts";
import { type EffectiveSetting, secretPlaceholder } from "../../lib/command-line/setting.ts";
import { askStatus } from "../../processes/supervisor/control/control-client.ts";
import { readAccessFile } from "../../processes/supervisor/data-directory/access-file.ts";
import { storedTokenHash } from "../../processes/supervisor/data-directory/access-token.ts";
import { replicasOf } from "../../processes/supervisor/data-directory/cluster-file.ts";
import { readClusterFile } from "../../processes/supervisor/data-directory/data-directory.ts";
import { readSupervisorFile } from "../../processes/supervisor/data-directory/supervisor-file.ts";
import { subcommandSpec } from "../arguments/parse.ts";
import type { FlagsOf } from "../arguments/subcommand-table.ts";
import { applyCourseFlags } from "../startup/course-flags.ts";
import { validateUpFlags } from "../startup/run-settings.ts";
import { applyStandaloneFlags } from "../startup/standalone-flags.ts";

type Flags = FlagsOf<"up"> & FlagsOf<"config">;

interface DisplayedSetting extends EffectiveSetting {
  /** The configured value, if a value stored in the data directory overrides it. */
  readonly overridden?: Pick<EffectiveSetting, "value" | "source" | "origin">;
}

interface RunningConfig {
  readonly settings: readonly EffectiveSetting[];
  /** The market's access mode, or `undefined` if no front-end reports it. */
  readonly access: string | undefined;
}

/** Queries the market that runs in the directory. Returns `undefined` if none is running. */
async function readRunningConfig(directory: string): Promise<RunningConfig | undefined> {
  const status = await askStatus(directory).catch((error: Error) => {
    if (error.name !== "NotRunning") throw error;
  });
  if (status === undefined) return undefined;
  const settings = readSupervisorFile(directory)?.settings;
  return settings && { settings, access: accessStatus(status).kinds[0] };
}

/**
 * Returns the settings with the values that are stored in the data directory, such as the number of replicas. A stored
 * value replaces a default, and also a configured value that `up` would ignore.
 */
function withStoredValues(
  settings: readonly EffectiveSetting[],
  directory: string,
  running?: RunningConfig,
): readonly DisplayedSetting[] {
  const cluster = readClusterFile(directory);
  if (cluster?.kind !== "valid") return settings;
  const { file } = cluster;
  const forgetsToken = settings.some(({ name, value }) => name === "no-token" && value === true);
  const hasToken = !forgetsToken && storedTokenHash(directory) !== undefined;
  const stored: Readonly<Record<string, { value: string | undefined; wins?: boolean }>> = {
    market: { value: file.market.name },
    orders: { value: `${replicasOf(file).length}`, wins: true },
    "host-name": { value: file.host?.name, wins: true },
    access: {
      value: running?.access ?? readAccessFile(directory),
      wins: running?.access !== undefined,
    },
    BAZAAR_TOKEN: { value: hasToken ? secretPlaceholder : undefined },
    BAZAAR_SECRET: { value: existsSync(join(directory, "secret")) ? secretPlaceholder : undefined },
  };
  return settings.map((setting): DisplayedSetting => {
    const { name, ...given } = setting;
    const { value, wins } = stored[name] ?? {};
    if (value === undefined) return setting;
    if (given.source === "default") return { name, value, source: "stored" };
    return wins && value !== given.value ? { name, value, source: "stored", overridden: given } : setting;
  });
}

function settingSourceText({ name, value, source, origin, overridden }: DisplayedSetting): string {
  if (overridden !== undefined)
    return `stored with the data, instead of ${overridden.value} from ${overridden.origin}`;
  if (source === "stored") return "stored with the data";
  if (source !== "default") return `${source} ${origin}`;
  // If a default depends on other settings, its description is shown instead of a value.
  const described = value === null && subcommandSpec("up").flags[name]?.computedDefault;
  return described ? `default: ${described}` : "default";
}

/** The maximum width of the value column. A longer value shifts only the rest of its own row. */
const valueWidthMax = 40;

function formatSettingsTable(settings: readonly DisplayedSetting[]): string {
  const rows = settings.map((setting) => {
    const value = [setting.value ?? []].flat().join(", ") || "-";
    return { name: setting.name, value: /\p{Cc}/u.test(value) ? JSON.stringify(value) : value, setting };
  });
  const nameWidth = Math.max(...rows.map(({ name }) => name.length));
  const valueWidth = Math.max(...rows.map(({ value }) => value.length).filter((n) => n <= valueWidthMax));
  return rows
    .map(
      ({ name, value, setting }) =>
        `${name.padEnd(nameWidth)}  ${value.padEnd(valueWidth)}  ${settingSourceText(setting)}\n`,
    )
    .join("");
}

export async function run(
  given: Flags,
  _: readonly string[],
  givenSettings: readonly EffectiveSetting[],
): Promise<ExitCode> {
  const course = await applyCourseFlags(given, givenSettings);
  const { flags, settings: own } = applyStandaloneFlags(course.flags, course.settings);
  for (const warning of course.warnings) process.stderr.write(`${warning}\n`);
  const directory = resolve(flags.data);
  const hasUpFlags = own.some(
    ({ name, source }) => source === "flag" && name !== "data" && name !== "config",
  );
  const running = flags.next || hasUpFlags ? undefined : await readRunningConfig(directory);
  const settings = withStoredValues(running?.settings ?? own, directory, running);
  const heading = running ? "The running market has these settings." : "`up` would use these settings.";
  process.stdout.write(
    flags.json
      ? `${JSON.stringify({ running: running !== undefined, settings: Object.fromEntries(settings.map(({ name, ...rest }) => [name, rest])) })}\n`
      : `${heading}\n\n${formatSettingsTable(settings)}`,
  );
  if (running !== undefined) return exitCodes.ok;
  await validateUpFlags(flags, directory);
  return exitCodes.ok;
}
