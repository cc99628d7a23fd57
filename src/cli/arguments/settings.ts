/**
 * Resolves the values of a subcommand's flags. The flags of `up` are called settings. Each setting is taken from the
 * command line, or else from its environment variable, or else from the `--config` file. All three sources give text,
 * which the flag's `parse` function validates. Without `--config`, the shop's own settings file is used.
 */
import { dirname, resolve } from "node:path";
import { present } from "../../lib/assert.ts";
import { CommandFailure, usageFailure } from "../../lib/command-line/command-failure.ts";
import { type Flag, type Flags, quoteForMessage } from "../../lib/command-line/flags.ts";
import {
  type EffectiveSetting,
  envVariableOf,
  secretPlaceholder,
  secretVariables,
  sourceFileVariable,
} from "../../lib/command-line/setting.ts";
import { isSingleUse } from "../../lib/files/single-use.ts";
import { nearest } from "../../lib/nearest.ts";
import { builtinMarkets } from "../../market/definition/builtin-markets.ts";
import { findShopSettings, mayMeanShop } from "./folder-settings.ts";
import type { Environment } from "./invocation.ts";
import { acceptedFlags, type ParsedSubcommand, subcommandSpec } from "./parse.ts";

/** The sources of settings, in order of precedence. */
const settingSources = ["flag", "variable", "file"] as const;

interface RawSetting {
  /**
   * The unparsed values. Only a repeatable flag has several. A boolean flag's value is a word such as "true" or "off".
   */
  readonly texts: readonly string[];
  readonly source: (typeof settingSources)[number];
  /** Where the setting comes from: a flag, a variable, or a line of the settings file. */
  readonly origin: string;
}

export interface ResolvedFlags {
  readonly flags: Readonly<Record<string, unknown>>;
  /** The settings that the subcommand takes, with secrets hidden. */
  readonly settings: readonly EffectiveSetting[];
}

const upFlags = subcommandSpec("up").flags;
/** Environment variables that `config` shows although they have no corresponding flag. */
const displayedVariables = [
  "AWS_REGION",
  "AWS_DEFAULT_REGION",
  "AWS_ENDPOINT_URL",
  "AWS_ENDPOINT_URL_S3",
  "AWS_S3_ADDRESSING_STYLE",
  "AWS_PROFILE",
];

/** Returns the names of the settings that a subcommand reads from environment variables and the `--config` file. */
function settingNamesReadBy(subcommand: string): readonly string[] {
  const { flags, settings = [], internal } = subcommandSpec(subcommand);
  if (settings === "all") return Object.keys(upFlags);
  return internal || flags.data === undefined ? [] : ["data", ...settings];
}

/**
 * For each secret variable `NAME`, reads the file that `NAME_FILE` points to, and stores the secret in
 * `environment[NAME]`, where this process and its children look for it. Removes `NAME_FILE`. Returns the source of each
 * secret, with the value hidden.
 */
async function loadSecrets(
  names: readonly string[],
  environment: NodeJS.ProcessEnv,
): Promise<EffectiveSetting[]> {
  const loaded: EffectiveSetting[] = [];
  for (const name of names) {
    const path = environment[`${name}_FILE`]?.trim();
    if (path && environment[name])
      throw usageFailure(`${name} and ${name}_FILE are both set.`, "Unset one of them.");
    if (path) {
      environment[name] = await (await import("./settings-files.ts")).readSecret(name, path);
      delete environment[`${name}_FILE`];
      if (/^AWS_|_PASSWORD$/.test(name) && !isSingleUse(path))
        environment[sourceFileVariable(name)] = resolve(path);
      loaded.push({ name, value: secretPlaceholder, source: "file", origin: resolve(path) });
    } else loaded.push(effectiveVariable(name, environment[name] && secretPlaceholder));
  }
  return loaded;
}

function effectiveVariable(name: string, value: string | undefined): EffectiveSetting {
  if (!value) return { name, value: null, source: "default" };
  return { name, value: withoutPassword(value), source: "variable", origin: name };
}

function readSettingFromEnvironment(name: string, environment: Environment): RawSetting | undefined {
  const origin = envVariableOf(name);
  const text = environment[origin]?.trim();
  // Ignores URLs in port variables: if a Kubernetes Service is named bazaar, every pod gets a variable such as
  // BAZAAR_PORT=tcp://10.0.0.1:8000.
  if (!text || (origin.endsWith("_PORT") && /^(tcp|udp|sctp):\/\//.test(text))) return undefined;
  const texts = upFlags[name]?.isRepeatable ? text.split(/[\s,]+/).filter(Boolean) : [text];
  return { texts, source: "variable", origin };
}

/**
 * If the flag takes a path (its help shows `FILE` or `DIR`), resolves the value against `directory`. Other values are
 * returned unchanged.
 */
function resolveIfPath(directory: string, { placeholder = "" }: Flag, text: string): string {
  const isName =
    text === "" || text.includes("://") || (placeholder === "NAME|FILE" && builtinMarkets.has(text));
  return /\b(FILE|DIR)\b/.test(placeholder) && !isName ? resolve(directory, text) : text;
}

async function readSettingsFromFile({
  texts: [path = ""],
  origin,
}: RawSetting): Promise<ReadonlyMap<string, RawSetting>> {
  const { readSettingsFile } = await import("./settings-files.ts");
  const found = new Map<string, RawSetting>();
  for (const [name, { value, line }] of await readSettingsFile(path, origin, Object.keys(upFlags))) {
    const flag = present(upFlags[name], name);
    if (typeof value !== "string" && !flag.isRepeatable)
      throw usageFailure(`"${name}" in ${path}, line ${line}, must be one value, not a list.`);
    const texts = [value].flat().map((text) => resolveIfPath(dirname(path), flag, text));
    found.set(name, { texts, source: "file", origin: `${resolve(path)}, line ${line}` });
  }
  return found;
}

export const readSettingOfFile = async (path: string, name: string): Promise<string | undefined> =>
  (await readSettingsFromFile({ texts: [path], source: "file", origin: "--data" })).get(name)?.texts[0];

/**
 * Resolves a conflict between `--log` and `--join`, which both say where the market's log is kept. If they come from
 * different sources (flag, environment variable or config file), only the one with higher precedence is kept. A
 * subcommand without a `--join` flag treats that setting as `--log`.
 */
function reconcileLogAndJoin(given: Map<string, RawSetting>, flags: Flags): void {
  const [log, join] = [given.get("log"), given.get("join")];
  if (join === undefined) return;
  if (log !== undefined && log.source !== join.source)
    given.delete(settingSources.indexOf(log.source) < settingSources.indexOf(join.source) ? "join" : "log");
  if (flags.join === undefined && given.has("join")) given.set("log", join);
}

async function collectRawSettings(
  run: ParsedSubcommand,
  environment: Environment,
): Promise<Map<string, RawSetting>> {
  const { subcommand, given: words } = run;
  const given = new Map<string, RawSetting>();
  for (const [name, texts] of words) given.set(name, { texts, source: "flag", origin: `--${name}` });
  const names = settingNamesReadBy(subcommand);
  const fill = (settingNames: readonly string[], find: (name: string) => RawSetting | undefined): void => {
    for (const name of settingNames) {
      const found = given.get(name) ?? find(name);
      if (found !== undefined) given.set(name, found);
    }
  };
  fill([...names, "config"], (name) => readSettingFromEnvironment(name, environment));
  // A settings file is read only if a setting is still missing, so that `down --data DIR` works even if the file is
  // invalid.
  const isMissing = (): boolean => names.some((name) => !given.has(name));
  const shop =
    isMissing() && !given.has("config") && mayMeanShop(run)
      ? await findShopSettings(given.get("data")?.texts[0])
      : undefined;
  if (shop !== undefined) {
    const origin = resolve(shop.path);
    given.set("config", { texts: [shop.path], source: "file", origin });
    fill(
      ["data"],
      () =>
        shop.data && {
          texts: [shop.data.value],
          source: "file",
          origin: `${origin}, line ${shop.data.line}`,
        },
    );
  }
  const file = given.get("config");
  // Commands that need only a shop's `data`, such as `down`, must work while its file has a mistake elsewhere.
  if (file !== undefined && (shop === undefined ? isMissing() : names.length > 1)) {
    const entries = await readSettingsFromFile(file);
    fill(names, (name) => entries.get(name));
  }
  reconcileLogAndJoin(given, acceptedFlags(subcommand));
  return given;
}

function parseSettingValue(name: string, flag: Flag, { texts }: RawSetting): unknown {
  const [first = ""] = texts;
  if (flag.isRepeatable) return texts.flatMap((text) => flag.parse(name, text));
  if (flag.placeholder !== undefined || /^(true|yes|on|1)$/i.test(first)) return flag.parse(name, first);
  if (/^(false|no|off|0)$/i.test(first)) return flag.default;
  throw usageFailure(`--${name} must be true or false, not ${quoteForMessage(first)}.`);
}

const withoutPassword = (text: string): string =>
  text.replace(/(:\/\/[^:/]*):.*@/s, `$1:${secretPlaceholder}@`);

function effectiveSetting(
  name: string,
  flag: Flag,
  parsed: unknown,
  given: RawSetting | undefined,
): EffectiveSetting {
  const show = (text: string): string => withoutPassword(resolveIfPath(".", flag, text));
  const [text] = given?.texts ?? [flag.defaultText ?? (typeof parsed === "string" ? parsed : undefined)];
  const isPlain = typeof parsed === "boolean" || (typeof parsed === "number" && text !== "off");
  const single = isPlain ? parsed : text === undefined ? null : show(text);
  const value = flag.isRepeatable ? (given?.texts ?? []).map(show) : single;
  return given === undefined
    ? { name, value, source: "default" }
    : { name, value, source: given.source, origin: given.origin };
}

/**
 * Returns warnings about BAZAAR_ environment variables that look like misspelt settings. Other unknown variables are
 * ignored, because shops and Kubernetes set their own.
 */
export function misspeltVariableWarnings(environment: Environment): readonly string[] {
  const prefix = envVariableOf("");
  const secrets = secretVariables.filter((name) => name.startsWith(prefix));
  const known = [
    ...Object.keys(acceptedFlags("up")).map(envVariableOf),
    ...secrets,
    ...secrets.map((name) => `${name}_FILE`),
  ];
  const endings = known.map((name) => name.slice(prefix.length));
  return Object.keys(environment).flatMap((name) => {
    if (!name.startsWith(prefix) || known.includes(name) || !environment[name]) return [];
    const ending = name.slice(prefix.length, 80).toUpperCase();
    const suggestion = endings.find((one) => ending === `${one}_FILE`) ?? nearest(ending, endings);
    return suggestion === undefined
      ? []
      : `${name} is not a setting, and is ignored. Did you mean ${prefix}${suggestion}?`;
  });
}

type SettingOrigin = Pick<EffectiveSetting, "name" | "source" | "origin">;

/**
 * Adds a line such as "--port is set by BAZAAR_PORT." to an error for each of these settings that came from an
 * environment variable or the settings file, because the user does not see those on the command line.
 */
export function withSettingOrigins(
  { exitCode, message, advice }: CommandFailure,
  settings: readonly SettingOrigin[],
): CommandFailure {
  const origins = settings.flatMap(({ name, source, origin }) =>
    name in upFlags && (source === "variable" || source === "file") ? `--${name} is set by ${origin}.` : [],
  );
  return new CommandFailure(exitCode, message, [...advice, ...origins]);
}

/** Resolves a subcommand's flags from all sources, and loads secret files into `environment`. Throws `CommandFailure`. */
export async function resolveFlags(
  run: ParsedSubcommand,
  environment: NodeJS.ProcessEnv,
): Promise<ResolvedFlags> {
  const names = settingNamesReadBy(run.subcommand);
  // Most subcommands only call a running market, so they load only BAZAAR_TOKEN. The user may not have permission to
  // read the other secret files.
  const needed = subcommandSpec(run.subcommand).settings === undefined ? ["BAZAAR_TOKEN"] : secretVariables;
  const secrets = await loadSecrets(names.length === 0 ? [] : needed, environment);
  const given = await collectRawSettings(run, environment);
  const flags: Record<string, unknown> = {};
  const settings: EffectiveSetting[] = [];
  for (const [name, flag] of Object.entries(acceptedFlags(run.subcommand))) {
    const found = given.get(name);
    try {
      const value = found === undefined ? flag.default : parseSettingValue(name, flag, found);
      if (name !== "config") flags[name] = value;
      if (name === "config" || names.includes(name))
        settings.push(effectiveSetting(name, flag, value, found));
    } catch (error) {
      throw error instanceof CommandFailure && found
        ? withSettingOrigins(error, [{ name, ...found }])
        : error;
    }
  }
  const plain = displayedVariables.map((name) => effectiveVariable(name, environment[name]));
  return { flags, settings: [...settings, ...secrets, ...plain] };
}
