/**
 * Settings are the flags of `bazaar up`. The operator may also set them in environment variables or in a file
 * (cli/arguments/settings.ts).
 *
 * The supervisor passes the settings of features to every front-end in a configuration object, keyed by setting name.
 * These names must never change, because a supervisor may start front-ends of an older or a newer version.
 */
import type { Flag, FlagValues } from "./flags.ts";

export interface Setting<Value = unknown> extends Flag<Value> {
  /** The name of the flag, without the leading dashes. */
  readonly flag: string;
  /** If true, `up --log course` ignores this setting instead of refusing it. That mode runs without features. */
  readonly isIgnorable?: true;
}

export type Settings = Readonly<Record<string, Setting>>;

/** Reads these settings from a front-end's configuration. A missing setting gets the default of its flag. */
export function readSettingValues<Own extends Settings>(settings: Own, config: object): FlagValues<Own> {
  const values = Object.entries(settings).map(([key, flag]) => [
    key,
    Reflect.get(config, key) ?? flag.default,
  ]);
  return Object.fromEntries(values);
}

/** The name of the environment variable that corresponds to a flag of `up`. */
export const envVariableOf = (flag: string): string => `BAZAAR_${flag.toUpperCase().replaceAll("-", "_")}`;

/** Environment variables that hold secrets, and have no flag. `NAME_FILE` may name a file with the value instead. */
export const secretVariables: readonly string[] = [
  "BAZAAR_TOKEN",
  "BAZAAR_SECRET",
  "BAZAAR_LOG_PASSWORD",
  "AWS_ACCESS_KEY_ID",
  "AWS_SECRET_ACCESS_KEY",
  "AWS_SESSION_TOKEN",
];

/**
 * Returns the name of the environment variable that holds the path of a secret's file. Child processes use that path to
 * reload the secret `name`.
 */
export const sourceFileVariable = (name: string): string => `${name}_SOURCE_FILE`;

/** The placeholder that is shown instead of a secret. */
export const secretPlaceholder = "(hidden)";

/**
 * A setting's effective value and its source, as `bazaar config` prints them. It contains no secret and no password.
 */
export interface EffectiveSetting {
  /** The flag's name without the dashes or, for a setting that has no flag, the name of its environment variable. */
  readonly name: string;
  /** The value, or `null` if the setting is not set. */
  readonly value: string | number | boolean | readonly string[] | null;
  readonly source: "flag" | "variable" | "file" | "stored" | "default";
  /** The flag, variable or file that the value came from. */
  readonly origin?: string;
}

/**
 * Whether an environment variable configures the operator's own market. Temporary markets that tests or subcommands
 * start must not inherit such variables.
 */
export const isMarketConfigVariable = (name: string): boolean =>
  /^BAZAAR_(?!TEST_|SIM_)|^AWS_\w+_FILE$/.test(name);
